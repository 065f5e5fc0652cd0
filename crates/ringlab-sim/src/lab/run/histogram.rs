//! A sparse latency histogram that can be merged.

use std::time::Duration;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::internal::time::micros;

/// Leading bits that a bucket preserves, for a relative error of at most 1/64.
const SIGNIFICANT_BITS: u32 = 6;

/// Counts by the midpoint of each bucket, in microseconds.
#[derive(Clone, Debug, Default)]
pub(super) struct Histogram(SortedMap<u64, u64>);

impl Histogram {
    pub(super) fn record(&mut self, latency: Duration) {
        let micros = micros(latency);
        let width = 1 << (u64::BITS - micros.leading_zeros()).saturating_sub(SIGNIFICANT_BITS);
        *self
            .0
            .entry(micros / width * width + width / 2)
            .or_default() += 1;
    }

    pub(super) fn merge(&mut self, other: &Self) {
        for (&bucket, count) in &other.0 {
            *self.0.entry(bucket).or_default() += count;
        }
    }

    /// Returns the nearest-rank percentile, or `None` if nothing was recorded.
    pub(super) fn percentile(&self, percent: u64) -> Option<Duration> {
        let rank = (self.0.values().sum::<u64>() * percent).div_ceil(100);
        let mut seen = 0;
        self.0.iter().find_map(|(&bucket, count)| {
            seen += count;
            (seen >= rank).then(|| Duration::from_micros(bucket))
        })
    }
}

#[cfg(test)]
mod tests {
    #[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;

    #[test]
    fn merged_percentiles_are_within_two_percent() {
        let latency = |rank: u64| Duration::from_micros(rank * rank);
        let (mut odd, mut even) = (Histogram::default(), Histogram::default());
        assert_eq!(odd.percentile(50), None);
        for half in 1..=500 {
            odd.record(latency(2 * half - 1));
            even.record(latency(2 * half));
        }
        odd.merge(&even);
        for percent in 1..=100 {
            let exact = latency(percent * 10);
            assert!(odd.percentile(percent).unwrap().abs_diff(exact) <= exact / 50);
        }
    }
}
