//! How far a membership change has come, and who leads it.

use crate::ring::NodeId;
use crate::sorted::SortedSet;

/// A step of a membership change, in protocol order. Between `Announced` and `Released`, a change
/// takes either `Withdrawn`, or `Committed` and `Retired`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Step {
    /// The node writes to both old and new owners, and reads from the old ones.
    Announced,
    /// The change is aborted, and the node writes to the old owners only.
    Withdrawn,
    /// The node reads from the new owners, and still writes to both.
    Committed,
    /// The node no longer reads from or writes to the old ring.
    Retired,
    /// The node has deleted the ranges it does not own. The change is over.
    Released,
}

/// The position of a node or request in the sequence of changes, ordered by version and then step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Stage {
    /// The layout version that the change produces.
    pub version: u64,
    /// The last step taken in that change.
    pub step: Step,
}

impl Stage {
    /// Returns whether a node at this stage knows of a later change than one at `other`, or of the end
    /// of its change. The steps in between do not count, because they wait for every participant.
    pub(crate) fn has_later_layout_than(self, other: Self) -> bool {
        self > other && (self.version > other.version || self.step == Step::Released)
    }
}

/// The leadership of a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lead {
    /// Starts at 0 and increases with each takeover. Within a term, the higher node id wins.
    pub term: u64,
    /// The node that requests steps and receives their acknowledgements.
    pub leader: NodeId,
    /// Nodes declared lost during the change, in addition to [`Change::lost`](super::Change::lost).
    pub lost: SortedSet<NodeId>,
}

impl Lead {
    /// Returns the key that orders competing leaders. The highest wins.
    pub(crate) const fn rank(&self) -> (u64, NodeId) {
        (self.term, self.leader)
    }

    /// Returns whether a node that follows this lead rejects `other`. The two can have the same rank
    /// if the leader was restored from an older copy, and has used a term twice.
    pub(crate) fn supersedes(&self, other: &Self) -> bool {
        let knows_more = self.rank() == other.rank() && !other.lost.is_superset(&self.lost);
        self.rank() > other.rank() || knows_more
    }
}
