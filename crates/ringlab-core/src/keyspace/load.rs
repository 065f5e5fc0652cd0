//! Load totals, imbalance statistics and the limits on keys.

use std::iter::Sum;
use std::ops::{Add, AddAssign, Sub, SubAssign};

use crate::ring::Weight;
use crate::sorted;

/// Maximum key length in bytes.
pub const KEY_BYTES_MAX: usize = 64 * 1024;
/// Maximum total requests, and maximum total bytes, in a keyspace: 2^60. This fits in a `u64` even
/// when multiplied by the maximum replica count, so sums of loads cannot overflow.
pub const LOAD_MAX: u64 = 1 << 60;

/// The key count, request count and size of a set of keys.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Load {
    /// Number of distinct keys.
    pub keys: u64,
    /// Total number of requests.
    pub requests: u64,
    /// Total size in bytes.
    pub bytes: u64,
}

/// Statistics on how unevenly a quantity is spread across nodes, per unit of node weight. See
/// [`Self::of`].
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Imbalance {
    /// The maximum divided by the mean; 1 is perfectly balanced.
    pub max_over_mean: f64,
    /// The standard deviation divided by the mean; 0 is perfectly balanced.
    pub coefficient_of_variation: f64,
    /// The 99th percentile divided by the mean.
    pub p99_over_mean: f64,
}

/// The reason a key was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum KeyError {
    /// The key is empty.
    #[error("the key is empty")]
    Empty,
    /// The key is longer than [`KEY_BYTES_MAX`].
    #[error("the key has {bytes} bytes; the limit is {KEY_BYTES_MAX}")]
    TooLong {
        /// The key's length.
        bytes: u64,
    },
    /// The keyspace cannot hold another key.
    #[error("more than {limit} keys")]
    TooMany {
        /// Maximum number of distinct keys.
        limit: u64,
    },
    /// The combined length of the keys is too large.
    #[error("the combined length of the keys exceeds {limit} bytes")]
    TooManyBytes {
        /// Maximum combined length in bytes.
        limit: u64,
    },
    /// Total requests or total bytes would exceed [`LOAD_MAX`].
    #[error("total requests or bytes would exceed {limit}")]
    TooMuchLoad {
        /// Maximum total.
        limit: u64,
    },
}

impl Imbalance {
    /// A perfectly balanced distribution.
    pub const EVEN: Self = Self {
        max_over_mean: 1.0,
        coefficient_of_variation: 0.0,
        p99_over_mean: 1.0,
    };

    /// Computes the imbalance from each node's amount and weight. O(n log n).
    ///
    /// The mean is the total amount divided by the total weight. Nodes of weight 0 are ignored, and
    /// a total of zero gives [`Self::EVEN`]. Sums are taken in input order using only operations
    /// that IEEE 754 defines exactly, so results are identical on every platform.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::keyspace::Imbalance;
    /// use ringlab::ring::Weight;
    /// let twice = Weight::from_thousandths(2_000)?;
    /// assert_eq!(Imbalance::of([(20, twice), (10, Weight::ONE)]), Imbalance::EVEN);
    /// assert_eq!(Imbalance::of([(15, Weight::ONE), (5, Weight::ONE)]).max_over_mean, 1.5);
    /// // Of 30, one third is fair for the lighter node; it has two thirds.
    /// assert_eq!(Imbalance::of([(10, twice), (20, Weight::ONE)]).max_over_mean, 2.0);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn of(shares: impl IntoIterator<Item = (u64, Weight)>) -> Self {
        let weighted: Vec<(f64, f64)> = shares
            .into_iter()
            .filter(|(_, weight)| *weight != Weight::ZERO)
            .map(|(amount, weight)| (amount as f64, f64::from(weight.thousandths()) / 1_000.0))
            .collect();
        let total_weight: f64 = weighted.iter().map(|(_, weight)| weight).sum();
        let mean = weighted.iter().map(|(amount, _)| amount).sum::<f64>() / total_weight;
        if weighted.is_empty() || mean == 0.0 {
            return Self::EVEN;
        }
        let per_weight = |&(amount, weight): &(f64, f64)| amount / weight;
        // Avoid `powi`, whose rounding varies between platforms.
        let square = |share: &(f64, f64)| {
            let deviation = per_weight(share) - mean;
            deviation * deviation * share.1
        };
        let squares: f64 = weighted.iter().map(square).sum();
        let mut amounts: Vec<f64> = weighted.iter().map(per_weight).collect();
        sorted::sort_by(&mut amounts, f64::total_cmp);
        let p99_index = (amounts.len() * 99).div_ceil(100) - 1;
        Self {
            max_over_mean: amounts[amounts.len() - 1] / mean,
            coefficient_of_variation: (squares / total_weight).sqrt() / mean,
            p99_over_mean: amounts[p99_index] / mean,
        }
    }
}

impl Add for Load {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            keys: self.keys + other.keys,
            requests: self.requests + other.requests,
            bytes: self.bytes + other.bytes,
        }
    }
}

impl Sub for Load {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self {
            keys: self.keys - other.keys,
            requests: self.requests - other.requests,
            bytes: self.bytes - other.bytes,
        }
    }
}

impl AddAssign for Load {
    fn add_assign(&mut self, other: Self) {
        *self = *self + other;
    }
}

impl SubAssign for Load {
    fn sub_assign(&mut self, other: Self) {
        *self = *self - other;
    }
}

impl Sum for Load {
    fn sum<I: Iterator<Item = Self>>(loads: I) -> Self {
        loads.fold(Self::default(), Add::add)
    }
}
