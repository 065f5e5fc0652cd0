//! Tests for script minimization.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn keeps_only_required_steps() {
    for needed in [
        vec![],
        vec![0],
        vec![99],
        vec![3, 50, 51],
        (0..100).collect(),
    ] {
        let needed: BTreeSet<usize> = needed.into_iter().collect();
        let shrunk = shrink(100, |kept| needed.is_subset(kept));
        assert_eq!(shrunk, needed);
    }
}

#[test]
fn keeps_one_of_two_sufficient_steps() {
    let shrunk = shrink(10, |kept| kept.contains(&2) || kept.contains(&7));
    assert_eq!(shrunk.len(), 1);
}

#[test]
#[ignore = "nightly: long campaign"]
fn stops_at_run_limit() {
    let mut runs = 0;
    shrink(100_000, |_| {
        runs += 1;
        false
    });
    assert!(runs <= RUNS_MAX);
}
