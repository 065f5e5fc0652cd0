//! `/v1/keys`.

use std::thread;

use serde_json::json;

use crate::harness::TestServer;

#[test]
fn stores_any_bytes_under_any_key() {
    let server = TestServer::new(3);
    let keys = ["%00%FF%25", "%2B%20", "a//b/"];
    for (key, value) in keys.into_iter().zip([&b""[..], b"\xF5RL\x09", b"\0\xFF"]) {
        server.get(key).assert_refused(404, "not_found");
        server.put(key, "old").assert(204);
        server.put(key, value).assert(204);
        assert_eq!(server.get(key).assert(200).body, value);
    }
    assert_eq!(server.list("", 10), keys);
    assert_eq!(server.list("%00%FF", 10), [keys[0]]);
    server.call("DELETE /v1/keys/a%2F%2Fb%2F").assert(204);
    server.get("a//b/").assert(404);
}

#[test]
fn keeps_the_content_type_but_prevents_rendering() {
    let server = TestServer::new(1);
    server
        .send("PUT /v1/keys/page", &["content-type: text/html"], "<p>")
        .assert(204);
    let head = server.call("HEAD /v1/keys/page").assert(200);
    assert_eq!(head.text(), "");
    assert_eq!(head.header("content-length"), Some("3"));
    assert_eq!(head.header("content-type"), Some("text/html"));
    assert_eq!(head.header("content-disposition"), Some("attachment"));
    assert_eq!(head.header("x-content-type-options"), Some("nosniff"));
    let classic = server.call("GET /client/get/page");
    assert_eq!(
        classic.header("content-type"),
        Some("text/plain; charset=utf-8")
    );
}

#[test]
fn concurrent_writes_are_siblings_until_resolved() {
    let server = TestServer::new(3);
    server.set(&json!({"siblings-max": 2})).assert(200);
    let put = |context: &str, value| server.send("PUT /v1/keys/cart", &[context], value);
    let absent = server.get("cart").assert(404).context();
    put(&absent, "tea").assert(204);
    assert_eq!(
        put(&absent, "jam").assert(204).header("ringlab-context"),
        None
    );
    put(&absent, "ham").assert_refused(409, "too_many_siblings");

    let both = server.get("cart").assert(300);
    let siblings = &both.json()["siblings"];
    assert_eq!(
        [&siblings[0]["value"], &siblings[1]["value"]],
        ["dGVh", "amFt"]
    );
    let merged = put(&both.context(), "tea, jam").assert(204);
    put(&merged.context(), "paid").assert(204);
    server
        .send("DELETE /v1/keys/cart", &[&both.context()], "")
        .assert(204);
    assert_eq!(server.get("cart").assert(200).text(), "paid");
}

#[test]
fn racing_writes_without_a_context_leave_one_value() {
    let server = &TestServer::new(3);
    thread::scope(|scope| {
        for writer in 0..16 {
            scope.spawn(move || server.put("hot", [writer]).assert(204));
        }
    });
    server.get("hot").assert(200);
}

#[test]
fn rejects_invalid_requests_without_writing() {
    let server = TestServer::new(3);
    for key in [
        "",
        "a?w=0",
        "a?w=4",
        "a?r=x",
        "a?w=1&w=2",
        "a?ttl=1",
        "a%",
        "a%zz",
    ] {
        server.put(key, "x").assert_refused(400, "bad_request");
    }
    let foreign = server.get("b").context();
    let long_type = format!("content-type: {}", "x".repeat(256));
    for header in [
        &foreign,
        &long_type,
        "ringlab-context: !",
        "content-type: é",
        "if-match: *",
    ] {
        server
            .send("PUT /v1/keys/a", &[header], "x")
            .assert_refused(400, "bad_request");
    }
    for query in ["limit=0", "cursor=x", "r=4"] {
        server
            .call(&format!("GET /v1/keys?{query}"))
            .assert_refused(400, "bad_request");
    }
    let post = server.call("POST /v1/keys/a");
    assert!(post.header("allow").unwrap().contains("PUT"));
    post.assert_refused(405, "method_not_allowed");
    assert!(server.list("", 10).is_empty());
}

#[test]
fn lists_each_live_key_once() {
    let server = TestServer::new(5);
    // Each node holds several slices.
    server.fill(120, &"x".repeat(8000));
    server.call("DELETE /v1/keys/k11").assert(204);
    let mut expected: Vec<_> = (0..120)
        .filter(|&n| n != 11)
        .map(|n| format!("k{n}"))
        .collect();
    expected.sort();
    assert_eq!(server.list("", 1000), expected);
    assert_eq!(server.list("", 17), expected);
    expected.retain(|key| key.starts_with("k11"));
    assert_eq!(server.list("k11", 3), expected);
}

#[test]
fn a_missed_quorum_says_whether_the_write_may_be_stored() {
    let mut server = TestServer::new(3);
    server.restart_without(&[2, 3]);
    server.put("a?r=1&w=1", "x").assert(204);
    let context = server.get("a?r=1").assert(200).context();
    server.call("GET /readyz").assert(503);
    server.call("GET /v1/keys").assert(503);
    assert_eq!(server.call("GET /v1/keys?r=1").json()["keys"], json!(["a"]));

    let message = server
        .put("a", "y")
        .assert_refused(503, "quorum_unreachable");
    assert!(message.contains("node 2 is down"), "{message}");
    let write = server.send("PUT /v1/keys/a", &[&context], "z").assert(503);
    assert_eq!(write.json()["error"]["may_be_stored"], true);
}
