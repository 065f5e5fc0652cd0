//! Planned failovers, in which the former primary stays up as a replica.

use std::sync::atomic::Ordering::SeqCst;
use std::thread;
use std::time::Duration;

use ringlab_testkit::{Cluster, Node, free_port, wait_until};

use super::relay::Relay;
use super::{
    allow_replicas, begin, gateway, primary_and_replica, put_if, replica_of, volatile,
    wait_until_writes_are_held,
};
use crate::client::Response;
use crate::harness::TestServer;

/// Makes `node` a replica that receives nothing, like one that is far behind its primary.
fn demote(node: &Node) {
    node.run(("REPLICAOF", "127.0.0.1", free_port()));
}

#[test]
#[ignore = "needs other servers"]
fn reads_move_to_the_new_primary_with_the_first_write() {
    for key in ["a", "a?w=2"] {
        let (old, (new, _replica)) = (Node::start(&[]), primary_and_replica());
        let _old_replica = replica_of(&old);
        let (relay, server) = Relay::start(&old);
        old.run(("SET", "a", "tea"));
        demote(&old);
        relay.target.store(new.port, SeqCst);
        server.put(key, "jam").assert(204);
        assert_eq!(server.get("a").assert(200).text(), "jam");
    }
}

#[test]
#[ignore = "needs other servers"]
fn reads_do_not_return_to_the_former_primary() {
    let (old, new) = (Node::start(&[]), Node::start(&[]));
    let (relay, server) = Relay::start(&old);
    server.put("a", "tea").assert(204);
    demote(&old);
    relay.target.store(new.port, SeqCst);
    server.put("a", "jam").assert(204);

    // A proxy that has not yet marked the former primary as down alternates between the two.
    relay.target.store(old.port, SeqCst);
    relay.close_connections();
    let get = begin(&server, "GET /v1/keys/a", "");
    server.wait_for(|| {
        server.nodes("problem")[0]
            .to_string()
            .contains("leads to a replica")
    });
    relay.target.store(new.port, SeqCst);
    assert_eq!(Response::read(get).assert(200).text(), "jam");
}

#[test]
#[ignore = "needs other servers"]
fn a_gateway_that_has_only_seen_replicas_reads_from_any() {
    let (primary, first) = primary_and_replica();
    primary.run(("SET", "a", "tea"));
    let second = replica_of(&primary);
    let (relay, server) = Relay::start(&first);
    server.get("missing").assert(404);
    relay.target.store(second.port, SeqCst);
    drop(first);
    assert_eq!(server.get("a").assert(200).text(), "tea");
}

/// Demotes a primary on which a put and an increment have run, and are waiting for their copies.
fn demote_during_waits(cluster: &Cluster) {
    let [old, new, slow] = [0, 3, 4].map(|index| &cluster.nodes[index]);
    cluster.configure("cluster-allow-replica-migration", "no");
    slow.run(("CLUSTER", "REPLICATE", old.id()));
    wait_until("both replicas are in sync", || {
        old.query::<String>("INFO").matches("state=online").count() == 2
    });
    let server = gateway(cluster.url());
    server.wait_for(|| server.put("b?w=3", "tea").status == 204);
    // This caches the script, so that the next increment runs at its first attempt.
    let count = r#"{"key":"{b}count"}"#;
    server.send("POST /v1/increment", &[], count).assert(200);

    slow.signal("STOP");
    let put = begin(&server, "PUT /v1/keys/b?w=3", "jam");
    wait_until("the put waits", || old.info("blocked_clients") == "1");
    let increment = begin(&server, "POST /v1/increment?w=3", count);
    wait_until("both writes wait", || old.info("blocked_clients") == "2");
    new.run(("CLUSTER", "FAILOVER"));
    wait_until("the nodes have swapped", || old.info("role") == "slave");
    slow.signal("CONT");

    Response::read(put).assert(204);
    assert_eq!(new.query::<String>(("GET", "b")), "jam");
    let error = &Response::read(increment).assert(503).json()["error"];
    assert_eq!(error["may_be_stored"], true);
    assert!(error["message"].to_string().contains("failover"), "{error}");
    assert_eq!(new.query::<u32>(("GET", "{b}count")), 2);
}

#[test]
#[ignore = "needs other servers"]
fn only_a_put_is_sent_again_after_a_demotion_during_its_wait() {
    demote_during_waits(&Cluster::start());
}

#[test]
#[ignore = "nightly: needs other servers"]
fn only_a_put_is_sent_again_after_a_demotion_on_the_oldest_redis() {
    demote_during_waits(&Cluster::start_oldest());
}

#[test]
#[ignore = "needs other servers"]
fn a_put_is_sent_again_after_a_demotion_just_before_its_wait() {
    for start in [Node::start, Node::start_oldest] {
        // A writable replica answers like a primary that is demoted between the two commands.
        let (old, new) = (start(&["--replica-read-only", "no"]), start(&[]));
        let _replica = replica_of(&new);
        demote(&old);
        let (relay, server) = Relay::start(&old);
        put_if(&server, "a?w=2", "if-match: *", "tea").assert_refused(412, "precondition_failed");
        let put = begin(&server, "PUT /v1/keys/a?w=2", "jam");
        wait_until("the put has run", || old.query(("EXISTS", "a")));
        relay.target.store(new.port, SeqCst);
        Response::read(put).assert(204);
        assert_eq!(new.query::<String>(("GET", "a")), "jam");
    }
}

#[test]
#[ignore = "needs other servers"]
fn writes_wait_for_a_former_primary_that_is_slow_to_follow() {
    let cluster = Cluster::start();
    let (old, new) = (&cluster.nodes[0], &cluster.nodes[3]);
    let server = TestServer::with(1, |config| {
        config.backend.insert(volatile(cluster.url())).w = 2;
    });
    server.wait_for(|| server.put("b", "tea").status == 204);
    allow_replicas(new, false);
    new.run(("CLUSTER", "FAILOVER"));
    wait_until("the nodes have swapped", || old.info("role") == "slave");

    // The first write usually precedes the gateway's next refresh, and outlasts one `WAIT`.
    let early = begin(&server, "PUT /v1/keys/%7Bb%7Dearly", "jam");
    thread::sleep(Duration::from_secs(3));
    let late = begin(&server, "PUT /v1/keys/%7Bb%7Dlate", "ham");
    allow_replicas(new, true);
    Response::read(early).assert(204);
    Response::read(late).assert(204);
    assert_eq!(old.query::<u32>("DBSIZE"), 3);
}

#[test]
#[ignore = "needs other servers"]
fn writes_wait_for_a_replica_that_has_just_gone() {
    for (key, min_replicas) in [("a?w=2", 0), ("a?w=1", 1)] {
        let (primary, _replica) = primary_and_replica();
        primary.run(("CONFIG", "SET", "min-replicas-to-write", min_replicas));
        let server = TestServer::with(1, |config| {
            config.backend.insert(volatile(primary.url())).w = 1;
        });
        allow_replicas(&primary, false);
        let early = begin(&server, &format!("PUT /v1/keys/{key}"), "tea");
        server.wait_for(|| server.nodes("replicas") == [0]);
        let late = begin(&server, &format!("PUT /v1/keys/{key}"), "tea");
        // A shard that never had so many replicas does not wait.
        let message = server
            .put("b?w=3", "jam")
            .assert_refused(503, "quorum_unreachable");
        assert!(message.contains("add a replica"), "{message}");
        allow_replicas(&primary, true);
        Response::read(early).assert(204);
        Response::read(late).assert(204);
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn writes_stop_waiting_for_a_replica_that_stays_away() {
    let (primary, replica) = primary_and_replica();
    let server = gateway(primary.url());
    drop(replica);
    wait_until_writes_are_held(&server);
    let put = || {
        server
            .put("a?w=2", "tea")
            .assert_refused(503, "quorum_unreachable")
    };
    assert!(put().contains("the replica that has gone"));
    server.wait_for(|| put().contains("add a replica"));
    assert_eq!(primary.query::<u32>("DBSIZE"), 0);
}
