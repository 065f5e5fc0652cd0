//! File-backed storage for Ringlab.
//!
//! - `directory` implements the `Disk` trait on a file system directory. Use it to give a node
//!   persistent storage. It is not available on wasm32.
//! - [`redb_cells`] implements the storage engine trait on redb, for tests and benchmarks. No node
//!   can run on it: nodes always use the built-in LSM engine.

#[cfg(not(target_arch = "wasm32"))]
pub mod directory;
pub mod redb_cells;
