//! Gives a directory its manifest, by founding a cluster or adopting the nodes already there.
//!
//! New nodes are created in a staging directory, and writing the manifest commits them. After a
//! crash they are discarded if there is no manifest, and moved into place if there is.

use std::path::Path;
use std::{fs, io};

use ringlab_core::ring::{NodeId, Ring};
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::protocol::layout::Layout;

use super::{Manifest, REMOVED, sync_directory};
use crate::cluster::node_dir::{NodeDir, random};
use crate::cluster::plan::default_spec;
use crate::peer::Founding;
use crate::{Error, Peering};

const STAGING: &str = ".founding";
const NODES: u32 = 3;
const VIRTUAL_NODES: u32 = 160;

/// Only a `cluster` whose id is not new needs a `founding`, and it starts with one node.
pub(super) fn begin(
    path: &Path,
    cluster: ClusterId,
    nodes: Option<u32>,
    settings: Settings,
    founding: Option<Founding>,
) -> Result<Manifest, Error> {
    let staging = path.join(STAGING);
    let manifest = create(&staging, cluster, nodes.unwrap_or(NODES), settings)?;
    if let Some(founding) = founding {
        NodeDir::new(&staging, cluster, NodeId(1)).set_founding(founding)?;
    }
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

pub(super) fn existing_nodes(path: &Path) -> Result<Vec<NodeId>, Error> {
    let names = names(path).map_err(|error| Error::data(path, error))?;
    let ids = names.iter().filter_map(|name| NodeDir::parse_name(name));
    Ok(ids.collect())
}

/// Fails if a directory without a manifest has no node, but holds files other than the secret.
pub(super) fn check_usable(path: &Path, peering: Option<&Peering>) -> Result<(), Error> {
    let names = names(path).map_err(|error| Error::data(path, error))?;
    let secret = peering.and_then(|peering| peering.secret.canonicalize().ok());
    let is_secret = |name| secret.is_some() && path.join(name).canonicalize().ok() == secret;
    let is_foreign = |name: &&String| {
        !name.starts_with('.') && *name != "lost+found" && !is_secret((*name).clone())
    };
    match names.iter().find(is_foreign) {
        Some(name) if existing_nodes(path)?.is_empty() => {
            let problem = format!(
                "it holds {name:?} but no cluster; move that out, or choose an empty directory"
            );
            Err(Error::data(path, problem))
        }
        _ => Ok(()),
    }
}

/// Returns whether the only node of a rebuilt manifest belongs to a larger cluster.
pub(super) fn has_peers(path: &Path, manifest: &Manifest) -> Result<bool, Error> {
    let [&id] = Vec::from_iter(manifest.stamps.keys())[..] else {
        return Ok(false);
    };
    let node = NodeDir::new(path, manifest.cluster, NodeId(id)).recover(Vec::new(), 0, 0)?;
    Ok(node.layout().is_none_or(|layout| {
        layout.change().is_some() || layout.reads().nodes().any(|member| member.id.0 != id)
    }))
}

fn create(
    staging: &Path,
    cluster: ClusterId,
    nodes: u32,
    settings: Settings,
) -> Result<Manifest, Error> {
    if staging.exists() {
        fs::remove_dir_all(staging).map_err(|error| Error::data(staging, error))?;
    }
    let ids = (1..=nodes).map(NodeId);
    let ring = Ring::with_nodes(VIRTUAL_NODES, ids.clone().map(default_spec))
        .map_err(|error| Error::Config(error.to_string()))?;
    let layout = Layout::settled(1, ring.into(), settings.quorum_config());
    let mut manifest = Manifest::new(cluster);
    for id in ids {
        NodeDir::new(staging, manifest.cluster, id).create(settings, layout.clone())?;
        manifest.register(id);
    }
    Ok(manifest)
}

/// Rebuilds a manifest from the node directories, without writing it.
pub(super) fn adopt(path: &Path) -> Result<Manifest, Error> {
    let nodes = existing_nodes(path)?;
    let recorded = nodes
        .iter()
        .find_map(|&id| NodeDir::new(path, ClusterId::default(), id).recorded_owner());
    let mut manifest = Manifest::new(recorded.map_or_else(|| ClusterId(random()), |owner| owner.0));
    for id in nodes {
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
pub(super) fn names(path: &Path) -> io::Result<Vec<String>> {
    match fs::read_dir(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries?
            .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()))
            .collect(),
    }
}
