//! Siblings and quorums on Ringlab's own backend.

use serde_json::json;

use crate::harness::TestServer;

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
    // A value with a low `w` must reach a quorum before it is replaced.
    server
        .send("PUT /v1/keys/a", &[&context], "z")
        .assert_refused(503, "quorum_unreachable");
    assert_eq!(server.get("a?r=1").assert(200).text(), "x");

    let context = server.get("b?r=1").assert(404).context();
    let write = server.send("PUT /v1/keys/b", &[&context], "z").assert(503);
    assert_eq!(write.json()["error"]["may_be_stored"], true);
}

#[test]
fn rejects_invalid_contexts_and_quorums() {
    let server = TestServer::new(3);
    for context in [&server.get("b").context(), "ringlab-context: !"] {
        server
            .send("PUT /v1/keys/a", &[context], "x")
            .assert_refused(400, "bad_request");
    }
    for target in ["PUT /v1/keys/a?w=4", "GET /v1/keys?r=4"] {
        server.call(target).assert_refused(400, "bad_request");
    }
    server.get("a").assert(404);
}
