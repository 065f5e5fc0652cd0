//! Copies a running node, so that a simulator can return to an earlier state.

use crate::ring::NodeId;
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
        let peers = self.layout().map_or(0, |layout| layout.reads().len());
        (size_of::<Self>() + peers * size_of::<NodeId>()) as u64 + self.replica.clone_bytes()
    }
}
