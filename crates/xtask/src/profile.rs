//! The two ways to build the dashboard, the npm package and the archive.

/// The Cargo profile of every wasm32 build that exists only to be tested. Sharing it lets those
/// builds share their dependencies.
pub(crate) const WASM_TEST: &str = "wasm-test";

/// How much an artefact is optimized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Profile {
    /// Quick to build: no LTO and no wasm-opt.
    Test,
    /// As it is published.
    Release,
}
