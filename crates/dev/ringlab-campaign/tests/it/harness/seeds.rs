//! Runs a randomized test over a range of seeds.

use super::{Check, TestCluster};

/// Returns the seed selected with `RINGLAB_SEED`, if any.
pub(crate) fn replayed_seed() -> Option<u64> {
    let seed = std::env::var("RINGLAB_SEED").ok()?;
    Some(seed.parse().expect("RINGLAB_SEED must be a number"))
}

/// Runs `test` with each seed below `seeds` and asserts that no invariant is violated.
#[track_caller]
pub(crate) fn for_each_seed(seeds: u64, test: impl Fn(u64) -> TestCluster) {
    for seed in replayed_seed().map_or(0..seeds, |seed| seed..seed + 1) {
        // Print the seed first, in case the test itself panics.
        println!("RINGLAB_SEED={seed}");
        let violations = test(seed).checks.violations;
        assert!(
            violations.is_empty(),
            "{violations:#?}\nrerun this test with RINGLAB_SEED={seed}"
        );
    }
}

/// Asserts that `test` violates `check` with at least one seed below `seeds`.
#[track_caller]
pub(crate) fn assert_caught(
    check: impl Into<Check>,
    seeds: u64,
    test: impl Fn(u64) -> TestCluster,
) {
    let check = check.into();
    let is_caught = (0..seeds).any(|seed| test(seed).has_violation(check));
    assert!(is_caught, "{check:?} missed the bug in {seeds} seeds");
}
