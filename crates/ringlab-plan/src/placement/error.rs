//! The error type for building and changing placements.

use ringlab_core::ring::{NodeName, RingError};

use super::registry::{self, Descriptor};

/// An error from building or changing a placement. A failed change leaves the placement unmodified.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlacementError {
    /// The node name is invalid, or the ring behind [`VirtualNodes`](super::VirtualNodes) reported
    /// another error.
    #[error("{0}")]
    Name(#[source] RingError),
    /// A node with this name already exists.
    #[error("a node named {0} already exists")]
    NameTaken(NodeName),
    /// No node has this name.
    #[error("no node is named {0:?}")]
    UnknownNode(String),
    /// No algorithm has this name.
    #[error("unknown algorithm {0:?}: expected one of {names}", names = algorithm_names())]
    UnknownAlgorithm(String),
    /// The algorithm does not support the operation.
    #[error("{algorithm} cannot {what}")]
    Unable {
        /// The algorithm's name.
        algorithm: &'static str,
        /// The unsupported operation and the reason.
        what: &'static str,
    },
    /// The algorithm does not support the weight.
    #[error("{algorithm} does not support weight {weight}: {known}")]
    Weight {
        /// The algorithm's name.
        algorithm: &'static str,
        /// The rejected weight.
        weight: u32,
        /// A description of the supported weights.
        known: &'static str,
    },
    /// The topology is inconsistent. The message identifies the conflict.
    #[error("{0}")]
    Topology(String),
    /// A size limit would be exceeded.
    #[error("too many {what}: the limit is {limit}")]
    Full {
        /// The limited resource.
        what: &'static str,
        /// The maximum allowed.
        limit: u64,
    },
}

fn algorithm_names() -> String {
    let names: Vec<_> = registry::all().map(Descriptor::name).collect();
    names.join(", ")
}

impl From<RingError> for PlacementError {
    fn from(error: RingError) -> Self {
        match error {
            RingError::NameTaken(name) => Self::NameTaken(name),
            other => Self::Name(other),
        }
    }
}
