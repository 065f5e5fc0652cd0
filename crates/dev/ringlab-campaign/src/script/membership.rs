//! The membership requests that a script can contain, including invalid ones.

use std::fmt;

use crate::fault::NodeIndex;

/// An operator's membership request. Targets are indices into the nodes that exist at the time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MembershipAction {
    /// Adds nodes in one change.
    Join {
        /// The number of nodes.
        nodes: u32,
        /// The weight of each, in thousandths.
        weight: u32,
    },
    /// Removes a node.
    Leave(NodeIndex),
    /// Adds a node and removes the given one in a single change.
    Replace(NodeIndex),
    /// Sets a node's weight, in thousandths.
    Reweigh(NodeIndex, u32),
    /// Tries to add an existing node again.
    AddAgain(NodeIndex),
    /// Tries to add the most recently removed node under its old id.
    Rejoin,
    /// Aborts the change in progress.
    Withdraw,
    /// Makes a node take over as leader of the change in progress.
    LeadOn(NodeIndex),
    /// Submits two changes to two nodes simultaneously.
    Two(NodeIndex),
}

impl MembershipAction {
    /// Returns whether the request may remove a node or reduce its weight.
    pub const fn may_shrink(self) -> bool {
        matches!(
            self,
            Self::Leave(_) | Self::Replace(_) | Self::Reweigh(..) | Self::Two(_)
        )
    }
}

impl fmt::Display for MembershipAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Join { nodes, weight } => write!(f, "add {nodes} nodes of weight {weight}"),
            Self::Leave(node) => write!(f, "remove {node}"),
            Self::Replace(node) => write!(f, "replace {node}"),
            Self::Reweigh(node, weight) => write!(f, "give {node} the weight {weight}"),
            Self::AddAgain(node) => write!(f, "add {node} a second time"),
            Self::Rejoin => f.write_str("re-add the most recently removed node"),
            Self::Withdraw => f.write_str("abort the change in progress"),
            Self::LeadOn(node) => write!(f, "have {node} take over the change in progress"),
            Self::Two(node) => write!(f, "add a node and remove {node}, as two changes at once"),
        }
    }
}
