//! How a request ended, and what is known of it then. It knows no node.

use std::fmt;

use crate::ring::NodeId;
use crate::store::model::quorum::Fallback;
use crate::store::model::version::Siblings;
use crate::store::protocol::event::{Answered, Refusal, RequestKind};

/// How a request ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// W nodes have the write stored. It carries the cell with it: more than one version when
    /// another writer wrote at the same time.
    Stored(Answer),
    /// What R nodes know together; its context goes into the next write.
    Values(Answer),
    /// Too few replicas answered in time, or ever could. A write may have been stored or not.
    QuorumUnreachable {
        /// Replies that were needed.
        needed: u32,
        /// Replies that count towards them.
        answered: u32,
        /// Replicas of the key that answered.
        replicas: Vec<NodeId>,
        /// Fallbacks that answered, and in whose place.
        fallbacks: Vec<Fallback>,
    },
    /// Nothing was tried; see [`Self::certainty`] for a request that may have arrived twice.
    Refused(Refusal),
    /// Nothing came in the time that a client waits: its coordinator may have stopped, or the answer
    /// was lost. No coordinator says so.
    NoAnswer,
}

/// What is known of a write that ended, or of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Certainty {
    /// It is done.
    Acknowledged,
    /// It is not, and nothing is stored: it may be asked again.
    Failed,
    /// It may be stored or not, now or later. Asked again it would be another write: read first.
    Unknown,
}

/// What was read or stored, and by whom.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The cell.
    pub siblings: Siblings,
    /// Replicas of the key whose replies were counted.
    pub replicas: Vec<NodeId>,
    /// Fallbacks whose replies were counted, and in whose place. When there are any, the quorum
    /// was sloppy: R + W > N does not say that reads meet writes.
    pub fallbacks: Vec<Fallback>,
}

impl Outcome {
    /// What is known of a request of this kind that ended so. A driver has to deliver a request once at most:
    /// a second copy may be refused when the first one is stored.
    ///
    /// ```
    /// use ringlab::{store::protocol::message::{Certainty, Outcome, RequestKind}, ring::NodeId};
    /// let (replicas, fallbacks) = (vec![NodeId(3)], vec![]);
    /// let too_few = Outcome::QuorumUnreachable { needed: 2, answered: 1, replicas, fallbacks };
    /// assert_eq!(too_few.certainty(RequestKind::Get), Certainty::Failed);
    /// assert_eq!(too_few.certainty(RequestKind::Put), Certainty::Unknown, "one may have it");
    /// ```
    #[must_use]
    pub const fn certainty(&self, kind: RequestKind) -> Certainty {
        match (self, kind) {
            (Self::Stored(_) | Self::Values(_), _) => Certainty::Acknowledged,
            (_, RequestKind::Get) => Certainty::Failed,
            // A request may arrive twice: the first copy goes on, or it is stored, and its replica
            // crashed since.
            (Self::Refused(Refusal::RepeatedId | Refusal::TooManySiblings { .. }), _)
            | (Self::QuorumUnreachable { .. } | Self::NoAnswer, _) => Certainty::Unknown,
            (Self::Refused(_), _) => Certainty::Failed,
        }
    }

    /// Without values.
    ///
    /// ```
    /// use ringlab::store::protocol::message::{Answer, Answered, Outcome};
    /// use ringlab::{store::model::pair::Value, store::model::version::Siblings};
    /// let siblings = Siblings::loaded(Value::new(b"42")?);
    /// let answer = Answer { siblings, replicas: vec![], fallbacks: vec![] };
    /// assert_eq!(Outcome::Values(answer).in_short(), Answered::Values(1));
    /// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
    /// ```
    #[must_use]
    pub fn in_short(&self) -> Answered {
        match self {
            Self::Stored(_) => Answered::Stored,
            Self::Values(answer) => Answered::Values(answer.siblings.values().count() as u32),
            &Self::QuorumUnreachable {
                needed, answered, ..
            } => Answered::QuorumUnreachable { needed, answered },
            &Self::Refused(refusal) => Answered::Refused(refusal),
            Self::NoAnswer => Answered::NoAnswer,
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotInCluster => f.write_str("this node is not in the cluster"),
            Self::Overloaded => f.write_str("too many requests"),
            Self::TooFewReplicasUp => f.write_str("too few replicas are up"),
            Self::RepeatedId => f.write_str("this request is in flight"),
            Self::Sizes(error) => error.fmt(f),
            Self::ValueTooLarge { bytes, limit } => {
                write!(f, "{bytes} bytes; at most {limit} can be")
            }
            Self::TooManySiblings { siblings, limit } => {
                write!(f, "{siblings} siblings; at most {limit} can be")
            }
        }
    }
}

impl Refusal {
    /// Whether the same request may be taken a little later, or by another coordinator.
    ///
    /// ```
    /// use ringlab::store::protocol::message::Refusal;
    /// assert!(Refusal::Overloaded.may_pass());
    /// assert!(!Refusal::RepeatedId.may_pass());
    /// ```
    #[must_use]
    pub const fn may_pass(self) -> bool {
        match self {
            Self::NotInCluster | Self::Overloaded | Self::TooFewReplicasUp => true,
            Self::RepeatedId
            | Self::Sizes(_)
            | Self::ValueTooLarge { .. }
            | Self::TooManySiblings { .. } => false,
        }
    }
}
