//! Slow clients. These tests use real timeouts, so `cargo xtask` runs them when nothing is compiling.

use std::io::{Read, Write};
use std::thread;
use std::time::Duration;

use crate::client::{Response, head};
use crate::harness::TestServer;

#[test]
#[ignore = "nightly: slow"]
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
#[ignore = "nightly: slow"]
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
#[ignore = "nightly: slow"]
fn an_export_outlasts_a_reader_that_pauses() {
    let mut server = TestServer::new(1);
    // More than the sockets' buffers hold.
    server.fill(8, &"x".repeat(1 << 20));
    server.stop();
    server.config.client_timeout = Duration::from_secs(2);
    server.start();
    let mut stream = server.open(&head("GET /v1/admin/export", &[], 0));
    stream.read_exact(&mut [0]).unwrap();
    thread::sleep(2 * server.config.client_timeout);
    let backup = Response::read(stream).assert(200).text();
    assert!(backup.ends_with("{\"end\":true,\"keys\":8}\n"));
}
