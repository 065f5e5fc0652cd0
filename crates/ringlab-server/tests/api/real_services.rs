//! The gateway, on real Valkey or Redis processes.

mod cluster;
mod single;
mod requirements;
mod relay;
mod network;
mod resending;
mod pauses;
mod failovers;
mod replication;
mod held_writes;
mod duplicates;
mod two_primaries;
mod stale_servers;
mod moved_address;
mod addressing;
mod readiness;
mod expiry;
mod conditions;
mod reads;
mod acl;
mod maxclients;
mod counters;
mod overlaps;
mod listings;
mod isolation;
mod shards;

use std::fs;
use std::net::TcpStream;
use std::path::Path;
use std::time::Duration;

use ringlab_server::valkey::Options;
use ringlab_testkit::{DURABLE, Node};

use crate::client::{Response, head};
use crate::harness::TestServer;

/// Longer than a gateway needs to notice a change on a node.
const NOTICE_TIME: Duration = Duration::from_millis(2500);

/// Returns the default options with `volatile` set, so that the gateway accepts a Valkey server
/// that has no append-only file.
pub(crate) fn volatile(url: impl Into<String>) -> Options {
    let mut options = Options::new(url);
    options.volatile = true;
    options
}

fn gateway(url: String) -> TestServer {
    TestServer::with(1, |config| config.backend = Some(volatile(url)))
}

/// Starts a gateway with the default options.
fn strict_gateway(node: &Node) -> TestServer {
    TestServer::with(1, |config| config.backend = Some(Options::new(node.url())))
}

/// Starts a primary and two replicas, with the settings that a gateway requires.
fn durable_shard() -> [Node; 3] {
    let options = [&DURABLE[..], &["--min-replicas-to-write", "1"]].concat();
    let nodes = [(); 3].map(|()| Node::start(&options));
    nodes[1..].iter().for_each(|node| node.follow(&nodes[0]));
    nodes
}

/// Starts a gateway on the keys in a file, whose lines hold a key and a value in hexadecimal.
pub(crate) fn gateway_with_fixture(file: impl AsRef<Path>) -> (Node, TestServer) {
    let from_hex = |text: &str| -> Vec<u8> {
        let byte = |at| u8::from_str_radix(&text[at..at + 2], 16).unwrap();
        (0..text.len()).step_by(2).map(byte).collect()
    };
    let node = Node::start(&[]);
    for line in fs::read_to_string(file).unwrap().lines() {
        let (key, value) = line.split_once(' ').unwrap();
        node.run(("SET", from_hex(key), from_hex(value)));
    }
    let server = gateway(node.url());
    (node, server)
}

/// Sends a request without waiting for its response.
fn begin(server: &TestServer, target: &str, body: &str) -> TcpStream {
    server.open(&(head(target, &[], body.len()) + body))
}

fn put_if(server: &TestServer, key: &str, condition: &str, value: &str) -> Response {
    server.send(&format!("PUT /v1/keys/{key}"), &[condition], value)
}

fn primary_and_replica() -> (Node, Node) {
    with_replica(Node::start(&[]))
}

fn with_replica(primary: Node) -> (Node, Node) {
    let replica = replica_of(&primary);
    (primary, replica)
}

/// Disconnects the replicas of `primary`, or lets them connect again. They log in as `default`.
fn allow_replicas(primary: &Node, is_allowed: bool) {
    let sign = if is_allowed { '+' } else { '-' };
    let rules = ["psync", "sync"].map(|command| format!("{sign}{command}"));
    primary.run(("ACL", "SETUSER", "default", &rules));
    if !is_allowed {
        primary.run(("CLIENT", "KILL", "TYPE", "replica"));
    }
}

/// Waits until the gateway holds writes back because the primary has no replica. The status's count of
/// replicas is refreshed separately, and can fall to 0 a second earlier.
fn wait_until_writes_are_held(server: &TestServer) {
    let refusals = || server.status()["write_refusals"].to_string();
    server.wait_for(|| refusals().contains("its connected replicas number 1"));
}

fn replica_of(primary: &Node) -> Node {
    let replica = Node::start(&[]);
    replica.follow(primary);
    replica
}
