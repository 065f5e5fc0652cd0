//! An address that leads to two servers, each of which calls itself the primary.

use std::sync::atomic::Ordering::SeqCst;

use ringlab_testkit::Node;

use super::relay::Relay;
use super::{primary_and_replica, replica_of};
use crate::harness::TestServer;

/// Checks that the gateway writes to `primary` with and without a wait, and reads from it.
#[track_caller]
fn assert_uses(server: &TestServer, primary: &Node) {
    for key in ["a?w=1", "a?w=2"] {
        primary.run(("SET", "a", "tea"));
        assert_eq!(server.get("a").assert(200).text(), "tea");
        server.put(key, "jam").assert(204);
        assert_eq!(primary.query::<String>(("GET", "a")), "jam");
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_former_primary_that_restarts_does_not_take_over() {
    for start in [Node::start, Node::start_oldest] {
        let (mut old, new) = (start(&[]), start(&[]));
        new.follow(&old);
        old.signal("KILL");
        new.run(("REPLICAOF", "NO", "ONE"));
        let _replica = replica_of(&new);
        let (relay, server) = Relay::start(&new);

        // The gateway has no connection for writes yet, and can no longer open one.
        old.restart();
        old.run(("CONFIG", "SET", "maxmemory", 1));
        relay.target.store(old.port, SeqCst);
        assert_uses(&server, &new);
        server.wait_for(|| server.status()["write_refusals"].is_null());
        server.call("GET /readyz").assert(200);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_replica_that_restarts_as_a_primary_does_not_take_over() {
    let (primary, mut restarted) = primary_and_replica();
    let _replica = replica_of(&primary);
    let (relay, server) = Relay::start(&primary);
    restarted.run("SAVE");
    restarted.restart();
    // Its snapshot gives it the replication IDs of a promoted replica.
    assert_eq!(
        restarted.info("master_replid2"),
        primary.info("master_replid")
    );
    relay.target.store(restarted.port, SeqCst);
    assert_uses(&server, &primary);
}

#[test]
#[ignore = "needs other servers"]
fn losing_a_connection_for_writes_does_not_move_the_gateway() {
    let ((primary, _replica), other) = (primary_and_replica(), Node::start(&[]));
    let (relay, server) = Relay::start(&primary);
    assert_uses(&server, &primary);
    relay.target.store(other.port, SeqCst);
    let clients: String = primary.query(("CLIENT", "LIST"));
    let is_writer = |line: &&str| line.contains("cmd=eval") || line.contains("cmd=wait");
    let writers = Vec::from_iter(clients.lines().filter(is_writer));
    assert_eq!(writers.len(), 2, "{clients}");
    for line in writers {
        primary.run(("CLIENT", "KILL", "ID", line.split(['=', ' ']).nth(1)));
    }
    // A write that races with the close may fail.
    server.wait_for(|| server.put("a?w=1", "ham").status == 204);
    assert_uses(&server, &primary);
    assert_eq!(other.query::<u32>("DBSIZE"), 0);
}

#[test]
#[ignore = "needs other servers"]
fn a_gateway_that_loses_all_connections_finds_its_primary_again() {
    let (primary, other) = (Node::start(&[]), Node::start(&[]));
    primary.run(("SET", "a", "tea"));
    let (relay, server) = Relay::start(&primary);
    relay.target.store(other.port, SeqCst);
    relay.alternate.store(primary.port, SeqCst);
    for _ in 0..4 {
        relay.close_connections();
        assert_eq!(server.get("a").assert(200).text(), "tea");
    }

    drop(primary);
    server.get("a").assert(404);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_gateway_moves_to_the_successor_of_a_running_primary_and_stays() {
    for start in [Node::start, Node::start_oldest] {
        let (old, new) = (start(&[]), start(&[]));
        new.follow(&old);
        let (relay, server) = Relay::start(&old);
        assert_uses(&server, &old);
        new.run(("REPLICAOF", "NO", "ONE"));
        new.run(("SET", "a", "ham"));
        let _replica = replica_of(&new);
        relay.target.store(new.port, SeqCst);
        server.wait_for(|| server.get("a").text() == "ham");

        relay.target.store(old.port, SeqCst);
        assert_uses(&server, &new);
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_put_that_waits_on_a_replaced_primary_goes_to_its_successor() {
    let (old, new) = primary_and_replica();
    let _replica = replica_of(&new);
    let (relay, server) = Relay::start(&old);
    assert_uses(&server, &old);
    new.run(("REPLICAOF", "NO", "ONE"));
    relay.target.store(new.port, SeqCst);
    server.put("a?w=2", "ham").assert(204);
    assert_eq!(new.query::<String>(("GET", "a")), "ham");
}
