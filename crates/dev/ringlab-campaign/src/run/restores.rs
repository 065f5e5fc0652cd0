//! Wiped and restored disks.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;

use super::Run;
use crate::checker::Exception;
use crate::fault::{ActiveFault, NodeIndex};
use ringlab_sim::internal::world::disk::SimulatedDisk;
use ringlab_sim::internal::world::fault::Fault;

/// The age of a copy by which peers remember the writes that it lacks: 250 ms for the node to send a
/// checkpoint, and as long for a witness to store it.
const UNNOTICED_AGE_MAX: Duration = Duration::from_millis(500);

/// A copy of a node's disk.
pub(super) struct Backup {
    taken: Instant,
    disk: SimulatedDisk,
    /// Whether the node crashed so soon afterwards that peers may never hear of its last writes.
    precedes_crash: bool,
}

impl Run<'_> {
    pub(super) fn wipe_and_refill(&mut self, step: usize, index: NodeIndex, downtime: Duration) {
        if let Some(node) = self.choose_victim(index) {
            self.cluster.inject(Fault::Wipe(node));
            self.restart_after(step, node, downtime);
        }
    }

    pub(super) fn back_up(&mut self, index: NodeIndex) {
        if let Some(node) = self.choose_victim(index)
            && let Some(disk) = self.cluster.disk(node)
        {
            let (taken, disk) = (self.cluster.now(), disk.borrow().clone());
            self.backups.insert(
                node,
                Backup {
                    taken,
                    disk,
                    precedes_crash: false,
                },
            );
        }
    }

    pub(super) fn note_crash_after_backup(&mut self, node: NodeId) {
        if let Some(backup) = self.backups.get_mut(&node) {
            backup.precedes_crash |= self.cluster.now().since(backup.taken) < UNNOTICED_AGE_MAX;
        }
    }

    pub(super) fn restore(
        &mut self,
        step: usize,
        NodeIndex(index): NodeIndex,
        is_flagged: bool,
        downtime: Duration,
    ) {
        let position = index as usize % self.backups.len().max(1);
        let Some((node, backup)) = self.backups.iter().nth(position) else {
            return;
        };
        let (node, copy) = (*node, Box::new(backup.disk.clone()));
        let age = self.cluster.now().since(backup.taken);
        let has_later_checkpoint = age >= UNNOTICED_AGE_MAX && !backup.precedes_crash;
        let is_unsafe = self.trial.has_unsafe_restores;
        if self.admit_victim(node).is_none() {
            return;
        }
        // Peers must have heard of a later checkpoint, remember it, and be reachable when the node
        // starts.
        let has_witnesses =
            self.ongoing.is_empty() && self.damaged.iter().all(|&other| other == node);
        let is_noticed = has_later_checkpoint && has_witnesses;
        // The manual says to declare every restore. The operator forgets only where it promises that
        // peers notice.
        let must_declare = !(is_noticed || is_unsafe);
        if must_declare {
            self.findings.excuse(Exception::DeclaredRestore);
        }
        let is_flagged = is_flagged || must_declare;
        self.cluster.restore(node, &copy, is_flagged);
        let downtime = if is_flagged || is_unsafe {
            downtime
        } else {
            Duration::ZERO
        };
        self.restart_after(step, node, downtime);
    }

    pub(super) fn restart_after(&mut self, step: usize, node: NodeId, downtime: Duration) {
        let restart = self.cluster.now() + downtime;
        self.ongoing
            .insert((restart, step), ActiveFault::Down(node));
    }
}

#[cfg(test)]
mod tests;
