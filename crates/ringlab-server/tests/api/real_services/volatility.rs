//! A gateway starts only on a Valkey that keeps what it acknowledges, unless it is told otherwise.

use ringlab_server::valkey::Options;
use ringlab_testkit::{Cluster, Node, wait_until};

use super::acl::{assert_nothing_denied, create_documented_user};
use super::{gateway, replica_of};
use crate::harness::TestServer;

const FORGETS: &str = "neither an append-only file nor a replica";

fn prepare(url: String) -> TestServer {
    let mut server = TestServer::stopped(1);
    server.config.backend = Some(Options::new(url));
    server
}

#[test]
#[ignore = "needs other servers"]
fn a_primary_needs_a_log_or_a_replica() {
    for start in [Node::start, Node::start_oldest] {
        let snapshots = start(&["--save", "1 1", "--rename-command", "CONFIG", ""]);
        let mut server = prepare(create_documented_user(&snapshots));
        server.assert_cannot_start(FORGETS);
        server.assert_cannot_start("with `valkey::Options::volatile`");
        gateway(snapshots.url()).put("a", "tea").assert(204);

        let replica = replica_of(&snapshots);
        server.start();
        prepare(replica.url()).start();
        assert_nothing_denied(&snapshots);

        let logged = start(&["--appendonly", "yes"]);
        prepare(logged.url()).start();
    }
}

#[test]
#[ignore = "needs other servers"]
fn no_node_may_evict_keys() {
    for start in [Node::start, Node::start_oldest] {
        let node = start(&["--appendonly", "yes", "--maxmemory", "1gb"]);
        prepare(node.url()).start();
        for policy in ["allkeys-lru", "volatile-ttl"] {
            node.run(("CONFIG", "SET", "maxmemory-policy", policy));
            prepare(node.url()).assert_cannot_start("set `maxmemory-policy noeviction`");
            gateway(node.url()).put("a", "tea").assert(204);
        }
        // The policy has no effect without a limit.
        node.run(("CONFIG", "SET", "maxmemory", 0));
        prepare(node.url()).start();
    }
}

#[test]
#[ignore = "needs other servers"]
fn every_shard_of_a_cluster_is_checked() {
    let mut cluster = Cluster::start();
    prepare(cluster.url()).start();
    cluster.nodes.pop();
    let alone = &cluster.nodes[2];
    wait_until("the replica is gone", || {
        alone.info("connected_slaves") == "0"
    });
    prepare(cluster.url()).assert_cannot_start(&format!("{} has {FORGETS}", alone.address()));
}
