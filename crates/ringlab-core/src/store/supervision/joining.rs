//! The decisions of a process that joins a cluster.
//!
//! The process offers itself until a member gives it an ID and starts the change that adds it. If
//! that change is rolled back or never starts, the ID is spent. The process then discards its node,
//! waits for [`REJOIN_DELAY`] and offers itself again.

use std::time::Duration;

use crate::ring::{NodeId, NodeSpec, RingError, Weight, Zone};

use super::ClusterState;

/// The pause after a failed join, in which an operator can stop the process or start another change.
pub const REJOIN_DELAY: Duration = Duration::from_secs(3);
/// How long a new node waits for the change that adds it. It outlasts that request's deadline.
const ADMISSION_TIME_MAX: Duration = Duration::from_secs(45);

/// How far a node has got with joining.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JoinProgress {
    /// The node waits for a change to list it.
    Unannounced,
    /// The change that adds it is under way, or is being rolled back.
    Announced,
    /// The node is on the settled ring.
    Admitted,
    /// The node will never be added, so the process must start over with a new ID.
    Failed,
}

impl ClusterState {
    /// Returns how far node `id` has got, after it has run for `elapsed`.
    #[must_use]
    pub fn join_progress(&self, id: NodeId, elapsed: Duration) -> JoinProgress {
        let node = self.reports.get(&id);
        let hints = node.and_then(|node| node.layout.as_ref().map(|_| node.hints));
        let is_overdue = elapsed > ADMISSION_TIME_MAX && self.serving().next().is_some();
        if hints.is_none() && !is_overdue {
            return JoinProgress::Unannounced;
        }
        if self.layout.last_settled().1.ring.node(id).is_some() {
            return JoinProgress::Admitted;
        }
        // The leader may wait for the node until the change has ended on all others.
        let is_needed = match hints {
            Some(hints) => hints > 0 || self.change().is_some(),
            None => self.members().contains_key(&id),
        };
        if is_needed {
            JoinProgress::Announced
        } else {
            JoinProgress::Failed
        }
    }

    /// Returns the first ID from `lowest` on that neither the ring nor any known process has had.
    #[must_use]
    pub fn unused_id(&self, lowest: NodeId) -> NodeId {
        // A process may have been given an ID that never reached the ring.
        let taken = self.reports.keys().map(|id| NodeId(id.0.saturating_add(1)));
        let mut id = taken.fold(lowest, NodeId::max);
        while id.0 < u32::MAX && self.was_on_ring(id) {
            id.0 += 1;
        }
        id
    }

    /// Returns whether the settled ring refuses `id`, because it or a higher one has been used.
    #[must_use]
    pub fn was_on_ring(&self, id: NodeId) -> bool {
        let name = format!("node-{}", id.0).parse();
        let node = NodeSpec {
            id,
            name: name.expect("the name is short and printable"),
            weight: Weight::ONE,
            zone: Zone::default(),
        };
        let mut ring = (*self.layout.last_settled().1.ring).clone();
        ring.add(node) == Err(RingError::IdTaken(id))
    }
}
