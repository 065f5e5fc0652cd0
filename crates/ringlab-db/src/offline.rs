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
mod restore;

use std::collections::BTreeSet;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use ringlab_core::store::backup::{header, record, trailer};
use ringlab_core::store::offline::{Conflict, Coverage, OfflineScan, Source};
use serde::Serialize;

use self::files::ReadOnlyFiles;
pub use self::restore::{mark_restored, mark_restored_for_command};
use crate::cluster::{StoppedNode, bounds, part};
use crate::{Error, advice, clock};

/// How many of the keys that a backup cannot hold are named.
const SKIPPED_KEYS_NAMED_MAX: u64 = 10;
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
    let mut summary = export_for_command(options, out, progress).map_err(|error| match error {
        ExportError::Directory(error) => ExportError::Directory(error.for_library()),
        other => other,
    })?;
    for warning in &mut summary.warnings {
        *warning = advice::without_flags(warning);
    }
    Ok(summary)
}

/// Like [`export`], with messages that advise the flags of the `ringlab` command.
#[doc(hidden)]
pub fn export_for_command(
    options: &Options,
    out: impl Write,
    mut progress: impl FnMut(u64),
) -> Result<Summary, ExportError> {
    let mut warnings = Vec::new();
    let nodes = find_nodes(options, &mut warnings).map_err(ExportError::Directory)?;
    let sources: Result<Vec<_>, _> = nodes.iter().map(open).collect();
    let sources = sources.map_err(ExportError::Directory)?;
    // Stopped nodes have no clock. Salvage trusts none, and leaves expiry to the importing store.
    let now = if options.salvage {
        0
    } else {
        clock::local_millis()
    };
    let mut scan = OfflineScan::new(&sources, options.salvage, now)
        .map_err(|conflict| ExportError::Directory(explain(conflict, &nodes)))?;

    let (mut out, mut keys, mut skipped) = (BufWriter::new(out), 0, 0);
    out.write_all(&header(0))?;
    for (key, entry) in scan.by_ref() {
        if !key.bytes().starts_with(&options.prefix) {
            continue;
        }
        match entry.and_then(|entry| record(&entry)) {
            Ok(line) => {
                out.write_all(&line)?;
                keys += 1;
                progress(keys);
            }
            Err(error) => {
                skipped += 1;
                if skipped <= SKIPPED_KEYS_NAMED_MAX {
                    let key = format!("{key:?}");
                    warnings.push(format!("left out {key:.200}: {error}"));
                }
            }
        }
    }
    out.write_all(&trailer(keys))?;
    out.flush()?;

    if skipped > SKIPPED_KEYS_NAMED_MAX {
        warnings.push(format!("left out {skipped} such keys in all"));
    }
    let coverage = scan.coverage();
    warnings.extend(describe(&coverage, &nodes, options.salvage));
    Ok(Summary {
        keys,
        is_complete: skipped == 0 && coverage.too_few.union(&coverage.possibly_lost).is_empty(),
        nodes: nodes.len(),
        copies_needed: coverage.needed,
        too_few_copies: coverage.too_few.ranges().map(bounds).collect(),
        no_copy: coverage.none.ranges().map(bounds).collect(),
        warnings,
    })
}

fn find_nodes(options: &Options, warnings: &mut Vec<String>) -> Result<Vec<StoppedNode>, Error> {
    let (mut nodes, mut seen) = (Vec::<StoppedNode>::new(), BTreeSet::new());
    for directory in &options.directories {
        let mut found = StoppedNode::find(directory)?;
        if found.is_empty() {
            warnings.push(format!("{} holds no node", directory.display()));
        }
        found.retain(|node| seen.insert(node.path.canonicalize().unwrap_or(node.path.clone())));
        for node in found {
            if node.is_removed && !options.salvage {
                let path = node.path.display();
                warnings.push(format!("{path} is a former node; --salvage reads it too"));
            } else if node.is_leftover && !options.salvage {
                let path = node.path.display();
                warnings.push(format!(
                    "{path} is newer than the cluster.json beside it; --salvage reads it too"
                ));
            } else if let Some(other) = nodes.iter().find(|other| other.conflicts_with(&node)) {
                return Err(mismatch(&node, other));
            } else {
                warnings.extend(
                    node.damaged_founding()
                        .map(|path| format!("{} is corrupt; it holds no data", path.display())),
                );
                nodes.push(node);
            }
        }
    }
    if nodes.is_empty() {
        let path = options.directories.first();
        return Err(Error::data(path.map_or(Path::new("."), |p| p), NO_NODE));
    }
    Ok(nodes)
}

fn open(node: &StoppedNode) -> Result<Source<ReadOnlyFiles>, Error> {
    Ok(Source {
        disk: ReadOnlyFiles::open(
            &node.path,
            "stop it, use a snapshot, or export without --data",
        )?,
        node: node.id,
        is_stale: node.is_stale,
    })
}

fn explain(conflict: Conflict, nodes: &[StoppedNode]) -> Error {
    match conflict {
        Conflict::NewerFormat(index, error) => Error::data(&nodes[index].path, error),
        Conflict::Clusters(first, second) => mismatch(&nodes[second], &nodes[first]),
    }
}

fn mismatch(node: &StoppedNode, other: &StoppedNode) -> Error {
    let problem = format!(
        "it and {} belong to different clusters, which were created separately; export each by itself",
        other.path.display()
    );
    Error::data(&node.path, problem)
}

/// Lists the causes first, and ends with what they mean for the backup.
fn describe(coverage: &Coverage, nodes: &[StoppedNode], salvage: bool) -> Vec<String> {
    let in_node =
        |(index, problem): &(usize, String)| format!("{}: {problem}", nodes[*index].path.display());
    let mut warnings: Vec<_> = coverage.problems.iter().map(in_node).collect();
    if !coverage.too_few.is_empty() {
        let absent = coverage.absent.iter();
        warnings.extend(absent.map(|id| format!("the directory of node {} was not given", id.0)));
    }
    match coverage.unlisted_files {
        0 => {}
        files if salvage => warnings.push(format!(
            "salvaged files that were set aside or not in use ({files}); deleted keys and older \
             values may have come back"
        )),
        files => warnings.push(format!(
            "skipped files that were set aside or not in use ({files}); --salvage reads them too"
        )),
    }
    let effects = [
        (
            coverage.possibly_lost.clone(),
            "the cluster had warned that acknowledged writes may have been lost",
        ),
        (
            coverage.too_few.difference(&coverage.none),
            "too few copies were found, so recent puts and deletes may be missing,",
        ),
        (
            coverage.none.clone(),
            "no complete copy was found, so keys may be missing or outdated,",
        ),
    ];
    let effects = effects.iter().filter(|(ranges, _)| !ranges.is_empty());
    warnings.extend(effects.map(|(ranges, effect)| format!("{effect} for {}", part(ranges))));
    warnings
}
