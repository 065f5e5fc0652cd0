//! `POST /v1/watch`.

use serde_json::{Value, json};

use super::Case;
use crate::client::Response;
use crate::harness::TestServer;

pub(super) const CASES: &[Case] = &[
    reports_only_the_keys_that_have_changed,
    a_write_a_delete_and_expiry_each_end_the_wait,
    rejects_watches_beyond_the_limits,
];

fn changes(response: Response) -> Vec<Value> {
    serde_json::from_value(response.assert(200).json()["changes"].take()).unwrap()
}

fn reports_only_the_keys_that_have_changed(server: &TestServer) {
    let watch = |keys| changes(server.post("/v1/watch", &json!({"keys": keys, "wait_ms": 50})));
    let written = server.put("a", "tea").assert(204);
    let etag = written.header("etag");
    let current = watch(json!([{"key": "a"}, {"key": "b"}]));
    assert_eq!(current[0]["etag"].as_str(), etag);
    assert_eq!(current[0]["siblings"][0]["value"], "dGVh");
    assert_eq!(current[1]["status"], 404);

    let seen = json!([{"key": "a", "after": etag}, {"key": "b", "after": "none"}]);
    assert!(watch(seen.clone()).is_empty());
    server.put("b", "jam").assert(204);
    let changed = watch(seen);
    assert_eq!((changed.len(), &changed[0]["index"]), (1, &json!(1)));
}

fn a_write_a_delete_and_expiry_each_end_the_wait(server: &TestServer) {
    let status_after = |etag: &str, change: &dyn Fn() -> Response| {
        let watch = server.open_watch("a", etag);
        change().assert(204);
        changes(Response::read(watch))[0]["status"].take()
    };
    assert_eq!(status_after("none", &|| server.put("a", "1")), 200);
    let read = server.get("a");
    let delete = || server.call("DELETE /v1/keys/a");
    assert_eq!(status_after(read.header("etag").unwrap(), &delete), 404);

    let brief = server.put("a?ttl=1", "2").assert(204);
    let watch = server.open_watch("a", brief.header("etag").unwrap());
    assert_eq!(changes(Response::read(watch))[0]["status"], 404);
}

fn rejects_watches_beyond_the_limits(server: &TestServer) {
    let key = json!({"key": "a"});
    for (request, status, code) in [
        (
            json!({"keys": [key], "wait_ms": 55_001}),
            400,
            "bad_request",
        ),
        (json!({"keys": [{"key": ""}]}), 400, "bad_request"),
        (json!({"keys": vec![key; 1001]}), 413, "too_large"),
    ] {
        server
            .post("/v1/watch", &request)
            .assert_refused(status, code);
    }
}
