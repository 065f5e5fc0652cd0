//! Model checking of the core, a check of its determinism lints, and imports of real files.
//!
//! Tests that run a whole cluster are in `crates/ringlab-sim/tests/it`.

mod determinism_lints;
#[cfg(not(target_arch = "wasm32"))]
#[expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]
mod model_checker;
#[cfg(not(target_arch = "wasm32"))]
#[expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]
mod topology;
