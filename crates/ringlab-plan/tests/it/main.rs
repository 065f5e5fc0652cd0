//! Imports of real files, and plans for them.

#![cfg(not(target_arch = "wasm32"))]

#[expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]
mod topology;
