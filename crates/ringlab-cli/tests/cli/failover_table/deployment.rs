//! Valkey servers with gateways in front of them, and the faults that they go through.

use std::collections::BTreeSet;
use std::thread::sleep;
use std::time::Duration;

use ringlab_testkit::{Cluster, DURABLE, Haproxy, Host, Node};

use crate::docs::{OPERATIONS, block};
use crate::support::{Server, wait_until};

const VALKEY_PAGE: &str = include_str!("../../../../../docs/operations/valkey.md");
/// The pause between the steps of a failover, in which HAProxy and the gateway notice the last step.
const STEP_TIME: Duration = Duration::from_secs(3);
/// How long a lost replica stays away, or a restarted primary runs as a second one. It is longer than
/// writes wait for a replica that they can do without.
const FAULT_TIME: Duration = Duration::from_secs(7);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Layout {
    /// A gateway to a fixed server, which has a replica.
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
    gateways: Vec<Server>,
    haproxy: Option<Haproxy>,
    sentinel: Option<Node>,
    /// At the start, node 0 is the primary that has the fault, and node 1 replicates it.
    nodes: Vec<Node>,
}

impl Deployment {
    pub(super) fn start(layout: Layout, w: Option<u32>) -> Self {
        let nodes = start_nodes(layout, w);
        let sentinel = layout
            .has_sentinel()
            .then(|| Node::start_sentinel(&nodes[0]));
        let addresses = Vec::from_iter(nodes.iter().map(Node::address));
        let mut haproxy = valkey_proxy(layout).map(|section| Haproxy::start(&section, &addresses));
        let gateway = |address: &str| {
            let mut gateway = strict_gateway(&nodes[0].url().replace(&addresses[0], address));
            gateway.args.extend(w.map(|w| format!("--backend-w={w}")));
            gateway
        };
        let front = haproxy.as_ref().map(Haproxy::address);
        let mut gateways = vec![gateway(&front.unwrap_or_else(|| addresses[0].clone()))];
        gateways[0].restart();
        if layout.has_sidecars() {
            for address in &addresses[1..] {
                // This one is not ready, because its server is a replica.
                let mut other = gateway(address);
                other.spawn();
                other.read_url();
                gateways.push(other);
            }
            haproxy = Some(start_balancer(&gateways));
        }
        Self {
            layout,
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
                format!("http://{}", balancer.address())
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
        haproxy.returns_of(&self.nodes[0].address())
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
            sleep(FAULT_TIME);
            self.nodes[0].follow(&self.nodes[1]);
        }
    }

    fn lose_replica(&mut self) {
        self.nodes[1].signal("KILL");
        sleep(FAULT_TIME);
        self.nodes[1].restart();
    }
}

/// Prepares a gateway that checks Valkey's settings.
pub(super) fn strict_gateway(url: &str) -> Server {
    let mut gateway = Server::new(&["--backend", url]);
    let volatile = ("RINGLAB_BACKEND_VOLATILE".into(), "false".into());
    gateway.environment.push(volatile);
    gateway
}

fn start_nodes(layout: Layout, w: Option<u32>) -> Vec<Node> {
    if layout == Layout::Cluster {
        let cluster = Cluster::start_on(&[(); 6].map(|()| Host::loopback()), &DURABLE);
        cluster.configure("cluster-node-timeout", "3000");
        let mut nodes = cluster.nodes;
        nodes.swap(1, 3);
        return nodes;
    }
    let minimum = if w == Some(1) { "0" } else { "1" };
    let options = [&DURABLE[..], &["--min-replicas-to-write", minimum]].concat();
    let mut nodes = vec![Node::start(&options)];
    let port = nodes[0].port.to_string();
    for _ in 0..if layout.has_sentinel() { 2 } else { 1 } {
        // The option keeps it a replica when it restarts.
        let replica = Node::start(&[&options[..], &["--replicaof", "127.0.0.1", &port]].concat());
        replica.follow(&nodes[0]);
        nodes.push(replica);
    }
    nodes
}

pub(super) fn documented_proxy() -> &'static str {
    block(VALKEY_PAGE, "option tcp-check")
}

/// Returns the configuration of the HAProxy between the gateway and Valkey, if there is one.
fn valkey_proxy(layout: Layout) -> Option<String> {
    let documented = documented_proxy();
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
    let addresses = Vec::from_iter(gateways.iter().map(|it| it.url.replace("http://", "")));
    Haproxy::start(block(OPERATIONS, "option httpchk"), &addresses)
}

pub(super) fn is_primary(node: &Node) -> bool {
    reports(node, "role:master")
}

pub(super) fn is_in_sync(node: &Node) -> bool {
    reports(node, "master_link_status:up")
}

/// Tolerates a closed connection, because Sentinel disconnects all clients of a node that it changes.
fn reports(node: &Node, line: &str) -> bool {
    let info = node.try_query::<String>(("INFO", "replication"));
    info.is_some_and(|info| info.contains(line))
}
