//! Writes a backup from the directories of stopped nodes, or from snapshots of them. It needs no
//! secret, peers or network, reads every released format, and changes nothing. A directory that is
//! put back into service needs [`mark_restored`] instead.
//!
//! ```no_run
//! use ringlab_db::offline::{Options, export};
//!
//! let options = Options::new(["/snapshots/db1", "/snapshots/db2"]);
//! let summary = export(&options, std::io::stdout(), |_keys| ())?;
//! eprintln!("{} keys; complete: {}", summary.keys, summary.is_complete);
//! # Ok::<(), ringlab_db::offline::ExportError>(())
//! ```

mod files;
pub(crate) mod merge;
pub(crate) mod restore;

use std::io::{self, Write};
use std::path::PathBuf;

use ringlab_core::internal::api::Surface;
use serde::Serialize;

pub use self::restore::mark_restored;
use crate::Error;

const NO_NODE: &str = "it holds no current node; name a data directory, or a node-ID directory";

/// What to export.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// Data directories, or the directories of single nodes in them, all of one cluster.
    pub directories: Vec<PathBuf>,
    /// What the keys must start with.
    pub prefix: Vec<u8>,
    /// Whether to also read whatever verifies in files and nodes that were set aside. Deleted keys and
    /// older values may then come back. It also keeps the values that have expired by this machine's
    /// clock, with their deadlines.
    pub salvage: bool,
}

/// The result of an export.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Summary {
    /// The number of keys in the backup.
    pub keys: u64,
    /// Whether it has every write that was acknowledged with the cluster's W, as far as the
    /// directories show.
    #[serde(rename = "complete")]
    pub is_complete: bool,
    /// The number of node directories that were read.
    pub nodes: usize,
    /// The number of complete copies that a range needs for that: N - W + 1.
    pub copies_needed: u32,
    /// The ranges that had fewer, each as its start and end on a ring from 0 to 1.
    pub too_few_copies: Vec<[f64; 2]>,
    /// The part of those that had none.
    pub no_copy: Vec<[f64; 2]>,
    /// What is missing or damaged, in words.
    pub warnings: Vec<String>,
}

/// An error that stops an export. Damaged and missing files do not.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ExportError {
    /// A directory is missing, in use, has a newer format or belongs to another cluster.
    #[error("{0}")]
    Directory(Error),
    /// The backup cannot be written.
    #[error(transparent)]
    Write(#[from] io::Error),
}

impl Options {
    /// Exports all keys in `directories`, without salvage.
    pub fn new(directories: impl IntoIterator<Item = impl Into<PathBuf>>) -> Self {
        Self {
            directories: directories.into_iter().map(Into::into).collect(),
            prefix: Vec::new(),
            salvage: false,
        }
    }
}

/// Merges the replicas and streams a backup to `out`. Calls `progress` with the number of keys so far.
///
/// # Errors
///
/// Fails before it writes anything if a directory is unusable, or later if `out` fails.
pub fn export(
    options: &Options,
    out: impl Write,
    progress: impl FnMut(u64),
) -> Result<Summary, ExportError> {
    merge::export(options, out, progress, Surface::Rust)
}
