//! Arithmetic on durations.

use std::time::Duration;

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
