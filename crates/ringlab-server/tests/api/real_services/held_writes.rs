//! Writes that the gateway cannot send yet keep their order, and end with their clients.

use std::net::{Shutdown, TcpStream};
use std::thread::sleep;
use std::time::Duration;

use ringlab_server::valkey::REQUEST_TIME_MAX;
use ringlab_testkit::{DURABLE, Node};
use serde_json::{Value, json};

use super::{allow_replicas, begin, durable_shard, gateway, strict_gateway};
use crate::client::Response;
use crate::harness::TestServer;

/// Puts the numbers up to 20 under one key, each once the gateway has the one before.
fn begin_puts(server: &TestServer) -> Vec<TcpStream> {
    let put = |number: usize| {
        let request = begin(server, "PUT /v1/keys/a", &number.to_string());
        server.wait_for(|| server.used("key_writes") == number);
        request
    };
    (1..=20).map(put).collect()
}

#[track_caller]
fn assert_last_put_wins(server: &TestServer, puts: Vec<TcpStream>) {
    for put in puts {
        Response::read(put).assert(204);
    }
    assert_eq!(server.get("a").text(), "20");
}

#[test]
#[ignore = "needs other servers"]
fn writes_that_wait_for_a_replica_go_in_order_unless_their_client_has_gone() {
    let [primary, stopped, _other] = durable_shard();
    let server = strict_gateway(&primary);
    server.put("kept", "tea").assert(204);
    let address = stopped.address();
    drop(stopped);
    server.wait_for(|| server.call("GET /readyz").status == 503);

    let batch = json!({"operations": [{"op": "put", "key": "batched", "value": ""}]});
    let abandoned = [
        ("PUT /v1/keys/put", "jam"),
        ("DELETE /v1/keys/kept", ""),
        ("POST /v1/increment", r#"{"key":"count"}"#),
        ("POST /v1/touch", r#"{"key":"kept","ttl":600}"#),
        ("POST /v1/batch", &batch.to_string()),
    ]
    .map(|(target, body)| begin(&server, target, body));
    sleep(Duration::from_millis(200));
    drop(abandoned);
    let puts = begin_puts(&server);
    assert_eq!(server.get("kept").assert(200).text(), "tea");

    assert_last_put_wins(&server, puts);
    assert_eq!(server.list("", 10), ["a", "kept"]);
    assert_eq!(server.get("kept").expires_at(), None);
    let warnings = server.status()["warnings"].to_string();
    assert!(
        warnings.contains(&format!("replica {address}")),
        "{warnings}"
    );
    server.call("GET /readyz").assert(200);
}

#[test]
#[ignore = "needs other servers"]
fn writes_that_valkey_refuses_for_a_while_go_in_order() {
    let [primary, _first, _second] = durable_shard();
    let server = strict_gateway(&primary);
    allow_replicas(&primary, false);
    let puts = begin_puts(&server);
    allow_replicas(&primary, true);
    assert_last_put_wins(&server, puts);
}

#[test]
#[ignore = "needs other servers"]
fn writes_that_wait_for_a_restart_go_in_order() {
    let mut node = Node::start(&DURABLE);
    let server = strict_gateway(&node);
    node.signal("KILL");
    server.wait_for(|| server.call("GET /readyz").status == 503);
    let puts = begin_puts(&server);
    node.restart();
    assert_last_put_wins(&server, puts);
}

#[test]
#[ignore = "needs other servers"]
fn a_client_that_closes_its_side_with_the_request_gets_its_answer() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    node.run(("CLIENT", "PAUSE", 100, "WRITE"));
    let put = begin(&server, "PUT /v1/keys/a", "tea");
    put.shutdown(Shutdown::Write).unwrap();
    Response::read(put).assert(204);
}

#[test]
fn the_default_limits_outlast_a_gateways_request() {
    let config = ringlab_server::Config::default();
    // A batch goes on starting operations for as long as the client timeout.
    assert!(config.client_timeout > REQUEST_TIME_MAX);
    assert!(config.shutdown_timeout > REQUEST_TIME_MAX);
    // The clients' tests hold their timeouts against this.
    let cases: Value = serde_json::from_str(ringlab_contract::CASES).unwrap();
    let longest_wait = cases["limits"]["longest_wait_ms"].as_u64().unwrap();
    assert_eq!(Duration::from_millis(longest_wait), REQUEST_TIME_MAX);
}
