//! A passive record of cluster activity, for metrics and visualization.
//!
//! Unlike observations, it says when each message arrives and leaves the event stream alone.

use ringlab_core::internal::protocol::{Message, Record, RequestKind};
use ringlab_core::ring::NodeId;
use ringlab_core::store::{Event, Outcome, RequestId};
use ringlab_core::time::Instant;

use super::{Cluster, Input, ScheduledEvent};
use crate::world::network::Endpoint;

/// One entry of the record.
#[derive(Clone, Debug)]
pub(crate) enum Tapped {
    Sent(Packet),
    /// The reply to a direct request reached its client.
    Completed(RequestId, Outcome),
    /// A user's client has finished the request with this number. `None` is a timeout.
    Answered(u64, Option<Outcome>),
    /// The packet that follows had been held for this request.
    Released(RequestId),
    Appended(NodeId, Record),
    Event(NodeId, Event),
}

/// Something that was handed to the network.
#[derive(Clone, Debug)]
pub(crate) struct Packet {
    pub(crate) from: Endpoint,
    pub(crate) to: Endpoint,
    /// `None` if the network drops it.
    pub(crate) arrives: Option<Instant>,
    pub(crate) payload: Payload,
}

#[derive(Clone, Debug)]
pub(crate) enum Payload {
    Request(RequestId, RequestKind),
    Reply(RequestId, Outcome),
    Message(Message),
}

impl Payload {
    pub(super) fn of(event: &ScheduledEvent) -> Option<Self> {
        Some(match event {
            ScheduledEvent::Input(_, Input::Message { message, .. }) => {
                Self::Message(message.contents().clone())
            }
            ScheduledEvent::Input(_, Input::Request { id, request }) => {
                Self::Request(*id, request.command().kind())
            }
            ScheduledEvent::Reply { id, outcome } => Self::Reply(*id, outcome.clone()),
            _ => return None,
        })
    }
}

/// Returns the request that a message names.
pub(crate) const fn request_of(message: &Message) -> Option<RequestId> {
    match message {
        Message::Read { request, .. }
        | Message::ReadReply { request, .. }
        | Message::Write { request, .. }
        | Message::Written { request, .. }
        | Message::Replicate { request, .. }
        | Message::Replicated { request }
        | Message::Declined { request }
        | Message::WrongGeneration { request, .. }
        | Message::TooManySiblings { request, .. }
        | Message::SiblingsTooLarge { request, .. } => Some(*request),
        _ => None,
    }
}

impl Cluster {
    /// Replaces the contents of `buffer` with the activity since the last call. The first call
    /// starts the recording.
    pub(crate) fn take_tapped(&mut self, buffer: &mut Vec<Tapped>) {
        buffer.clear();
        std::mem::swap(self.tapped.get_or_insert_default(), buffer);
    }

    pub(super) fn tap(&mut self, entry: impl FnOnce() -> Tapped) {
        if let Some(tapped) = &mut self.tapped {
            tapped.push(entry());
        }
    }

    pub(super) fn tap_packet(
        &mut self,
        (from, to): (Endpoint, Endpoint),
        arrives: Option<Instant>,
        event: &ScheduledEvent,
    ) {
        let Some(tapped) = &mut self.tapped else {
            return;
        };
        let Some(payload) = Payload::of(event) else {
            return;
        };
        tapped.push(Tapped::Sent(Packet {
            from,
            to,
            arrives,
            payload,
        }));
    }
}
