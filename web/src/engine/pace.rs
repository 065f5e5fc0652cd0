//! Converts wall-clock frame times into simulated time.
//!
//! A membership change often takes only milliseconds of simulated time, so it plays in slow motion
//! unless the user is fast-forwarding.

use std::time::Duration;

use ringlab_core::time::Instant;

#[cfg(test)]
mod tests;

/// The speeds that the user can choose.
pub(crate) const SPEEDS: [f64; 7] = [0.001, 0.01, 0.1, 1.0, 4.0, 15.0, 60.0];

/// The wall-clock time over which a quick change is spread.
const CHANGE_MS: f64 = 3_000.0;
/// The cap on a frame's duration, so that a late frame does not make the simulation jump.
const FRAME_MS_MAX: f64 = 100.0;

/// The time between polls while nothing on screen moves.
pub(super) const STILL_POLL_MS: u32 = 400;

/// The wall-clock time over which the actual speed is averaged.
const SPEED_WINDOW_MS: f64 = 1_500.0;
/// The fraction of the chosen speed below which the user is told.
const SPEED_TOLERANCE: f64 = 0.8;

/// Whether simulated time runs, and how fast.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Playback {
    /// Whether time stands still.
    pub paused: bool,
    /// Simulated seconds per wall-clock second.
    pub speed: f64,
}

impl Default for Playback {
    fn default() -> Self {
        Self {
            paused: false,
            speed: 1.0,
        }
    }
}

/// Decides how much simulated time each frame advances.
#[derive(Debug, Default)]
pub(super) struct Pacer {
    /// The layout version and estimated remaining time of the running transfer.
    transfer: Option<(u64, Duration)>,
    slow_motion_left_ms: f64,
}

impl Pacer {
    pub(super) fn observe(&mut self, transfer: Option<(u64, Duration)>) {
        if transfer.unzip().0 != self.transfer.unzip().0 {
            self.slow_motion_left_ms = CHANGE_MS;
        }
        self.transfer = transfer;
    }

    /// Returns the simulated time to advance for a frame that lasted `frame_ms`.
    pub(super) fn tick(&mut self, frame_ms: f64, playback: Playback) -> Duration {
        if playback.paused {
            return Duration::ZERO;
        }
        let mut speed = playback.speed;
        if let Some((_, remaining)) = self.transfer
            && speed <= 1.0
            && self.slow_motion_left_ms > 0.0
        {
            speed = speed.min(remaining.as_secs_f64() * 1e3 / self.slow_motion_left_ms);
            self.slow_motion_left_ms -= frame_ms;
        }
        Duration::from_micros((frame_ms.clamp(0.0, FRAME_MS_MAX) * speed * 1e3).round() as u64)
    }
}

/// Returns the simulated time to advance after `elapsed_ms` of waiting on a still screen.
pub(super) fn catch_up(elapsed_ms: f64, speed: f64) -> Duration {
    let elapsed_ms = elapsed_ms.clamp(0.0, f64::from(STILL_POLL_MS) + FRAME_MS_MAX);
    Duration::from_micros((elapsed_ms * speed * 1e3).round() as u64)
}

/// Measures the speed that the simulation reaches.
#[derive(Debug, Default)]
pub(super) struct Speedometer {
    /// The wall-clock and simulated time at which the current window began.
    start: Option<(f64, Instant)>,
    shortfall: Option<f64>,
}

impl Speedometer {
    /// Records that simulated time was `now` at `wall_ms`. Returns the speed over the last window,
    /// if that fell short of `speed`.
    pub(super) fn observe(&mut self, wall_ms: f64, now: Instant, speed: f64) -> Option<f64> {
        let (start_ms, start) = *self.start.get_or_insert((wall_ms, now));
        let elapsed_ms = wall_ms - start_ms;
        if elapsed_ms >= SPEED_WINDOW_MS {
            let reached = now.since(start).as_secs_f64() * 1e3 / elapsed_ms;
            // A much longer window means that the tab was hidden.
            let is_valid = elapsed_ms < 3.0 * SPEED_WINDOW_MS;
            self.shortfall = (is_valid && reached < speed * SPEED_TOLERANCE).then_some(reached);
            self.start = Some((wall_ms, now));
        }
        self.shortfall
    }
}
