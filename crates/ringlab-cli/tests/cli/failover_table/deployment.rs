//! Valkey servers with gateways in front of them, and the faults that they go through.

use std::collections::BTreeSet;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use ringlab_testkit::{Cluster, Haproxy, Node};

use super::load::{Load, Writers};
use crate::docs::{OPERATIONS, block};
use crate::support::{Server, wait_until};

const VALKEY_PAGE: &str = include_str!("../../../../../docs/valkey.md");
/// The pause between the steps of a failover, in which HAProxy and the gateway notice the last step.
const STEP_TIME: Duration = Duration::from_secs(3);
/// How long the killed primary runs as a second primary after its restart, before the test makes it a
/// replica. This gives a gateway time to connect to it again.
const TWO_PRIMARIES_TIME: Duration = Duration::from_secs(5);
/// How long a gateway keeps retrying a request to an unreachable Valkey server before it fails the
/// request. Must be at least `DEADLINE` in `ringlab-db`'s `valkey/routing.rs`.
const REQUEST_DEADLINE: Duration = Duration::from_secs(10);
/// How long a lost replica stays away. It exceeds the time that a write waits for its turn.
const ABSENCE_TIME: Duration = Duration::from_secs(7);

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
    /// Sentinel with the HAProxy configuration in `docs/valkey.md`.
    DocumentedSentinel,
    /// A gateway to three primaries with a replica each.
    Cluster,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fault {
    PlannedFailover,
    KilledPrimary,
    LostReplica,
}

pub(super) struct Deployment {
    layout: Layout,
    w: u32,
    gateways: Vec<Server>,
    haproxy: Option<Haproxy>,
    sentinel: Option<Node>,
    /// At the start, node 0 is the primary that has the fault, and node 1 replicates it.
    nodes: Vec<Node>,
}

impl Deployment {
    pub(super) fn start(layout: Layout, program: &Path, w: u32) -> Self {
        let nodes = start_nodes(layout);
        let has_sentinel = matches!(layout, Layout::Sentinel | Layout::DocumentedSentinel);
        let sentinel = has_sentinel.then(|| Node::start_sentinel(&nodes[0]));
        let ports = Vec::from_iter(nodes.iter().map(|node| node.port));
        let mut haproxy = valkey_proxy(layout).map(|section| Haproxy::start(&section, &ports));
        let gateway = |port: u16| {
            let url = nodes[0]
                .url()
                .replace(&nodes[0].address(), &format!("127.0.0.1:{port}"));
            let mut gateway = Server::new(&["--backend", &url, "--backend-w", &w.to_string()]);
            gateway.program = program.to_owned();
            gateway
        };
        let mut gateways = vec![gateway(haproxy.as_ref().map_or(ports[0], |it| it.port))];
        gateways[0].restart();
        if layout == Layout::Sidecars {
            // This one is not ready, because its server is a replica.
            let mut second = gateway(ports[1]);
            second.spawn();
            second.read_url();
            gateways.push(second);
            haproxy = Some(start_balancer(&gateways));
        }
        Self {
            layout,
            w,
            gateways,
            haproxy,
            sentinel,
            nodes,
        }
    }

    /// Returns the URL for clients.
    pub(super) fn url(&self) -> String {
        match (self.layout, &self.haproxy) {
            (Layout::Sidecars, Some(balancer)) => format!("http://127.0.0.1:{}", balancer.port),
            _ => self.gateways[0].url.clone(),
        }
    }

    pub(super) fn writers(&self, fault: Fault) -> Writers {
        let is_cluster = self.layout == Layout::Cluster;
        // A shard has room for 32 writes that wait for copies.
        let fills_waits = is_cluster && fault == Fault::LostReplica && self.w > 1;
        Writers {
            affected: if fills_waits { 40 } else { 8 },
            elsewhere: if is_cluster { 4 } else { 0 },
        }
    }

    /// Causes `fault`, and returns once every server is back as a primary or as a replica in sync.
    pub(super) fn inject(&mut self, fault: Fault, load: &Load) {
        match fault {
            Fault::PlannedFailover => self.fail_over(),
            Fault::KilledPrimary => self.kill_primary(load),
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

    fn kill_primary(&mut self, load: &Load) {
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
        if self.layout == Layout::Sidecars {
            self.restart_behind_balancer(load);
        } else {
            sleep(STEP_TIME);
            self.nodes[0].restart();
        }
        if is_manual {
            sleep(TWO_PRIMARIES_TIME);
            self.nodes[0].follow(&self.nodes[1]);
        }
    }

    /// Restarts the killed primary, and returns once the load balancer uses its gateway again.
    fn restart_behind_balancer(&mut self, load: &Load) {
        // The gateway keeps retrying a get that was in flight when its server was killed. Wait until that
        // get has failed. Otherwise the server, which restarts empty, answers it with a stale result.
        sleep(REQUEST_DEADLINE);
        let (balancer, port) = (self.haproxy.as_ref().unwrap(), port_of(&self.gateways[0]));
        let earlier_returns = balancer.returns_of(port);
        // The gateway checks its server once a second, and the balancer checks the gateway as often. So the
        // gateway returns after a random delay of up to two seconds. The clients pause for that time, which
        // would otherwise decide how many writes each of the two gateways receives.
        load.pause_during(|| {
            self.nodes[0].restart();
            wait_until("the balancer uses the first gateway again", || {
                balancer.returns_of(port) > earlier_returns
            });
        });
    }

    fn lose_replica(&mut self) {
        // With w=2, the cluster test has 40 writers, but a gateway lets only 32 writes wait for a primary's
        // replicas. How many of the other 8 fail depends on how soon the gateway notices that the replica
        // is gone. Killing it just after a topology refresh makes that delay about a second in every run.
        if self.layout == Layout::Cluster {
            self.wait_for_topology_refresh();
        }
        self.nodes[1].signal("KILL");
        sleep(ABSENCE_TIME);
        self.nodes[1].restart();
    }

    /// Returns just after the gateway has refreshed its view of the cluster, which it does once a second.
    fn wait_for_topology_refresh(&self) {
        // Each refresh ends with a read of a missing key on every primary. Node 3 is a primary that no
        // client uses, so only a refresh increases its count of misses.
        let misses = || self.nodes[3].info("keyspace_misses");
        let before = misses();
        wait_until("the gateway refreshes its topology", || misses() != before);
    }
}

fn start_nodes(layout: Layout) -> Vec<Node> {
    let (options, replicas) = match layout {
        Layout::OneServer => (&["--appendonly", "yes"][..], 1),
        Layout::Sidecars | Layout::Proxy => (&[][..], 1),
        Layout::Sentinel | Layout::DocumentedSentinel => (&[][..], 2),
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
        Layout::OneServer | Layout::Sidecars | Layout::Cluster => None,
        Layout::DocumentedSentinel => Some(documented.to_owned()),
        Layout::Proxy | Layout::Sentinel => {
            let by_role = without(documented, r"\r\nconnected_slaves:[1-9]");
            Some(without(&by_role, "on-marked-down shutdown-sessions"))
        }
    }
}

/// Starts HAProxy in front of `gateways`, with the configuration in `docs/operations.md` plus
/// `balance first`. All requests then go to the first gateway that passes its health check.
///
/// The test compares how many requests fail in each release. With HAProxy's default, round robin, that
/// number depends on chance: the clients alternate puts and gets, so one gateway can receive all the puts.
fn start_balancer(gateways: &[Server]) -> Haproxy {
    let ports = Vec::from_iter(gateways.iter().map(port_of));
    let documented = block(OPERATIONS, "option httpchk");
    Haproxy::start(&format!("{documented}\n  balance first\n"), &ports)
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
