//! A deterministic simulator for Ringlab clusters.

#![cfg_attr(
    not(feature = "internal"),
    allow(
        dead_code,
        unreachable_pub,
        unused_imports,
        reason = "only the module `internal` exports the dashboard's part of the simulator"
    )
)]

mod world;
mod spec;
mod dataset;
mod engine;
mod lab;
#[cfg(feature = "internal")]
mod scenario;
#[cfg(feature = "internal")]
#[doc(hidden)]
pub mod internal;
