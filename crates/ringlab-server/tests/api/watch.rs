//! The limits and the lifetime of watches.

use std::net::TcpStream;

use serde_json::json;

use crate::client::Response;
use crate::harness::TestServer;

/// Returns the status of a brief watch.
fn probe(server: &TestServer) -> u16 {
    let request = json!({"keys": [{"key": "probe", "after": "none"}], "wait_ms": 1});
    server.post("/v1/watch", &request).status
}

/// Returns a watch that occupies a server with room for only one.
fn occupy(server: &TestServer) -> TcpStream {
    loop {
        let watch = server.open_watch("a", "none");
        watch.set_nonblocking(true).unwrap();
        // A probe may have had the slot at that moment.
        let is_refused = || watch.peek(&mut [0]).is_ok();
        server.wait_for(|| is_refused() || probe(server) == 503);
        if !is_refused() {
            watch.set_nonblocking(false).unwrap();
            return watch;
        }
    }
}

#[test]
fn a_client_that_disconnects_frees_its_watch() {
    let server = TestServer::with(1, |config| config.watches_max = 1);
    drop(occupy(&server));
    server.wait_for(|| probe(&server) == 200);
}

#[test]
fn a_confirmation_needs_the_replicas_of_a_write() {
    let mut server = TestServer::with(3, |config| {
        config.settings = [("r", "1"), ("w", "3")]
            .map(|(name, size)| (name.into(), size.into()))
            .into();
    });
    let written = server.put("a", "1").assert(204);
    let keys = json!([{"key": "a", "after": written.header("etag")}]);
    let changes = |server: &TestServer, confirm| {
        let request = json!({"keys": keys, "wait_ms": 0, "confirm": confirm});
        server.post("/v1/watch", &request).assert(200).json()["changes"].take()
    };
    assert_eq!(changes(&server, true), json!([]));
    server
        .post("/v1/watch", &json!({"keys": keys, "confirm": true}))
        .assert(400);

    server.restart_without(&[2]);
    server.wait_for(|| changes(&server, false) == json!([]));
    assert_eq!(
        changes(&server, true)[0]["error"]["code"],
        "quorum_unreachable"
    );
}

#[test]
fn shutdown_ends_a_watch_without_changes() {
    let mut server = TestServer::with(1, |config| config.watches_max = 1);
    let watch = occupy(&server);
    server.begin_shutdown();
    let response = Response::read(watch).assert(200);
    assert_eq!(response.json(), json!({"changes": []}));
}

#[test]
fn waiting_watches_leave_the_connections_to_other_requests() {
    let server = TestServer::with(1, |config| config.connections_max = 2);
    let watches = [(); 6].map(|()| {
        server.wait_for(|| server.get("a").status == 404);
        server.open_watch("a", "none")
    });
    server.wait_for(|| server.put("a", "1").status == 204);
    // On a busy machine a watch can be refused, because the previous ones are not waiting yet.
    let statuses = watches.map(|watch| Response::read(watch).status);
    assert!(statuses.iter().filter(|&&status| status == 200).count() > 2);
}
