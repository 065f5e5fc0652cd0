//! Compatibility with released APIs and data formats, and data safety on real directories.

#![allow(deprecated, reason = "exercises the released API")]
#![expect(clippy::unwrap_used, reason = "test helpers may panic")]

mod corruption;
mod directories;
mod exports;
mod identity;
mod links;
mod recovery;
mod released_paths;
mod storage;
