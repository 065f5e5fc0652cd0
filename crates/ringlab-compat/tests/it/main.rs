//! Compatibility with released APIs and data formats.

#![allow(deprecated, reason = "exercises the released API")]
#![expect(clippy::unwrap_used, reason = "test helpers may panic")]

mod exports;
mod released_paths;
mod storage;
