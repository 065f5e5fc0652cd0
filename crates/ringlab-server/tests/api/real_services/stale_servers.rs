//! A gateway refuses to use a server that may have missed writes.

use ringlab_testkit::{Node, wait_until};

use super::{
    allow_replicas, begin, durable_shard, gateway, primary_and_replica, strict_gateway, volatile,
};
use crate::client::Response;
use crate::harness::TestServer;

#[test]
#[ignore = "needs other servers"]
fn a_replica_serves_reads_only_while_it_has_its_link() {
    for start in [Node::start, Node::start_oldest] {
        let (primary, replica) = (start(&[]), start(&[]));
        primary.run(("SET", "session", "ada"));
        replica.follow(&primary);
        let server = gateway(replica.url());
        server.get("session").assert(200);

        allow_replicas(&primary, false);
        primary.run(("DEL", "session"));
        server.wait_for(|| server.get("session").status != 200);
        allow_replicas(&primary, true);
        server.get("session").assert(404);
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_replica_whose_primary_is_silent_serves_reads_again_once_it_is_promoted() {
    let (primary, replica) = primary_and_replica();
    let server = gateway(replica.url());
    primary.signal("STOP");
    server.wait_for(|| server.get("a").text().contains("lost its link"));
    assert_eq!(replica.info("master_link_status"), "up");
    replica.run(("REPLICAOF", "NO", "ONE"));
    server.get("a").assert(404);
    server.put("a?w=1", "tea").assert(204);
}

#[test]
#[ignore = "needs other servers"]
fn a_primary_that_restarts_is_used_only_once_it_has_a_replica() {
    let [mut old, new, other] = durable_shard();
    let server = strict_gateway(&old);
    let trusting = TestServer::with(1, |config| {
        config.backend.insert(volatile(old.url())).w = 1;
    });
    server.put("a", "tea").assert(204);
    old.signal("KILL");
    new.run(("REPLICAOF", "NO", "ONE"));
    other.follow(&new);
    old.restart();
    let started_later = strict_gateway(&old);
    let requests = [("GET /v1/keys/a", ""), ("PUT /v1/keys/b", "jam")];
    let begin_both = |server| requests.map(|(target, body)| begin(server, target, body));
    for request in [&server, &started_later]
        .map(begin_both)
        .into_iter()
        .flatten()
    {
        let message = Response::read(request).assert_refused(503, "unavailable");
        assert!(message.contains("may have taken its place"), "{message}");
    }
    for server in [&server, &started_later] {
        assert_eq!(server.balancer_checks(), [503; 3]);
        server.call("GET /v1/keys").assert(503);
    }
    trusting.get("a").assert(200);

    other.follow(&old);
    wait_until("the gateway is ready", || {
        server.balancer_checks() == [200; 3]
    });
    server.put("b", "jam").assert(204);
}
