//! A cluster of server processes.

use std::ops::RangeInclusive;

use crate::{Host, Node, free_port, wait_until};

/// A cluster that starts with three primaries and three replicas.
pub struct Cluster {
    /// Nodes 0 to 2 are the primaries, in slot order, and node `3 + n` replicates node `n`.
    pub nodes: Vec<Node>,
}

impl Cluster {
    /// Starts the nodes and waits until the replicas are in sync.
    pub fn start() -> Self {
        Self::start_on(&[(); 6].map(|()| Host::loopback()), &[])
    }

    /// Like [`start`](Self::start), with a host for each node, and extra command-line `options`.
    pub fn start_on(hosts: &[Host; 6], options: &[&str]) -> Self {
        Self::start_with(|index| {
            let bus = free_port();
            let port = bus.to_string();
            let clustered = ["--cluster-enabled", "yes", "--cluster-port", &port];
            let options = [&clustered, options].concat();
            (Node::start_on(&hosts[index], &options), bus)
        })
    }

    /// Like [`start`](Self::start), with the nodes of [`Node::start_oldest`].
    pub fn start_oldest() -> Self {
        Self::start_with(|_| {
            let node = Node::start_oldest(&["--cluster-enabled", "yes"]);
            // Redis 6.2 has no setting for the port of the cluster bus.
            let bus = node.port + 10_000;
            (node, bus)
        })
    }

    /// `start_node` returns the node with an index, and the port of its cluster bus.
    fn start_with(start_node: impl Fn(usize) -> (Node, u16)) -> Self {
        let mut cluster = Self { nodes: Vec::new() };
        let mut slots = [0..=5460, 5461..=10_922, 10_923..=16_383].into_iter();
        for index in 0..6 {
            let (node, bus) = start_node(index);
            cluster.add(node, bus, slots.next());
        }
        cluster.wait_until_acquainted();
        let pairs = || cluster.nodes.iter().zip(&cluster.nodes[3..]);
        for (primary, replica) in pairs() {
            replica.run(("CLUSTER", "REPLICATE", primary.id()));
        }
        wait_until("the replicas are in sync", || {
            pairs().all(|(_, replica)| replica.info("master_link_status") == "up")
        });
        cluster.wait_for("NODES", |nodes| nodes.matches("slave").count() == 3);
        cluster.wait_for("INFO", |info| info.contains("cluster_state:ok"));
        cluster
    }

    /// Returns the URL of the first node.
    pub fn url(&self) -> String {
        self.nodes[0].url()
    }

    /// Changes a setting on every node.
    pub fn configure(&self, name: &str, value: &str) {
        for node in &self.nodes {
            node.run(("CONFIG", "SET", name, value));
        }
    }

    fn add(&mut self, node: Node, bus: u16, slots: Option<RangeInclusive<u16>>) {
        // Changes spread within half of this, and a busy machine does not look like a failure.
        node.run(("CONFIG", "SET", "cluster-node-timeout", 5000));
        node.run(("CLUSTER", "SET-CONFIG-EPOCH", self.nodes.len() + 1));
        if let Some(slots) = slots {
            node.run(("CLUSTER", "ADDSLOTS", Vec::from_iter(slots)));
        }
        for peer in &self.nodes {
            peer.run(("CLUSTER", "MEET", &node.ip, node.port, bus));
        }
        self.nodes.push(node);
    }

    fn wait_until_acquainted(&self) {
        let ids: Vec<_> = self.nodes.iter().map(Node::id).collect();
        self.wait_for("NODES", |nodes| {
            !nodes.contains("handshake") && ids.iter().all(|id| nodes.contains(id))
        });
    }

    /// Waits until every node's reply to a `CLUSTER` subcommand meets `condition`.
    #[track_caller]
    fn wait_for(&self, subcommand: &str, condition: impl Fn(&str) -> bool) {
        let agrees = |node: &Node| condition(&node.query::<String>(("CLUSTER", subcommand)));
        wait_until("the nodes agree", || self.nodes.iter().all(agrees));
    }
}
