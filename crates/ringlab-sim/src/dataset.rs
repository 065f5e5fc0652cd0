//! Key sets, read from a file or generated from a seed.

pub mod keyfile;
pub mod loading;
pub mod packed;
pub mod population;

/// The key file reader, which lives in [`ringlab_keyfile`].
pub mod reader {
    pub use ringlab_keyfile::{
        Column, NewTranscoder, Options, ReadError, Reader, Report, Role, Sink, Syntax, Transcoder,
    };
}
