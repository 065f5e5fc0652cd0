//! Starts nodes: founding members, nodes that are about to join, and nodes that have crashed.
//!
//! Nodes start exactly as the server's do. A node knows only what its disk and its peers tell it, reads
//! its own clock, and is told if its disk was wiped.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::node::{NodeResources, StartError, StartOptions};
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::{Input, Random};
use ringlab_core::time::Instant;

use super::hosts::Host;
use super::{Cluster, Node, NodeDisk};

/// The Unix time at the start of simulated time, so that timestamps are as large as in production.
const SERVER_EPOCH: Duration = Duration::from_secs(1_800_000_000);

/// The most nodes that a starting server polls, and the size of the largest cluster in which it
/// connects to each peer. Both take quadratic time or worse.
const CONTACTS_MAX: usize = 64;

impl Cluster {
    /// Restarts a crashed node from its disk. Does nothing for a running or unknown node.
    ///
    /// # Errors
    ///
    /// Fails if the disk is refused or the node cannot recover its state. It then stays down.
    pub(in crate::world) fn recover(&mut self, id: NodeId) -> Result<(), StartError> {
        let mut options = self.start_options(id);
        options.peers = self.contacts();
        self.recover_with(&options)
    }

    /// Restarts a crashed node from its disk, with the options that the caller chooses.
    ///
    /// # Errors
    ///
    /// Fails if the node cannot recover. It then stays down.
    pub fn recover_with(&mut self, options: &StartOptions) -> Result<(), StartError> {
        let Some(host) = self.hosts.get(&options.node).filter(|host| host.is_down) else {
            return Ok(());
        };
        let disk = host.disk.clone();
        let node = Node::recover(options, Settings::DEFAULT, self.resources(disk.clone()));
        // The power may have failed again during recovery.
        let node = node.inspect_err(|_| disk.borrow_mut().crash())?;
        self.start_host(options.node, Host::new(node, disk));
        Ok(())
    }

    /// Returns the time since the Unix epoch on an accurate clock.
    pub fn unix_time(&self) -> Duration {
        self.unix_time_at(self.now)
    }

    /// Starts a node with an empty disk, unless the id is in use.
    pub fn start_joining_node(&mut self, id: NodeId) {
        if self.hosts.contains_key(&id) {
            return;
        }
        let disk = self.disks.create(id, self.seed);
        let resources = self.resources(disk.clone());
        let mut options = self.start_options(id);
        options.peers = self.contacts();
        let node = Node::recover(&options, Settings::DEFAULT, resources);
        let host = Host::new(node.expect("a new disk has no faults"), disk);
        self.start_host(id, host);
    }

    /// Creates a founding member.
    pub(super) fn founding_host(&mut self, id: NodeId, layout: Layout) -> Host {
        let disk = self.disks.create(id, self.seed);
        let options = self.start_options(id);
        let resources = self.resources(disk.clone());
        let node = Node::create(&options, self.settings, layout, resources);
        Host::new(node.expect("the cluster's settings must be valid"), disk)
    }

    /// Returns every node except `id`, whether it is up or down.
    pub(super) fn peers_of(&self, id: NodeId) -> Vec<NodeId> {
        let nodes = self.hosts.keys().copied();
        nodes.filter(|&peer| peer != id).collect()
    }

    /// Connects a server that has started to each of its peers.
    pub(super) fn connect(&mut self, id: NodeId) {
        if self.hosts.len() > CONTACTS_MAX {
            return;
        }
        for peer in self.peers_of(id) {
            self.handle(id, Input::PeerConnected(peer));
            self.handle(peer, Input::PeerConnected(id));
        }
        self.introduce_clocks(id);
    }

    fn start_host(&mut self, id: NodeId, mut host: Host) {
        self.preloaded.remove_destroyed(&mut host.node);
        self.disks.attach(&host.disk);
        self.hosts.insert(id, Box::new(host));
        self.handle(id, Input::Start);
        self.connect(id);
    }

    fn start_options(&mut self, id: NodeId) -> StartOptions {
        let time = self.wall_time(id, self.local_time(id));
        let mut options = StartOptions::new(id, ClusterId(self.seed), time, self.rng.next_u64());
        options.stale = self.hosts.get(&id).is_some_and(|host| host.is_stale);
        options
    }

    pub(super) fn unix_time_at(&self, time: Instant) -> Duration {
        SERVER_EPOCH + time.since(Instant::ZERO)
    }

    /// Returns the nodes that a node with an empty disk asks for the layout.
    fn contacts(&self) -> Vec<NodeId> {
        self.hosts.keys().copied().take(CONTACTS_MAX).collect()
    }

    fn resources(&self, disk: NodeDisk) -> NodeResources<NodeDisk> {
        NodeResources {
            keyspace: self.preloaded.rows().cloned(),
            store: self.store,
            disk,
        }
    }
}
