//! Time as a plain value supplied by the caller.
//!
//! The resolution is one microsecond, because a round trip within a data centre takes less than a
//! millisecond.

pub(crate) mod durations;

use std::ops::{Add, AddAssign, Sub};
use std::time::Duration;

#[cfg(feature = "store")]
pub(crate) use self::durations::doubled;
pub(crate) use self::durations::micros;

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
