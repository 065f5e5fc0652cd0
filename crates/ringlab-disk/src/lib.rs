//! File-backed storage for Ringlab.
//!
//! [`directory`] implements the `Disk` trait on a file system directory. Use it to give a node
//! persistent storage.

pub mod directory;
