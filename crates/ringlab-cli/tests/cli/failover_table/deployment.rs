//! Valkey servers with gateways in front of them, and the faults that they go through.

use std::collections::BTreeSet;
use std::thread::sleep;
use std::time::Duration;

use ringlab_testkit::{Cluster, Haproxy, Node};

use crate::docs::{OPERATIONS, block};
use crate::support::{Server, wait_until};

const VALKEY_PAGE: &str = include_str!("../../../../../docs/operations/valkey.md");
/// The pause between the steps of a failover, in which HAProxy and the gateway notice the last step.
const STEP_TIME: Duration = Duration::from_secs(3);
/// Longer than a write waits for a replica that has gone, with the default settings.
const LONG_TIME: Duration = Duration::from_secs(22);
/// Shorter than a write waits for it with any other.
const SHORT_TIME: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Layout {
    /// A gateway to a fixed server, which has a replica and an append-only file.
    OneServer,
    /// A gateway beside a primary and another beside its replica, behind an HTTP load balancer.
    Sidecars,
    /// A gateway behind an HAProxy that leads to every server that says `role:master`.
    Proxy,
    /// The same with two replicas, and Sentinel in place of the operator.
    Sentinel,
    /// Sentinel with the HAProxy configuration in `docs/operations/valkey.md`.
    DocumentedSentinel,
    /// Sentinel with a gateway beside each of the three servers, behind an HTTP load balancer.
    SentinelSidecars,
    /// A gateway to three primaries with a replica each.
    Cluster,
}

impl Layout {
    pub(super) const fn has_sentinel(self) -> bool {
        matches!(
            self,
            Self::Sentinel | Self::DocumentedSentinel | Self::SentinelSidecars
        )
    }

    pub(super) const fn has_sidecars(self) -> bool {
        matches!(self, Self::Sidecars | Self::SentinelSidecars)
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fault {
    PlannedFailover,
    KilledPrimary,
    LostReplica,
}

pub(super) struct Deployment {
    layout: Layout,
    /// How long a lost replica stays away, or a restarted primary runs as a second one.
    fault_time: Duration,
    gateways: Vec<Server>,
    haproxy: Option<Haproxy>,
    sentinel: Option<Node>,
    /// At the start, node 0 is the primary that has the fault, and node 1 replicates it.
    nodes: Vec<Node>,
}

impl Deployment {
    pub(super) fn start(layout: Layout, w: Option<u32>) -> Self {
        let nodes = start_nodes(layout);
        let sentinel = layout
            .has_sentinel()
            .then(|| Node::start_sentinel(&nodes[0]));
        let ports = Vec::from_iter(nodes.iter().map(|node| node.port));
        let mut haproxy = valkey_proxy(layout).map(|section| Haproxy::start(&section, &ports));
        let gateway = |port: u16| {
            let url = nodes[0]
                .url()
                .replace(&nodes[0].address(), &format!("127.0.0.1:{port}"));
            let mut gateway = Server::new(&["--backend", &url]);
            gateway.args.extend(w.map(|w| format!("--backend-w={w}")));
            gateway
        };
        let mut gateways = vec![gateway(haproxy.as_ref().map_or(ports[0], |it| it.port))];
        gateways[0].restart();
        if layout.has_sidecars() {
            for &port in &ports[1..] {
                // This one is not ready, because its server is a replica.
                let mut other = gateway(port);
                other.spawn();
                other.read_url();
                gateways.push(other);
            }
            haproxy = Some(start_balancer(&gateways));
        }
        Self {
            layout,
            fault_time: if w.is_none() { LONG_TIME } else { SHORT_TIME },
            gateways,
            haproxy,
            sentinel,
            nodes,
        }
    }

    /// Returns the URL for clients.
    pub(super) fn url(&self) -> String {
        match &self.haproxy {
            Some(balancer) if self.layout.has_sidecars() => {
                format!("http://127.0.0.1:{}", balancer.port)
            }
            _ => self.gateways[0].url.clone(),
        }
    }

    /// Causes `fault`, and returns once every server is back as a primary or as a replica in sync.
    pub(super) fn inject(&mut self, fault: Fault) {
        match fault {
            Fault::PlannedFailover => self.fail_over(),
            Fault::KilledPrimary => self.kill_primary(),
            Fault::LostReplica => self.lose_replica(),
        }
        let shards = if self.layout == Layout::Cluster { 3 } else { 1 };
        wait_until("the replicas are in sync", || {
            let in_sync = self.nodes.iter().filter(|node| is_in_sync(node));
            in_sync.count() == self.nodes.len() - shards
        });
    }

    pub(super) fn stored_keys(&self) -> BTreeSet<String> {
        let primaries = self.nodes.iter().filter(|node| is_primary(node));
        let keys = primaries.flat_map(|node| node.query::<Vec<String>>(("KEYS", "*")));
        keys.collect()
    }

    /// Returns how often HAProxy has taken node 0 back.
    pub(super) fn returns_of_first_primary(&self) -> usize {
        let haproxy = self.haproxy.as_ref().unwrap();
        haproxy.returns_of(self.nodes[0].port)
    }

    fn fail_over(&self) {
        let (old, new) = (&self.nodes[0], &self.nodes[1]);
        match &self.sentinel {
            Some(sentinel) => wait_until("Sentinel begins the failover", || {
                let command = ("SENTINEL", "FAILOVER", "main");
                sentinel.try_query::<()>(command).is_some()
            }),
            None if self.layout == Layout::Cluster => new.run(("CLUSTER", "FAILOVER")),
            None => old.run("FAILOVER"),
        }
        wait_until("the old primary is a replica", || is_in_sync(old));
        if self.layout == Layout::OneServer {
            // The gateway knows no other address, so the server gets its role back.
            sleep(STEP_TIME);
            new.run("FAILOVER");
            wait_until("the roles are as before", || is_in_sync(new));
        }
    }

    fn kill_primary(&mut self) {
        let is_manual = matches!(self.layout, Layout::Sidecars | Layout::Proxy);
        self.nodes[0].signal("KILL");
        if is_manual {
            sleep(STEP_TIME);
            self.nodes[1].run(("REPLICAOF", "NO", "ONE"));
        } else if self.layout != Layout::OneServer {
            let replicas = if self.sentinel.is_some() { 1..3 } else { 1..2 };
            let replicas = &self.nodes[replicas];
            wait_until("a replica is promoted", || replicas.iter().any(is_primary));
        }
        sleep(STEP_TIME);
        self.nodes[0].restart();
        if is_manual {
            sleep(self.fault_time);
            self.nodes[0].follow(&self.nodes[1]);
        }
    }

    fn lose_replica(&mut self) {
        self.nodes[1].signal("KILL");
        sleep(self.fault_time);
        self.nodes[1].restart();
    }
}

fn start_nodes(layout: Layout) -> Vec<Node> {
    let (options, replicas) = match layout {
        Layout::OneServer => (&["--appendonly", "yes"][..], 1),
        Layout::Sidecars | Layout::Proxy => (&[][..], 1),
        Layout::Sentinel | Layout::DocumentedSentinel | Layout::SentinelSidecars => (&[][..], 2),
        Layout::Cluster => {
            let cluster = Cluster::start();
            cluster.configure("cluster-node-timeout", "3000");
            let mut nodes = cluster.nodes;
            nodes.swap(1, 3);
            return nodes;
        }
    };
    let mut nodes = vec![Node::start(options)];
    for _ in 0..replicas {
        // The option keeps it a replica when it restarts.
        let replica = Node::start(&["--replicaof", "127.0.0.1", &nodes[0].port.to_string()]);
        replica.follow(&nodes[0]);
        nodes.push(replica);
    }
    nodes
}

/// Returns the configuration of the HAProxy between the gateway and Valkey, if there is one.
fn valkey_proxy(layout: Layout) -> Option<String> {
    let documented = block(VALKEY_PAGE, "option tcp-check");
    let without = |section: &str, text: &str| {
        assert!(section.contains(text), "{text}");
        section.replace(text, "")
    };
    match layout {
        Layout::OneServer | Layout::Sidecars | Layout::SentinelSidecars | Layout::Cluster => None,
        Layout::DocumentedSentinel => Some(documented.to_owned()),
        Layout::Proxy | Layout::Sentinel => {
            let by_role = without(documented, r"\r\nconnected_slaves:[1-9]");
            Some(without(&by_role, "on-marked-down shutdown-sessions"))
        }
    }
}

/// Starts HAProxy in front of `gateways`, with the configuration in `docs/operations/deploying.md`.
fn start_balancer(gateways: &[Server]) -> Haproxy {
    let ports = Vec::from_iter(gateways.iter().map(port_of));
    Haproxy::start(block(OPERATIONS, "option httpchk"), &ports)
}

fn port_of(gateway: &Server) -> u16 {
    gateway.url.rsplit(':').next().unwrap().parse().unwrap()
}

fn is_primary(node: &Node) -> bool {
    reports(node, "role:master")
}

fn is_in_sync(node: &Node) -> bool {
    reports(node, "master_link_status:up")
}

/// Tolerates a closed connection, because Sentinel disconnects all clients of a node that it changes.
fn reports(node: &Node, line: &str) -> bool {
    let info = node.try_query::<String>(("INFO", "replication"));
    info.is_some_and(|info| info.contains(line))
}
