//! Planned failovers, in which the former primary stays up as a replica.

use std::sync::atomic::Ordering::SeqCst;

use ringlab_testkit::{Node, free_port};

use super::relay::Relay;
use super::{begin, primary_and_replica, replica_of};
use crate::client::Response;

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
        // The demoted primary has every write so far, so reads need not wait for the address to move.
        assert_eq!(server.get("a").assert(200).text(), "tea");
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
    let (first, second) = (Node::start(&[]), Node::start(&[]));
    second.run(("SET", "a", "tea"));
    demote(&first);
    demote(&second);
    let (relay, server) = Relay::start(&first);
    server.get("a").assert(404);
    relay.target.store(second.port, SeqCst);
    relay.close_connections();
    assert_eq!(server.get("a").assert(200).text(), "tea");
}
