//! Key sets, read from a file or generated from a seed.

#[cfg(feature = "internal")]
pub mod keyfile;
#[cfg(feature = "internal")]
pub mod loading;
pub mod packed;
#[cfg(feature = "internal")]
pub mod population;
#[cfg(feature = "internal")]
pub mod transfer;

/// The key file reader, which lives in [`ringlab_keyfile`].
#[cfg(feature = "internal")]
pub mod reader {
    pub use ringlab_keyfile::{
        Column, NewTranscoder, Options, ReadError, Reader, Reading, Report, Role, Sink, Syntax,
        Transcoder,
    };
}
