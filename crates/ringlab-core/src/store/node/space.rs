//! Reports a node's disk space.

use crate::store::storage::disk::{Disk, DiskError};

use super::Node;

/// How much space a node needs, uses and has left.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DiskUsage {
    /// The size of the current records: keys, values, version vectors and tombstones. A node that
    /// was not started by [`Node::create`] or [`Node::recover`] counts replaced records too.
    pub live_bytes: u64,
    /// The size of all files.
    pub disk_bytes: u64,
    /// The free space, if the disk reports it.
    pub available_bytes: Option<u64>,
    /// The space that rewriting the node's largest table would take. The node tries to keep that free.
    pub largest_table_bytes: u64,
}

impl<D: Disk> Node<D> {
    /// Measures this node's use of its disk. O(files).
    ///
    /// # Errors
    ///
    /// Fails if the disk's files cannot be listed.
    #[doc(hidden)]
    pub fn disk_usage(&self) -> Result<DiskUsage, DiskError> {
        let engine = self.storage().engine();
        let disk = engine.disk();
        Ok(DiskUsage {
            live_bytes: engine.live_bytes(),
            disk_bytes: disk.list()?.iter().flat_map(|name| disk.length(name)).sum(),
            available_bytes: disk.available_bytes(),
            largest_table_bytes: engine.largest_table_bytes(),
        })
    }

    /// Returns whether this node declines new values, to save the remaining space for deletes and
    /// for the compactions that free what was deleted.
    #[must_use]
    pub const fn is_low_on_space(&self) -> bool {
        self.storage().engine().is_low_on_space()
    }

    /// Returns whether the work of [`AdminCommand::Compact`](crate::store::AdminCommand::Compact) is
    /// under way. It is not while the disk is full or has failed.
    #[must_use]
    pub fn is_compacting(&self) -> bool {
        self.replica.is_storage_healthy() && self.storage().engine().is_compacting()
    }
}
