//! Oversized, malformed and slow requests, and overload.

use std::io::{Read, Write};
use std::thread;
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
fn only_the_idle_timeout_applies_between_requests() {
    const REQUEST: &str = "GET /healthz HTTP/1.1\r\nhost: localhost\r\n\r\n";
    let client_timeout = Duration::from_secs(2);
    let mut server = TestServer::with(1, |config| config.client_timeout = client_timeout);
    let mut stream = server.open(REQUEST);
    thread::sleep(client_timeout + Duration::from_secs(1));
    write!(stream, "GET / HTTP/1.1\r\nho").unwrap();
    let text = Response::read(stream).assert(200).text();
    assert!(text.contains("408"), "{text}");

    server.stop();
    server.config.idle_timeout = client_timeout;
    server.start();
    let response = Response::read(server.open(REQUEST));
    assert_eq!(response.assert(200).text(), "ok");
}

#[test]
fn an_export_outlasts_a_reader_that_pauses() {
    let mut server = TestServer::new(1);
    // More than the sockets' buffers hold.
    server.fill(8, &"x".repeat(MIB));
    server.stop();
    server.config.client_timeout = Duration::from_secs(2);
    server.start();
    let mut stream = server.open(&head("GET /v1/admin/export", &[], 0));
    stream.read_exact(&mut [0]).unwrap();
    thread::sleep(2 * server.config.client_timeout);
    let backup = Response::read(stream).assert(200).text();
    assert!(backup.ends_with("{\"end\":true,\"keys\":8}\n"));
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
