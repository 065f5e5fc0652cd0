//! Disks that fill up or lose their logs.

use std::time::Duration;

use super::{Run, START_TIME};
use crate::campaign::fault::{ActiveFault, NodeIndex};
use crate::world::cluster::Node;
use crate::world::disk::{DiskFaultCounts, LogLoss};
use crate::world::fault::{DiskFault, Fault};

impl Run<'_> {
    pub(super) fn lose_log(
        &mut self,
        step: usize,
        index: NodeIndex,
        loss: LogLoss,
        downtime: Duration,
    ) {
        // At level 1, a lost log can bring back a key whose tombstone was purged.
        let grace = self.trial.setup.settings.tombstone_grace;
        let may_resurrect =
            self.cluster.now().since(START_TIME) >= grace && !self.cluster.is_upgraded();
        if may_resurrect && !self.trial.has_unsafe_restores {
            return;
        }
        let Some(node) = self.choose_victim(index) else {
            return;
        };
        // The loss is noticed only if the watermarks could be written.
        let is_reliable = self.cluster.disk(node).is_some_and(|disk| {
            let DiskFaultCounts {
                flipped_bits,
                misdirected,
                lying_syncs,
                full,
                ..
            } = disk.borrow().fault_counts();
            flipped_bits + misdirected + lying_syncs + full == 0
        });
        // After a power failure they lag until the next commit, which a failed disk never completes.
        if is_reliable && self.cluster.is_up(node) && !self.failed.contains(&node) {
            self.cluster.inject(Fault::LoseLog(node, loss));
            self.restart_after(step, node, downtime);
        }
    }

    pub(super) fn fill_disk(
        &mut self,
        step: usize,
        NodeIndex(index): NodeIndex,
        free: u32,
        duration: Duration,
    ) {
        let nodes: Vec<_> = self.cluster.nodes().map(Node::id).collect();
        let node = nodes[index as usize % nodes.len()];
        self.cluster
            .inject(Fault::Disk(node, DiskFault::FreeBytes(free.into())));
        let end = self.cluster.now() + duration;
        self.ongoing
            .insert((end, step), ActiveFault::FullDisk(node));
    }
}
