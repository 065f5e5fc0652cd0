//! Batches with siblings, failed quorums and more data than fits.

use serde_json::{Value, json};

use crate::harness::{TestServer, statuses};

const MIB: usize = 1 << 20;

#[test]
fn contexts_create_and_resolve_siblings() {
    let server = TestServer::new(3);
    let get = json!({"op": "get", "key": "a"});
    let put = |read: &Value, value| json!({"op": "put", "key": "a", "value": value, "context": read["context"]});
    let absent = &server.batch(json!([get]))[0];
    let results = server.batch(json!([put(absent, "dGVh"), put(absent, "amFt"), get]));
    assert_eq!(statuses(&results), [204, 204, 300]);
    assert_eq!(results[1], json!({"status": 204}));
    assert_eq!(results[2]["siblings"], server.get("a").json()["siblings"]);
    let results = server.batch(json!([put(&results[2], ""), get]));
    assert_eq!(statuses(&results), [204, 200]);
}

#[test]
fn each_failed_write_says_whether_it_may_be_stored() {
    let mut server = TestServer::new(3);
    server.restart_without(&[2, 3]);
    let read = server.get("a?r=1").assert(404);
    let operations = json!([
        {"op": "put", "key": "a", "value": "", "context": read.header("ringlab-context")},
        {"op": "put", "key": "b", "value": ""},
    ]);
    let body = json!({ "operations": operations }).to_string();
    let results = server.batch(operations);
    assert_eq!(statuses(&results), [503, 503]);
    assert_eq!(results[0]["error"]["may_be_stored"], true);
    assert_eq!(results[1]["error"]["may_be_stored"], false);
    let lowered = server.send("POST /v1/batch?r=1&w=1", &[], body).json();
    assert_eq!(lowered["results"][1]["status"], 204);
}

#[test]
fn a_batch_larger_than_the_buffer_runs_alone() {
    let server = TestServer::with(1, |config| config.buffer_bytes_max = MIB);
    let put = json!({"op": "put", "key": "a", "value": "A".repeat(MIB)});
    let results = server.batch(json!([put, put, {"op": "get", "key": "a"}]));
    assert_eq!(statuses(&results), [204, 204, 200]);
}
