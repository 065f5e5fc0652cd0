//! Compatibility with released data formats, and data safety on real directories.

#![expect(clippy::unwrap_used, reason = "test helpers may panic")]

mod corruption;
mod directories;
mod exports;
mod identity;
mod links;
mod recovery;
mod storage;
