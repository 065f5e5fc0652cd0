//! Runs with random faults have the same histories as wasm32 as those that were recorded natively.
#![cfg(target_arch = "wasm32")]

use ringlab_sim::campaign::run::{Verdict, run};
use ringlab_sim::campaign::script::{Keep, Script};
use ringlab_sim::campaign::trial::Trial;
use wasm_bindgen_test::wasm_bindgen_test;

/// `RINGLAB_SEEDS=1000 cargo xtask seeds` checks every recorded history.
fn check(digests: &str, run: impl Fn(u64) -> Verdict) {
    let seeds = option_env!("RINGLAB_SEEDS").unwrap_or("20");
    let seeds = seeds.parse().expect("RINGLAB_SEEDS must be a number");
    for (seed, digest) in (0..seeds).zip(digests.lines()) {
        let verdict = run(seed);
        assert_eq!(verdict.violations, [], "seed {seed}");
        assert_eq!(format!("{:016x}", verdict.history.1), digest, "seed {seed}");
    }
}

#[wasm_bindgen_test]
fn seeds_match_their_recordings() {
    let digests = include_str!("../../ringlab-sim/data/histories.txt");
    check(digests, |seed| Trial::from_seed(seed).run(&Keep::All));
}

#[wasm_bindgen_test]
fn seeds_match_their_recordings_with_the_released_constructors() {
    let digests = include_str!("../../ringlab-sim/data/legacy-histories.txt");
    check(digests, |seed| run(&Script::from_seed(seed), &Keep::All));
}
