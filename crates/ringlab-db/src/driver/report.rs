//! The state of a node, as other threads see it.
//!
//! A node's thread publishes a new report after each turn. Status requests and the choice of a coordinator
//! read that copy, so they never wait for the node or its disk.

use std::time::{Duration, Instant};

use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::store::Fitness;

use super::sync_times::SyncTimes;

/// A node counts as down once a turn or a sync has outlasted the request deadline, within these bounds.
pub(super) const STALL_MIN: Duration = Duration::from_secs(5);
pub(super) const STALL_MAX: Duration = Duration::from_secs(30);

/// What a node of this process published after its last turn.
#[derive(Clone)]
pub(crate) struct LastTurn {
    /// It shows neither a stall nor a slow sync, which happen between turns. [`Self::current_report`] does.
    pub(crate) report: NodeReport,
    /// See [`Node::largest_record_bytes`](super::Node::largest_record_bytes).
    pub(crate) largest_record_bytes: u64,
    /// Whether the node has been a member of a settled layout at any time since it started.
    pub(crate) was_member: bool,
    /// The time by which values expire, as of `published`.
    pub(super) expiry_clock: Option<u64>,
    pub(super) sync_times: SyncTimes,
    pub(super) published: Instant,
    /// When the node counts as down, unless it publishes again.
    pub(super) stalls_at: Instant,
}

impl LastTurn {
    pub(super) fn new(report: NodeReport) -> Self {
        Self {
            report,
            largest_record_bytes: 0,
            was_member: false,
            expiry_clock: None,
            sync_times: SyncTimes::default(),
            published: Instant::now(),
            stalls_at: Instant::now() + STALL_MAX,
        }
    }

    /// Returns the report, with what the time since the turn shows.
    pub(crate) fn current_report(&self) -> NodeReport {
        NodeReport {
            is_stalled: self.is_stalled(),
            slow_sync: self.sync_times.slow_sync(Instant::now()),
            ..self.report.clone()
        }
    }

    pub(crate) fn is_stalled(&self) -> bool {
        Instant::now() >= self.stalls_at
    }

    /// Returns the fitness in the current report, without copying that.
    pub(crate) fn fitness(&self) -> Fitness {
        if self.is_stalled() {
            return Fitness::NotServing;
        }
        self.report.fitness()
    }

    /// Returns the time by which the node expires values, in milliseconds since the Unix epoch.
    pub(crate) fn expiry_clock(&self) -> Option<u64> {
        Some(self.expiry_clock? + self.published.elapsed().as_millis() as u64)
    }
}
