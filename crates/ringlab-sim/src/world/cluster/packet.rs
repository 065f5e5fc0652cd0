//! What the network carries, as observers see it.

use ringlab_core::internal::protocol::{Message, RequestKind};
use ringlab_core::store::{Outcome, RequestId};
use ringlab_core::time::Instant;

use super::{Cluster, Detail, Input, Observed, ScheduledEvent};
use crate::world::network::Endpoint;

/// Something that was handed to the network.
#[derive(Clone, Debug)]
pub struct Packet {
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
    pub(super) fn record_packet(
        &mut self,
        (from, to): (Endpoint, Endpoint),
        arrives: Option<Instant>,
        event: &ScheduledEvent,
    ) {
        if self.detail == Detail::Packets
            && let Some(payload) = Payload::of(event)
        {
            self.observations.push(Observed::Transmitted(Packet {
                from,
                to,
                arrives,
                payload,
            }));
        }
    }
}
