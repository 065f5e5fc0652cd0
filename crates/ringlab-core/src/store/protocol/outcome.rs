//! The result of a client request.

use crate::ring::NodeId;
use crate::store::model::quorum::{Fallback, QuorumConfigError};
use crate::store::model::version::Siblings;
use crate::store::model::version::{Dot, FencingToken};

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Outcome {
    /// W nodes stored the write. The returned record has several versions if there were concurrent
    /// writes.
    Stored(Answer),
    /// The merged replies of R nodes. Pass their causal context to the next write.
    Values(Answer),
    /// The quorum timed out or became impossible.
    #[non_exhaustive]
    QuorumUnreachable {
        /// The quorum size.
        needed: u32,
        /// The number of replies counted.
        answered: u32,
        /// Replicas of the key that answered.
        replicas: Vec<NodeId>,
        /// Fallbacks that answered, each with the replica it stood in for.
        fallbacks: Vec<Fallback>,
        /// Whether a write was sent to a replica, and so may take effect all the same.
        may_be_stored: bool,
    },
    /// The request was rejected. It had no effect, provided that the driver delivers no request or
    /// message twice.
    Refused(Refusal),
}

impl Outcome {
    /// Summarizes the outcome without its values.
    #[must_use]
    pub fn summary(&self) -> OutcomeSummary {
        match self {
            Self::Stored(_) => OutcomeSummary::Stored,
            Self::Values(answer) => OutcomeSummary::Values(answer.siblings.values().count() as u32),
            &Self::QuorumUnreachable {
                needed, answered, ..
            } => OutcomeSummary::QuorumUnreachable { needed, answered },
            &Self::Refused(refusal) => OutcomeSummary::Refused(refusal),
        }
    }
}

/// The record returned by a successful request, and the nodes that formed its quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The key's versions. Expired values appear as tombstones.
    pub siblings: Siblings,
    /// Replicas of the key whose replies were counted.
    pub replicas: Vec<NodeId>,
    /// Fallbacks whose replies were counted. If there are any, the quorum was sloppy and R + W > N
    /// does not guarantee that reads overlap writes.
    pub fallbacks: Vec<Fallback>,
}

/// The outcome of a request, without its values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub enum OutcomeSummary {
    /// Stored by W replicas.
    Stored,
    /// The number of values read, zero if the key is absent.
    Values(u32),
    /// Too few replicas replied.
    QuorumUnreachable {
        /// The quorum size.
        needed: u32,
        /// The number of replies counted.
        answered: u32,
    },
    /// The request was rejected.
    Refused(Refusal),
}

/// The reason a request was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub enum Refusal {
    /// The node has not joined the cluster or has left it. Try another coordinator.
    #[error("the node is not a member of the cluster")]
    NotInCluster,
    /// The limit on in-flight requests was reached.
    #[error("too many requests are in flight")]
    Overloaded,
    /// Too few of the key's replicas appear to be up for a strict quorum.
    #[error("too few replicas are up")]
    TooFewReplicasUp,
    /// A request with the same ID is already in flight.
    #[error("a request with this ID is in flight")]
    RepeatedId,
    /// The requested N, R or W is out of range.
    #[error("{0}")]
    Quorum(QuorumConfigError),
    /// The value exceeds the cluster's size limit.
    #[error("the value has {bytes} bytes; the limit is {limit}")]
    ValueTooLarge {
        /// The size of the value in bytes.
        bytes: u64,
        /// The maximum size in bytes.
        limit: u64,
    },
    /// The key has reached the sibling limit. Read it, then write a value that supersedes the
    /// siblings.
    #[error("the key would have {siblings} siblings; the limit is {limit}")]
    TooManySiblings {
        /// The number of siblings that the write would produce.
        siblings: u32,
        /// The maximum number of siblings.
        limit: u32,
    },
    /// The key's siblings have reached their size limit. Read it, then write a value that supersedes
    /// them.
    #[error("the key's siblings would have {bytes} bytes; the limit is {limit}")]
    SiblingsTooLarge {
        /// The total size of the values that the write would leave.
        bytes: u64,
        /// The maximum total size.
        limit: u64,
    },
    /// The key does not meet the write's condition.
    #[error("the key does not meet the condition")]
    ConditionFailed,
    /// The quorums of the cluster or of the request are sloppy or need not overlap, so a condition
    /// could be checked against an outdated value.
    #[error("conditional writes need strict quorums with R + W > N")]
    ConditionUnsupported,
    /// The key has a write with this later token. The [`Sequencer`](crate::store::Sequencer) has the
    /// refused write sent again, unless it has already failed.
    #[error("a later write of the key arrived first")]
    Overtaken(FencingToken),
    /// A failed write could contradict the answer to a read. The [`Sequencer`](crate::store::Sequencer)
    /// settles that in another round.
    #[error("a failed write of the key may be on another replica")]
    InDoubt,
    /// A touch with this token has not finished. The [`Sequencer`](crate::store::Sequencer) finishes it
    /// in another round.
    #[error("a touch of the key has not finished")]
    UnfinishedTouch(FencingToken),
    /// The write would replace this version, which may be on too few replicas. The
    /// [`Sequencer`](crate::store::Sequencer) first has it copied.
    #[error("the key's value may be on too few replicas")]
    Unreplicated(Dot),
    /// The coordinator cannot store the write first, so it could become the sibling of a concurrent
    /// one. The [`Sequencer`](crate::store::Sequencer) runs it again, alone.
    #[error("the coordinator cannot order concurrent writes to the key")]
    Unordered,
}
