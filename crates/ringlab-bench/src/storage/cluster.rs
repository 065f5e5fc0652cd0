//! Nodes that start as the server's do, on real files and one thread. Time is virtual, so waiting
//! costs nothing.

use std::path::{Path, PathBuf};
use std::time::Duration;

use ringlab::HashRing;
use ringlab::cluster::driver::Driver;
use ringlab::ring::NodeId;
use ringlab::store::model::settings::Settings;
use ringlab::store::node::{NodeResources, StartOptions};
use ringlab::store::protocol::layout::Layout;
use ringlab::store::storage::LsmSettings;
use ringlab::store::{Input, Outcome, Request, RequestId};
use ringlab_disk::directory::Directory;

use super::to_message;

/// The server's settings.
const SETTINGS: Settings = Settings {
    gossips: true,
    compares: true,
    ..Settings::DEFAULT
};
/// The server's block cache.
const CACHE_BYTES: u64 = 32 << 20;
/// The virtual time after which a wait fails.
const WAIT_MAX: Duration = Duration::from_secs(24 * 3_600);

pub(crate) type Node = ringlab::store::Node<Directory>;

pub(crate) struct Cluster {
    folder: PathBuf,
    ids: Vec<NodeId>,
    driver: Driver<Directory>,
}

impl Cluster {
    /// Founds a cluster of up to three nodes, each of which replicates every key.
    pub(crate) fn create(folder: &Path, size: usize) -> Result<Self, String> {
        let names = (1..=size).map(|number| format!("node-{number}"));
        let ring = HashRing::builder().nodes(names).build();
        let ring = ring.map_err(to_message)?.ring().clone();
        let mut cluster = Self {
            folder: folder.to_owned(),
            ids: ring.nodes().map(|node| node.id).collect(),
            driver: Driver::default(),
        };
        let layout = Layout::settled(1, ring.into(), SETTINGS.quorum_config());
        let mut nodes = Vec::new();
        for id in cluster.ids() {
            let (options, resources) = cluster.startup(id)?;
            let node = Node::create(&options, SETTINGS, layout.clone(), resources);
            nodes.push(node.map_err(to_message)?);
        }
        cluster.driver.start(nodes);
        cluster.run_for(Duration::from_secs(1));
        Ok(cluster)
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.ids.clone()
    }

    pub(crate) fn node(&self, id: NodeId) -> &Node {
        &self.driver.nodes()[&id]
    }

    pub(crate) fn nodes_mut(&mut self) -> impl Iterator<Item = &mut Node> {
        self.driver.nodes_mut()
    }

    pub(crate) fn directory(&self, id: NodeId) -> PathBuf {
        self.folder.join(format!("node-{}", id.0))
    }

    pub(crate) fn stop(&mut self, id: NodeId) {
        self.driver.stop(id);
    }

    /// Starts a stopped node. It is `stale` if its directory was wiped.
    pub(crate) fn recover(&mut self, id: NodeId, stale: bool) -> Result<(), String> {
        let (mut options, resources) = self.startup(id)?;
        (options.peers, options.stale) = (self.ids(), stale);
        let node = Node::recover(&options, SETTINGS, resources);
        self.driver.start([node.map_err(to_message)?]);
        Ok(())
    }

    /// Submits writes to the first node all at once, so that they share a sync, and awaits them.
    pub(crate) fn write(&mut self, writes: impl Iterator<Item = Request>) -> Result<(), String> {
        let mut ids = Vec::new();
        for request in writes {
            let number = self.driver.next_number();
            let id = RequestId { number, leg: 0 };
            self.driver
                .send(self.ids[0], Input::Request { id, request });
            ids.push(id);
        }
        ids.into_iter()
            .try_for_each(|id| match self.driver.await_outcome(id, WAIT_MAX) {
                Some(Outcome::Stored(_)) => Ok(()),
                failure => Err(format!("a write failed: {failure:?}")),
            })
    }

    pub(crate) fn run_for(&mut self, duration: Duration) {
        self.driver.run_for(duration);
    }

    pub(crate) fn run_until(&mut self, is_done: impl Fn(&Self) -> bool) -> Result<(), String> {
        let end = self.driver.now() + WAIT_MAX;
        while !is_done(self) {
            if !self.driver.handle_next(end) {
                return Err("the cluster did not finish its work".to_owned());
            }
        }
        Ok(())
    }

    fn startup(&mut self, id: NodeId) -> Result<(StartOptions, NodeResources<Directory>), String> {
        let options = self.driver.start_options(id);
        let disk = Directory::open(self.directory(id)).map_err(to_message)?;
        let mut resources = NodeResources::new(disk);
        resources.store = LsmSettings {
            cache_bytes: CACHE_BYTES,
            ..LsmSettings::DEFAULT
        };
        Ok((options, resources))
    }
}
