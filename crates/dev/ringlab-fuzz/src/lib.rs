//! Fuzz targets for Ringlab's text and file parsers.
//!
//! Each target takes arbitrary bytes and panics if an invariant is violated. `cargo xtask fuzz`
//! searches for such inputs, and the tests replay those saved in `corpus/`.

mod import;
mod key_file;
mod link;
mod text;
mod scenario;
mod wire;

pub use import::{cassandra, haproxy, nginx, redis, twemproxy};
pub use key_file::key_file;
pub use link::fragment;
pub use scenario::scenario;
pub use wire::wire;

/// A function that checks invariants on arbitrary input.
pub type Target = fn(&[u8]);

/// All targets, each with the name of its binary and corpus directory.
pub const TARGETS: [(&str, Target); 9] = [
    ("cassandra", cassandra),
    ("fragment", fragment),
    ("haproxy", haproxy),
    ("key_file", key_file),
    ("nginx", nginx),
    ("redis", redis),
    ("scenario", scenario),
    ("twemproxy", twemproxy),
    ("wire", wire),
];

/// Maximum input size. Longer inputs are skipped, as they cost time without finding new bugs.
pub const INPUT_BYTES_MAX: usize = 64 * 1024;
