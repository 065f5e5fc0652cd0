//! What the dashboard, the npm package and Ringlab's own tests need from this crate.
//!
//! Any release may change these items, so those crates depend on this one's exact version.

/// Real nodes on a simulated network, disks and clocks.
pub mod world {
    pub use crate::world::*;
}

/// The stand-in for the server's process.
pub mod server {
    pub use crate::server::*;
}

/// The initial state of a cluster.
pub mod spec {
    pub use crate::spec::*;
}

/// Key sets, read from a file or generated.
pub mod dataset {
    pub use crate::dataset::*;
}

/// A cluster that takes interactive commands.
pub mod engine {
    pub use crate::engine::*;
}

/// An engine with background traffic, metrics, a timeline and applications' tests.
pub mod lab {
    pub use crate::lab::*;
}

/// Text scripts and their expected output.
pub mod scenario {
    pub use crate::scenario::*;
}
