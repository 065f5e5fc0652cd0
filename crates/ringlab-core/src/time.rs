//! Time as a plain value supplied by the caller.
//!
//! The resolution is one microsecond, because a round trip within a data centre takes less than a
//! millisecond.

use std::ops::{Add, AddAssign, Sub};
use std::time::Duration;

/// A point in time, in microseconds since an origin chosen by the caller.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Instant(pub u64);

impl Instant {
    /// The origin of the caller's clock.
    pub const ZERO: Self = Self(0);

    /// Returns the time elapsed since `earlier`, or zero if `earlier` is later than `self`.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::time::Instant;
    /// use std::time::Duration;
    /// assert_eq!(Instant(1_500).since(Instant(500)), Duration::from_millis(1));
    /// assert_eq!(Instant(500).since(Instant(1_500)), Duration::ZERO);
    /// ```
    #[must_use]
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_micros(self.0.saturating_sub(earlier.0))
    }
}

/// Converts a duration to whole microseconds, saturating at `u64::MAX`. Cheaper than
/// [`Duration::as_micros`], which uses 128-bit arithmetic.
#[must_use]
pub fn micros(duration: Duration) -> u64 {
    let seconds = duration.as_secs().saturating_mul(1_000_000);
    seconds.saturating_add(duration.subsec_micros().into())
}

/// Doubles `duration` the given number of times, for exponential backoff. Saturates on overflow.
#[must_use]
pub fn doubled(duration: Duration, times: u32) -> Duration {
    duration.saturating_mul(1_u32.checked_shl(times).unwrap_or(u32::MAX))
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0.saturating_add(micros(duration)))
    }
}

impl AddAssign<Duration> for Instant {
    fn add_assign(&mut self, duration: Duration) {
        *self = *self + duration;
    }
}

impl Sub for Instant {
    type Output = Duration;

    fn sub(self, earlier: Self) -> Duration {
        self.since(earlier)
    }
}
#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn micros_truncates_and_saturates() {
        assert_eq!(micros(Duration::from_nanos(2_500_999)), 2_500);
        assert_eq!(micros(Duration::MAX), u64::MAX);
    }

    #[test]
    fn backoff_doubles() {
        assert_eq!(doubled(Duration::from_secs(1), 3), Duration::from_secs(8));
    }
}
