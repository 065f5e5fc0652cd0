//! Observable output of a cluster: events for the dashboard, and a fuller record of messages and
//! disk writes for invariant checkers.

use std::time::Duration;

use ringlab_core::internal::protocol::{AppendId, Record};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_core::store::{Answer, Event, Outcome, PeerMessage, Request, RequestId};
use ringlab_core::time::Instant;

use super::Cluster;

/// An event with its time and source.
#[derive(Clone, Debug)]
pub(crate) struct NodeEvent {
    pub(crate) at: Instant,
    pub(crate) node: NodeId,
    pub(crate) event: Event,
}

/// An entry in the ordered record of cluster activity that checkers consume.
#[derive(Clone, Debug)]
pub enum Observed {
    /// A node emitted an event.
    Event(NodeId, Event),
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
    /// A node appended a record to its disk.
    Appended(NodeId, AppendId, Record),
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
    /// Starts recording observations for [`Cluster::take_observations`]. They include events, which
    /// no longer go to the engine.
    pub fn record_observations(&mut self) {
        self.observations.get_or_insert_default();
    }

    /// Takes the observations recorded since the last call.
    pub fn take_observations(&mut self) -> Vec<Observed> {
        self.observations
            .as_mut()
            .map(std::mem::take)
            .unwrap_or_default()
    }

    /// Moves the recorded observations into `buffer`, which must be empty, and returns whether
    /// there were any.
    pub(crate) fn swap_observations(&mut self, buffer: &mut Vec<Observed>) -> bool {
        #[cfg(debug_assertions)]
        assert!(buffer.is_empty(), "leftover observations would be repeated");
        if let Some(observations) = &mut self.observations {
            std::mem::swap(observations, buffer);
        }
        !buffer.is_empty()
    }

    /// Replaces the contents of `buffer` with the events emitted since the last call.
    pub(crate) fn swap_events(&mut self, buffer: &mut Vec<NodeEvent>) {
        buffer.clear();
        std::mem::swap(&mut self.events, buffer);
    }

    /// Records an observation if recording is enabled.
    pub(super) fn record(&mut self, observation: impl FnOnce() -> Observed) {
        if let Some(observations) = &mut self.observations {
            observations.push(observation());
        }
    }
}
