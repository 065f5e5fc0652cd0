//! What a simulator needs beyond inputs: copying a running node, and destroying shared rows.

use crate::store::storage::disk::Disk;
use crate::store::storage::{LsmError, RangeSet};

use super::Node;

impl<D: Disk> Node<D> {
    /// Removes the preloaded rows in `ranges`, and keeps a resync or transfer from restoring them.
    ///
    /// The dataset is shared rather than stored on the disks, so it outlives them. A driver that
    /// erases the last replica of a range must call this on every node, and again after each restart.
    ///
    /// # Errors
    ///
    /// Fails if the records in `ranges` cannot be read. The rows are removed anyway, but
    /// [`load`](Self::load) may still count them.
    #[doc(hidden)]
    pub fn destroy_preloaded(&mut self, ranges: &RangeSet) -> Result<(), LsmError> {
        self.replica.storage_mut().destroy_preloaded(ranges)
    }
}

impl<D: Disk + Clone> Node<D> {
    /// Returns a copy of this node that runs on `disk`, which must be an exact copy of its own.
    ///
    /// Use this instead of `clone` if `D` is a shared handle: both nodes would write to one disk.
    #[must_use]
    pub fn fork(&self, disk: D) -> Self {
        let mut fork = self.clone();
        fork.replica.storage_mut().engine_mut().move_to(disk);
        fork
    }

    /// Estimates the memory that a [`fork`](Self::fork) needs, apart from its disk. Rings, ranges
    /// and values are shared.
    #[must_use]
    pub fn fork_bytes(&self) -> u64 {
        let protocols = self.gossip.clone_bytes() + self.coordinator.clone_bytes();
        (size_of::<Self>() + protocols) as u64 + self.replica.clone_bytes()
    }
}
