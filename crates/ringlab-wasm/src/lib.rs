//! WebAssembly bindings for Ringlab. They convert values and delegate to the core and simulator.
//!
//! The package in `npm/` wraps these classes: it maps node names to numbers, validates arguments
//! and throws errors with stable codes. Single-key lookups pass their key through the [`scratch`]
//! buffer. Start reading at [`ring`].

pub mod scratch;
mod packed;
mod errors;
#[cfg(any(feature = "keyfile", feature = "import"))]
mod objects;
pub mod ring;
pub mod movement;
pub mod keyspace;
#[cfg(feature = "keyfile")]
pub mod keyfile;
#[cfg(feature = "store")]
pub use ringlab_store_bindings as store;
#[cfg(feature = "cluster")]
pub mod cluster;
#[cfg(feature = "placement")]
pub mod placement;
#[cfg(feature = "import")]
pub mod import;
#[cfg(feature = "plan")]
pub mod plan;
