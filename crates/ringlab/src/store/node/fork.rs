//! Copies a running node, so that a simulator can return to an earlier state.

use crate::store::storage::disk::Disk;

use super::Node;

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
