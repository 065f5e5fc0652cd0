//! Nodes that start as the server's do, on real files and one thread. Time is virtual, so waiting
//! costs nothing.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::time::Duration;

use ringlab::HashRing;
use ringlab::ring::NodeId;
use ringlab::store::model::settings::Settings;
use ringlab::store::model::version::ClusterId;
use ringlab::store::node::{NodeResources, StartOptions};
use ringlab::store::protocol::layout::Layout;
use ringlab::store::storage::LsmSettings;
use ringlab::store::{Effect, Input, Outcome, Request, RequestId, Timer};
use ringlab::time::Instant;
use ringlab_disk::directory::Directory;

use super::to_message;
use crate::split_mix::SplitMix64;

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
    nodes: BTreeMap<NodeId, Node>,
    now: Instant,
    random: SplitMix64,
    inputs: VecDeque<(NodeId, Input)>,
    timers: BTreeMap<(NodeId, Timer), Instant>,
    requests: u64,
    outcomes: Vec<Outcome>,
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
            nodes: BTreeMap::new(),
            now: Instant::ZERO,
            random: SplitMix64(1),
            inputs: VecDeque::new(),
            timers: BTreeMap::new(),
            requests: 0,
            outcomes: Vec::new(),
        };
        let layout = Layout::settled(1, ring.into(), SETTINGS.quorum_config());
        for id in cluster.ids() {
            let (options, resources) = cluster.startup(id)?;
            let node = Node::create(&options, SETTINGS, layout.clone(), resources);
            cluster.start(node.map_err(to_message)?);
        }
        cluster.run_for(Duration::from_secs(1));
        Ok(cluster)
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.ids.clone()
    }

    pub(crate) fn node(&self, id: NodeId) -> &Node {
        &self.nodes[&id]
    }

    pub(crate) fn nodes_mut(&mut self) -> impl Iterator<Item = &mut Node> {
        self.nodes.values_mut()
    }

    pub(crate) fn directory(&self, id: NodeId) -> PathBuf {
        self.folder.join(format!("node-{}", id.0))
    }

    pub(crate) fn stop(&mut self, id: NodeId) {
        self.nodes.remove(&id);
        self.timers.retain(|&(owner, _), _| owner != id);
        self.inputs.retain(|&(to, _)| to != id);
    }

    /// Starts a stopped node. It is `stale` if its directory was wiped.
    pub(crate) fn recover(&mut self, id: NodeId, stale: bool) -> Result<(), String> {
        let (mut options, resources) = self.startup(id)?;
        (options.peers, options.stale) = (self.ids(), stale);
        let node = Node::recover(&options, SETTINGS, resources);
        self.start(node.map_err(to_message)?);
        Ok(())
    }

    /// Submits writes to the first node all at once, so that they share a sync, and awaits them.
    pub(crate) fn write(&mut self, writes: impl Iterator<Item = Request>) -> Result<(), String> {
        let before = self.requests;
        for request in writes {
            self.requests += 1;
            let id = RequestId {
                number: self.requests,
                leg: 0,
            };
            self.inputs
                .push_back((self.ids[0], Input::Request { id, request }));
        }
        let count = (self.requests - before) as usize;
        self.run_until(|cluster| cluster.outcomes.len() == count)?;
        self.outcomes
            .drain(..)
            .try_for_each(|outcome| match outcome {
                Outcome::Stored(_) => Ok(()),
                failure => Err(format!("a write failed: {failure:?}")),
            })
    }

    pub(crate) fn run_for(&mut self, duration: Duration) {
        let end = self.now + duration;
        while self.advance(end) {}
        self.now = end;
    }

    pub(crate) fn run_until(&mut self, is_done: impl Fn(&Self) -> bool) -> Result<(), String> {
        let end = self.now + WAIT_MAX;
        while !is_done(self) {
            if !self.advance(end) {
                return Err("the cluster did not finish its work".to_owned());
            }
        }
        Ok(())
    }

    fn startup(&mut self, id: NodeId) -> Result<(StartOptions, NodeResources<Directory>), String> {
        let time = self.now.since(Instant::ZERO);
        let options = StartOptions::new(id, ClusterId(1), time, self.random.draw());
        let disk = Directory::open(self.directory(id)).map_err(to_message)?;
        let mut resources = NodeResources::new(disk);
        resources.store = LsmSettings {
            cache_bytes: CACHE_BYTES,
            ..LsmSettings::DEFAULT
        };
        Ok((options, resources))
    }

    fn start(&mut self, node: Node) {
        self.inputs.push_back((node.id(), Input::Start));
        self.nodes.insert(node.id(), node);
    }

    /// Handles the next input, or else the next timer before `end`. Returns whether there was one.
    fn advance(&mut self, end: Instant) -> bool {
        let Some((id, input)) = self.inputs.pop_front().or_else(|| self.next_timer(end)) else {
            return false;
        };
        let mut effects = Vec::new();
        if let Some(node) = self.nodes.get_mut(&id) {
            node.step(self.now, &mut || self.random.draw(), input, &mut effects);
        }
        for effect in effects {
            match effect {
                Effect::Send { to, message } => {
                    let input = Input::Message { from: id, message };
                    self.inputs.push_back((to, input));
                }
                Effect::Sync => self.inputs.push_back((id, Input::Sync)),
                Effect::Reply { outcome, .. } => self.outcomes.push(outcome),
                Effect::SetTimer { id: timer, at } => drop(self.timers.insert((id, timer), at)),
                Effect::CancelTimer(timer) => drop(self.timers.remove(&(id, timer))),
                _ => {}
            }
        }
        true
    }

    fn next_timer(&mut self, end: Instant) -> Option<(NodeId, Input)> {
        let due = self.timers.iter().filter(|(_, at)| **at <= end);
        let (&(id, timer), &at) = due.min_by_key(|(_, at)| **at)?;
        self.timers.remove(&(id, timer));
        self.now = self.now.max(at);
        Some((id, Input::Timer(timer)))
    }
}
