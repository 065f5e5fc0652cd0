//! Timing and medians. Uses thread CPU time, which excludes time spent preempted.

use std::hint::black_box;

use cpu_time::ThreadTime;

/// Returns the CPU time of `work` in nanoseconds. Its result is passed to `black_box` so that the
/// work is not optimized away.
pub(crate) fn nanoseconds<T>(work: impl FnOnce() -> T) -> f64 {
    let start = ThreadTime::now();
    black_box(work());
    start.elapsed().as_nanos() as f64
}

/// Returns the upper median, or NaN if `values` is empty.
pub(crate) fn median(values: &[f64]) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted.get(sorted.len() / 2).copied().unwrap_or(f64::NAN)
}

/// Returns the median of the per-round ratios, which cancels noise that affects both sides.
pub(crate) fn median_ratio(numerator: &[f64], denominator: &[f64]) -> f64 {
    let ratios = numerator
        .iter()
        .zip(denominator)
        .map(|(numerator, denominator)| numerator / denominator);
    median(&ratios.collect::<Vec<_>>())
}
