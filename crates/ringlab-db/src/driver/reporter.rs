//! Builds a node's [`NodeReport`] on the node's thread, and publishes it.

use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::{Duration, Instant};

use ringlab_core::internal::model::Health;
use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::store::protocol::layout::{Layout, Step};
use ringlab_core::store::storage::RangeSet;
use ringlab_core::store::{Event, Outcome, Refusal};
use ringlab_wire::LEVEL;

use super::Node;
use super::event_log::log;
use super::report::{LastTurn, STALL_MAX, STALL_MIN};

/// The time between measurements of a node's files, which list its directory.
const MEASUREMENT_INTERVAL: Duration = Duration::from_millis(500);

/// A node's latest report.
#[derive(Clone)]
pub(super) struct Published(Arc<RwLock<LastTurn>>);

impl Published {
    pub(super) fn new(turn: LastTurn) -> Self {
        Self(Arc::new(RwLock::new(turn)))
    }

    pub(super) fn read(&self) -> RwLockReadGuard<'_, LastTurn> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, LastTurn> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Collects what a node's next report will say.
pub(super) struct Reporter {
    draft: LastTurn,
    published: Published,
    next_measurement: Instant,
    /// Whether the node has had its first input, with which it begins to verify its data.
    has_started: bool,
}

impl Reporter {
    pub(super) fn new(node: &Node) -> (Self, Published) {
        let draft = LastTurn::new(NodeReport {
            settled_keys: node.load().keys,
            release: Some(env!("CARGO_PKG_VERSION").to_owned()),
            level: LEVEL,
            ..NodeReport::default()
        });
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
        self.draft.report.failure.is_some()
    }

    pub(super) fn start_sync(&mut self, node: &Node) {
        self.draft.report.counters.syncs += 1;
        let deadline = node.settings().request_deadline;
        self.draft.sync_times.start(Instant::now(), deadline);
    }

    pub(super) fn finish_sync(&mut self) {
        self.draft.sync_times.finish(Instant::now());
    }

    pub(super) fn count_outcome(&mut self, outcome: &Outcome) {
        if let Outcome::Refused(Refusal::SiblingsTooLarge { .. }) = outcome {
            self.draft.report.counters.sibling_bytes_refusals += 1;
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
        self.update_report(node, is_synced);
        let draft = &mut self.draft;
        let is_member = |layout: &Layout| layout.last_settled().1.ring.node(node.id()).is_some();
        draft.was_member = draft.was_member || draft.report.layout.as_ref().is_some_and(is_member);
        draft.largest_record_bytes = node.largest_record_bytes();
        draft.published = Instant::now();
        // The copy is made, and the old report dropped, without holding the lock.
        let mut turn = draft.clone();
        std::mem::swap(&mut turn, &mut self.published.write());
    }

    fn update_report(&mut self, node: &Node, is_synced: bool) {
        let report = &mut self.draft.report;
        if is_synced && !report.is_disk_full && report.failure.is_none() {
            report.update_synced(node);
        }
        log_changes(report, node);
        let version = report.unsynced_version;
        report.update(node);
        if report.unsynced_version != version {
            report.keys_copied = 0;
        }
        if node.layout().and_then(Layout::change).is_none() {
            report.settled_keys = report.load.keys;
        }
        report.is_verifying |= !self.has_started && node.layout().is_some();
        if report.is_verifying {
            report.incomplete = RangeSet::default().complement();
        }
        let members = node
            .layout()
            .into_iter()
            .flat_map(|layout| layout.reads().nodes());
        report.suspects = members
            .map(|member| member.id)
            .filter(|&id| node.health(id) != Health::Up)
            .collect();
        report.counters.sync_time = self.draft.sync_times.total;
    }

    /// Measures the files at intervals, and when a compaction has started or ended since the last report.
    fn measure_disk(&mut self, node: &Node) {
        let (report, now) = (&mut self.draft.report, Instant::now());
        if now < self.next_measurement && report.is_compacting == node.is_compacting() {
            return;
        }
        self.next_measurement = now + MEASUREMENT_INTERVAL;
        // Without a free file descriptor, the last figures stand.
        if let Ok(usage) = node.disk_usage() {
            report.usage = usage;
        }
        if let Ok(files) = node.set_aside_files() {
            report.set_aside_files = files.len() as u64;
        }
    }

    pub(super) fn observe(&mut self, event: Event) {
        log(&event);
        let report = &mut self.draft.report;
        match event {
            Event::Stored { .. } => report.counters.writes += 1,
            Event::Repaired { .. } => report.counters.read_repairs += 1,
            Event::ExchangeEnded { stats, .. } => {
                report.counters.anti_entropy_records += stats.received + stats.sent;
            }
            Event::BatchConfirmed { load, .. } => report.keys_copied += load.keys,
            Event::StepTaken {
                version,
                step: Step::Withdrawn,
            }
            | Event::ChangeAborted { version } => report.last_cancelled = Some(version),
            Event::DiskFull => report.is_disk_full = true,
            Event::DiskHasRoom => report.is_disk_full = false,
            Event::DiskFailed { reason } => report.failure = Some(reason),
            _ => {}
        }
    }
}

/// Reports the node as down however its thread ends.
impl Drop for Reporter {
    fn drop(&mut self) {
        let failure = &mut self.published.write().report.failure;
        failure.get_or_insert_with(|| "the node has stopped".to_owned());
    }
}

/// Logs the problems that have begun or ended since the `last` report.
fn log_changes(last: &NodeReport, node: &Node) {
    match (last.is_low_on_space, node.is_low_on_space()) {
        (false, true) => tracing::warn!("low on disk space; refusing puts"),
        (true, false) => tracing::info!("accepting puts again"),
        _ => {}
    }
    let loss = node.possible_loss();
    if last.lost_before_seconds < loss.and_then(|loss| Some(loss.before?.as_secs())) {
        tracing::warn!("acknowledged writes may have been lost; see `ringlab status`");
    }
    match (&last.read_failure, node.read_failure()) {
        (None, Some((error, _))) => {
            tracing::error!(cause = error.to_string(), "cannot read a file; retrying");
        }
        (Some(_), None) => tracing::info!("no read is failing any more"),
        _ => {}
    }
}
