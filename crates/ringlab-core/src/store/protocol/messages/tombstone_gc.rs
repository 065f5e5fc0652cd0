//! Messages for tombstone garbage collection.

use std::sync::Arc;

use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::Stage;

/// A message of the tombstone GC protocol.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum TombstoneGcMessage {
    /// The primary's request that every node confirm it holds no other version of these keys.
    Check {
        /// The primary's sequence number for this check.
        number: u64,
        /// The sender's membership stage.
        stage: Stage,
        /// Keys with their tombstones: at most
        /// `TOMBSTONES_PER_CHECK_MAX`.
        tombstones: Arc<[(Key, Siblings)]>,
    },
    /// The response to `Check`, listing the keys for which the sender has no other version in memory
    /// or on disk.
    Confirm {
        /// The sequence number of the check.
        number: u64,
        /// Indices into the request's `tombstones`.
        indices: Vec<u32>,
    },
    /// The primary's instruction to the replicas to purge confirmed tombstones.
    Purge {
        /// The sender's membership stage.
        stage: Stage,
        /// Keys with their tombstones.
        tombstones: Arc<[(Key, Siblings)]>,
    },
}

impl TombstoneGcMessage {
    /// Estimates the payload size in bytes from keys and indices. Tombstones have no values.
    pub(super) fn bytes(&self) -> u64 {
        match self {
            Self::Check { tombstones, .. } | Self::Purge { tombstones, .. } => {
                let keys = tombstones.iter().map(|(key, _)| key.bytes().len() as u64);
                keys.sum()
            }
            Self::Confirm { indices, .. } => 4 * indices.len() as u64,
        }
    }
}
