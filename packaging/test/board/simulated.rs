//! Runs the board on a simulated cluster.

use ringlab_sim::{Options, simulate};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

#[test]
fn two_devices_share_a_board() {
    simulate(Options::new().seeds(5), async |sim| {
        assert_eq!(
            app::add_and_finish(&sim.connect("phone"), "tea").await?,
            ["tea"]
        );
        assert_eq!(
            app::add_and_finish(&sim.connect("laptop"), "jam").await?,
            ["tea", "jam"]
        );
        Ok(())
    });
}
