//! Messages for tombstone garbage collection.

use std::sync::Arc;

use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::Stage;

/// A message of the [tombstone GC](crate::store::tombstone_gc) protocol.
#[derive(Clone, Debug)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub enum TombstoneGcMessage {
    /// The primary's request that every node confirm it holds no other version of these keys.
    Ask {
        /// The primary's sequence number for this check.
        number: u64,
        /// The sender's membership stage.
        stage: Stage,
        /// Keys with their tombstones: at most
        /// [`TOMBSTONES_PER_CHECK_MAX`](crate::store::tombstone_gc::TOMBSTONES_PER_CHECK_MAX).
        cells: Arc<[(Key, Siblings)]>,
    },
    /// The response to `Ask`, listing the keys for which the sender has no other version in memory
    /// or on disk.
    NothingElse {
        /// The sequence number of the check.
        number: u64,
        /// Indices into the request's `cells`.
        places: Vec<u32>,
    },
    /// The primary's instruction to the replicas to purge confirmed tombstones.
    Forget {
        /// The sender's membership stage.
        stage: Stage,
        /// Keys with their tombstones.
        cells: Arc<[(Key, Siblings)]>,
    },
}
