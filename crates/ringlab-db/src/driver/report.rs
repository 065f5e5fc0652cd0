//! The state of a node, as other threads see it.
//!
//! A node's thread publishes a new report after each turn. Status requests and the choice of a coordinator
//! read that copy, so they never wait for the node or its disk.

mod wire;

use std::time::{Duration, Instant};

use ringlab_core::keyspace::Load;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::VersionedSettings;
use ringlab_core::store::protocol::NodeState;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::storage::RangeSet;
use ringlab_core::store::supervision::{self, NodeReport as _, NodeSummary};
use ringlab_wire::{Counters, Details, ExtendedDetails};

use super::sync_times::SyncTimes;

/// A node counts as down once a turn or a sync has outlasted the request deadline, within these bounds.
pub(super) const STALL_MIN: Duration = Duration::from_secs(5);
pub(super) const STALL_MAX: Duration = Duration::from_secs(30);

#[derive(Clone)]
pub(crate) struct Report {
    pub(crate) state: NodeState,
    /// The layout as of the last sync.
    pub(crate) layout: Option<Layout>,
    /// The settings as of the last sync.
    pub(crate) settings: VersionedSettings,
    pub(crate) has_deferred_change: bool,
    /// The layout version in memory, which may be ahead of `layout`.
    pub(crate) unsynced_version: u64,
    pub(crate) load: Load,
    /// The number of keys when no change was last in progress.
    pub(crate) settled_keys: u64,
    pub(crate) hints: usize,
    /// The ranges that the node must resync before it serves them.
    pub(crate) incomplete: RangeSet,
    /// The part of `incomplete` that no replica has intact.
    pub(crate) unrecoverable: RangeSet,
    pub(crate) is_disk_full: bool,
    /// Why the node is not running.
    pub(crate) failure: Option<String>,
    /// The peers that its failure detector does not count as up.
    pub(crate) suspects: Vec<NodeId>,
    /// Keys sent to new owners in the change to `unsynced_version`.
    pub(crate) keys_copied: u64,
    /// The latest change that this node rolled back.
    pub(crate) last_cancelled: Option<u64>,
    pub(crate) counters: Counters,
    pub(crate) details: Details,
    pub(crate) extended: ExtendedDetails,
    /// See [`Node::largest_record_bytes`]. Only a local node has it.
    pub(crate) largest_record_bytes: u64,
    /// Whether the node has been a member of a settled layout at any time since it started. Always
    /// false for a node of another process.
    pub(crate) was_member: bool,
    /// The time by which values expire, as of `published`. Only a local node has it.
    pub(super) expiry_clock: Option<u64>,
    /// Only a local node has them. They stay current while its thread waits for the disk.
    pub(super) sync_times: SyncTimes,
    pub(super) published: Instant,
    /// When the node counts as down, unless a later report arrives.
    pub(super) stalls_at: Instant,
}

impl Report {
    pub(crate) fn new(failure: Option<String>) -> Self {
        Self {
            state: NodeState::Joining,
            layout: None,
            settings: VersionedSettings::default(),
            has_deferred_change: false,
            unsynced_version: 0,
            load: Load::default(),
            settled_keys: 0,
            hints: 0,
            incomplete: RangeSet::default(),
            unrecoverable: RangeSet::default(),
            is_disk_full: false,
            failure,
            suspects: Vec::new(),
            keys_copied: 0,
            last_cancelled: None,
            counters: Counters::default(),
            details: Details::default(),
            extended: ExtendedDetails::default(),
            largest_record_bytes: 0,
            was_member: false,
            expiry_clock: None,
            sync_times: SyncTimes::default(),
            published: Instant::now(),
            stalls_at: Instant::now() + STALL_MAX,
        }
    }

    pub(crate) fn is_running(&self) -> bool {
        self.failure.is_none() && Instant::now() < self.stalls_at
    }

    /// Returns the time by which a local node expires values, in milliseconds since the Unix epoch.
    pub(crate) fn expiry_clock(&self) -> Option<u64> {
        Some(self.expiry_clock? + self.published.elapsed().as_millis() as u64)
    }

    /// Returns the time of a running or recent sync that is too slow for the request deadline.
    pub(crate) fn slow_sync(&self) -> Option<Duration> {
        let reported = self.extended.slow_sync_millis.map(Duration::from_millis);
        let slow = self.sync_times.slow_sync(Instant::now()).or(reported);
        slow.filter(|_| self.failure.is_none())
    }

    /// Returns why the node is not running.
    pub(crate) fn outage(&self) -> Option<&str> {
        let stall = (!self.is_running()).then_some("not responding; check its disk");
        self.failure.as_deref().or(stall)
    }

    /// Returns whether the node runs and considers itself a member.
    pub(crate) fn is_serving(&self) -> bool {
        self.summary().is_serving()
    }

    /// Returns whether the node lacks the space for new values.
    pub(crate) fn refuses_puts(&self) -> bool {
        self.is_disk_full || self.details.is_low_on_space
    }

    /// Returns whether the node is working on a compaction that an operator requested.
    pub(crate) fn is_compacting(&self) -> bool {
        self.is_running() && self.details.is_compacting
    }
}

impl supervision::NodeReport for Report {
    fn summary(&self) -> NodeSummary<'_> {
        NodeSummary {
            is_running: self.is_running(),
            state: self.state,
            layout: self.layout.as_ref(),
            unsynced_version: self.unsynced_version,
            has_deferred_change: self.has_deferred_change,
            hints: self.hints,
            incomplete: &self.incomplete,
            unrecoverable: &self.unrecoverable,
            unreadable: self
                .extended
                .read_failure
                .as_ref()
                .map(|(_, ranges)| ranges),
            possibly_lost: &self.extended.possibly_lost,
            is_verifying: self.details.is_verifying,
            is_disk_full: self.is_disk_full,
            is_low_on_space: self.details.is_low_on_space,
            awaited: &self.extended.awaited,
        }
    }
}
