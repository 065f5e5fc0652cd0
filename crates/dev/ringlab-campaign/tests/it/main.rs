//! Tests of the store's protocols on a simulated cluster.
//!
//! Each test scripts one situation while the [`harness`] checks invariants. Set `RINGLAB_SEED` to
//! replay a single seed of a randomized test.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

mod abort;
mod anti_entropy;
mod detection;
mod disk_space;
mod durability;
mod handoff;
mod harness;
mod injected_bugs;
mod membership;
mod quorum_config;
mod refusals;
mod replacement;
mod requests;
mod restored_disks;
#[cfg(not(target_arch = "wasm32"))]
mod setting_toggles;
mod settings;
mod takeover;
mod tombstone_gc;
mod versions;
