//! Checks that a directory holds one snapshot and nothing else, and marks its nodes as restored.

use std::path::{Path, PathBuf};

use ringlab_core::internal::api::Surface;
use ringlab_core::internal::offline::later_files;

use super::NO_NODE;
use super::files::ReadOnlyFiles;
use crate::Error;
use crate::cluster::{self, StoppedNode};
use crate::terms::Terms;

/// How many of the files that are not the snapshot's are named.
const NAMED_MAX: usize = 20;

/// Marks the nodes in a data directory, or one `node-ID` directory, as restored from an older copy, and
/// returns their directories. At its next start, each resyncs from the other replicas before it serves.
/// If they are all the nodes of their cluster, it continues from the copy instead.
///
/// # Errors
///
/// Fails, and changes nothing, if the directory holds no node, a running one, or files or nodes from
/// after the snapshot. Also fails if it cannot be written.
pub fn mark_restored(directory: &Path) -> Result<Vec<PathBuf>, Error> {
    mark(directory, Surface::Rust)
}

/// Like [`mark_restored`], with errors that advise the flags of the `ringlab` command.
///
/// # Errors
///
/// Fails as that function does.
pub fn mark_restored_for_command(directory: &Path) -> Result<Vec<PathBuf>, Error> {
    mark(directory, Surface::Http)
}

fn mark(directory: &Path, surface: Surface) -> Result<Vec<PathBuf>, Error> {
    let mut nodes = StoppedNode::find(directory)?;
    nodes.retain(|node| !node.is_removed && node.path.is_dir());
    if nodes.is_empty() {
        return Err(Error::data(directory, NO_NODE));
    }
    let lock = |node: &StoppedNode| ReadOnlyFiles::open(&node.path, "stop it first");
    let disks = nodes.iter().map(lock).collect::<Result<Vec<_>, _>>()?;
    check_files(directory, &nodes, &disks, surface)?;
    check_ages(directory, &nodes)?;
    for node in &nodes {
        cluster::mark_restored(&node.path)?;
    }
    Ok(nodes.into_iter().map(|node| node.path).collect())
}

fn check_files(
    directory: &Path,
    nodes: &[StoppedNode],
    disks: &[ReadOnlyFiles],
    surface: Surface,
) -> Result<(), Error> {
    let mut later = Vec::new();
    for (node, disk) in nodes.iter().zip(disks) {
        if node.is_leftover {
            later.push(node.path.clone());
        } else {
            later.extend(later_files(disk).iter().map(|name| node.path.join(name)));
        }
    }
    if later.is_empty() {
        return Ok(());
    }
    let problem = format!(
        "it holds files that are not the snapshot's ({}), so nothing was marked; move it away, and \
         restore into an empty directory; if it was empty, the copy is incomplete or not from one \
         instant, so use another, or import what {} saves into a \
         new store, which may bring back deleted keys",
        list(directory, &later),
        Terms::of(surface).salvaging_export
    );
    Err(Error::data(directory, problem))
}

/// If all nodes are marked, none refills, so they must be from the same time.
fn check_ages(directory: &Path, nodes: &[StoppedNode]) -> Result<(), Error> {
    let oldest = nodes.iter().filter_map(|node| node.recency).min();
    let newer = nodes.iter().filter(|node| node.recency > oldest);
    let newer = Vec::from_iter(newer.map(|node| node.path.clone()));
    if newer.is_empty() {
        return Ok(());
    }
    let problem = format!(
        "it holds nodes that are newer than the others ({}), so nothing was marked; to go back to \
         the snapshot, move the directory away, and restore into an empty directory; to have a node \
         catch up with the newer ones, name only its node-ID directory",
        list(directory, &newer)
    );
    Err(Error::data(directory, problem))
}

fn list(directory: &Path, paths: &[PathBuf]) -> String {
    let name = |path: &PathBuf| {
        path.strip_prefix(directory)
            .unwrap_or(path)
            .display()
            .to_string()
    };
    let mut names = Vec::from_iter(paths.iter().take(NAMED_MAX).map(name));
    if paths.len() > NAMED_MAX {
        names.push(format!("and {} more", paths.len() - NAMED_MAX));
    }
    names.join(", ")
}
