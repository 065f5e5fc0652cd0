//! Minimizes a failing script by delta debugging (Zeller and Hildebrandt, "Simplifying and
//! Isolating Failure-Inducing Input", 2002).

use std::collections::BTreeSet;

#[cfg(test)]
mod tests;

/// Maximum number of trial runs per shrink.
pub const RUNS_MAX: u32 = 2_000;

/// Returns a small subset of `0..steps` for which `fails` is true. It must be true for the full
/// set.
///
/// Removing any single step from the result makes the failure disappear, unless the search was
/// stopped by [`RUNS_MAX`].
pub fn shrink(steps: usize, mut fails: impl FnMut(&BTreeSet<usize>) -> bool) -> BTreeSet<usize> {
    let mut kept: Vec<usize> = (0..steps).collect();
    let mut chunk_size = steps.div_ceil(2).max(1);
    let mut runs = 0;
    loop {
        let mut removed_any = false;
        let mut start = 0;
        while start < kept.len() && runs < RUNS_MAX {
            let end = (start + chunk_size).min(kept.len());
            let candidate = kept[..start].iter().chain(&kept[end..]).copied().collect();
            runs += 1;
            if fails(&candidate) {
                kept.drain(start..end);
                removed_any = true;
            } else {
                start = end;
            }
        }
        if runs >= RUNS_MAX || (chunk_size == 1 && !removed_any) {
            return kept.into_iter().collect();
        }
        // After a removal, retry the same chunk size: other steps may have become unnecessary.
        if !removed_any {
            chunk_size = chunk_size.div_ceil(2).min(kept.len().max(1));
        }
    }
}
