//! Finds the nodes in the directories that an operator names, without changing anything.

use std::cmp::Ordering;
use std::path::{Path, PathBuf};

use ringlab_core::ring::NodeId;
use ringlab_wire::Contact;

use super::founding::names;
use super::{Manifest, REMOVED};
use crate::Error;
use crate::cluster::checksum::Stored;
use crate::cluster::node_dir::{FOUNDING_FILE, NodeDir, is_founding_damaged, read_founding};
use crate::cluster::stamp;
use crate::peer::Founding;

/// The directory of a node that is not running.
pub(crate) struct StoppedNode {
    pub(crate) path: PathBuf,
    /// The id in the directory's name.
    pub(crate) id: Option<NodeId>,
    /// Whether an operator, or the manifest beside it, says that it is an older copy.
    pub(crate) is_stale: bool,
    /// Whether the server has moved it aside.
    pub(crate) is_removed: bool,
    /// Whether it was found in a data directory whose manifest has not yet issued its id.
    pub(crate) is_leftover: bool,
    /// Whether it is from before or after the manifest beside it, if its stamp shows that.
    pub(crate) recency: Option<Ordering>,
    founding: Option<Founding>,
    contacts: Vec<Contact>,
}

impl StoppedNode {
    /// Returns the nodes of a data directory, or `path` itself if it is one node's directory.
    pub(crate) fn find(path: &Path) -> Result<Vec<Self>, Error> {
        let list = |path: &Path| names(path).map_err(|error| Error::data(path, error));
        let directory = path.canonicalize().map_err(|e| Error::data(path, e))?;
        if list(path)?.iter().any(|name| is_node_file(name)) {
            let manifest = directory.parent().and_then(read_manifest);
            let id = directory.file_name().and_then(|name| id_in(name.to_str()?));
            return Ok(vec![Self::new(path.to_owned(), id, manifest.as_ref())]);
        }
        let (manifest, mut nodes) = (read_manifest(path), Vec::new());
        for (parent, is_removed) in [(path.to_owned(), false), (path.join(REMOVED), true)] {
            for name in list(&parent)? {
                if let Some(id) = id_in(&name) {
                    let mut node = Self::new(parent.join(name), Some(id), manifest.as_ref());
                    let is_unissued = manifest.as_ref().is_some_and(|all| id.0 >= all.next_id);
                    node.is_removed = is_removed;
                    node.is_leftover = is_unissued && holds_node(&node.path);
                    nodes.push(node);
                }
            }
        }
        nodes.sort_by_key(|node| (node.is_removed, node.id));
        if is_rolled_back(&nodes) {
            // No member has newer data, so the copies are now the cluster's state, as they would be at
            // a start. One that is incomplete stays stale, because it may lack acknowledged writes.
            for node in &mut nodes {
                node.is_stale &= !stamp::is_whole_copy(&node.path);
            }
        }
        Ok(nodes)
    }

    /// Returns the file that tells foundings apart, if it is corrupt.
    pub(crate) fn damaged_founding(&self) -> Option<PathBuf> {
        is_founding_damaged(&self.path).then(|| self.path.join(FOUNDING_FILE))
    }

    /// Returns whether the two are known to come from different foundings.
    pub(crate) fn conflicts_with(&self, other: &Self) -> bool {
        if let (Some(own), Some(other)) = (self.founding, other.founding) {
            return own != other;
        }
        let is_shared = |own: &Contact| {
            let mut others = other.contacts.iter();
            others.any(|other| (other.id, other.instance) == (own.id, own.instance))
        };
        // Without both foundings, two nodes of one cluster still know a member in common.
        let have_contacts = !self.contacts.is_empty() && !other.contacts.is_empty();
        have_contacts && !self.contacts.iter().any(is_shared)
    }

    /// Returns whether the manifest beside it counts it as a node of the cluster.
    const fn is_member(&self) -> bool {
        !self.is_removed && !self.is_leftover
    }

    /// Returns whether the cluster has nodes in other processes. The contacts include the node's own.
    const fn has_peers(&self) -> bool {
        self.contacts.len() > 1
    }

    fn new(path: PathBuf, id: Option<NodeId>, manifest: Option<&Manifest>) -> Self {
        let expected = manifest.zip(id).and_then(|(all, id)| all.stamps.get(&id.0));
        Self {
            id,
            is_stale: stamp::is_stale(&path, expected.copied().unwrap_or(0)).unwrap_or(false),
            is_removed: false,
            is_leftover: false,
            recency: expected.and_then(|&count| stamp::compare(&path, count)),
            founding: read_founding(&path).ok().and_then(Stored::intact),
            contacts: manifest.map(|all| all.peers.clone()).unwrap_or_default(),
            path,
        }
    }
}

/// Returns whether every node of the cluster was restored from an older copy. That cannot be known of a
/// node with peers, which may still have the later writes.
fn is_rolled_back(nodes: &[StoppedNode]) -> bool {
    let mut members = nodes.iter().filter(|node| node.is_member());
    members.all(|node| node.is_stale && !node.has_peers())
}

/// The nodes' own files are enough, so a damaged manifest is ignored.
fn read_manifest(directory: &Path) -> Option<Manifest> {
    Manifest::read(directory).ok()?
}

/// Parses a directory's name, which may have gained an extension when it was moved aside.
fn id_in(name: &str) -> Option<NodeId> {
    NodeDir::parse_name(name.split('.').next()?)
}

/// Returns whether a node has used the directory. An empty one may be the mount point for a new node.
pub(super) fn holds_node(directory: &Path) -> bool {
    names(directory).is_ok_and(|names| names.iter().any(|name| is_node_file(name)))
}

fn is_node_file(name: &str) -> bool {
    let is_numbered = |(stem, _): (&str, &str)| stem.len() == 12 && stem.parse::<u64>().is_ok();
    matches!(name, "identity" | "manifest") || name.split_once('.').is_some_and(is_numbered)
}
