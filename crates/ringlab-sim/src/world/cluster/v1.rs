//! The released, exhaustive form of a cluster's output, in the types of protocol level 1.
//!
//! It leaves out the messages and events that level 1 lacks. The simulator's own checkers and views
//! do not use it.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_core::store::protocol::message::{
    AppendId, Command, Event, Message, Outcome, Record, RequestId,
};
use ringlab_core::time::Instant;

use super::{Cluster, NodeEvent, Observed};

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

/// An entry in the ordered record of cluster activity.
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
    /// Replaces the contents of `events` with the events emitted since the last call, reusing its
    /// allocation. Those emitted after [`record_observations`](Self::record_observations) are not
    /// included.
    pub fn take_events(&mut self, events: &mut Vec<TimedEvent>) {
        let convert = |NodeEvent { at, node, event }| {
            let event = event.into_v1()?;
            Some(TimedEvent { at, node, event })
        };
        events.clear();
        events.extend(self.events.drain(..).filter_map(convert));
    }

    /// Takes the observations recorded since the last call.
    pub fn take_observations(&mut self) -> Vec<Observation> {
        let recorded = self.observations.iter_mut().flat_map(std::mem::take);
        recorded.filter_map(Observed::into_v1).collect()
    }
}

impl Observed {
    /// Returns `None` for a reply that no coordinator can give.
    pub(crate) fn from_v1(observation: Observation) -> Option<Self> {
        let current = ringlab_core::store::Outcome::from_v1;
        Some(match observation {
            Observation::Event(node, event) => Self::Event(node, event.into()),
            Observation::Asked(node, id, command) => Self::Requested(node, id, command.into()),
            Observation::Replied(node, id, outcome) => Self::Replied(node, id, current(outcome)?),
            Observation::Told(id, outcome) => Self::Received(id, current(outcome)?),
            Observation::Sent(from, to, message) => Self::Sent(from, to, message.into()),
            Observation::Appended(node, id, record) => Self::Appended(node, id, record),
            Observation::Stored(node, id) => Self::Stored(node, id),
            Observation::Wished(change) => Self::ChangeRequested(change),
            Observation::Resumed(node, pause) => Self::Resumed(node, pause),
            Observation::Crashed(node) => Self::Crashed(node),
            Observation::Wiped(node) => Self::Wiped(node),
        })
    }

    fn into_v1(self) -> Option<Observation> {
        Some(match self {
            Self::Event(node, event) => Observation::Event(node, event.into_v1()?),
            Self::Requested(node, id, request) => {
                Observation::Asked(node, id, request.command().clone())
            }
            Self::Replied(node, id, outcome) => Observation::Replied(node, id, outcome.into()),
            Self::Received(id, outcome) => Observation::Told(id, outcome.into()),
            Self::Sent(from, to, message) => Observation::Sent(from, to, message.into_v1()?),
            Self::LayoutReceived(..) | Self::ReadDirectly(..) => return None,
            Self::Appended(node, id, record) => Observation::Appended(node, id, record),
            Self::Stored(node, id) => Observation::Stored(node, id),
            Self::ChangeRequested(change) => Observation::Wished(change),
            Self::Resumed(node, pause) => Observation::Resumed(node, pause),
            Self::Crashed(node) => Observation::Crashed(node),
            Self::Wiped(node) => Observation::Wiped(node),
        })
    }
}
