//! The gateway, on real Valkey or Redis processes.

mod cluster;
mod single;
mod network;

use ringlab_server::valkey::Options;
use ringlab_testkit::{Node, wait_until};

use crate::harness::TestServer;

fn gateway(url: String) -> TestServer {
    TestServer::with(1, |config| config.backend = Some(Options::new(url)))
}

fn primary_and_replica() -> (Node, Node) {
    let primary = Node::start(&[]);
    let replica = Node::start(&["--replicaof", "127.0.0.1", &primary.port.to_string()]);
    wait_until("the replica is in sync", || {
        primary.info("slave0").contains("state=online")
            && replica.info("master_link_status") == "up"
    });
    (primary, replica)
}
