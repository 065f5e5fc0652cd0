//! Gateways on three primaries and three replicas, through resharding and failover.

use std::{fs, thread};

use ringlab::placement::redis_slot;
use ringlab_testkit::{Cluster, Node, PASSWORD, free_port, wait_until};
use serde_json::Value;

use super::acl::{assert_nothing_denied, create_documented_user};
use super::conditions::increment;
use super::{gateway, put_if, volatile};
use crate::client::Response;
use crate::contract;
use crate::harness::TestServer;

/// A hash tag whose slot starts on the first primary.
const TAG: &str = "%7Bb%7D";

#[test]
#[ignore = "needs other servers"]
fn meets_the_contract_as_the_documented_user() {
    let cluster = Cluster::start();
    let urls: Vec<_> = cluster.nodes.iter().map(create_documented_user).collect();
    contract::check(&gateway(urls[0].clone()));
    cluster.nodes.iter().for_each(assert_nothing_denied);
}

/// Follows a listing from `page` to its last response, and counts the keys after that page. On a
/// busy machine, a page may end early.
fn finish_listing(server: &TestServer, page: &Value) -> (Response, usize) {
    let (mut page, mut keys) = (page.clone(), 0);
    loop {
        let cursor = page["cursor"].as_str().unwrap();
        let response = server.call(&format!("GET /v1/keys?cursor={cursor}"));
        page = response.json();
        keys += page["keys"].as_array().map_or(0, Vec::len);
        if page["cursor"].is_null() {
            return (response, keys);
        }
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn gateways_share_keys_and_cursors() {
    let cluster = Cluster::start();
    let [first, second] = [0, 4].map(|node| gateway(cluster.nodes[node].url()));
    first.fill(30, "tea");
    second.assert_filled(30, "tea");
    let page = first.call("GET /v1/keys?limit=4").json();
    let (last, rest) = finish_listing(&second, &page);
    last.assert(200);
    assert_eq!(page["keys"].as_array().unwrap().len() + rest, 30);
    first.wait_for(|| {
        first
            .nodes("keys")
            .iter()
            .flat_map(|keys| keys.as_u64())
            .sum::<u64>()
            == 60
    });
}

#[test]
#[ignore = "nightly: needs other servers"]
fn w_counts_the_replicas_that_confirm() {
    let cluster = Cluster::start();
    let server = gateway(cluster.url());
    server.put(&format!("{TAG}?w=2"), "tea").assert(204);
    assert_eq!(cluster.nodes[3].query::<u32>("DBSIZE"), 1);
    server
        .put(&format!("{TAG}?w=3"), "jam")
        .assert_refused(503, "quorum_unreachable");

    // The repeated delete finds no key, on a connection that has not written before.
    let other = gateway(cluster.url());
    cluster.nodes[3].signal("STOP");
    for server in [&server, &other] {
        let response = server.call(&format!("DELETE /v1/keys/{TAG}?w=2"));
        assert_eq!(response.assert(503).json()["error"]["may_be_stored"], true);
    }
    server.put(&format!("{TAG}?w=1"), "ham").assert(204);
}

/// Writes and reads back keys of one slot from several threads, with and without `WAIT`.
fn exercise_slot(server: &TestServer, value: &str) {
    thread::scope(|scope| {
        for writer in 0..8 {
            scope.spawn(move || {
                for n in 0..10 {
                    let key = format!("{TAG}{writer}-{n}?w={}", 1 + writer % 2);
                    server.put(&key, value).assert(204);
                    assert_eq!(server.get(&key).assert(200).text(), value);
                    server
                        .call(&format!("DELETE /v1/keys/gone{key}"))
                        .assert(204);
                }
            });
        }
    });
}

/// Moves the slot of [`TAG`] from the first primary to the second.
struct Migration<'a> {
    source: &'a Node,
    target: &'a Node,
    other: &'a Node,
    slot: u16,
}

impl<'a> Migration<'a> {
    fn new(cluster: &'a Cluster) -> Self {
        Self {
            source: &cluster.nodes[0],
            target: &cluster.nodes[1],
            other: &cluster.nodes[2],
            slot: redis_slot(b"b"),
        }
    }

    fn begin(&self) {
        self.set_slot(self.target, "IMPORTING", self.source);
        self.set_slot(self.source, "MIGRATING", self.target);
    }

    fn move_keys(&self, count: u32) {
        let source = self.source;
        let keys: Vec<String> = source.query(("CLUSTER", "GETKEYSINSLOT", self.slot, count));
        let destination = ("127.0.0.1", self.target.port, "", 0, 60_000);
        source.run(("MIGRATE", destination, "AUTH", PASSWORD, "KEYS", keys));
    }

    fn end(&self) {
        for node in [self.target, self.source, self.other] {
            self.set_slot(node, "NODE", self.target);
        }
    }

    fn set_slot(&self, node: &Node, state: &str, peer: &Node) {
        node.run(("CLUSTER", "SETSLOT", self.slot, state, peer.id()));
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn no_request_fails_while_a_slot_moves() {
    let cluster = Cluster::start();
    let server = gateway(cluster.url());
    let migration = Migration::new(&cluster);
    let Migration { source, target, .. } = migration;
    exercise_slot(&server, "before");
    let page = server.call("GET /v1/keys?limit=1").json();
    let finish_listing = || finish_listing(&server, &page).0;

    migration.begin();
    migration.move_keys(40);
    exercise_slot(&server, "during");
    target.run(("ACL", "SETUSER", "default", "-asking"));
    let message = server.put(TAG, "tea").assert_refused(403, "forbidden");
    assert!(message.contains("run ASKING"), "{message}");
    target.run(("ACL", "SETUSER", "default", "+asking"));
    finish_listing().assert_refused(409, "conflict");

    // While it cannot read the topology, the gateway learns of the new owner only from `MOVED`.
    let set_permission = |rule: &str| {
        for node in &cluster.nodes {
            node.run(("ACL", "SETUSER", "default", rule));
        }
    };
    set_permission("-cluster|nodes");
    migration.move_keys(40);
    migration.end();
    exercise_slot(&server, "after");
    assert_eq!(target.query::<u32>("DBSIZE"), 80);
    assert!(source.info("errorstat_ASK").starts_with("count="));
    assert!(source.info("errorstat_MOVED").starts_with("count="));

    // The gateway may take the topology from a replica, which hears of the move later.
    set_permission("+cluster|nodes");
    server.wait_for(|| finish_listing().status == 409);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn conditions_and_deadlines_hold_while_a_slot_moves() {
    const KEYS: usize = 6;
    let cluster = Cluster::start();
    let urls: Vec<_> = cluster.nodes.iter().map(create_documented_user).collect();
    let servers = [0, 1].map(|node| gateway(urls[node].clone()));
    let migration = Migration::new(&cluster);
    let key = |n: usize| format!("{TAG}{}", n % KEYS);
    let expiring = format!("{TAG}expiring");
    let written = servers[0].put(&format!("{expiring}?ttl=3600"), "tea");
    for n in 0..KEYS / 2 {
        increment(&servers[0], &key(n));
    }

    // Half of the keys are created on the target, and the others move while they are written.
    migration.begin();
    thread::scope(|scope| {
        for (client, server) in servers.iter().cycle().take(6).enumerate() {
            scope.spawn(move || {
                for n in 0..10 * KEYS {
                    increment(server, &format!("{}?w={}", key(n), 1 + client % 2));
                }
            });
        }
        for count in [5, 15, 25, 35] {
            let has_reached = |read: Response| read.text().parse().is_ok_and(|n: u32| n >= count);
            servers[0].wait_for(|| has_reached(servers[0].get(&key(0))));
            migration.move_keys(1);
        }
        let moved = servers[1].get(&expiring).assert(200);
        assert!(moved.expires_at().is_some());
        migration.end();
    });
    for n in 0..KEYS {
        let expected = 60 + usize::from(n < KEYS / 2);
        assert_eq!(servers[1].get(&key(n)).text(), expected.to_string());
    }
    put_if(&servers[1], &expiring, &written.if_match(), "jam").assert(204);
    assert_eq!(migration.target.query::<usize>("DBSIZE"), KEYS + 1);
}

/// Sends `signal` to the primary that the gateway's URL names.
fn fails_over_after(signal: &str) {
    let cluster = Cluster::start();
    let server = gateway(cluster.url());
    server.put(&format!("{TAG}?w=2"), "tea").assert(204);
    cluster.configure("cluster-node-timeout", "2000");
    cluster.nodes[0].signal(signal);
    server.wait_for(|| server.get(TAG).status < 500);
    assert_eq!(server.get(TAG).assert(200).text(), "tea");
    server.put(TAG, "jam").assert(204);
    assert_eq!(cluster.nodes[3].query::<String>(("GET", "{b}")), "jam");
    server.wait_for(|| server.call("GET /v1/keys").status == 200);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn survives_a_primary_that_dies() {
    fails_over_after("KILL");
}

#[test]
#[ignore = "nightly: needs other servers"]
fn survives_a_primary_that_goes_silent() {
    fails_over_after("STOP");
}

#[test]
#[ignore = "nightly: needs other servers"]
fn follows_redirects_in_a_tls_cluster_whose_certificate_has_only_a_host_name() {
    for announced in ["localhost", ""] {
        let mut server = TestServer::stopped(1);
        let identity = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        let [cert, key] = ["cert.pem", "key.pem"]
            .map(|name| format!("{}/{name}", server.scratch.path().display()));
        fs::write(&cert, identity.cert.pem()).unwrap();
        fs::write(&key, identity.signing_key.serialize_pem()).unwrap();
        let start = |slots: (u16, u16)| {
            let [port, bus] = [free_port(), free_port()].map(|port| port.to_string());
            let settings = [
                ["--tls-port", &port],
                ["--tls-cert-file", &cert],
                ["--tls-key-file", &key],
                ["--tls-ca-cert-file", &cert],
                ["--tls-auth-clients", "no"],
                ["--tls-cluster", "yes"],
                ["--cluster-enabled", "yes"],
                ["--cluster-port", &bus],
            ];
            let node = Node::start(settings.as_flattened());
            node.run(("CONFIG", "SET", "cluster-announce-hostname", announced));
            node.run(("ACL", "SETUSER", "gateway", "on", ">secret", "~*", "+@all"));
            node.run(("CLUSTER", "ADDSLOTSRANGE", slots));
            (node, port, bus)
        };
        let ((source, seed, _), (target, port, bus)) = (start((0, 8191)), start((8192, 16_383)));
        source.run(("CLUSTER", "MEET", "127.0.0.1", port, bus));
        wait_until("the nodes agree", || {
            let is_up = |node: &Node| {
                node.query::<String>(("CLUSTER", "INFO"))
                    .contains("state:ok")
            };
            is_up(&source) && is_up(&target)
        });

        let mut options = volatile(format!("rediss://gateway:secret@localhost:{seed}"));
        options.ca_certificate = Some(cert.into());
        server.config.backend = Some(options);
        server.start();
        server.fill(20, "tea");
        assert_eq!(server.list("", 100).len(), 20);
        let slot = redis_slot(b"b");
        target.run(("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id()));
        source.run(("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id()));
        server.put(TAG, "jam").assert(204);
        assert_eq!(target.query::<u32>(("CLUSTER", "COUNTKEYSINSLOT", slot)), 1);
    }
}
