//! A gateway while Valkey pauses writes, as it does in a planned failover.

use std::sync::atomic::Ordering::SeqCst;
use std::thread;
use std::time::Duration;

use ringlab_testkit::{Cluster, Node, wait_until};
use serde_json::json;

use super::acl::create_documented_user;
use super::relay::Relay;
use super::{begin, gateway, primary_and_replica};
use crate::client::Response;
use crate::harness::{TestServer, statuses};

#[test]
#[ignore = "needs other servers"]
fn reads_do_not_wait_for_paused_writes() {
    for node in [Node::start(&[]), Node::start_oldest(&[])] {
        let server = gateway(create_documented_user(&node));
        server.put("a", "tea").assert(204);
        let long = server.put("long", [b'x'; 1000]).assert(204);
        node.run(("CLIENT", "PAUSE", 600_000, "WRITE"));

        // These take every slot that one key's writes, or all batches, may have.
        let puts = [(); 96].map(|()| begin(&server, "PUT /v1/keys/a", "jam"));
        let put = |n| json!({"op": "put", "key": format!("k{n}"), "value": ""});
        let batch = json!({"operations": Vec::from_iter((0..256).map(put))});
        let batch = begin(&server, "POST /v1/batch", &batch.to_string());
        server.wait_for(|| server.used("key_writes") == 96 && server.used("batch_slots") == 256);

        let watch = json!({"keys": [{"key": "long", "after": long.header("etag")}], "wait_ms": 0});
        let watched = server.post("/v1/watch", &watch).assert(200);
        assert_eq!(watched.json()["changes"], json!([]));
        assert_eq!(server.get("a").assert(200).text(), "tea");
        assert_eq!(
            statuses(&server.batch([json!({"op": "get", "key": "a"})])),
            [200]
        );
        assert_eq!(server.list("", 10), ["a", "long"]);
        server.call("GET /readyz/node").assert(200);

        // Had a read waited for the writes, they would have timed out by now.
        node.run(("CLIENT", "UNPAUSE"));
        for put in puts {
            Response::read(put).assert(204);
        }
        let batch = Response::read(batch).json();
        assert_eq!(statuses(batch["results"].as_array().unwrap()), [204; 256]);
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn writes_outlast_a_pause_that_is_longer_than_the_timeout_of_reads() {
    let node = Node::start(&[]);
    write_during(&gateway(node.url()), 0, || {
        node.run(("CLIENT", "PAUSE", 5000, "WRITE"));
        node.run(("SET", "returns after the pause", ""));
    });
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_planned_failover_of_a_cluster_applies_each_write_once() {
    fail_over_every_shard(&Cluster::start());
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_planned_failover_of_the_oldest_redis_applies_each_write_once() {
    fail_over_every_shard(&Cluster::start_oldest());
}

fn fail_over_every_shard(cluster: &Cluster) {
    let urls = Vec::from_iter(cluster.nodes.iter().map(create_documented_user));
    // A paused primary asks its replicas for no acknowledgement, so its demotion can interrupt the wait
    // of a write that ran just before the pause. Each client's counter meets one demotion.
    write_during(&gateway(urls[0].clone()), 1, || {
        for (old, new) in cluster.nodes.iter().zip(&cluster.nodes[3..]) {
            new.run(("CLUSTER", "FAILOVER"));
            await_demotion(old);
        }
    });
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_planned_failover_behind_one_address_fails_no_request() {
    let (old, new) = primary_and_replica();
    let (relay, server) = Relay::start(&old);
    write_during(&server, 0, || {
        old.run("FAILOVER");
        await_demotion(&old);
        relay.target.store(new.port, SeqCst);
    });
}

fn await_demotion(node: &Node) {
    wait_until("the node is a replica", || {
        node.info("master_link_status") == "up"
    });
}

/// Runs `action` among writes of every kind, each of which must be applied once. All must succeed,
/// except that a failover may leave `unconfirmed_max` of each client's increments unconfirmed.
fn write_during(server: &TestServer, unconfirmed_max: usize, action: impl FnOnce() + Send) {
    let write = |client: u32, round: u32| {
        let key = format!("key-{client}");
        server.put(&key, round.to_string()).assert(204);
        assert_eq!(server.get(&key).text(), round.to_string());
        server.call(&format!("DELETE /v1/keys/{key}")).assert(204);
        increment(server, &format!("count-{client}"), round)
    };
    thread::scope(|scope| {
        let action = &scope.spawn(|| {
            thread::sleep(Duration::from_millis(200));
            action();
        });
        thread::scope(|scope| {
            for client in 0..8 {
                scope.spawn(move || {
                    let rounds = (1..).take_while(|_| !action.is_finished());
                    let unconfirmed = rounds.filter(|&round| !write(client, round)).count();
                    assert!(unconfirmed <= unconfirmed_max, "{unconfirmed} unconfirmed");
                });
            }
        });
    });
}

/// Increments `key`, which must then hold `expected`. Returns whether the gateway confirmed the write.
fn increment(server: &TestServer, key: &str, expected: u32) -> bool {
    let response = server.post("/v1/increment", &json!({ "key": key }));
    if response.status == 200 {
        assert_eq!(response.json()["value"], expected);
        return true;
    }
    let error = &response.assert(503).json()["error"];
    assert_eq!(error["may_be_stored"], true, "{error}");
    assert!(error["message"].to_string().contains("failover"), "{error}");
    assert_eq!(server.get(key).text(), expected.to_string());
    false
}
