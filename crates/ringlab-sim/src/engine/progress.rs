//! Tracks a layout change's progress from the events of its leader and transfer sources.

use std::time::Duration;

use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::keyspace::Load;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::time::Instant;

use super::COORDINATOR;
use super::inbox::NodeEvent;
use crate::engine::protocol::{Phase, TransferProgress};

/// Estimated duration of a phase that copies no data: a round trip and a sync, plus a margin.
const PHASE_ESTIMATE: Duration = Duration::from_millis(2);
/// Initial estimate of the keys copied per round trip.
const KEYS_PER_ROUND_TRIP: u64 = 2_048;

/// Time without progress, many round trips, after which a change is reported as stalled.
const STALL_THRESHOLD: Duration = Duration::from_millis(100);
/// Time without progress after which settling gives up. Exceeds the leader's longest retry delay.
const STALL_TIMEOUT: Duration = Duration::from_secs(600);

/// The progress of one layout change.
#[derive(Clone, Debug)]
pub(super) struct Progress {
    version: u64,
    phase: Phase,
    copying_since: Instant,
    copied: Load,
    planned: Load,
    /// Time of the most recent progress.
    last_progress: Instant,
    /// Nodes that have not responded to the leader or a transfer source.
    waits_for: SortedSet<NodeId>,
    is_refused: bool,
}

impl Progress {
    /// Starts tracking a change that was just submitted to its leader.
    pub(super) fn begin(now: Instant) -> Self {
        Self {
            version: 0,
            phase: Phase::Announce,
            copying_since: now,
            copied: Load::default(),
            planned: Load::default(),
            last_progress: now,
            waits_for: SortedSet::new(),
            is_refused: false,
        }
    }

    /// Returns whether this change leads to `version`. An earlier change may report its end late.
    pub(super) const fn targets_version(&self, version: u64) -> bool {
        self.version == version
    }

    /// Returns whether the coordinator refused to start the change.
    pub(super) const fn is_refused(&self) -> bool {
        self.is_refused
    }

    /// Returns whether the change has been idle for so long after `began` that it cannot continue
    /// until a fault is healed.
    pub(super) fn has_stalled_since(&self, began: Instant, now: Instant) -> bool {
        now.since(self.last_progress.max(began)) > STALL_TIMEOUT
    }

    /// Updates the progress from an event.
    pub(super) fn handle_event(&mut self, observed: &NodeEvent) {
        match &observed.event {
            Event::ChangeBegan { .. }
            | Event::PhaseBegan { .. }
            | Event::TookOver { .. }
            | Event::StepTaken { .. }
            | Event::BatchConfirmed { .. } => {
                self.last_progress = observed.at;
                self.waits_for.clear();
            }
            _ => {}
        }
        match &observed.event {
            Event::ChangeBegan { version, planned } => {
                (self.version, self.planned) = (*version, *planned);
                self.is_refused = false;
            }
            Event::ChangeRefused { .. } if observed.node == COORDINATOR => {
                // A refusal does not stop a change that has already started.
                self.is_refused = self.version == 0;
            }
            Event::PhaseBegan { phase, .. } => {
                self.phase = *phase;
                if self.phase == Phase::Transfer {
                    self.copying_since = observed.at;
                }
            }
            Event::BatchConfirmed { load, .. } => self.copied += *load,
            Event::ChangeStuck { waiting, .. } => self.waits_for.extend(waiting),
            _ => {}
        }
    }

    /// Returns the progress to report in a snapshot. `blocking` are the unreachable participants,
    /// which the leader itself reports only after many retries.
    pub(super) fn report(&self, now: Instant, blocking: Vec<NodeId>) -> TransferProgress {
        let is_stalled = now.since(self.last_progress) > STALL_THRESHOLD;
        let waits_for = if is_stalled && !blocking.is_empty() {
            blocking
        } else {
            self.waits_for.iter().copied().collect()
        };
        TransferProgress {
            version: self.version,
            phase: self.phase,
            // A restarted source or target repeats batches that were already counted.
            copied: min_load(self.copied, self.planned),
            planned: self.planned,
            remaining: self.remaining(now),
            is_stalled,
            waits_for,
        }
    }

    fn remaining(&self, now: Instant) -> Duration {
        let left = self.planned.keys.saturating_sub(self.copied.keys);
        let copying = if self.copied.keys == 0 {
            PHASE_ESTIMATE * u32::try_from(left.div_ceil(KEYS_PER_ROUND_TRIP)).unwrap_or(u32::MAX)
        } else {
            let spent = now.since(self.copying_since).as_micros();
            let rest = spent.saturating_mul(u128::from(left)) / u128::from(self.copied.keys);
            Duration::from_micros(u64::try_from(rest).unwrap_or(u64::MAX))
        };
        let phases = match self.phase {
            Phase::Announce => 4,
            Phase::Transfer => 3,
            Phase::Commit => 2,
            Phase::Retire => 1,
        };
        copying.saturating_add(PHASE_ESTIMATE * phases)
    }
}

fn min_load(a: Load, b: Load) -> Load {
    Load {
        keys: a.keys.min(b.keys),
        requests: a.requests.min(b.requests),
        bytes: a.bytes.min(b.bytes),
    }
}
