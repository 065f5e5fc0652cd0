//! The `/client` and `/coordinator` routes.

use crate::harness::TestServer;

const JSON: &[&str] = &["content-type: application/json"];

#[test]
fn values_overwrite_and_keep_their_text() {
    let server = TestServer::new(3);
    for (json, text, content_type) in [
        (r#""1.50""#, "1.50", "text/plain"),
        (r#""""#, "", "text/plain"),
        ("1.50", "1.50", "text/plain"),
        (r#"{"b":1,"a":2}"#, r#"{"b":1,"a":2}"#, "application/json"),
    ] {
        server
            .send(
                "POST /client/put/a%2Fb",
                JSON,
                format!(r#"{{"value": {json}}}"#),
            )
            .assert(201);
        let read = server.call("GET /client/get/a%2Fb").assert(200);
        assert_eq!(read.text(), text);
        assert!(
            read.header("content-type")
                .unwrap()
                .starts_with(content_type)
        );
    }
    server
        .send("POST /coordinator/form", &[], "x=1&value=a+b%21")
        .assert(201);
    assert_eq!(server.call("GET /coordinator/form").text(), "a b!");
}

#[test]
fn answers_with_the_original_status_codes() {
    let server = TestServer::new(1);
    assert_eq!(server.call("GET /").assert(200).text(), "Hello World!");
    for target in ["GET /client/get/a", "PUT /client/put/a", "GET /other"] {
        let body = server.call(target).assert(404).text();
        assert_eq!(body, r#"{"statusCode":404,"message":"Not Found"}"#);
    }
    assert_eq!(server.call("GET /coordinator/node").assert(200).text(), "");
    server.send("POST /client/put/a", JSON, "{").assert(400);
    server.send("POST /client/put/a", JSON, "{}").assert(400);
    server
        .send("POST /client/put/a", JSON, " ".repeat(103_000))
        .assert(413);
    server.call("DELETE /coordinator/9").assert(500);
}

#[test]
fn removing_and_adding_nodes_loses_no_key() {
    let server = TestServer::new(3);
    server
        .send("POST /client/put/key1", JSON, r#"{"value":"test"}"#)
        .assert(201);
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
