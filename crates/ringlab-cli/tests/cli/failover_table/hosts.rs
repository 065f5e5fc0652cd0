//! Valkey deployments on separate hosts, with the manual's settings and Valkey's default timings.
//!
//! The gateway and HAProxy reach every host throughout, so an isolated primary keeps getting requests.

use std::collections::BTreeSet;
use std::thread::sleep;
use std::time::Duration;

use ringlab_testkit::{Cluster, DURABLE, Haproxy, Host, Node};

use super::deployment::{documented_proxy, is_in_sync, is_primary, strict_gateway};
use super::load::{Counts, Load};
use crate::network::{HOSTS, Network};
use crate::support::{Server, wait_until};

/// Longer than writes wait for a replica that has gone, and than a request lasts.
const SETTLING_TIME: Duration = Duration::from_secs(12);

pub(super) struct Hosts<'a> {
    pub(super) network: &'a Network,
    /// At the start, node 0 is a primary on host 1, and node 1 replicates it on host 2.
    pub(super) nodes: Vec<Node>,
    pub(super) sentinels: Vec<Node>,
    pub(super) gateway: Server,
    load: Load,
    /// The keys that other gateways have acknowledged.
    acknowledged_elsewhere: BTreeSet<String>,
    _haproxy: Option<Haproxy>,
}

impl<'a> Hosts<'a> {
    /// Starts a primary with replicas on hosts 2 and 3, a Sentinel on each host, and HAProxy.
    pub(super) fn with_sentinel(network: &'a Network, replicas: u32) -> Self {
        let minimum = replicas.div_ceil(2).to_string();
        let options = [&DURABLE[..], &["--min-replicas-to-write", &minimum]].concat();
        let mut nodes = vec![Node::start_on(&network.host(1), &options)];
        for host in [2, 3, 3].into_iter().take(replicas as usize) {
            let (ip, port) = (nodes[0].ip.clone(), nodes[0].port.to_string());
            // The option keeps it a replica when it restarts.
            let options = [&options[..], &["--replicaof", &ip, &port]].concat();
            let replica = Node::start_on(&network.host(host), &options);
            replica.follow(&nodes[0]);
            nodes.push(replica);
        }
        let start = |host| Node::start_sentinel_on(&network.host(host), &nodes[0], 2, "");
        let sentinels = Vec::from(HOSTS.map(start));
        wait_until("the Sentinels know each other", || {
            let knows_all = |sentinel: &Node| sentinel.info("master0").contains("sentinels=3");
            sentinels.iter().all(knows_all)
        });
        let addresses = Vec::from_iter(nodes.iter().map(Node::address));
        let haproxy = Haproxy::start(documented_proxy(), &addresses);
        let url = nodes[0].url().replace(&addresses[0], &haproxy.address());
        Self::load(network, nodes, sentinels, &url, Some(haproxy))
    }

    /// Starts a cluster whose other primaries are on host 3. The first has `replicas`, of which a second
    /// is beside it.
    pub(super) fn with_cluster(network: &'a Network, replicas: u32) -> Self {
        let hosts = [1, 3, 3, 2, if replicas > 1 { 1 } else { 3 }, 3];
        let hosts: [Host; 6] = hosts.map(|host| network.host(host));
        let cluster = Cluster::start_on(&hosts, &DURABLE);
        cluster.configure("cluster-node-timeout", "15000");
        cluster.configure("cluster-allow-replica-migration", "no");
        let mut nodes = cluster.nodes;
        if replicas > 1 {
            nodes[4].run(("CLUSTER", "REPLICATE", nodes[0].id()));
            wait_until("both replicas are in sync", || {
                let info: String = nodes[0].query("INFO");
                info.matches("state=online").count() == 2
            });
        }
        nodes.swap(1, 3);
        let url = nodes[0].url();
        Self::load(network, nodes, Vec::new(), &url, None)
    }

    fn load(
        network: &'a Network,
        nodes: Vec<Node>,
        sentinels: Vec<Node>,
        url: &str,
        haproxy: Option<Haproxy>,
    ) -> Self {
        let mut gateway = strict_gateway(url);
        gateway.restart();
        let load = Load::start(&gateway.url, false);
        sleep(super::WARM_UP);
        Self {
            network,
            nodes,
            sentinels,
            gateway,
            load,
            acknowledged_elsewhere: BTreeSet::new(),
            _haproxy: haproxy,
        }
    }

    /// Starts a gateway that reaches only node 0, and writes through it until that node is a replica.
    pub(super) fn write_beside_first_node(&mut self) {
        let mut gateway = strict_gateway(&self.nodes[0].url());
        gateway.spawn();
        gateway.read_url();
        wait_until("node 0 is demoted", || {
            let key = format!("late-{}", self.acknowledged_elsewhere.len());
            let status = gateway.http().status("PUT", &format!("/v1/keys/{key}"), "");
            self.acknowledged_elsewhere
                .extend((status == Some(204)).then_some(key));
            !is_primary(&self.nodes[0])
        });
    }

    /// Cuts the links between the hosts in each pair, both ways, while `action` runs.
    pub(super) fn cut(&self, pairs: &[(u32, u32)], action: impl FnOnce()) {
        let links = Vec::from_iter(pairs.iter().flat_map(|&(a, b)| [(a, b), (b, a)]));
        self.network.drop_packets(&links, 100, action);
    }

    pub(super) fn await_promotion(&self) {
        // In a cluster, the nodes after the first replica belong to other shards.
        let count = if self.sentinels.is_empty() { 1 } else { 3 };
        wait_until("a replica is promoted", || {
            self.nodes.iter().skip(1).take(count).any(is_primary)
        });
    }

    pub(super) fn await_demotion(&self) {
        wait_until("node 0 is a replica", || is_in_sync(&self.nodes[0]));
    }

    /// Waits until the gateway has had time to go wrong, and takes writes again.
    pub(super) fn settle(&self) {
        sleep(SETTLING_TIME);
        self.load.await_writes();
    }

    pub(super) fn finish(self) -> Counts {
        self.settle();
        let stored = || {
            let primaries = self.nodes.iter().filter(|node| is_primary(node));
            BTreeSet::from_iter(primaries.flat_map(|it| it.query::<Vec<String>>(("KEYS", "*"))))
        };
        let mut counts = self.load.finish(stored);
        counts.lost_writes += self.acknowledged_elsewhere.difference(&stored()).count() as u32;
        counts
    }
}
