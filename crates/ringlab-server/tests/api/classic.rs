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
