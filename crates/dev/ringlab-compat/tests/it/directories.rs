//! A cluster in a temporary directory whose nodes can be stopped, tampered with and restarted.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use ringlab_compat::{Cluster, key};
use ringlab_core::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
use ringlab_core::store::model::pair::Value;
use ringlab_core::store::model::settings::{Setting, Settings};
use ringlab_core::store::model::version::{ClusterId, Siblings, VersionVector};
use ringlab_core::store::node::{Node, NodeResources, StartOptions};
use ringlab_core::store::protocol::layout::{Layout, MembershipChange};
use ringlab_core::store::{AdminCommand, Outcome, Request};
use ringlab_core::time::Instant;
use ringlab_disk::directory::Directory;
use tempfile::TempDir;

const START_TIME: Duration = Duration::from_secs(1_800_000_000);

pub(crate) struct Directories {
    pub(crate) cluster: Cluster,
    root: TempDir,
    starts: u64,
}

impl Directories {
    pub(crate) fn empty() -> Self {
        Self {
            cluster: Cluster::default(),
            root: TempDir::new().unwrap(),
            starts: 0,
        }
    }

    /// Founds a cluster of nodes 1 to `nodes`.
    pub(crate) fn create(nodes: u32, settings: &[(Setting, u64)]) -> Self {
        let mut this = Self::empty();
        let settings = Settings::DEFAULT
            .without_gossip_and_anti_entropy()
            .with(settings)
            .unwrap();
        let ring = Ring::with_nodes(8, (1..=nodes).map(spec)).unwrap();
        let layout = Layout::settled(1, ring.into(), settings.quorum_config());
        for id in 1..=nodes {
            let node = Node::create(&this.options(id), settings, layout.clone(), this.disk(id));
            this.cluster.add(node.unwrap());
        }
        this
    }

    pub(crate) fn path(&self, id: u32) -> PathBuf {
        self.root.path().join(format!("node-{id}"))
    }

    pub(crate) fn disk(&self, id: u32) -> NodeResources<Directory> {
        NodeResources::new(Directory::open(self.path(id)).unwrap())
    }

    pub(crate) fn options(&mut self, id: u32) -> StartOptions {
        self.starts += 1;
        let time = START_TIME + self.cluster.now().since(Instant::ZERO);
        let mut options = StartOptions::new(NodeId(id), ClusterId(7), time, self.starts << 16);
        options.peers = self.cluster.nodes.keys().copied().collect();
        options
    }

    pub(crate) fn node(&self, id: u32) -> &Node<Directory> {
        &self.cluster.nodes[&NodeId(id)]
    }

    pub(crate) fn stop(&mut self, id: u32) {
        self.cluster.nodes.remove(&NodeId(id));
    }

    pub(crate) fn restart(&mut self, id: u32) {
        self.stop(id);
        let node = Node::recover(&self.options(id), Settings::DEFAULT, self.disk(id));
        self.cluster.add(node.unwrap());
    }

    /// Stops a node and replaces the contents of its directory.
    pub(crate) fn restore(&mut self, id: u32, files: &Files) {
        self.stop(id);
        if self.path(id).exists() {
            fs::remove_dir_all(self.path(id)).unwrap();
        }
        fs::create_dir(self.path(id)).unwrap();
        for (name, bytes) in files {
            fs::write(self.path(id).join(name), bytes).unwrap();
        }
    }

    pub(crate) fn settle(&mut self) {
        self.cluster.advance(Duration::from_secs(60));
    }

    pub(crate) fn change(&mut self, via: u32, edit: impl FnOnce(&mut MembershipChange)) {
        let mut change = MembershipChange::default();
        edit(&mut change);
        self.cluster
            .admin(NodeId(via), AdminCommand::Change(change.into()));
        self.settle();
    }

    /// Returns the key's record, or `None` if the request fails.
    pub(crate) fn request(&mut self, via: u32, request: Request) -> Option<Siblings> {
        match self.cluster.request(NodeId(via), request).unwrap() {
            Outcome::Stored(answer) | Outcome::Values(answer) => Some(answer.siblings),
            _ => None,
        }
    }

    /// Writes without a context, and returns the resulting context.
    pub(crate) fn put(&mut self, via: u32, name: &str, value: &str) -> VersionVector {
        let put = Request::put(key(name), Value::new(value.as_bytes()).unwrap());
        self.request(via, put).unwrap().context()
    }

    /// Returns the sorted values joined by commas, or `None` if the read fails.
    pub(crate) fn get(&mut self, via: u32, name: &str) -> Option<String> {
        let record = self.request(via, Request::get(key(name)))?;
        let values = record
            .values()
            .map(|value| str::from_utf8(value.bytes()).unwrap());
        let mut values: Vec<_> = values.collect();
        values.sort_unstable();
        Some(values.join(","))
    }
}

pub(crate) type Files = BTreeMap<OsString, Vec<u8>>;

/// Reads all files of a directory except its lock.
pub(crate) fn files(directory: impl AsRef<Path>) -> Files {
    let entries = fs::read_dir(directory).unwrap().map(Result::unwrap);
    entries
        .filter(|entry| entry.file_name() != ".lock")
        .map(|entry| (entry.file_name(), fs::read(entry.path()).unwrap()))
        .collect()
}

/// Reads a directory of `fixtures/`.
pub(crate) fn fixture(path: &str) -> Files {
    files(format!("{}/fixtures/{path}", env!("CARGO_MANIFEST_DIR")))
}

pub(crate) fn spec(id: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Zone::default(),
    }
}
