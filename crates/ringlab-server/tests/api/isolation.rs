//! Neither one key, nor one connection, nor the read token can use all of a shared limit.

use std::io::Write;
use std::net::TcpStream;

use ringlab_server::Config;
use serde_json::{Value, json};

use crate::client::{Response, head};
use crate::harness::TestServer;

const MIB: usize = 1 << 20;
const READER: &[&str] = &["authorization: Bearer reader"];
const WRITER: &[&str] = &["authorization: Bearer writer"];

fn server(configure: impl FnOnce(&mut Config)) -> TestServer {
    TestServer::with(1, |config| {
        (config.token, config.read_token) = (Some("writer".into()), Some("reader".into()));
        configure(config);
    })
}

fn watch_body(keys: &[String], wait_ms: u32) -> String {
    let keys = keys.iter().map(|key| json!({"key": key, "after": "none"}));
    json!({"keys": Value::from_iter(keys), "wait_ms": wait_ms}).to_string()
}

/// Starts a watch, and returns once its connection waits.
fn hold_watch(server: &TestServer, token: &[&str], keys: &[String]) -> TcpStream {
    let (before, body) = (server.used("watch_connections"), watch_body(keys, 55_000));
    let watch = server.open(&(head("POST /v1/watch", token, body.len()) + &body));
    server.wait_for(|| server.used("watch_connections") > before);
    watch
}

fn brief_watch(server: &TestServer, token: &[&str], keys: &[String]) -> Response {
    server.send("POST /v1/watch", token, watch_body(keys, 1))
}

/// Sends the first `sent` bytes of a body that never ends.
fn stall(server: &TestServer, target: &str, token: &[&str], sent: usize) -> TcpStream {
    let mut upload = server.open(&head(target, token, sent + 1));
    upload.write_all(&vec![b' '; sent]).unwrap();
    upload
}

#[test]
fn watches_of_long_keys_have_their_own_memory_of_which_the_read_token_has_a_share() {
    let server = server(|config| config.buffer_bytes_max = MIB);
    let keys = Vec::from_iter((0..40).map(|n| format!("{n:016000}")));
    let _watches = [(); 2].map(|()| hold_watch(&server, READER, &keys));
    assert_eq!(server.used("buffer_bytes"), 0);
    brief_watch(&server, READER, &keys).assert_refused(503, "overloaded");
    brief_watch(&server, WRITER, &keys).assert(200);
    server
        .send("PUT /v1/keys/page", WRITER, vec![0; MIB])
        .assert(204);
}

#[test]
fn the_read_token_and_one_key_each_leave_some_watches() {
    let server = server(|config| config.watches_max = 4);
    let keys = |names: &str| Vec::from_iter(names.chars().map(String::from));
    for (token, held, refused) in [(READER, "abc", "d"), (WRITER, "aaa", "a")] {
        server.wait_for(|| server.used("watches") + server.used("watch_connections") == 0);
        let _watch = hold_watch(&server, token, &keys(held));
        brief_watch(&server, token, &keys(refused)).assert_refused(503, "overloaded");
        brief_watch(&server, WRITER, &keys("e")).assert(200);
    }
}

#[test]
fn the_read_token_leaves_some_connections() {
    let server = server(|config| config.connections_max = 12);
    let _stalled = [(); 9].map(|()| stall(&server, "POST /v1/batch", READER, 1));
    server.wait_for(|| server.used("read_token_connections") == 9);
    server
        .send("GET /v1/keys/a", READER, "")
        .assert_refused(503, "overloaded");
    server.send("PUT /v1/keys/a", WRITER, "tea").assert(204);
}

#[test]
fn the_read_token_and_one_key_each_leave_some_of_the_buffer() {
    let server = server(|config| config.buffer_bytes_max = MIB);
    server
        .send("PUT /v1/keys/a", WRITER, vec![0; 100_000])
        .assert(204);
    for (target, token) in [("POST /v1/batch", READER), ("PUT /v1/keys/a", WRITER)] {
        server.wait_for(|| server.used("buffer_bytes") == 0);
        let _stalled = stall(&server, target, token, MIB - 1);
        server.wait_for(|| server.used("buffer_bytes") == MIB / 4 * 3);
        server
            .send("GET /v1/keys/a", token, "")
            .assert_refused(503, "overloaded");
        server
            .send("PUT /v1/keys/b", WRITER, vec![0; 100_000])
            .assert(204);
    }
}
