//! What a node publishes after each turn, so that status and routing never wait for its disk.

use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::{Duration, Instant};

use ringlab_core::keyspace::Load;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::config::VersionedConfig;
use ringlab_core::store::model::health::Health;
use ringlab_core::store::protocol::layout::{Layout, Step};
use ringlab_core::store::protocol::{Event, NodeState};
use ringlab_core::store::storage::RangeSet;
use ringlab_core::store::supervision::{self, NodeReport as _, NodeSummary};
use ringlab_core::store::{Outcome, Refusal};
use ringlab_wire::{Counters, Details, ExtendedDetails, NodeReport, RepairDetails};

use super::Node;
use super::sync_times::SyncTimes;

/// A node counts as down once a turn or a sync has outlasted the request deadline, within these bounds.
const STALL_MIN: Duration = Duration::from_secs(5);
const STALL_MAX: Duration = Duration::from_secs(30);
/// The time between measurements of a node's files, which list its directory.
const MEASUREMENT_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone)]
pub(crate) struct Report {
    pub(crate) state: NodeState,
    /// The layout as of the last sync.
    pub(crate) layout: Option<Layout>,
    /// The settings as of the last sync.
    pub(crate) settings: VersionedConfig,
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
    /// The time by which values expire, as of `published`. Only a local node has it.
    expiry_clock: Option<u64>,
    /// Only a local node has them. They stay current while its thread waits for the disk.
    sync_times: SyncTimes,
    published: Instant,
    /// When the node counts as down, unless a later report arrives.
    stalls_at: Instant,
}

/// A node's latest report.
#[derive(Clone)]
pub(super) struct Published(Arc<RwLock<Report>>);

impl Published {
    pub(super) fn new(report: Report) -> Self {
        Self(Arc::new(RwLock::new(report)))
    }

    pub(super) fn read(&self) -> RwLockReadGuard<'_, Report> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Report> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Builds a node's report, and logs its notable events.
pub(super) struct Reporter {
    draft: Report,
    published: Published,
    next_measurement: Instant,
    /// Whether the node has had its first input, with which it begins to verify its data.
    has_started: bool,
}

impl Report {
    pub(crate) fn new(failure: Option<String>) -> Self {
        Self {
            state: NodeState::Joining,
            layout: None,
            settings: VersionedConfig::default(),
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
            outdated_peers: &self.extended.outdated_peers,
        }
    }
}

impl From<Report> for NodeReport {
    fn from(report: Report) -> Self {
        Self {
            failure: report.outage().map(str::to_owned),
            state: report.state,
            layout: report.layout,
            settings: report.settings,
            has_deferred_change: report.has_deferred_change,
            unsynced_version: report.unsynced_version,
            load: report.load,
            settled_keys: report.settled_keys,
            hints: report.hints,
            incomplete: report.incomplete,
            unrecoverable: report.unrecoverable,
            is_disk_full: report.is_disk_full,
            suspects: report.suspects,
            keys_copied: report.keys_copied,
            last_cancelled: report.last_cancelled,
            counters: report.counters,
            details: report.details,
        }
    }
}

impl From<NodeReport> for Report {
    fn from(report: NodeReport) -> Self {
        Self {
            state: report.state,
            layout: report.layout,
            settings: report.settings,
            has_deferred_change: report.has_deferred_change,
            unsynced_version: report.unsynced_version,
            load: report.load,
            settled_keys: report.settled_keys,
            hints: report.hints,
            incomplete: report.incomplete,
            unrecoverable: report.unrecoverable,
            is_disk_full: report.is_disk_full,
            suspects: report.suspects,
            keys_copied: report.keys_copied,
            last_cancelled: report.last_cancelled,
            counters: report.counters,
            details: report.details,
            ..Self::new(report.failure)
        }
    }
}

impl Reporter {
    pub(super) fn new(node: &Node) -> (Self, Published) {
        let mut draft = Report::new(None);
        draft.settled_keys = node.load().keys;
        draft.details.level = node.level().get();
        draft.extended.release = Some(env!("CARGO_PKG_VERSION").to_owned());
        let published = Published::new(draft.clone());
        let mut reporter = Self {
            draft,
            published: published.clone(),
            next_measurement: Instant::now(),
            has_started: false,
        };
        reporter.publish(node, true);
        reporter.has_started = true;
        (reporter, published)
    }

    pub(super) fn has_failed(&self) -> bool {
        self.draft.failure.is_some()
    }

    pub(super) fn start_sync(&mut self, node: &Node) {
        self.draft.counters.syncs += 1;
        let deadline = node.settings().request_deadline;
        self.draft.sync_times.start(Instant::now(), deadline);
    }

    pub(super) fn finish_sync(&mut self) {
        self.draft.sync_times.finish(Instant::now());
    }

    pub(super) fn count_outcome(&mut self, outcome: &Outcome) {
        if let Outcome::Refused(Refusal::SiblingsTooLarge { .. }) = outcome {
            self.draft.details.sibling_bytes_refusals += 1;
        }
    }

    pub(super) fn set_expiry_clock(&mut self, unix_millis: u64) {
        self.draft.expiry_clock = Some(unix_millis);
    }

    /// Records that the node is running, and since when it has been waiting for a sync, if it is.
    pub(super) fn note_progress(&mut self, node: &Node, syncing_since: Option<Instant>) {
        let limit = node.settings().request_deadline.clamp(STALL_MIN, STALL_MAX);
        self.draft.stalls_at = syncing_since.unwrap_or_else(Instant::now) + limit;
    }

    pub(super) fn publish(&mut self, node: &Node, is_synced: bool) {
        self.measure_disk(node);
        let draft = &mut self.draft;
        // Operators are answered and directories retired based on these, so a crash must not undo
        // them.
        if is_synced && !draft.is_disk_full && draft.failure.is_none() {
            draft.state = node.state();
            draft.layout = node.layout().cloned();
            draft.settings = node.versioned_config();
            draft.has_deferred_change = node.deferred_change().is_some();
        }
        if node.layout().and_then(Layout::change).is_none() {
            draft.settled_keys = node.load().keys;
        }
        let version = node.layout().map_or(0, |layout| layout.stage().version);
        if std::mem::replace(&mut draft.unsynced_version, version) != version {
            draft.keys_copied = 0;
        }
        draft.load = node.load();
        draft.largest_record_bytes = node.largest_record_bytes();
        draft.hints = node.hints();
        draft.incomplete.clone_from(node.corrupt_ranges());
        draft.details.is_verifying =
            node.is_verifying() || !self.has_started && node.layout().is_some();
        if draft.details.is_verifying {
            draft.incomplete = RangeSet::default().complement();
        }
        draft.details.repair = Some(repair_details(node));
        draft.unrecoverable.clone_from(node.unrecoverable_ranges());
        record_possible_loss(node, &mut draft.extended);
        record_read_failure(node, &mut draft.extended);
        draft.extended.awaited = node.awaited_nodes();
        draft.extended.outdated_peers = node.outdated_peers();
        let members = node
            .layout()
            .into_iter()
            .flat_map(|layout| layout.reads().nodes());
        draft.suspects = members
            .map(|member| member.id)
            .filter(|&id| node.health(id) != Health::Up)
            .collect();
        draft.published = Instant::now();
        draft.extended.sync_micros = draft.sync_times.total.as_micros() as u64;
        let slow_sync = draft.sync_times.slow_sync(draft.published);
        draft.extended.slow_sync_millis = slow_sync.map(|took| took.as_millis() as u64);
        // The copy is made, and the old report dropped, without holding the lock.
        let mut report = draft.clone();
        std::mem::swap(&mut report, &mut self.published.write());
    }

    fn measure_disk(&mut self, node: &Node) {
        let details = &mut self.draft.details;
        let was_low = std::mem::replace(&mut details.is_low_on_space, node.is_low_on_space());
        match (was_low, details.is_low_on_space) {
            (false, true) => tracing::warn!("low on disk space; refusing puts"),
            (true, false) => tracing::info!("accepting puts again"),
            _ => {}
        }
        let was_compacting = std::mem::replace(&mut details.is_compacting, node.is_compacting());
        let now = Instant::now();
        if now < self.next_measurement && was_compacting == details.is_compacting {
            return;
        }
        self.next_measurement = now + MEASUREMENT_INTERVAL;
        // Without a free file descriptor, the last figures stand.
        if let Ok(usage) = node.disk_usage() {
            details.live_bytes = usage.live_bytes;
            details.disk_bytes = usage.disk_bytes;
            details.available_bytes = usage.available_bytes;
            self.draft.extended.largest_table_bytes = usage.largest_table_bytes;
        }
        if let Ok(files) = node.set_aside_files() {
            self.draft.extended.set_aside_files = files.len() as u64;
        }
    }

    pub(super) fn observe(&mut self, event: Event) {
        log(&event);
        let draft = &mut self.draft;
        match event {
            Event::Stored { .. } => draft.counters.writes += 1,
            Event::Repaired { .. } => draft.counters.read_repairs += 1,
            Event::ExchangeEnded { stats, .. } => {
                draft.counters.anti_entropy_records += stats.received + stats.sent;
            }
            Event::BatchConfirmed { load, .. } => draft.keys_copied += load.keys,
            Event::StepTaken {
                version,
                step: Step::Withdrawn,
            }
            | Event::ChangeAborted { version } => draft.last_cancelled = Some(version),
            Event::DiskFull => draft.is_disk_full = true,
            Event::DiskHasRoom => draft.is_disk_full = false,
            Event::DiskFailed { reason } => draft.failure = Some(reason),
            _ => {}
        }
    }
}

/// Reports the node as down however its thread ends.
impl Drop for Reporter {
    fn drop(&mut self) {
        let failure = &mut self.published.write().failure;
        failure.get_or_insert_with(|| "the node has stopped".to_owned());
    }
}

fn record_possible_loss(node: &Node, details: &mut ExtendedDetails) {
    let loss = node.possible_loss();
    let before = loss.and_then(|loss| Some(loss.before?.as_secs()));
    if std::mem::replace(&mut details.lost_before_seconds, before) < before {
        tracing::warn!("acknowledged writes may have been lost; see `ringlab status`");
    }
    details.possibly_lost = loss.map(|loss| loss.ranges.clone()).unwrap_or_default();
}

fn record_read_failure(node: &Node, details: &mut ExtendedDetails) {
    let failure = node.read_failure();
    let failure = failure.map(|(error, ranges)| (error.to_string(), ranges.clone()));
    match (&details.read_failure, &failure) {
        (None, Some((cause, _))) => tracing::error!(cause, "cannot read a file; retrying"),
        (Some(_), None) => tracing::info!("no read is failing any more"),
        _ => {}
    }
    details.read_failure = failure;
}

fn repair_details(node: &Node) -> RepairDetails {
    let status = node.repair_status();
    let millis = |time: Duration| time.as_millis() as u64;
    RepairDetails {
        requested_at_ms: status.requested_at.map(millis),
        completed_at_ms: status.completed_through.map(millis),
        peers: status.peers as u64,
        remaining: status.remaining.iter().map(|peer| peer.0).collect(),
    }
}

fn log(event: &Event) {
    use tracing::{error, info, warn};

    match event {
        Event::DiskFull => warn!("out of disk space or file descriptors; declining writes"),
        Event::DiskHasRoom => info!("accepting writes again"),
        Event::DiskFailed { reason } => error!(reason, "the disk failed; restarting the node"),
        Event::DataLost { cause, .. } => warn!(cause, "refilling from other replicas"),
        Event::Resynced => info!("refill finished"),
        Event::ChangeBegan { version, .. } => info!(layout = version, "change started"),
        Event::ChangeAborted { version } => info!(layout = version, "change cancelled"),
        Event::ChangeEnded { version } => info!(layout = version, "layout settled"),
        Event::ChangeStuck { version, waiting } => {
            warn!(layout = version, ?waiting, "change blocked")
        }
        Event::RangesLost { version, .. } => warn!(
            layout = version,
            "lost nodes may have held the only copy of some writes"
        ),
        Event::SettingsAdopted { epoch: epoch @ 1.. } => info!(epoch, "settings changed"),
        Event::HintsExpired { expired } => warn!(expired, "hints expired undelivered"),
        Event::Down { node, .. } => warn!(peer = node.0, "peer is down"),
        Event::Cleared { node, .. } => info!(peer = node.0, "peer is up"),
        _ => {}
    }
}
