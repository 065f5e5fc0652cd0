//! The report of one node's state, on which supervision, the status and the metrics are based.

use std::time::Duration;

use crate::keyspace::Load;
use crate::ring::NodeId;
use crate::store::model::settings::VersionedSettings;
use crate::store::node::{DiskUsage, Node, RepairStatus};
use crate::store::protocol::NodeState;
use crate::store::protocol::layout::Layout;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use super::Fitness;

/// The state of a node. For one that is not running, this is its last known state.
///
/// The fields from `failure` on are for the node's driver to fill in.
#[derive(Clone, Debug, Default)]
pub struct NodeReport {
    /// See [`Node::state`].
    pub state: NodeState,
    /// The layout that the node has on disk.
    pub layout: Option<Layout>,
    /// The settings that it has on disk.
    pub settings: VersionedSettings,
    /// See [`Node::deferred_change`].
    pub has_deferred_change: bool,
    /// The layout version that it has in memory, which may be ahead of `layout`.
    pub unsynced_version: u64,
    /// See [`Node::awaited_nodes`].
    pub awaited: Vec<NodeId>,
    /// See [`Node::load`].
    pub load: Load,
    /// See [`Node::hints`].
    pub hints: usize,
    /// The ranges that it must resync before it serves them.
    pub incomplete: RangeSet,
    /// The part of `incomplete` that no replica has intact.
    pub unrecoverable: RangeSet,
    /// Why it cannot read a file, and the ranges that this affects.
    pub read_failure: Option<(String, RangeSet)>,
    /// The ranges of [`Node::possible_loss`].
    pub possibly_lost: RangeSet,
    /// The time before which those writes were made, in seconds since the Unix epoch.
    pub lost_before_seconds: Option<u64>,
    /// See [`Node::is_verifying`].
    pub is_verifying: bool,
    /// See [`Node::is_low_on_space`].
    pub is_low_on_space: bool,
    /// See [`Node::is_compacting`].
    pub is_compacting: bool,
    /// The progress of its repairs, or `None` if it has not been reached.
    pub repair: Option<RepairStatus>,

    /// Why the node has stopped or cannot be reached.
    pub failure: Option<String>,
    /// Whether it has not stopped, but no longer responds.
    pub is_stalled: bool,
    /// See [`Node::is_disk_full`].
    pub is_disk_full: bool,
    /// See [`Node::disk_usage`].
    pub usage: DiskUsage,
    /// The number of files that it keeps for an operator.
    pub set_aside_files: u64,
    /// The time of a running or recent sync that is too slow for the request deadline.
    pub slow_sync: Option<Duration>,
    /// The members that its failure detector does not count as up.
    pub suspects: Vec<NodeId>,
    /// The number of keys when no change was last in progress.
    pub settled_keys: u64,
    /// The keys that it has sent to new owners in the change to `unsynced_version`.
    pub keys_copied: u64,
    /// The layout version of the latest change that it rolled back.
    pub last_cancelled: Option<u64>,
    /// What it has done since it started.
    pub counters: Counters,
    /// The version of the program that runs it.
    pub release: Option<String>,
    /// That program's highest protocol level.
    pub level: u8,
}

/// Totals since a node started.
#[derive(Clone, Copy, Debug, Default)]
pub struct Counters {
    /// Group commits.
    pub syncs: u64,
    /// The time that the finished ones took.
    pub sync_time: Duration,
    /// Writes committed as a replica.
    pub writes: u64,
    /// Reads that found a stale replica.
    pub read_repairs: u64,
    /// Records exchanged by anti-entropy.
    pub anti_entropy_records: u64,
    /// Writes that it coordinated and `sibling-bytes-max` refused.
    pub sibling_bytes_refusals: u64,
}

impl NodeReport {
    /// Takes the report of a node that its driver can inspect directly.
    #[must_use]
    pub fn of(node: &Node<impl Disk>, is_running: bool) -> Self {
        let mut report = Self {
            is_stalled: !is_running,
            is_disk_full: node.is_disk_full(),
            ..Self::default()
        };
        // A node that has stopped may not have synced its last step.
        if is_running {
            report.update_synced(node);
        }
        report.update(node);
        debug_assert_eq!(report.fitness(), Self::fitness_of(node, is_running));
        report
    }

    /// Returns the report of a node of which nothing is known but why it does not run.
    #[must_use]
    pub fn failed(reason: String) -> Self {
        Self {
            failure: Some(reason),
            ..Self::default()
        }
    }

    /// Copies the fields that must only show what the node has synced. An operator is told that a
    /// change is done, and a directory is retired, because of them, so a crash must not take them back.
    pub fn update_synced(&mut self, node: &Node<impl Disk>) {
        self.state = node.state();
        self.layout = node.layout().cloned();
        self.settings = node.versioned_settings();
        self.has_deferred_change = node.deferred_change().is_some();
    }

    /// Copies the other fields that are not the driver's to fill in.
    pub fn update(&mut self, node: &Node<impl Disk>) {
        self.unsynced_version = node.layout().map_or(0, |layout| layout.stage().version);
        self.awaited = node.awaited_nodes();
        self.load = node.load();
        self.hints = node.hints();
        self.incomplete.clone_from(node.corrupt_ranges());
        self.unrecoverable.clone_from(node.unrecoverable_ranges());
        let failure = node.read_failure();
        self.read_failure = failure.map(|(error, ranges)| (error.to_string(), ranges.clone()));
        let loss = node.possible_loss();
        self.possibly_lost = loss.map(|loss| loss.ranges.clone()).unwrap_or_default();
        self.lost_before_seconds = loss.and_then(|loss| Some(loss.before?.as_secs()));
        self.is_verifying = node.is_verifying();
        self.is_low_on_space = node.is_low_on_space();
        self.is_compacting = node.is_compacting();
        self.repair = Some(node.repair_status());
    }

    /// Returns whether the node runs and can be reached.
    #[must_use]
    pub const fn is_running(&self) -> bool {
        self.failure.is_none() && !self.is_stalled
    }

    /// Returns why the node is not running.
    #[must_use]
    pub fn outage(&self) -> Option<&str> {
        let stall = self.is_stalled.then_some("not responding; check its disk");
        self.failure.as_deref().or(stall)
    }

    /// Returns whether the node runs and considers itself a member.
    #[must_use]
    pub fn is_serving(&self) -> bool {
        self.is_running() && self.layout.is_some() && self.state != NodeState::Removed
    }

    /// Returns whether the node lacks the space for new values.
    #[must_use]
    pub const fn refuses_puts(&self) -> bool {
        self.is_disk_full || self.is_low_on_space
    }

    /// Returns how well the node can coordinate requests.
    #[must_use]
    pub fn fitness(&self) -> Fitness {
        let lacks_data =
            !self.incomplete.is_empty() || self.read_failure.is_some() || self.is_verifying;
        let is_up = self.is_running() && self.layout.is_some();
        fitness(is_up, self.state, lacks_data || self.refuses_puts())
    }

    /// Returns the [fitness](Self::fitness) of `node`, without taking its report.
    #[must_use]
    pub fn fitness_of(node: &Node<impl Disk>, is_running: bool) -> Fitness {
        let lacks_data = !node.corrupt_ranges().is_empty()
            || node.read_failure().is_some()
            || node.is_verifying();
        let lacks_space = node.is_disk_full() || node.is_low_on_space();
        let is_up = is_running && node.layout().is_some();
        fitness(is_up, node.state(), lacks_data || lacks_space)
    }
}

fn fitness(runs_with_layout: bool, state: NodeState, lacks_data_or_space: bool) -> Fitness {
    if !runs_with_layout || state == NodeState::Removed {
        Fitness::NotServing
    } else if state == NodeState::Joining || lacks_data_or_space {
        Fitness::Impaired
    } else {
        Fitness::Fit
    }
}
