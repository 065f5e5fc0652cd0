//! The `/client` and `/coordinator` routes.

use crate::harness::TestServer;

const JSON: &[&str] = &["content-type: application/json"];

#[test]
fn removing_and_adding_nodes_loses_no_key() {
    let server = TestServer::new(3);
    server
        .send("POST /client/put/key1", JSON, r#"{"value":"test"}"#)
        .assert(201);
    server.call("DELETE /coordinator/9").assert(500);
    server.call("DELETE /coordinator/1").assert(200);
    server.call("DELETE /coordinator/1").assert(200);
    assert_eq!(
        server.call("GET /client/get/key1").assert(200).text(),
        "test"
    );
    server.wait_until_settled();
    server.call("POST /coordinator/node").assert(201);
    server.wait_until_settled();
    assert_eq!(server.nodes("id"), [2, 3, 4]);
    assert_eq!(server.nodes("keys"), [1, 1, 1]);
}

#[test]
fn a_read_that_shows_one_sibling_has_no_etag() {
    let server = TestServer::new(3);
    let absent = server.get("cart").assert(404).context();
    let put = |value| server.send("PUT /v1/keys/cart", &[&absent], value);
    let etag = |target| {
        let response = server.call(target).assert(200);
        response
            .header("etag")
            .map(|tag| format!("if-match: {tag}"))
    };
    put("tea").assert(204);
    let only_tea = etag("GET /client/get/cart").unwrap();
    put("jam").assert(204);
    for target in ["GET /client/get/cart", "GET /coordinator/cart"] {
        assert_eq!(etag(target), None, "{target}");
    }
    let write = |condition| server.send("POST /client/put/cart", &[condition], "value=both");
    write(&only_tea).assert(412);

    let both = server.get("cart").assert(300);
    let both = format!("if-match: {}", both.header("etag").unwrap());
    write(&both).assert(201);
    let merged = etag("GET /coordinator/cart").unwrap();
    write(&merged).assert(201);
}
