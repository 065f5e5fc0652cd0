//! Holds the messages of chosen requests at their senders, until a user decides what becomes of each.

use std::time::Duration;

use ringlab_core::internal::protocol::Message;
use ringlab_core::store::{Effect, Event, Input, RequestId};
use ringlab_core::time::Instant;

use super::packet::{Packet, Payload, request_of};
use super::{Cluster, Detail, Observed, ScheduledEvent};
use crate::world::network::Endpoint;

/// Long enough for a released message to arrive and for its recipient to answer, and short enough
/// that dozens of such steps fit in a request's default deadline.
pub(crate) const HOLD_STEP: Duration = Duration::from_millis(15);

#[derive(Clone, Debug, Default)]
pub(super) struct Holding {
    /// The number of each held request, and whether it is a write.
    requests: Vec<(u64, bool)>,
    /// Oldest first.
    messages: Vec<Held>,
    last_id: u32,
    /// Until then, even a request that has been answered has its messages held.
    until: Instant,
    /// The request whose read repair the running node is sending. A repair does not name it.
    repairing: Option<RequestId>,
}

#[derive(Clone, Debug)]
struct Held {
    id: u32,
    request: RequestId,
    link: (Endpoint, Endpoint),
    bytes: u64,
    event: ScheduledEvent,
}

impl Holding {
    /// Notes whether a node's `effects` include a read repair.
    pub(super) fn inspect(&mut self, effects: &[Effect]) {
        if !self.requests.is_empty() {
            self.repairing = effects.iter().find_map(|effect| match effect {
                Effect::Observe(Event::Repaired { request, .. }) => Some(*request),
                _ => None,
            });
        }
    }

    pub(super) fn events(&self) -> impl Iterator<Item = &ScheduledEvent> {
        self.messages.iter().map(|held| &held.event)
    }
}

impl Cluster {
    /// Holds what the coordinator and the replicas send for a client's request, apart from the read
    /// that fetches a write's causal context.
    pub(crate) fn hold_request(&mut self, number: u64, is_write: bool) {
        self.holding.requests.push((number, is_write));
    }

    pub(crate) const fn has_held_messages(&self) -> bool {
        !self.holding.messages.is_empty()
    }

    /// Iterates over the held messages, oldest first, each with its id and its request.
    pub(crate) fn held_messages(&self) -> impl Iterator<Item = (u32, RequestId, Packet)> {
        self.holding.messages.iter().filter_map(|held| {
            let packet = Packet {
                from: held.link.0,
                to: held.link.1,
                arrives: None,
                payload: Payload::of(&held.event)?,
            };
            Some((held.id, held.request, packet))
        })
    }

    /// Sends a held message on after `delay`, or drops it if that is `None`. Returns whether there
    /// was such a message.
    pub(crate) fn release_message(&mut self, id: u32, delay: Option<Duration>) -> bool {
        let messages = &mut self.holding.messages;
        let Some(held) = messages.extract_if(.., |held| held.id == id).next() else {
            return false;
        };
        self.holding.until = self.now + HOLD_STEP;
        self.record(Detail::Packets, || Observed::Released(held.request));
        match delay {
            Some(delay) => self.transmit_after(delay, held.link, held.bytes, held.event),
            None => self.record_packet(held.link, None, &held.event),
        }
        true
    }

    /// Sends every held message on, and holds no more for the requests so far.
    pub(crate) fn release_all(&mut self) {
        self.holding.requests.clear();
        while let Some(held) = self.holding.messages.first() {
            self.release_message(held.id, Some(Duration::ZERO));
        }
    }

    /// Drops the held messages whose recipients have stopped.
    pub(crate) fn drop_undeliverable(&mut self) {
        let is_lost = |held: &&Held| !self.can_receive(held.link.1);
        let lost = self.holding.messages.iter().filter(is_lost);
        for id in lost.map(|held| held.id).collect::<Vec<_>>() {
            self.release_message(id, None);
        }
    }

    /// Returns the request that `event` belongs to, if the event is to be held.
    pub(super) fn holder_of(&self, to: Endpoint, event: &ScheduledEvent) -> Option<RequestId> {
        let holding = &self.holding;
        if holding.requests.is_empty() {
            return None;
        }
        let request = match event {
            ScheduledEvent::Reply { id, .. } => *id,
            ScheduledEvent::Input(_, Input::Message { message, .. }) => match message.contents() {
                Message::Repair { .. } => holding.repairing?,
                message => request_of(message)?,
            },
            _ => return None,
        };
        // A client numbers the legs that write with odd numbers.
        let is_held = (holding.requests).contains(&(request.number, request.leg % 2 == 1));
        let is_active = self.is_awaited(request) || self.now <= holding.until;
        (is_held && is_active && self.can_receive(to)).then_some(request)
    }

    pub(super) fn hold(
        &mut self,
        request: RequestId,
        link: (Endpoint, Endpoint),
        bytes: u64,
        event: ScheduledEvent,
    ) {
        self.holding.last_id += 1;
        self.holding.messages.push(Held {
            id: self.holding.last_id,
            request,
            link,
            bytes,
            event,
        });
    }

    fn can_receive(&self, endpoint: Endpoint) -> bool {
        match endpoint {
            Endpoint::Node(node) => self.is_up(node),
            Endpoint::Clients => true,
        }
    }
}
