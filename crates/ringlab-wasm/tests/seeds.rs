//! Runs with random faults have the same histories as wasm32 as those that were recorded natively.
#![cfg(target_arch = "wasm32")]

use ringlab_campaign::script::Keep;
use ringlab_campaign::trial::Trial;
use wasm_bindgen_test::wasm_bindgen_test;

/// `RINGLAB_SEEDS=1000 cargo xtask seeds` checks every recorded history.
#[wasm_bindgen_test]
fn seeds_match_their_recordings() {
    let digests = include_str!("../../dev/ringlab-campaign/data/histories.txt");
    let seeds = option_env!("RINGLAB_SEEDS").unwrap_or("20");
    let seeds = seeds.parse().expect("RINGLAB_SEEDS must be a number");
    for (seed, digest) in (0..seeds).zip(digests.lines()) {
        let verdict = Trial::from_seed(seed).run(&Keep::All);
        assert_eq!(verdict.violations, [], "seed {seed}");
        assert_eq!(format!("{:016x}", verdict.history.1), digest, "seed {seed}");
    }
}
