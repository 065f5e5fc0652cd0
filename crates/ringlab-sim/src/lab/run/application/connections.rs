//! The network between an application's clients and the server: what is on its way, and whose connection
//! is cut or slow.

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::time::Instant;

use crate::lab::protocol::{Call, ClientFault, Disconnect};

/// Calls are known by their numbers.
#[derive(Clone, Debug, Default)]
pub(super) struct Connections {
    /// By arrival time and call.
    in_transit: BTreeMap<(Instant, u32), Arrival>,
    /// The clients that have had a fault.
    impaired: SortedMap<String, Impairment>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Impairment {
    is_cut_off: bool,
    /// Added to each request and each response.
    delay: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    Request,
    /// The response, or the news that the connection has failed.
    Response(Option<Disconnect>),
}

impl Connections {
    /// Returns the time and the call of the next arrival.
    pub(super) fn next(&self) -> Option<(Instant, u32)> {
        self.in_transit.first_key_value().map(|(&next, _)| next)
    }

    pub(super) fn pop(&mut self) -> Option<(u32, Arrival)> {
        let ((_, number), arrival) = self.in_transit.pop_first()?;
        Some((number, arrival))
    }

    /// Returns whether the request is going to reach the server.
    pub(super) fn send_request(&mut self, number: u32, call: &Call, now: Instant) -> bool {
        let Impairment { is_cut_off, delay } = self.impairment(call);
        let arrival = match call.transit.disconnect {
            _ if is_cut_off => Arrival::Response(Some(Disconnect::Refused)),
            None | Some(Disconnect::ResponseLost) => Arrival::Request,
            early => Arrival::Response(early),
        };
        let at = now + delay + Duration::from_micros(call.transit.request_micros.into());
        self.in_transit.insert((at, number), arrival);
        arrival == Arrival::Request
    }

    pub(super) fn send_response(&mut self, number: u32, call: &Call, now: Instant) {
        let latency = Duration::from_micros(call.transit.response_micros.into());
        let at = now + self.impairment(call).delay + latency;
        (self.in_transit).insert((at, number), Arrival::Response(call.transit.disconnect));
    }

    /// Drops a call's response if that is on its way, or its request if it `loses_request`. Returns what was
    /// dropped.
    pub(super) fn interrupt(&mut self, number: u32, loses_request: bool) -> Option<Arrival> {
        let mut arrivals = self.in_transit.iter();
        let (&key, &arrival) = arrivals.find(|&(&(_, call), _)| call == number)?;
        (loses_request || arrival != Arrival::Request).then(|| self.in_transit.remove(&key))?
    }

    pub(super) fn inject(&mut self, client: &str, fault: ClientFault) {
        let impairment = self.impaired.entry(client.to_owned()).or_default();
        match fault {
            ClientFault::Disconnect => impairment.is_cut_off = true,
            ClientFault::Delay(ms) => impairment.delay = Duration::from_millis(ms.into()),
            ClientFault::Reconnect => *impairment = Impairment::default(),
            ClientFault::Crash { .. } => {}
        }
    }

    fn impairment(&self, call: &Call) -> Impairment {
        self.impaired.get(&call.client).copied().unwrap_or_default()
    }
}
