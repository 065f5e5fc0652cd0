//! Oversized, malformed and slow requests, and overload.

use std::io::Write;
use std::time::Duration;

use crate::client::{Response, head};
use crate::harness::TestServer;

const MIB: usize = 1 << 20;

#[test]
fn slow_requests_time_out() {
    let server = TestServer::with(1, |config| config.client_timeout = Duration::from_secs(2));
    let incomplete = [
        "GET / HTTP/1.1\r\nho",
        &head("PUT /v1/keys/a", &[], 1),
        &head("POST /v1/admin/import", &[], 1),
    ];
    for stream in incomplete.map(|text| server.open(text)) {
        Response::read(stream).assert_refused(408, "request_timeout");
    }
}

#[test]
fn refuses_connections_over_the_limit_and_recovers() {
    let server = TestServer::with(1, |config| config.connections_max = 2);
    let idle = [server.open(""), server.open("")];
    server.get("a").assert_refused(503, "overloaded");
    drop(idle);
    server.wait_for(|| server.get("a").status == 404);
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
