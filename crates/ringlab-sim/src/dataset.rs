//! Key sets, read from a file or generated from a seed.

#[cfg(feature = "internal")]
pub(crate) mod keyfile;
#[cfg(feature = "internal")]
pub(crate) mod loading;
pub(crate) mod packed;
#[cfg(feature = "internal")]
pub(crate) mod population;
#[cfg(feature = "internal")]
pub(crate) mod transfer;

/// The key file reader, which lives in [`ringlab_keyfile`].
#[cfg(feature = "internal")]
pub(crate) mod reader {
    pub use ringlab_keyfile::{
        Options, ReadError, Reader, Reading, Report, Role, Syntax, Transcoder,
    };
}
