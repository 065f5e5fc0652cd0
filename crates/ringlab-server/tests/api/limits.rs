//! Oversized and malformed requests, and overload.

use std::collections::BTreeSet;
use std::io::{Read, Write};

use ringlab_server::Peering;

use crate::client::head;
use crate::harness::TestServer;

const MIB: usize = 1 << 20;
const GATEWAY_LIMITS: [&str; 5] = [
    "key_writes",
    "read_batch_slots",
    "shard_buffer_bytes",
    "shard_requests",
    "sorted_bytes",
];

/// Returns the server's limits, after checking that each has its count of refusals.
fn limits_of(server: &TestServer) -> BTreeSet<String> {
    let metrics = server.call("GET /metrics").assert(200);
    let labels = |metric: &str| {
        let (text, prefix) = (metrics.text(), format!("ringlab_limit_{metric}{{limit=\""));
        let rests = text.lines().filter_map(|line| line.strip_prefix(&prefix));
        BTreeSet::from_iter(rests.map(|rest| rest.split('"').next().unwrap().to_owned()))
    };
    assert_eq!(labels("capacity"), labels("refusals_total"));
    assert!(labels("used").is_subset(&labels("capacity")));
    labels("capacity")
}

#[test]
fn the_documented_limits_are_those_that_count_their_refusals() {
    let manual = include_str!("../../../../docs/reference/server.md");
    let section = manual
        .split("\n## ")
        .find(|text| text.starts_with("Shared limits"));
    let cells = section
        .unwrap()
        .lines()
        .filter_map(|row| row.rsplit('|').nth(1));
    let documented = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2));

    let mut peer = TestServer::stopped(1);
    let mut peering = Peering::new(peer.config.listen);
    peering.secret = peer.scratch.path().join("secret");
    peer.config.peering = Some(peering);
    peer.start();
    let counted = &limits_of(&TestServer::new(1)) | &limits_of(&peer);
    let counted = counted.iter().map(String::as_str).chain(GATEWAY_LIMITS);
    assert_eq!(
        BTreeSet::from_iter(documented),
        BTreeSet::from_iter(counted)
    );
}

mod real_services {
    use ringlab_server::valkey::Options;
    use ringlab_testkit::{DURABLE, Node};

    use super::*;

    #[test]
    #[ignore = "needs other servers"]
    fn a_gateway_counts_the_refusals_of_its_own_limits() {
        let node = Node::start(&DURABLE);
        let gateway = TestServer::with(1, |config| config.backend = Some(Options::new(node.url())));
        let own = &limits_of(&gateway) - &limits_of(&TestServer::new(1));
        assert_eq!(Vec::from_iter(own), GATEWAY_LIMITS);
    }
}

#[test]
fn the_largest_untyped_value_can_be_exported_and_imported() {
    let server = TestServer::new(1);
    // It needs an envelope of five bytes, because it starts like one.
    let value = [&b"\xF5RL"[..], &vec![0; MIB - 8]].concat();
    server.put("a", &value).assert(204);
    let backup = server.call("GET /v1/admin/export").assert(200).body;
    server
        .send("POST /v1/admin/import", &[], backup)
        .assert(200);
    assert!(server.get("a").body == value);
}

#[test]
fn refuses_connections_over_the_limit_and_recovers() {
    let server = TestServer::with(1, |config| config.connections_max = 2);
    let idle = [server.open(""), server.open("")];
    server.get("a").assert_refused(503, "overloaded");
    server.call("GET /healthz").assert(200);
    drop(idle);
    server.wait_for(|| server.get("a").status == 404);
}

#[test]
fn an_idle_connection_makes_room_for_a_new_one() {
    let server = TestServer::with(1, |config| config.connections_max = 1);
    let mut idle = server.open("GET /v1/keys/a HTTP/1.1\r\n\r\n");
    idle.peek(&mut [0]).unwrap();
    server.wait_for(|| server.get("a").status == 404);
    let mut received = String::new();
    idle.read_to_string(&mut received).unwrap();
    assert!(received.starts_with("HTTP/1.1 404"), "{received}");
}

#[test]
fn a_full_buffer_refuses_large_bodies_but_not_small_ones() {
    let server = TestServer::with(1, |config| config.buffer_bytes_max = MIB);
    let large = vec![0; MIB * 2 / 3];
    server.put("large", &large).assert(204);
    // An upload is itself refused if it arrives during the read, so each attempt starts one.
    let mut uploads = Vec::new();
    while server.get("large").status != 503 {
        assert!(
            uploads.len() < 100,
            "stalled uploads never filled the buffer"
        );
        let mut upload = server.open(&head("PUT /v1/keys/stalled", &[], MIB));
        uploads.extend(upload.write_all(&large).map(|()| upload));
    }
    server.put("small", "x").assert(204);
    drop(uploads);
    server.wait_for(|| server.get("large").status == 200);
    server.get("stalled").assert(404);
}
