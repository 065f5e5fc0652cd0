//! By default, a write waits for every replica of its shard, and goes on without one only
//! while the primary has a majority.

use std::net::TcpStream;
use std::sync::atomic::Ordering::SeqCst;

use ringlab_testkit::{Cluster, Node, wait_until};
use serde_json::{Value, json};

use super::acl::create_documented_user;
use super::relay::Relay;
use super::{
    NOTICE_TIME, allow_replicas, begin, durable_shard, gateway, primary_and_replica, replica_of,
    strict_gateway, volatile, wait_until_writes_are_held,
};
use crate::client::Response;
use crate::harness::{TestServer, statuses};

#[track_caller]
fn assert_unanswered(requests: &[TcpStream]) {
    std::thread::sleep(NOTICE_TIME);
    for request in requests {
        request.set_nonblocking(true).unwrap();
        assert!(request.peek(&mut [0]).is_err(), "a write has been answered");
        request.set_nonblocking(false).unwrap();
    }
}

fn calls(node: &Node, command: &str) -> u32 {
    let statistics: String = node.query(("INFO", "commandstats"));
    let (_, rest) = statistics
        .split_once(&format!("cmdstat_{command}:calls="))
        .unwrap();
    rest.split(',').next().unwrap().parse().unwrap()
}

fn puts(count: u32, value: &str) -> Vec<Value> {
    let put = |n| json!({"op": "put", "key": format!("k{n}"), "value": value});
    (0..count).map(put).collect()
}

#[test]
#[ignore = "needs other servers"]
fn every_kind_of_write_waits_for_every_replica() {
    for start in [Node::start, Node::start_oldest] {
        let [primary, quick, slow] = [(); 3].map(|()| start(&[]));
        quick.follow(&primary);
        slow.follow(&primary);
        let server = gateway(primary.url());
        for key in ["deleted", "touched"] {
            server.put(key, "tea").assert(204);
        }
        slow.signal("STOP");
        let requests = [
            ("PUT /v1/keys/put", "tea"),
            ("DELETE /v1/keys/deleted", ""),
            ("DELETE /v1/keys/missing", ""),
            ("POST /v1/increment", r#"{"key":"count"}"#),
            ("POST /v1/touch", r#"{"key":"touched","ttl":600}"#),
        ]
        .map(|(target, body)| begin(&server, target, body));
        server.put("other?w=2", "tea").assert(204);
        assert_unanswered(&requests);
        slow.signal("CONT");
        let statuses = requests.map(|request| Response::read(request).status);
        assert_eq!(statuses, [204, 204, 204, 200, 200]);
        assert_eq!(slow.query::<u32>(("GET", "count")), 1);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_state_is_confirmed_only_once_the_replicas_have_it() {
    for start in [Node::start, Node::start_oldest] {
        let [primary, replica] = [(); 2].map(|()| start(&[]));
        replica.follow(&primary);
        let server = gateway(create_documented_user(&primary));
        server.put("deleted", "tea").assert(204);
        replica.signal("STOP");
        let etag = server.put("put?w=1&ttl=600", "jam").assert(204).if_match();
        server.call("DELETE /v1/keys/deleted?w=1").assert(204);
        primary.run(("CONFIG", "SET", "maxmemory", 1));
        let requests =
            [("put", &etag["if-match: ".len()..]), ("deleted", "none")].map(|(key, after)| {
                let watch =
                    json!({"keys": [{"key": key, "after": after}], "wait_ms": 0, "confirm": true});
                begin(&server, "POST /v1/watch", &watch.to_string())
            });
        assert_unanswered(&requests);
        replica.signal("CONT");
        for request in requests {
            let response = Response::read(request).assert(200);
            assert_eq!(response.json()["changes"], json!([]));
        }
        assert_eq!(server.get("put").if_match(), etag);
        assert_eq!(replica.query::<Vec<String>>(("KEYS", "*")), ["put"]);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_gateway_with_a_w_of_one_waits_for_no_replica() {
    let (primary, replica) = primary_and_replica();
    let server = TestServer::with(1, |config| {
        config.backend.insert(volatile(primary.url())).w = 1;
    });
    replica.signal("STOP");
    server.put("a", "tea").assert(204);
    assert!(
        !primary
            .query::<String>(("INFO", "commandstats"))
            .contains("cmdstat_wait")
    );
}

#[test]
#[ignore = "needs other servers"]
fn concurrent_writes_share_a_wait_but_not_their_results() {
    let (primary, replica) = primary_and_replica();
    let server = gateway(primary.url());
    server.put("k1", "tea").assert(204);
    primary.run(("RPUSH", "k0", "job"));
    let mut operations = puts(200, "");
    operations[1]["if_none_match"] = json!("*");
    let statuses = statuses(&server.batch(operations));
    assert_eq!(statuses[..2], [409, 412]);
    assert_eq!(statuses[2..], [204; 198]);
    assert_eq!(replica.query::<u32>("DBSIZE"), 200);
    assert!(calls(&primary, "wait") < 100, "{}", calls(&primary, "wait"));
}

#[test]
#[ignore = "needs other servers"]
fn a_long_batch_of_writes_resumes_after_a_pause() {
    let (primary, _replica) = primary_and_replica();
    let server = gateway(primary.url());
    server.put("a", "tea").assert(204);
    primary.run(("CLIENT", "PAUSE", 1000, "WRITE"));
    let results = server.batch(puts(100, &"A".repeat(1000)));
    assert_eq!(statuses(&results), [204; 100]);
}

#[test]
#[ignore = "needs other servers"]
fn a_primary_acknowledges_nothing_that_its_successor_lacks() {
    let (old, new) = primary_and_replica();
    let other = replica_of(&old);
    let (relay, server) = Relay::start(&old);
    server.put("a", "tea").assert(204);

    // As in `SENTINEL FAILOVER`, the old primary is neither paused nor told.
    new.run(("REPLICAOF", "NO", "ONE"));
    let early = begin(&server, "PUT /v1/keys/early", "jam");
    other.follow(&new);
    wait_until_writes_are_held(&server);
    let requests = [early, begin(&server, "PUT /v1/keys/late", "ham")];
    assert_unanswered(&requests);
    server.call("GET /readyz").assert(503);
    let refusals = server.status()["write_refusals"].to_string();
    assert!(refusals.contains("needs 3 copies"), "{refusals}");

    old.follow(&new);
    relay.target.store(new.port, SeqCst);
    for request in requests {
        Response::read(request).assert(204);
    }
    assert_eq!(new.query::<u32>("DBSIZE"), 3);
}

#[test]
#[ignore = "needs other servers"]
fn a_replica_that_is_detached_for_a_moment_acknowledges_nothing() {
    let (primary, replica) = primary_and_replica();
    let server = gateway(replica.url());
    replica.run(("REPLICAOF", "NO", "ONE"));
    let put = [begin(&server, "PUT /v1/keys/a", "tea")];
    assert_unanswered(&put);
    replica.follow(&primary);
    let [put] = put;
    Response::read(put).assert(503);
}

#[test]
#[ignore = "needs other servers"]
fn writes_wait_for_a_replica_that_returns() {
    let (primary, replica) = primary_and_replica();
    let server = gateway(primary.url());
    server.call("DELETE /v1/keys/a").assert(204);
    allow_replicas(&primary, false);
    wait_until_writes_are_held(&server);
    let put = [begin(&server, "PUT /v1/keys/a", "tea")];
    assert_unanswered(&put);
    assert_eq!(primary.query::<u32>("DBSIZE"), 0);
    allow_replicas(&primary, true);
    let [put] = put;
    Response::read(put).assert(204);
    assert_eq!(replica.query::<u32>("DBSIZE"), 1);
}

#[test]
#[ignore = "needs other servers"]
fn no_write_fails_when_a_replica_freezes() {
    let ([primary, replica, _other], cluster) = (durable_shard(), Cluster::start());
    let servers = [strict_gateway(&primary), gateway(cluster.url())];
    let frozen = [&replica, &cluster.nodes[3]];
    for (server, replica) in servers.iter().zip(frozen) {
        server.put("b", "0").assert(204);
        replica.signal("STOP");
    }
    let begin = |server| begin(server, "POST /v1/increment", r#"{"key":"b"}"#);
    let requests = servers.each_ref().map(begin);
    assert_unanswered(&requests);
    for ((request, server), replica) in requests.into_iter().zip(&servers).zip(frozen) {
        assert_eq!(Response::read(request).assert(200).json()["value"], 1);
        let warnings = server.status()["warnings"].to_string();
        assert!(warnings.contains(&replica.address()), "{warnings}");
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_primary_that_is_cut_off_acknowledges_nothing() {
    let ([primary, replicas @ ..], cluster) = (durable_shard(), Cluster::start());
    // Otherwise Valkey itself would refuse the writes before they end.
    cluster.configure("cluster-node-timeout", "60000");
    let servers = [strict_gateway(&primary), gateway(cluster.url())];
    for server in &servers {
        server.put("b", "tea").assert(204);
    }
    for node in replicas.iter().chain(&cluster.nodes[1..]) {
        node.signal("STOP");
    }
    let puts = servers
        .each_ref()
        .map(|it| begin(it, "PUT /v1/keys/b", "jam"));
    for put in puts {
        let error = Response::read(put).assert(503).json();
        assert_eq!(error["error"]["code"], "quorum_unreachable");
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_cancelled_write_does_not_affect_those_beside_it() {
    let (primary, replica) = primary_and_replica();
    let server = gateway(primary.url());
    server.put("a", "tea").assert(204);
    replica.signal("STOP");
    let put = |n| begin(&server, &format!("PUT /v1/keys/k{n}"), "tea");
    let mut requests = Vec::from_iter((0..20).map(put));
    wait_until("the puts have run", || primary.query::<u32>("DBSIZE") == 21);
    let last = requests.pop().unwrap();
    drop(requests);
    replica.signal("CONT");
    Response::read(last).assert(204);
}
