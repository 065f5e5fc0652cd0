//! Disks that fill up, fail reads or lose their logs, and how much a node writes to fill its disk again.

use std::time::Duration;

use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::store::protocol::layout::Step;
use ringlab_core::store::storage::disk::Disk;

use super::Run;
use super::rows::TIGHT_DATA_BYTES;
use crate::checker::{Check, Exception};
use crate::fault::{ActiveFault, NodeIndex};
use ringlab_sim::internal::world::cluster::{Node, Observed};
use ringlab_sim::internal::world::disk::{DiskFaultCounts, LogLoss, ReadOutage};
use ringlab_sim::internal::world::fault::{DiskFault, Fault};

/// The most that a node may write to get its data, as a multiple of that data.
const REFILL_WRITES_MAX: u64 = 3;
/// The same for a node that sets values aside in slices, however many files it chooses to make.
const SLICED_REFILL_WRITES_MAX: u64 = 12;

/// What a disk has seen so far.
#[derive(Clone, Copy)]
pub(super) struct DiskUsage {
    written_bytes: u64,
    set_aside_files: u64,
}

impl Run<'_> {
    /// Measures what a node on a tight disk writes during a resync or join.
    pub(super) fn track_refill(&mut self, observation: &Observed) {
        match observation {
            Observed::Event(node, Event::DataLost { .. } | Event::State(NodeState::Joining))
                if self.trial.has_tight_disks =>
            {
                self.end_refill(*node);
                self.begin_refill(*node);
            }
            Observed::Crashed(node)
            | Observed::Event(
                node,
                Event::Resynced
                | Event::StepTaken {
                    step: Step::Committed,
                    ..
                },
            ) => self.end_refill(*node),
            _ => {}
        }
    }

    fn begin_refill(&mut self, node: NodeId) {
        let usage = self.disk_usage(node);
        self.refills.extend(usage.map(|usage| (node, usage)));
    }

    /// Checks what a node has written since its refill began (L3).
    pub(super) fn end_refill(&mut self, node: NodeId) {
        let Some((before, after)) = self.refills.remove(&node).zip(self.disk_usage(node)) else {
            return;
        };
        let written = after.written_bytes - before.written_bytes;
        // To make room for each file after the first, a restored node may have to rewrite its tables.
        let rewrites = after
            .set_aside_files
            .saturating_sub(before.set_aside_files + 1);
        let limit = (REFILL_WRITES_MAX + rewrites).min(SLICED_REFILL_WRITES_MAX);
        if written > limit * TIGHT_DATA_BYTES {
            let message = format!("{node:?} wrote {written} bytes to store {TIGHT_DATA_BYTES}");
            self.findings
                .report(Check::QueuesAreBounded, self.cluster.now(), message);
        } else if written > REFILL_WRITES_MAX * TIGHT_DATA_BYTES {
            self.findings.excuse(Exception::SetAsideInSlices);
        }
    }

    /// Deletes the files that `node` has set aside, as only an operator may. Returns whether there were any.
    pub(super) fn remove_set_aside_files(&mut self, node: NodeId) -> bool {
        let Some(mut disk) = self.cluster.disk(node).cloned() else {
            return false;
        };
        let is_refilling = self.refills.contains_key(&node);
        self.end_refill(node);
        let mut has_removed = false;
        let names = disk.list().unwrap_or_default();
        for name in names.iter().filter(|name| name.ends_with(".aside")) {
            has_removed |= disk.delete(name).is_ok();
        }
        if is_refilling {
            self.begin_refill(node);
        }
        has_removed
    }

    fn disk_usage(&self, node: NodeId) -> Option<DiskUsage> {
        let disk = self.cluster.disk(node)?.borrow();
        let files = disk.files().filter(|(name, _)| name.ends_with(".aside"));
        Some(DiskUsage {
            written_bytes: disk.written_bytes(),
            set_aside_files: files.count() as u64,
        })
    }

    pub(super) fn lose_log(
        &mut self,
        step: usize,
        index: NodeIndex,
        loss: LogLoss,
        downtime: Duration,
    ) {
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
        // After a power failure they lag until the node starts, and a failed disk never updates them.
        if is_reliable && self.cluster.is_up(node) && !self.failed.contains(&node) {
            self.cluster.inject(Fault::LoseLog(node, loss));
            self.restart_after(step, node, downtime);
        }
    }

    /// Starts or ends an outage on the disk at `index`, or else on all.
    pub(super) fn fail_reads(&mut self, index: Option<NodeIndex>, outage: Option<ReadOutage>) {
        let nodes: Vec<NodeId> = match index {
            Some(index) => vec![self.node_at(index)],
            None => self.cluster.nodes().map(Node::id).collect(),
        };
        for node in nodes {
            self.cluster
                .inject(Fault::Disk(node, DiskFault::ReadOutage(outage)));
        }
    }

    pub(super) fn fill_disk(
        &mut self,
        step: usize,
        index: NodeIndex,
        free: u32,
        duration: Duration,
    ) {
        let node = self.node_at(index);
        self.cluster
            .inject(Fault::Disk(node, DiskFault::FreeBytes(free.into())));
        let end = self.cluster.now() + duration;
        self.ongoing
            .insert((end, step), ActiveFault::FullDisk(node));
    }
}
