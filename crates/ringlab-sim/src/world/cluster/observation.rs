//! The one stream in which a cluster reports what happens in it.

use std::time::Duration;

use ringlab_core::internal::protocol::{AppendId, Record};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_core::store::{Answer, Event, Outcome, PeerMessage, Request, RequestId};

use super::Cluster;
use super::packet::Packet;

/// What a cluster records. Each observation costs a copy, so an observer asks only for what it reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// Only the nodes' events.
    Events,
    /// The events, the writes to storage, and each packet with its arrival time. Metrics and
    /// visualization use this.
    Packets,
    /// The events, the writes to storage, and what each node and client sent, received and stored.
    /// Invariant checkers use this.
    Protocol,
}

/// An entry in the ordered record of a cluster's activity.
#[derive(Clone, Debug)]
pub enum Observed {
    /// A node emitted an event.
    Event(NodeId, Event),
    /// A node appended a record to its disk. Every [`Detail`] but the least has this.
    Appended(NodeId, AppendId, Record),

    // With `Detail::Packets`:
    /// Something was handed to the network.
    Transmitted(Packet),
    /// The packet that follows had been held for this request.
    Released(RequestId),
    /// The reply to a direct request reached its client.
    Completed(RequestId, Outcome),
    /// A user's client has finished the request with this number. `None` is a timeout.
    Answered(u64, Option<Outcome>),

    // With `Detail::Protocol`:
    /// A client sent a request to a coordinator.
    Requested(NodeId, RequestId, Request),
    /// A coordinator sent a reply, which the client has not received yet.
    Replied(NodeId, RequestId, Outcome),
    /// A coordinator answered a get of this key by calling its replicas. Its reply follows.
    ReadDirectly(Key, Answer),
    /// A reply reached its client.
    Received(RequestId, Outcome),
    /// The first node sent a message to the second.
    Sent(NodeId, NodeId, PeerMessage),
    /// A node without a layout received the settled layout of this version.
    LayoutReceived(NodeId, u64),
    /// An append became durable.
    Stored(NodeId, AppendId),
    /// An operator requested a membership change.
    ChangeRequested(MembershipChange),
    /// A node resumed after a pause of this length, which its own clock may not reflect.
    Resumed(NodeId, Duration),
    /// A node crashed, possibly losing unsynced data.
    Crashed(NodeId),
    /// A node permanently lost some or all of its data.
    Wiped(NodeId),
}

impl Cluster {
    /// Chooses what is recorded from now on. The default is [`Detail::Events`].
    pub const fn set_detail(&mut self, detail: Detail) {
        self.detail = detail;
    }

    pub(crate) const fn detail(&self) -> Detail {
        self.detail
    }

    /// Takes the observations recorded since the last call.
    pub fn take_observations(&mut self) -> Vec<Observed> {
        std::mem::take(&mut self.observations)
    }

    /// Like [`take_observations`](Self::take_observations), but appends them to a reusable
    /// `buffer`. Returns whether there were any.
    pub fn move_observations(&mut self, buffer: &mut Vec<Observed>) -> bool {
        let has_any = !self.observations.is_empty();
        if buffer.is_empty() {
            std::mem::swap(&mut self.observations, buffer);
        } else {
            buffer.append(&mut self.observations);
        }
        has_any
    }

    /// Records an observation that belongs to `detail`, if that has been chosen.
    pub(super) fn record(&mut self, detail: Detail, observation: impl FnOnce() -> Observed) {
        if self.detail == detail {
            self.observations.push(observation());
        }
    }
}
