//! Balance and movement statistics over lists of key owners.

/// The smallest and largest key count of any node, relative to the mean.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Shares {
    pub(super) min: f64,
    pub(super) max: f64,
}

/// Computes the balance of `owners` over `nodes` nodes.
pub(super) fn shares(owners: &[usize], nodes: usize) -> Shares {
    let mut counts = vec![0_u64; nodes];
    owners.iter().for_each(|&owner| counts[owner] += 1);
    let mean = owners.len() as f64 / nodes as f64;
    let relative = |count: Option<&u64>| count.copied().unwrap_or_default() as f64 / mean;
    Shares {
        min: relative(counts.iter().min()),
        max: relative(counts.iter().max()),
    }
}

/// Returns the fraction of keys that moved between two of the first `staying` nodes.
pub(super) fn misplaced(before: &[usize], after: &[usize], staying: usize) -> f64 {
    fraction(before, after, |old, new| {
        old != new && old < staying && new < staying
    })
}

/// Returns the fraction of keys whose owner changed.
pub(super) fn relocated(before: &[usize], after: &[usize]) -> f64 {
    fraction(before, after, |old, new| old != new)
}

fn fraction(before: &[usize], after: &[usize], predicate: impl Fn(usize, usize) -> bool) -> f64 {
    let pairs = before.iter().zip(after);
    pairs.filter(|&(&old, &new)| predicate(old, new)).count() as f64 / before.len() as f64
}
