//! The two ways to build the dashboard, the npm package and the archive.

/// The Cargo profile of the served dashboard and of the wasm32 tests.
pub(crate) const WASM_DEV: &str = "wasm-dev";

/// How much an artefact is optimized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Profile {
    /// Quick to build, without wasm-opt. For wasm32, this is the build that `serve` makes.
    Test,
    /// As it is published.
    Release,
}
