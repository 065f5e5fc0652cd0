//! Anti-entropy settings: the exchange interval and the Merkle tree size.

use std::time::Duration;

use super::Setting;
use super::field::Field;

/// Minimum time between the exchanges that a node starts.
pub(crate) const EXCHANGE_INTERVAL_MIN: Duration = Duration::from_millis(100);
/// Maximum exchange interval: one week, the lifetime of Riak's hashtrees.
pub(crate) const EXCHANGE_INTERVAL_MAX: Duration = Duration::from_secs(7 * 24 * 60 * 60);
/// Default exchange interval: the same as Garage's and close to Riak's 8 minutes.
pub const EXCHANGE_INTERVAL: Duration = Duration::from_secs(10 * 60);
/// Maximum bucket count, matching Riak's hashtree segments and Cassandra's deepest tree.
pub const BUCKETS_MAX: u32 = 1 << 20;
/// Default bucket count: the width of one level of Riak's hashtree. A tree here covers only the
/// ranges that two nodes share.
pub(crate) const BUCKETS: u32 = 1 << 10;

/// Cluster-wide anti-entropy settings, which can be changed at run time.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::store::model::settings::AntiEntropy;
///
/// let interval = std::time::Duration::from_secs(5);
/// assert!(AntiEntropy::new(interval, 64).is_ok());
/// assert!(AntiEntropy::new(interval, 63).is_err(), "not a power of two");
/// assert!(AntiEntropy::new(interval, 1 << 30).is_err(), "too many");
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AntiEntropy {
    pub(super) interval: Duration,
    pub(super) buckets: BucketCount,
}

/// The number of leaves in a Merkle tree: a power of two from 1 to [`BUCKETS_MAX`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BucketCount {
    exponent: u8,
}

/// The error for invalid anti-entropy settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AntiEntropySettingsError {
    /// The bucket count is not a power of two or exceeds [`BUCKETS_MAX`].
    #[error("the bucket count is {0}; it must be a power of two from 1 to {BUCKETS_MAX}")]
    Buckets(u32),
    /// The exchange interval is out of range.
    #[error(
        "the exchange interval is {} ms; it must be from {} to {} ms",
        .0.as_millis(),
        EXCHANGE_INTERVAL_MIN.as_millis(),
        EXCHANGE_INTERVAL_MAX.as_millis()
    )]
    ExchangeInterval(Duration),
}

impl AntiEntropy {
    /// Creates settings for one exchange per `interval`, using trees with `buckets` leaves.
    ///
    /// # Errors
    ///
    /// Fails if either value is invalid.
    pub fn new(interval: Duration, buckets: u32) -> Result<Self, AntiEntropySettingsError> {
        if !(EXCHANGE_INTERVAL_MIN..=EXCHANGE_INTERVAL_MAX).contains(&interval) {
            return Err(AntiEntropySettingsError::ExchangeInterval(interval));
        }
        let buckets = BucketCount::new(buckets)?;
        Ok(Self { interval, buckets })
    }

    /// The defaults: [`EXCHANGE_INTERVAL`] and 1,024 buckets.
    pub const DEFAULT: Self = Self {
        interval: EXCHANGE_INTERVAL,
        buckets: BucketCount {
            exponent: BUCKETS.trailing_zeros() as u8,
        },
    };

    /// Returns the setting values that enable anti-entropy with `settings`, or disable it for `None`.
    #[must_use]
    pub fn setting_values(settings: Option<Self>) -> Vec<(Setting, u64)> {
        let Some(settings) = settings else {
            return vec![(Setting::AntiEntropy, 0)];
        };
        vec![
            (Setting::AntiEntropy, 1),
            (
                Setting::AntiEntropyInterval,
                settings.interval.as_millis() as u64,
            ),
            (Setting::BucketCount, settings.buckets.get().into()),
        ]
    }

    /// Returns the time between the exchanges that a node starts.
    #[must_use]
    pub const fn interval(self) -> Duration {
        self.interval
    }

    /// Returns the bucket count. More buckets locate a difference more precisely.
    #[must_use]
    #[doc(hidden)]
    pub const fn buckets(self) -> BucketCount {
        self.buckets
    }
}

impl Default for AntiEntropy {
    fn default() -> Self {
        Self::DEFAULT
    }
}

impl BucketCount {
    /// Creates a bucket count.
    ///
    /// # Errors
    ///
    /// Returns [`AntiEntropySettingsError::Buckets`] unless `count` is a power of two up to [`BUCKETS_MAX`].
    pub const fn new(count: u32) -> Result<Self, AntiEntropySettingsError> {
        if !count.is_power_of_two() || count > BUCKETS_MAX {
            return Err(AntiEntropySettingsError::Buckets(count));
        }
        let exponent = count.trailing_zeros() as u8;
        Ok(Self { exponent })
    }

    /// Returns the number of buckets.
    #[must_use]
    pub const fn get(self) -> u32 {
        1 << self.exponent
    }

    /// Returns the base-2 logarithm of the number of buckets.
    #[must_use]
    pub(crate) const fn exponent(self) -> u8 {
        self.exponent
    }
}

impl Field for BucketCount {
    fn to_value(self) -> u64 {
        self.get().into()
    }

    fn from_value(value: u64) -> Self {
        let exponent = value.trailing_zeros() as u8;
        Self { exponent }
    }
}

impl Default for BucketCount {
    fn default() -> Self {
        let exponent = BUCKETS.trailing_zeros() as u8;
        Self { exponent }
    }
}
