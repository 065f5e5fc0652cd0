//! Ordered listing on Ringlab's own backend.

use serde_json::json;

use crate::harness::{TestServer, read_files, replace_files};

#[test]
fn a_listing_by_prefix_alone_is_in_order() {
    let server = TestServer::new(5);
    server.fill(10, "");
    assert_eq!(server.list_in_order("prefix=k", 3), server.list("k", 10));
}

#[test]
fn a_stale_replica_neither_adds_nor_hides_a_key() {
    let mut server = TestServer::new(3);
    server.put("deleted?w=3", "").assert(204);
    server.put("kept?w=3", "").assert(204);
    server.stop();
    let stale = read_files(&server.node(1));
    server.restart_without(&[1]);
    server.call("DELETE /v1/keys/deleted").assert(204);
    server.put("new", "").assert(204);
    server.stop();
    std::fs::remove_file(server.node(1)).unwrap();
    replace_files(&server.node(1), &stale);
    server.restart_without(&[2]);
    let list = || server.call("GET /v1/keys?ordered");
    server.wait_for(|| list().status == 200);
    assert_eq!(list().json()["keys"], json!(["kept", "new"]));
}

#[test]
fn a_page_of_large_values_ends_early_and_the_listing_continues() {
    let server = TestServer::new(1);
    let keys: Vec<_> = (10..30).map(|n| n.to_string()).collect();
    for key in &keys {
        server.put(key, vec![0; 1 << 20]).assert(204);
    }
    let page = server.call("GET /v1/keys?values").assert(200);
    assert!(page.body.len() <= 16 << 20);
    assert_eq!(server.list_in_order("values", 100), keys);
}
