//! Observable output of a cluster: events for the dashboard, and a fuller record of messages and
//! disk writes for invariant checkers.

use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab::store::protocol::layout::MembershipChange;
use ringlab::store::protocol::message::{
    AppendId, Command, Event, Message, Outcome, Record, RequestId,
};
use ringlab::time::Instant;

use super::Cluster;

/// An event with its time and source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimedEvent {
    /// When the event was emitted.
    pub at: Instant,
    /// The node that emitted it.
    pub node: NodeId,
    /// The event itself.
    pub event: Event,
}

/// An entry in the ordered record of cluster activity that checkers consume.
#[derive(Clone, Debug)]
pub enum Observation {
    /// A node emitted an event.
    Event(NodeId, Event),
    /// A client sent a request to a coordinator.
    Asked(NodeId, RequestId, Command),
    /// A coordinator sent a reply, which the client has not received yet.
    Replied(NodeId, RequestId, Outcome),
    /// A reply reached its client.
    Told(RequestId, Outcome),
    /// The first node sent a message to the second.
    Sent(NodeId, NodeId, Message),
    /// A node appended a record to its disk.
    Appended(NodeId, AppendId, Record),
    /// An append became durable.
    Stored(NodeId, AppendId),
    /// An operator requested a membership change.
    Wished(MembershipChange),
    /// A node resumed after a pause of this length, which its own clock may not reflect.
    Resumed(NodeId, Duration),
    /// A node crashed, possibly losing unsynced data.
    Crashed(NodeId),
    /// A node permanently lost some or all of its data.
    Wiped(NodeId),
}

impl Cluster {
    /// Starts recording observations for [`Cluster::take_observations`]. They include events, which
    /// no longer go to [`Cluster::take_events`].
    pub fn record_observations(&mut self) {
        self.observations.get_or_insert_default();
    }

    /// Takes the observations recorded since the last call.
    pub fn take_observations(&mut self) -> Vec<Observation> {
        self.observations
            .as_mut()
            .map(std::mem::take)
            .unwrap_or_default()
    }

    /// Moves the recorded observations into `buffer`, which must be empty, and returns whether
    /// there were any.
    pub(crate) fn swap_observations(&mut self, buffer: &mut Vec<Observation>) -> bool {
        debug_assert!(buffer.is_empty(), "leftover observations would be repeated");
        if let Some(observations) = &mut self.observations {
            std::mem::swap(observations, buffer);
        }
        !buffer.is_empty()
    }

    /// Records an observation if recording is enabled.
    pub(super) fn record(&mut self, observation: impl FnOnce() -> Observation) {
        if let Some(observations) = &mut self.observations {
            observations.push(observation());
        }
    }
}
