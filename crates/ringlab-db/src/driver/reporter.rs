//! Builds a node's [`Report`] on the node's thread, and publishes it.

use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::{Duration, Instant};

use ringlab_core::store::model::health::Health;
use ringlab_core::store::protocol::layout::{Layout, Step};
use ringlab_core::store::storage::RangeSet;
use ringlab_core::store::{Event, Outcome, Refusal};
use ringlab_wire::{ExtendedDetails, LEVEL, RepairDetails};

use super::Node;
use super::event_log::log;
use super::report::{Report, STALL_MAX, STALL_MIN};

/// The time between measurements of a node's files, which list its directory.
const MEASUREMENT_INTERVAL: Duration = Duration::from_millis(500);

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

/// Collects what a node's next report will say.
pub(super) struct Reporter {
    draft: Report,
    published: Published,
    next_measurement: Instant,
    /// Whether the node has had its first input, with which it begins to verify its data.
    has_started: bool,
}

impl Reporter {
    pub(super) fn new(node: &Node) -> (Self, Published) {
        let mut draft = Report::new(None);
        draft.settled_keys = node.load().keys;
        draft.details.level = LEVEL;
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
        // Only synced values of these four fields are published. The server tells an operator that a change
        // is done, and retires a node's directory, because of them, so a crash must not take them back.
        if is_synced && !draft.is_disk_full && draft.failure.is_none() {
            draft.state = node.state();
            draft.layout = node.layout().cloned();
            draft.settings = node.versioned_settings();
            draft.has_deferred_change = node.deferred_change().is_some();
        }
        let is_member = |layout: &Layout| layout.last_settled().1.ring.node(node.id()).is_some();
        draft.was_member = draft.was_member || draft.layout.as_ref().is_some_and(is_member);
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
