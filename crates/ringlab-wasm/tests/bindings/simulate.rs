//! Rust's `simulate` on the target where a panic aborts.

use std::cell::Cell;

use ringlab_sim::kv::Store;
use ringlab_sim::{Options, try_simulate};
use wasm_bindgen_test::wasm_bindgen_test;

#[wasm_bindgen_test]
fn each_failed_assertion_gives_its_seed_and_link() {
    for seed in [2, 3] {
        let failure = try_simulate(Options::new(), async |sim| {
            sim.connect("ada").put("cart", "tea").await?;
            assert!(sim.seed() != seed, "sold out");
            Ok(())
        });
        let message = failure.expect_err("one seed fails").to_string();
        assert!(
            message.starts_with(&format!("Seed {seed} failed: sold out")),
            "{message}"
        );
        assert!(message.contains("/#v4."), "{message}");
        assert!(message.contains("To replay it"), "{message}");
    }
}

#[wasm_bindgen_test]
fn a_panic_that_depends_on_more_than_the_seed_gets_a_warning() {
    let runs = Cell::new(0);
    let failure = try_simulate(Options::new(), async |_| {
        runs.update(|runs| runs + 1);
        assert!(runs.get() > 1, "the first run");
        Ok(())
    });
    let message = failure.expect_err("the first run fails").to_string();
    assert!(message.contains("behaved differently"), "{message}");
}
