//! Batches requests and messages, as the server does.
//!
//! Requests that clients send within a short time go to one coordinator as one input. The messages that
//! a node sends to a peer in one step travel as one packet, so they are lost or duplicated together.

use std::time::Duration;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::store::{Input, PeerMessage, Request, RequestId};

use super::clients::request_bytes;
use super::{Cluster, Detail, Observed, ScheduledEvent};
use crate::world::network::Endpoint;

/// The longest time that a batch waits for more requests.
const COLLECTION_TIME_MAX: Duration = Duration::from_millis(30);

/// Requests and messages that are waiting to be sent as a batch.
#[derive(Clone, Debug, Default)]
pub(super) struct Batches {
    /// The coordinator of the next batch, and its requests so far.
    requests: Option<(NodeId, Vec<(RequestId, Request)>)>,
    /// The messages that a node has sent during the current call of `Node::step`, by recipient.
    messages: SortedMap<NodeId, Vec<PeerMessage>>,
}

impl Batches {
    /// Adds `message` to the packet for `to`.
    pub(super) fn add_message(&mut self, to: NodeId, message: PeerMessage) {
        self.messages.entry(to).or_default().push(message);
    }

    /// Drops the requests for a coordinator that has crashed. A server collects them in its own memory.
    pub(super) fn handle_crash(&mut self, node: NodeId) {
        self.requests
            .take_if(|(coordinator, _)| *coordinator == node);
    }
}

impl Cluster {
    /// Makes the cluster send requests and messages in batches.
    pub fn send_in_batches(&mut self) {
        self.batches = Some(Batches::default());
    }

    /// Adds a request to the next batch, or returns it if it must travel alone. The first request of a
    /// batch decides the coordinator.
    pub(super) fn add_to_batch(
        &mut self,
        coordinator: NodeId,
        id: RequestId,
        request: Request,
    ) -> Option<Request> {
        let is_up = self.is_up(coordinator);
        let Some(batches) = self.batches.as_mut().filter(|_| is_up) else {
            return Some(request);
        };
        let (coordinator, requests) = batches.requests.get_or_insert((coordinator, Vec::new()));
        requests.push((id, request.clone()));
        let (coordinator, is_first) = (*coordinator, requests.len() == 1);
        self.record(Detail::Protocol, || {
            Observed::Requested(coordinator, id, request)
        });
        if is_first {
            let wait = Duration::from_micros(self.rng.micros_up_to(COLLECTION_TIME_MAX).into());
            self.schedule
                .push(self.now + wait, ScheduledEvent::SendBatch);
        }
        None
    }

    pub(super) fn send_batched_requests(&mut self) {
        let batch = self
            .batches
            .as_mut()
            .and_then(|batches| batches.requests.take());
        if let Some((to, requests)) = batch {
            let commands = requests.iter().map(|(_, request)| request.command());
            let bytes = commands.map(request_bytes).sum();
            let arrival = ScheduledEvent::Input(to, Input::Requests(requests));
            self.transmit((Endpoint::Clients, Endpoint::Node(to)), bytes, arrival);
        }
    }

    pub(super) fn send_batched_messages(&mut self, from: NodeId) {
        let packets = self
            .batches
            .as_mut()
            .map(|batches| std::mem::take(&mut batches.messages));
        for (to, messages) in packets.into_iter().flatten() {
            let bytes = messages.iter().map(PeerMessage::bytes).sum();
            let arrival = ScheduledEvent::Input(to, Input::Messages { from, messages });
            self.transmit((Endpoint::Node(from), Endpoint::Node(to)), bytes, arrival);
        }
    }
}

/// Returns the sender and the messages, if `input` delivers any.
pub(super) fn messages_in(input: &Input) -> Option<(NodeId, &[PeerMessage])> {
    match input {
        Input::Message { from, message } => Some((*from, std::slice::from_ref(message))),
        Input::Messages { from, messages } => Some((*from, messages)),
        _ => None,
    }
}
