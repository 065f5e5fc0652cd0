//! `POST /v1/increment` and `POST /v1/touch`.

use std::collections::BTreeSet;
use std::thread;

use serde_json::{Value, json};

use super::Case;
use crate::harness::TestServer;

/// The largest integer that every JSON parser reads exactly.
const COUNT_MAX: i64 = (1 << 53) - 1;

pub(super) const CASES: &[Case] = &[
    racing_increments_each_get_another_number,
    only_a_new_counter_takes_the_ttl,
    a_refused_increment_changes_nothing,
    an_increment_reports_the_deadline_and_keeps_the_content_type,
    a_touch_moves_only_the_deadline_and_revives_nothing,
];

#[track_caller]
fn increment(server: &TestServer, request: &Value) -> i64 {
    let response = server.post("/v1/increment", request).assert(200);
    response.json()["value"].as_i64().unwrap()
}

fn racing_increments_each_get_another_number(server: &TestServer) {
    let count = || [(); 5].map(|()| increment(server, &json!({"key": "a"})));
    let numbers: BTreeSet<_> = thread::scope(|scope| {
        let threads = [(); 8].map(|()| scope.spawn(count));
        threads
            .into_iter()
            .flat_map(|thread| thread.join().unwrap())
            .collect()
    });
    assert_eq!(numbers, (1..=40).collect());
    assert_eq!(increment(server, &json!({"key": "a", "by": -42})), -2);
    assert_eq!(server.get("a").text(), "-2");
}

fn only_a_new_counter_takes_the_ttl(server: &TestServer) {
    increment(server, &json!({"key": "a", "ttl": 600}));
    let deadline = server.get("a").expires_at();
    assert!(deadline.is_some());
    increment(server, &json!({"key": "a", "ttl": 9000}));
    increment(server, &json!({"key": "a"}));
    assert_eq!(server.get("a").expires_at(), deadline);

    server.put("lasting", "7").assert(204);
    assert_eq!(increment(server, &json!({"key": "lasting", "ttl": 600})), 8);
    assert_eq!(server.get("lasting").expires_at(), None);

    server.wait_for(|| increment(server, &json!({"key": "brief", "ttl": 1})) > 1);
    server.wait_for(|| increment(server, &json!({"key": "brief", "ttl": 1})) == 1);
}

fn a_refused_increment_changes_nothing(server: &TestServer) {
    let no_integers = ["", "tea", "1.5", " 1", "1\n", "01", "+1"];
    let cases = no_integers.map(|value| (value.to_owned(), 1, "not_an_integer"));
    let overflows = [1, -1].map(|by| ((by * COUNT_MAX).to_string(), by, "overflow"));
    for (value, by, code) in cases.into_iter().chain(overflows) {
        let written = server.put("a", value).assert(204);
        let response = server.post("/v1/increment", &json!({"key": "a", "by": by}));
        response.assert_refused(409, code);
        assert_eq!(server.get("a").if_match(), written.if_match());
    }
    for request in [
        json!({"key": "b", "by": 0.5}),
        json!({"key": "b", "by": COUNT_MAX + 1}),
        json!({"key": "b", "ttl": 0}),
        json!({"key": "b", "step": 1}),
        json!({"key": ""}),
    ] {
        let response = server.post("/v1/increment", &request);
        response.assert_refused(400, "bad_request");
    }
    server.get("b").assert(404);
}

fn an_increment_reports_the_deadline_and_keeps_the_content_type(server: &TestServer) {
    let count = |key| {
        server
            .post("/v1/increment", &json!({"key": key, "ttl": 600}))
            .json()
    };
    let (first, second) = (count("a"), count("a"));
    let deadline = server.get("a").expires_at().unwrap();
    assert_eq!(first, json!({"value": 1, "expires_at_ms": deadline}));
    assert_eq!(second, json!({"value": 2, "expires_at_ms": deadline}));

    let written = server.send("PUT /v1/keys/b", super::JSON, (COUNT_MAX - 1).to_string());
    assert_eq!(count("b"), json!({"value": COUNT_MAX}));
    let read = server.get("b");
    assert_eq!(read.text(), COUNT_MAX.to_string());
    assert_eq!(read.header("content-type"), Some("application/json"));
    assert_ne!(read.if_match(), written.if_match());
}

fn a_touch_moves_only_the_deadline_and_revives_nothing(server: &TestServer) {
    let touch = |ttl: u32| server.post("/v1/touch", &json!({"key": "a", "ttl": ttl}));
    for (headers, value) in [(super::JSON, &b"{}"[..]), (&[], b""), (&[], b"\xF5RL\x03")] {
        server
            .send("PUT /v1/keys/a?ttl=600", headers, value)
            .assert(204);
        let before = server.get("a");
        let touched = touch(9000).assert(200).json();
        let after = server.get("a");
        assert!(after.expires_at() > before.expires_at());
        assert_eq!(
            touched,
            json!({"found": true, "expires_at_ms": after.expires_at()})
        );
        assert_eq!(after.header("content-type"), before.header("content-type"));
        assert_eq!(after.body, value);
    }
    touch(0).assert_refused(400, "bad_request");
    server.call("DELETE /v1/keys/a").assert(204);
    assert_eq!(touch(600).assert(200).json(), json!({"found": false}));
    server.get("a").assert(404);
}
