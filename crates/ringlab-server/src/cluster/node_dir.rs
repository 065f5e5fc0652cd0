//! Creates, checks and recovers one node's directory.

use std::fs;
use std::io::ErrorKind::{NotADirectory, NotFound};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use ringlab::ring::NodeId;
use ringlab::store::model::version::ClusterId;
use ringlab::store::node::{Identity, NodeResources, StartError, StartOptions};
use ringlab::store::protocol::layout::Layout;
use ringlab::store::storage::LsmSettings;
use ringlab::store::{Config, Parameter};
use ringlab_disk::directory::Directory;

use super::data_dir::replace_file;
use super::settings;
use crate::Error;
use crate::driver::Node;
use crate::peer::Founding;

/// Holds a counter that the manifest repeats, which exposes an older copy of the directory.
const STAMP_FILE: &str = "stamp";
/// Holds the [`Founding`], in hexadecimal.
const FOUNDING_FILE: &str = "founding";

pub(super) struct NodeDir {
    path: PathBuf,
    cluster: ClusterId,
    id: NodeId,
}

impl NodeDir {
    pub(super) fn new(parent: &Path, cluster: ClusterId, id: NodeId) -> Self {
        let path = parent.join(format!("node-{}", id.0));
        Self { path, cluster, id }
    }

    pub(super) fn parse_name(name: &str) -> Option<NodeId> {
        name.strip_prefix("node-")?.parse().ok().map(NodeId)
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn create(&self, config: Config, layout: Layout) -> Result<(), Error> {
        let mut options = self.options();
        options.settings = Parameter::all()
            .map(|parameter| (parameter, config.get(parameter)))
            .collect();
        Node::create(&options, settings::DEFAULT, layout, self.resources(0)?)
            .map(drop)
            .map_err(|error| Error::data(&self.path, error))
    }

    /// Fails if the directory is in use, has a newer format or has another owner. Damage passes,
    /// because the other nodes can run without this one.
    pub(super) fn check(&self) -> Result<(), Error> {
        if !self.path.exists() {
            return Ok(());
        }
        match Directory::open(&self.path).map(|disk| self.options().check(&disk)) {
            Err(error) if Directory::is_locked_error(&error) => {
                Err(Error::directory(&self.path, error))
            }
            Err(_) | Ok(Err(StartError::Open(_) | StartError::InvalidIdentity)) => Ok(()),
            Ok(checked) => checked.map_err(|error| Error::data(&self.path, error)),
        }
    }

    pub(super) fn recover(
        &self,
        peers: Vec<NodeId>,
        is_stale: bool,
        cache_bytes: u64,
    ) -> Result<Node, Error> {
        let mut options = self.options();
        options.peers = peers;
        options.stale = is_stale || self.has_lost_store();
        Node::recover(&options, settings::DEFAULT, self.resources(cache_bytes)?)
            .map_err(|error| Error::data(&self.path, error))
    }

    pub(super) fn recorded_cluster(&self) -> Option<ClusterId> {
        Identity::read(&Directory::open(&self.path).ok()?)
            .ok()??
            .cluster
    }

    pub(super) fn stamp(&self) -> Option<u64> {
        read_stamp(&self.path)
    }

    pub(super) fn founding(&self) -> Option<Founding> {
        read_founding(&self.path)
    }

    pub(super) fn set_founding(&self, founding: Founding) -> Result<(), Error> {
        replace_file(&self.path, FOUNDING_FILE, &format!("{:016x}\n", founding.0))
    }

    pub(super) fn set_stamp(&self, stamp: u64) -> Result<(), Error> {
        replace_file(&self.path, STAMP_FILE, &format!("{stamp}\n"))
    }

    /// Returns whether a node has run here, but the files that mark an existing store are gone. It
    /// would otherwise start as a new store, and answer that no key exists.
    fn has_lost_store(&self) -> bool {
        let is_missing = |name| matches!(self.path.join(name).try_exists(), Ok(false));
        self.stamp() > Some(0) && ["identity", "manifest"].into_iter().all(is_missing)
    }

    fn options(&self) -> StartOptions {
        let unix_time = UNIX_EPOCH.elapsed().unwrap_or_default();
        let mut options = StartOptions::new(self.id, self.cluster, unix_time, random());
        options.traces_requests = false;
        options
    }

    fn resources(&self, cache_bytes: u64) -> Result<NodeResources<Directory>, Error> {
        Ok(NodeResources {
            disk: Directory::open(&self.path)
                .map_err(|error| Error::directory(&self.path, error))?,
            store: LsmSettings {
                cache_bytes,
                ..LsmSettings::DEFAULT
            },
            keyspace: None,
        })
    }
}

/// Returns 0 if there is no stamp, and `None` if it cannot be read.
pub(super) fn read_stamp(directory: &Path) -> Option<u64> {
    match fs::read_to_string(directory.join(STAMP_FILE)) {
        Err(error) if matches!(error.kind(), NotFound | NotADirectory) => Some(0),
        text => text.ok()?.trim().parse().ok(),
    }
}

pub(super) fn read_founding(directory: &Path) -> Option<Founding> {
    Founding::parse(&fs::read_to_string(directory.join(FOUNDING_FILE)).ok()?)
}

pub(super) fn random() -> u64 {
    getrandom::u64().expect("the operating system provides random numbers")
}
