//! Gateways on three primaries and three replicas, through resharding and failover.

use std::{fs, thread};

use ringlab::placement::redis_slot;
use ringlab_server::valkey::Options;
use ringlab_testkit::{Cluster, Node, PASSWORD, free_port, wait_until};
use serde_json::Value;

use super::gateway;
use crate::client::Response;
use crate::contract;
use crate::harness::TestServer;

/// A hash tag whose slot starts on the first primary.
const TAG: &str = "%7Bb%7D";

#[test]
fn meets_the_contract() {
    let cluster = Cluster::start();
    contract::check(&gateway(cluster.url()));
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
    server.put(TAG, "ham").assert(204);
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

#[test]
fn no_request_fails_while_a_slot_moves() {
    let cluster = Cluster::start();
    let server = gateway(cluster.url());
    let (source, target, slot) = (&cluster.nodes[0], &cluster.nodes[1], redis_slot(b"b"));
    let migrate = |count: u32| {
        let keys: Vec<String> = source.query(("CLUSTER", "GETKEYSINSLOT", slot, count));
        let destination = ("127.0.0.1", target.port, "", 0, 60_000);
        source.run(("MIGRATE", destination, "AUTH", PASSWORD, "KEYS", keys));
    };
    exercise_slot(&server, "before");
    let page = server.call("GET /v1/keys?limit=1").json();
    let finish_listing = || finish_listing(&server, &page).0;

    target.run(("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id()));
    source.run(("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id()));
    migrate(40);
    exercise_slot(&server, "during");
    finish_listing().assert_refused(409, "conflict");

    // While it cannot read the topology, the gateway learns of the new owner only from `MOVED`.
    let set_permission = |rule: &str| {
        for node in &cluster.nodes {
            node.run(("ACL", "SETUSER", "default", rule));
        }
    };
    set_permission("-cluster|nodes");
    migrate(40);
    for node in [target, source, &cluster.nodes[2]] {
        node.run(("CLUSTER", "SETSLOT", slot, "NODE", target.id()));
    }
    exercise_slot(&server, "after");
    assert_eq!(target.query::<u32>("DBSIZE"), 80);
    assert!(source.info("errorstat_ASK").starts_with("count="));
    assert!(source.info("errorstat_MOVED").starts_with("count="));

    // The gateway may take the topology from a replica, which hears of the move later.
    set_permission("+cluster|nodes");
    server.wait_for(|| finish_listing().status == 409);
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
fn survives_a_primary_that_dies() {
    fails_over_after("KILL");
}

#[test]
fn survives_a_primary_that_goes_silent() {
    fails_over_after("STOP");
}

#[test]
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

        let mut options = Options::new(format!("rediss://gateway:secret@localhost:{seed}"));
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
