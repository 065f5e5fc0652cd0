//! Rust's `simulate` on the target where a panic aborts.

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
    }
}
