//! Converts wall-clock frame times into simulated time.
//!
//! A membership change can take a millisecond or an hour of simulated time. To make it watchable,
//! the speed adapts to the remaining work so that it always takes a few seconds. A request
//! completes almost at once at the normal pace, and step by step at the slow pace.

use std::time::Duration;

use ringlab_sim::engine::protocol::{Snapshot, StepKind, Trace};

#[cfg(test)]
mod tests;

/// The simulation speed selected by the user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Pace {
    /// Four times slower.
    Slow,
    /// A change lasts about four seconds.
    #[default]
    Normal,
    /// Four times faster.
    Fast,
}

/// The wall-clock duration of a change at the normal pace.
const CHANGE_MS: f64 = 4_000.0;
/// The wall-clock time over which the tail of a change is spread, since its estimate keeps
/// shrinking.
const CHANGE_END_MS: f64 = 100.0;
/// The cap on a frame's duration, so that a late frame does not make the simulation jump.
const FRAME_MS_MAX: f64 = 100.0;
/// A request without progress for this long is assumed to be waiting for an unresponsive node.
const STALL_THRESHOLD: Duration = Duration::from_millis(5);
/// How long to wait for outstanding replies after the client has its response.
const LATE_REPLIES_MAX: Duration = Duration::from_millis(50);

impl Pace {
    /// All paces, slowest first.
    pub const ALL: [Self; 3] = [Self::Slow, Self::Normal, Self::Fast];

    const fn factor(self) -> f64 {
        match self {
            Self::Slow => 0.25,
            Self::Normal => 1.0,
            Self::Fast => 4.0,
        }
    }

    /// Returns the simulated microseconds per wall-clock millisecond during a fault, which nodes
    /// take seconds to detect.
    const fn fault_micros_per_ms(self) -> f64 {
        match self {
            Self::Slow => 500.0,
            Self::Normal => 2_000.0,
            Self::Fast => 10_000.0,
        }
    }

    /// Returns the simulated microseconds per wall-clock millisecond while only a request is
    /// running. A 2 ms request takes four seconds, an eighth of a second, or two frames.
    const fn request_micros_per_ms(self) -> f64 {
        match self {
            Self::Slow => 0.5,
            Self::Normal => 16.0,
            Self::Fast => 64.0,
        }
    }
}

/// The work in progress in the simulation, as of the latest snapshot.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Activity {
    /// The layout version and remaining time of the running transfer.
    pub transfer: Option<(u64, Duration)>,
    /// Whether a request is running or a change is queued.
    pub pending: bool,
    /// Whether a fault is active or the cluster is still recovering from one.
    pub is_degraded: bool,
    /// Whether the running request has stopped making progress.
    pub is_request_stalled: bool,
}

/// Decides how much simulated time each frame advances.
#[derive(Clone, Copy, Debug, Default)]
pub struct Pacer {
    version: Option<u64>,
    elapsed_ms: f64,
}

impl Activity {
    /// Returns whether simulated time needs to advance.
    #[must_use]
    pub const fn is_active(&self) -> bool {
        self.transfer.is_some() || self.pending || self.is_degraded
    }

    /// Derives the activity from a snapshot and the latest request's trace.
    #[must_use]
    pub fn from_snapshot(snapshot: &Snapshot, trace: Option<&Trace>) -> Self {
        // A stalled transfer has no predictable end, so pace it like a fault.
        let (transfer, stalled) = match &snapshot.transfer {
            Some(transfer) if transfer.is_stalled => (None, true),
            transfer => (transfer.as_ref(), false),
        };
        let pending = trace.filter(|trace| is_pending(trace, snapshot.now));
        let last = pending.and_then(|trace| trace.steps.last());
        Self {
            transfer: transfer.map(|transfer| (transfer.version, transfer.remaining)),
            pending: snapshot.waiting > 0 || pending.is_some(),
            is_degraded: snapshot.is_uneasy || stalled,
            is_request_stalled: last
                .is_some_and(|step| snapshot.now.since(step.at) > STALL_THRESHOLD),
        }
    }
}

impl Pacer {
    /// Returns the simulated time to advance for a frame that lasted `frame_ms`.
    pub fn tick(&mut self, frame_ms: f64, pace: Pace, activity: Activity) -> Duration {
        let frame_ms = frame_ms.clamp(0.0, FRAME_MS_MAX);
        let Some((version, remaining)) = activity.transfer else {
            self.version = None;
            let is_watched = activity.pending && !activity.is_request_stalled;
            let micros_per_ms = if activity.is_degraded && !is_watched {
                pace.fault_micros_per_ms()
            } else {
                pace.request_micros_per_ms()
            };
            return Duration::from_micros((frame_ms * micros_per_ms).ceil() as u64);
        };
        let frame_ms = frame_ms * pace.factor();
        if self.version != Some(version) {
            *self = Self {
                version: Some(version),
                elapsed_ms: 0.0,
            };
        }
        let left_ms = (CHANGE_MS - self.elapsed_ms).max(CHANGE_END_MS);
        self.elapsed_ms += frame_ms;
        let micros = remaining.as_micros() as f64 * frame_ms / left_ms;
        Duration::from_micros(micros.ceil().max(1.0) as u64)
    }
}

fn is_pending(trace: &Trace, now: ringlab::time::Instant) -> bool {
    let Some(answered) = trace
        .steps
        .iter()
        .rfind(|step| step.what == StepKind::Answer)
    else {
        return true;
    };
    let (mut requested, mut replied) = (0, 0);
    for step in &trace.steps {
        match &step.what {
            StepKind::Ask { replicas, .. } => requested += replicas.len(),
            StepKind::Reply { .. } | StepKind::Late { .. } => replied += 1,
            StepKind::Fallbacks(fallbacks) => requested += fallbacks.len(),
            StepKind::Coordinate { .. }
            | StepKind::Hedge
            | StepKind::Quorum
            | StepKind::Dropped(_)
            | StepKind::Repaired(_)
            | StepKind::Answer => {}
        }
    }
    replied < requested && now.since(answered.at) < LATE_REPLIES_MAX
}
