//! Gives a directory its manifest, by founding a cluster or adopting the nodes already there.
//!
//! New nodes are created in a staging directory, and writing the manifest commits them. After a
//! crash they are discarded if there is no manifest, and moved into place if there is.

use std::path::Path;
use std::{fs, io};

use ringlab::ring::{NodeId, Ring};
use ringlab::store::Config;
use ringlab::store::model::version::ClusterId;
use ringlab::store::protocol::layout::Layout;

use super::{Manifest, REMOVED, sync_directory};
use crate::Error;
use crate::cluster::node_dir::{NodeDir, random};
use crate::cluster::plan::default_spec;

const STAGING: &str = ".founding";
const NODES: u32 = 3;
const VIRTUAL_NODES: u32 = 160;

pub(super) fn begin(path: &Path, nodes: Option<u32>, settings: Config) -> Result<Manifest, Error> {
    let existing = existing_nodes(path)?;
    let manifest = if existing.is_empty() {
        create(&path.join(STAGING), nodes.unwrap_or(NODES), settings)?
    } else {
        adopt(path, &existing)?
    };
    manifest.write(path)?;
    Ok(manifest)
}

pub(super) fn finish(path: &Path) -> io::Result<()> {
    let staging = path.join(STAGING);
    if !staging.exists() {
        return Ok(());
    }
    for name in names(&staging)? {
        fs::rename(staging.join(&name), path.join(&name))?;
    }
    sync_directory(path)?;
    fs::remove_dir(staging)
}

/// Lists the node directories in `path`. Fails if it has none but holds other files.
pub(super) fn existing_nodes(path: &Path) -> Result<Vec<NodeId>, Error> {
    let names = names(path).map_err(|error| Error::data(path, error))?;
    let nodes: Vec<_> = names
        .iter()
        .filter_map(|name| NodeDir::parse_name(name))
        .collect();
    let is_foreign = |name: &&String| !name.starts_with('.') && *name != "lost+found";
    match names.iter().find(is_foreign) {
        Some(name) if nodes.is_empty() => {
            let problem = format!("it holds {name:?} but no cluster; choose an empty directory");
            Err(Error::data(path, problem))
        }
        _ => Ok(nodes),
    }
}

fn create(staging: &Path, nodes: u32, settings: Config) -> Result<Manifest, Error> {
    if staging.exists() {
        fs::remove_dir_all(staging).map_err(|error| Error::data(staging, error))?;
    }
    let ids = (1..=nodes).map(NodeId);
    let ring = Ring::with_nodes(VIRTUAL_NODES, ids.clone().map(default_spec))
        .map_err(|error| Error::Config(error.to_string()))?;
    let layout = Layout::settled(1, ring.into(), settings.settings().quorum_config());
    let mut manifest = Manifest::new(ClusterId(random()));
    for id in ids {
        NodeDir::new(staging, manifest.cluster, id).create(settings, layout.clone())?;
        manifest.register(id);
    }
    Ok(manifest)
}

fn adopt(path: &Path, nodes: &[NodeId]) -> Result<Manifest, Error> {
    let recorded = nodes
        .iter()
        .find_map(|&id| NodeDir::new(path, ClusterId::default(), id).recorded_cluster());
    let mut manifest = Manifest::new(recorded.unwrap_or_else(|| ClusterId(random())));
    for &id in nodes {
        NodeDir::new(path, manifest.cluster, id).check()?;
        manifest.register(id);
    }
    let removed = names(&path.join(REMOVED)).map_err(|error| Error::data(path, error))?;
    for id in removed.iter().filter_map(|name| NodeDir::parse_name(name)) {
        manifest.next_id = manifest.next_id.max(id.0.saturating_add(1));
    }
    tracing::warn!("rebuilding the missing manifest from the node directories");
    Ok(manifest)
}

/// Lists a directory, which counts as empty if it is missing.
fn names(path: &Path) -> io::Result<Vec<String>> {
    match fs::read_dir(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries?
            .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()))
            .collect(),
    }
}
