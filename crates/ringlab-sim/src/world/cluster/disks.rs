//! What the nodes' disks are like, and how long their syncs take.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Input;
use ringlab_core::time::Instant;

use super::NodeDisk;
use crate::world::disk::{DiskFaults, DiskOptions, SimulatedDisk};
use crate::world::random::SimRng;

/// Makes disks, and times their syncs. Each host owns its disk.
#[derive(Clone, Debug)]
pub(super) struct Disks {
    options: DiskOptions,
    /// The size of every disk.
    capacity_bytes: u64,
    /// Latency multipliers of slow disks, each at least 1.
    slowdowns: SortedMap<NodeId, u32>,
    /// No sync that starts before this instant ends before it, on any disk.
    stalled_until: Instant,
    /// Whether nodes are asked to sync in the background.
    syncs_in_background: bool,
    /// Whether nodes flush and compact on a simulated background thread.
    compacts_in_background: bool,
}

impl Disks {
    pub(super) fn new(options: DiskOptions, capacity_bytes: u64) -> Self {
        Self {
            options,
            capacity_bytes,
            slowdowns: SortedMap::new(),
            stalled_until: Instant::ZERO,
            syncs_in_background: false,
            compacts_in_background: false,
        }
    }

    pub(super) const fn capacity_bytes(&self) -> u64 {
        self.capacity_bytes
    }

    /// Returns the time that a sync takes on a healthy disk, apart from writing its bytes.
    pub(super) const fn sync_latency(&self) -> Duration {
        self.options.sync
    }

    /// Makes an empty disk for a node of the cluster with this `seed`.
    pub(super) fn create(&self, node: NodeId, seed: u64) -> NodeDisk {
        let faults = DiskFaults {
            capacity_bytes: self.capacity_bytes,
            ..DiskFaults::NONE
        };
        // Each disk has a seed of its own, so that disks fail independently.
        let seed = seed ^ (u64::from(node.0) + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        Rc::new(RefCell::new(SimulatedDisk::new(self.options, faults, seed)))
    }

    /// Gives `disk` its background thread, if nodes compact on one.
    pub(super) fn attach(&self, disk: &NodeDisk) {
        if self.compacts_in_background {
            disk.borrow_mut().take_tasks();
        }
    }

    pub(super) fn slow_down(&mut self, node: NodeId, factor: u32) {
        self.slowdowns.insert(node, factor.max(1));
    }

    pub(super) fn stall_until(&mut self, end: Instant) {
        self.stalled_until = self.stalled_until.max(end);
    }

    pub(super) const fn sync_in_background(&mut self) {
        self.syncs_in_background = true;
    }

    pub(super) const fn compact_in_background(&mut self) {
        self.compacts_in_background = true;
    }

    /// Returns the input that answers a node's request for a sync.
    pub(super) const fn sync_input(&self) -> Input {
        if self.syncs_in_background {
            Input::StartSync
        } else {
            Input::Sync
        }
    }

    /// Returns when a sync that starts `now` ends, if it takes `duration` on a healthy disk.
    pub(super) fn sync_end(&self, node: NodeId, now: Instant, duration: Duration) -> Instant {
        now.max(self.stalled_until) + duration * self.slowdown(node)
    }

    /// Returns when a background sync that starts `now` ends. Its duration is random, so that the next
    /// sync is sometimes due before it ends.
    pub(super) fn background_sync_end(
        &self,
        node: NodeId,
        now: Instant,
        rng: &mut SimRng,
    ) -> Instant {
        now.max(self.stalled_until) + self.options.sync * self.slowdown(node) * rng.up_to(8) / 4
    }

    fn slowdown(&self, node: NodeId) -> u32 {
        self.slowdowns.get(&node).copied().unwrap_or(1)
    }
}
