//! Merges the replicas in the directories of stopped nodes into one backup, and says what it lacks.

use std::collections::BTreeSet;
use std::io::{BufWriter, Write};
use std::path::Path;

use ringlab_core::internal::api::{Exclusion, Surface};
use ringlab_core::internal::backup::{header, trailer, write_record};
use ringlab_core::internal::offline::{Conflict, Coverage, OfflineScan, Source};

use super::files::ReadOnlyFiles;
use super::{ExportError, NO_NODE, Options, Summary};
use crate::cluster::{StoppedNode, bounds, part};
use crate::terms::Terms;
use crate::{Error, clock};

/// How many of the keys that a backup cannot hold are named.
const SKIPPED_KEYS_NAMED_MAX: u64 = 10;

/// Like [`export`](super::export), with messages that advise the flags of the `ringlab` command.
///
/// # Errors
///
/// Fails as that function does.
pub fn export_for_command(
    options: &Options,
    out: impl Write,
    progress: impl FnMut(u64),
) -> Result<Summary, ExportError> {
    export(options, out, progress, Surface::Http)
}

pub(super) fn export(
    options: &Options,
    out: impl Write,
    mut progress: impl FnMut(u64),
    surface: Surface,
) -> Result<Summary, ExportError> {
    let terms = Terms::of(surface);
    let mut warnings = Vec::new();
    let nodes = find_nodes(options, &terms, &mut warnings).map_err(ExportError::Directory)?;
    let sources: Result<Vec<_>, _> = nodes.iter().map(|node| open(node, &terms)).collect();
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
        let mut line = Vec::new();
        match entry.and_then(|entry| write_record(&entry, Exclusion::ByPrefix, &mut line)) {
            Ok(()) => {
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
    warnings.extend(describe(&coverage, &nodes, options.salvage, &terms));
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

fn find_nodes(
    options: &Options,
    terms: &Terms,
    warnings: &mut Vec<String>,
) -> Result<Vec<StoppedNode>, Error> {
    let salvage = terms.salvage;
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
                warnings.push(format!("{path} is a former node; {salvage} reads it too"));
            } else if node.is_leftover && !options.salvage {
                let path = node.path.display();
                warnings.push(format!(
                    "{path} is newer than the cluster.json beside it; {salvage} reads it too"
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

fn open(node: &StoppedNode, terms: &Terms) -> Result<Source<ReadOnlyFiles>, Error> {
    let remedy = format!("stop it, use a snapshot, or {}", terms.export_online);
    Ok(Source {
        disk: ReadOnlyFiles::open(&node.path, &remedy)?,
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
fn describe(
    coverage: &Coverage,
    nodes: &[StoppedNode],
    salvage: bool,
    terms: &Terms,
) -> Vec<String> {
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
            "skipped files that were set aside or not in use ({files}); {} reads them too",
            terms.salvage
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
