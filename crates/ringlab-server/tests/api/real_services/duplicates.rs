//! A browser's write that reaches two gateways takes effect once.

use ringlab_testkit::Node;

use super::acl::create_documented_user;
use super::gateway;
use crate::client::Response;
use crate::harness::TestServer;

fn send(server: &TestServer, id: u32, target: &str, body: &str) -> Response {
    let id = format!("ringlab-request-id: {id}");
    server.send(target, &[&id, "sec-fetch-site: same-origin"], body)
}

#[test]
#[ignore = "needs other servers"]
fn a_second_gateway_refuses_the_copy_and_no_listing_shows_how() {
    let node = Node::start(&[]);
    let url = create_documented_user(&node);
    let [first, second] = [(); 2].map(|()| gateway(url.clone()));
    let batch = r#"{"operations":[{"op":"put","key":"b","value":"","if_none_match":"*"}]}"#;
    let writes = [
        ("POST /v1/increment", r#"{"key":"count"}"#),
        ("PUT /v1/keys/a", "tea"),
        ("POST /v1/batch", batch),
    ];
    for (id, (target, body)) in (0..).zip(writes) {
        assert!(send(&first, id, target, body).status < 300);
        let copy = send(&second, id, target, body).assert(409);
        assert_eq!(copy.json()["error"]["may_be_stored"], true);
    }
    assert_eq!(second.get("count").text(), "1");

    let claims: Vec<String> = node.query(("KEYS", "ringlab-*"));
    assert_eq!(claims.len(), 3);
    assert!(node.query::<i64>(("TTL", &claims[0])) > 0);
    assert_eq!(first.list("", 10), ["a", "b", "count"]);
    for target in ["GET /v1/admin/export", "GET /v1/keys?ordered=true"] {
        let text = first.call(target).assert(200).text();
        assert!(!text.contains("ringlab-probe"), "{text}");
    }
}

#[test]
#[ignore = "needs other servers"]
fn other_clients_create_no_key_and_a_full_valkey_still_takes_deletes() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    let put = server.send("PUT /v1/keys/a", &["ringlab-request-id: 1"], "tea");
    put.assert(204);
    assert_eq!(node.query::<u32>("DBSIZE"), 1);
    node.run(("CONFIG", "SET", "maxmemory", 1));
    send(&server, 2, "DELETE /v1/keys/a", "").assert(204);
}
