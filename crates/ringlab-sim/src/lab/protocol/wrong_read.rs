//! A read that succeeded with the wrong answer.

use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::Sequence;

/// A background read that missed a write which had been acknowledged before it began.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WrongRead {
    /// The key.
    pub key: Vec<u8>,
    /// When the client sent the read.
    pub began: Instant,
    /// Whether it found nothing, rather than an older version.
    pub is_missing: bool,
    /// The nodes whose replies were counted, including fallbacks.
    pub answered_by: Vec<NodeId>,
    /// The write that it missed, or `None` if the key was loaded or last written by a user.
    pub missed: Option<MissedWrite>,
    /// Why the quorum did not catch it.
    pub cause: WrongReadCause,
    /// The read's messages up to its reply.
    pub sequence: Sequence,
}

/// An acknowledged background write.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MissedWrite {
    /// When the client received the acknowledgement.
    pub at: Instant,
    /// The nodes that had stored it by then, including fallbacks.
    pub stored_by: Vec<NodeId>,
}

/// The reason that a read's quorum did not include an acknowledged write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WrongReadCause {
    /// Every replica of the key lost its disk.
    Lost,
    /// The read or the write counted a fallback in place of a replica.
    Fallback,
    /// R + W does not exceed N.
    NoOverlap {
        /// The number of replicas.
        n: u32,
        /// The read quorum.
        r: u32,
        /// The write quorum.
        w: u32,
    },
    /// None of these: the write's copies were erased, or it was made under other settings.
    #[default]
    Other,
}
