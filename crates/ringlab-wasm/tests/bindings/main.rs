//! The store and its JavaScript bindings under wasm-bindgen-test. `cargo xtask bindings` runs them.
#![cfg(test)]

#[cfg(target_arch = "wasm32")]
mod classes;
#[cfg(target_arch = "wasm32")]
#[rustfmt::skip]
mod manual;
mod same_history;
#[cfg(target_arch = "wasm32")]
mod simulate;
#[cfg(target_arch = "wasm32")]
mod store;
mod stories;
