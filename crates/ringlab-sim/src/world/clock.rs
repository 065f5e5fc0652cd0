//! A node's local clock, which can jump, drift or oscillate relative to simulated time.

use std::time::Duration;

use ringlab_core::time::Instant;

/// The denominator of drift rates.
const MILLION: i64 = 1_000_000;
/// The largest drift in either direction, in parts per million. Drift alone never stops or reverses
/// a clock.
pub(crate) const DRIFT_MAX: i32 = 500_000;

/// A mapping from simulated time to a node's local time. The default is the identity.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Clock {
    /// The offset from simulated time at `since`, in microseconds.
    offset: i64,
    /// How much faster the clock runs, in parts per million.
    drift: i32,
    since: Instant,
    strobe: Option<Strobe>,
}

/// A fault in which a clock alternates between its normal reading and one ahead of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Strobe {
    /// The length of each phase.
    pub every: Duration,
    /// How far ahead the clock is in every other phase.
    pub by: Duration,
}

impl Clock {
    /// Returns the local time at the simulated time `now`.
    #[must_use]
    pub(crate) fn read(&self, now: Instant) -> Instant {
        let strobe = self.strobe.map_or(0, |strobe| {
            let every = strobe.every.as_micros().max(1) as u64;
            let is_ahead = (now.0 / every) % 2 == 1;
            i64::from(is_ahead) * strobe.by.as_micros() as i64
        });
        add_micros(now, self.offset_at(now) + strobe)
    }

    /// Returns the simulated time at which the clock will reach `local`, assuming no further
    /// changes and ignoring any strobe.
    #[must_use]
    pub(crate) fn to_simulated_time(self, local: Instant) -> Instant {
        // From `since` onwards, the clock runs at (1 + drift) times the normal rate.
        let base = add_micros(self.since, self.offset);
        let remaining = local.0.saturating_sub(base.0);
        let speed = (MILLION + i64::from(self.drift)) as u128;
        let micros = (u128::from(remaining) * MILLION as u128).div_ceil(speed);
        let due = self.since + Duration::from_micros(u64::try_from(micros).unwrap_or(u64::MAX));
        if local < base { self.since } else { due }
    }

    /// Moves the clock by a signed number of microseconds.
    pub(crate) fn jump(&mut self, now: Instant, micros: i64) {
        self.offset = self.offset_at(now).saturating_add(micros);
        self.since = now;
    }

    /// Sets the drift from `now` onwards, clamped to [`DRIFT_MAX`] in either direction.
    pub(crate) fn set_drift(&mut self, now: Instant, parts_per_million: i32) {
        self.offset = self.offset_at(now);
        self.since = now;
        self.drift = parts_per_million.clamp(-DRIFT_MAX, DRIFT_MAX);
    }

    /// Starts or stops strobing.
    pub(crate) const fn set_strobe(&mut self, strobe: Option<Strobe>) {
        self.strobe = strobe;
    }

    fn offset_at(&self, now: Instant) -> i64 {
        let elapsed = now.since(self.since).as_micros() as i128;
        // Round down even for negative drift, or the clock would reach a deadline early.
        let gained = (elapsed * i128::from(self.drift)).div_euclid(i128::from(MILLION));
        self.offset.saturating_add(gained as i64)
    }
}

fn add_micros(now: Instant, micros: i64) -> Instant {
    Instant(now.0.saturating_add_signed(micros))
}

#[cfg(test)]
mod tests;
