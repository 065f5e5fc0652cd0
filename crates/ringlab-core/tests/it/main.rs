//! Model checking of the core, its driver interface and its determinism lints.
//!
//! Tests that run a cluster under faults are in `crates/dev/ringlab-campaign/tests/it`.

mod determinism_lints;
#[cfg(not(target_arch = "wasm32"))]
#[expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]
mod model_checker;
#[cfg(not(target_arch = "wasm32"))]
#[expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]
mod store;
