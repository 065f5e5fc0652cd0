//! The load that one key puts on a gateway and on Valkey.

use ringlab_testkit::Node;
use serde_json::json;

use super::{begin, gateway};
use crate::client::Response;
use crate::harness::TestServer;

#[test]
#[ignore = "nightly: needs other servers"]
fn the_increments_that_wait_share_one_script() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    node.signal("STOP");
    let requests = [(); 50].map(|()| begin(&server, "POST /v1/increment", r#"{"key":"a"}"#));
    server.wait_for(|| server.used("key_requests") == 50);
    node.signal("CONT");
    let mut counts = requests.map(|request| Response::read(request).json()["value"].as_u64());
    counts.sort();
    assert!(counts.into_iter().flatten().eq(1..=50), "{counts:?}");
    assert!(
        node.info("rdb_changes_since_last_save")
            .parse::<u32>()
            .unwrap()
            <= 3
    );
}

#[test]
#[ignore = "nightly: needs other servers"]
fn one_key_takes_only_its_share_of_the_requests_and_operations() {
    let node = Node::start(&[]);
    let server = TestServer::with(1, |config| {
        config.backend = Some(super::volatile(node.url()));
        config.connections_max = 160;
    });
    node.signal("STOP");
    let _requests = [(); 120].map(|()| begin(&server, "GET /v1/keys/busy", ""));
    server.wait_for(|| server.used("key_requests") == 120);
    assert_eq!(server.used("key_operations"), 96);
    server.get("busy").assert_refused(503, "overloaded");
    let other = begin(&server, "GET /v1/keys/other", "");
    node.signal("CONT");
    Response::read(other).assert(404);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn an_idle_watch_fetches_no_values() {
    const BYTES: usize = 1_000_000;
    let node = Node::start(&[]);
    let server = gateway(node.url());
    let sent = || {
        node.info("total_net_output_bytes")
            .parse::<usize>()
            .unwrap()
    };
    let watched = [("plain", &[][..]), ("typed", &["content-type: a/b"])].map(|(key, headers)| {
        let written = server.send(&format!("PUT /v1/keys/{key}"), headers, vec![1; BYTES]);
        json!({"key": key, "after": written.header("etag")})
    });
    let watch = |wait_ms: u32| {
        let request = json!({"keys": watched, "wait_ms": wait_ms});
        server.post("/v1/watch", &request).assert(200).json()["changes"].take()
    };
    for wait_ms in [0, 1, 800] {
        assert_eq!(watch(wait_ms), json!([]));
    }
    assert!(sent() < BYTES, "{}", sent());
    node.run(("SETRANGE", "plain", BYTES - 1, "x"));
    assert_eq!(watch(55_000)[0]["index"], 0);
}
