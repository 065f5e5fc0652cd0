//! Key sets, read from a file or generated from a seed.

pub mod keyfile;
pub mod loading;
pub mod population;
pub mod reader;
