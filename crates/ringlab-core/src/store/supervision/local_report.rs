//! The report of a node that its driver can inspect directly.

use crate::ring::NodeId;
use crate::store::node::Node;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use super::{Fitness, NodeReport, NodeSummary};

/// The current state of a node, or its last one if it is not running.
#[derive(Debug)]
pub struct LocalReport<'a, D> {
    node: &'a Node<D>,
    is_running: bool,
    possibly_lost: RangeSet,
    awaited: Vec<NodeId>,
}

impl<'a, D: Disk> LocalReport<'a, D> {
    /// Takes the report of `node`.
    #[must_use]
    pub fn new(node: &'a Node<D>, is_running: bool) -> Self {
        let loss = node.possible_loss();
        Self {
            node,
            is_running,
            possibly_lost: loss.map(|loss| loss.ranges.clone()).unwrap_or_default(),
            awaited: node.awaited_nodes(),
        }
    }

    /// Returns the [fitness](NodeSummary::fitness) of `node`, without collecting a whole report.
    #[must_use]
    pub fn fitness(node: &'a Node<D>, is_running: bool) -> Fitness {
        let report = Self {
            node,
            is_running,
            possibly_lost: RangeSet::default(),
            awaited: Vec::new(),
        };
        report.summary().fitness()
    }
}

impl<D: Disk> NodeReport for LocalReport<'_, D> {
    fn summary(&self) -> NodeSummary<'_> {
        let node = self.node;
        NodeSummary {
            is_running: self.is_running,
            state: node.state(),
            // A node that has stopped may not have synced its last step.
            layout: if self.is_running { node.layout() } else { None },
            unsynced_version: node.layout().map_or(0, |layout| layout.stage().version),
            has_deferred_change: node.deferred_change().is_some(),
            hints: node.hints(),
            incomplete: node.corrupt_ranges(),
            unrecoverable: node.unrecoverable_ranges(),
            unreadable: node.read_failure().map(|(_, ranges)| ranges),
            possibly_lost: &self.possibly_lost,
            is_verifying: node.is_verifying(),
            is_disk_full: node.is_disk_full(),
            is_low_on_space: node.is_low_on_space(),
            awaited: &self.awaited,
        }
    }
}
