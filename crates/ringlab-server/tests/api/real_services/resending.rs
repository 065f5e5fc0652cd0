//! A write is never acknowledged while an earlier attempt at it can still arrive.

use std::sync::atomic::Ordering::SeqCst;
use std::thread;
use std::time::Duration;

use ringlab_server::Database;
use ringlab_testkit::{DURABLE, Node, wait_until};
use serde_json::json;
use tokio::runtime::Runtime;

use super::acl::{assert_nothing_denied, create_documented_user};
use super::relay::{Hold, Relay};
use super::{begin, gateway, primary_and_replica, put_if};
use crate::client::Response;

/// The value "late", as a record of a backup and as a batch.
const RECORD: &str = r#"{"key":"a","siblings":[{"value":"bGF0ZQ=="}]}"#;
const BATCH: &str = r#"{"operations":[{"op":"put","key":"a","value":"bGF0ZQ=="}]}"#;

/// Checks that the held write has not been sent again, and that it does take effect when it arrives.
#[track_caller]
fn deliver_late(relay: &Relay, node: &Node, old: Option<&str>) {
    let value = || node.query::<Option<Vec<u8>>>(("GET", "a"));
    let old = old.map(Vec::from);
    assert_eq!(value(), old);
    relay.deliver();
    wait_until("the write arrives", || value() != old);
}

#[test]
#[ignore = "needs other servers"]
fn a_write_that_a_proxy_holds_is_not_sent_again() {
    let (node, _replica) = primary_and_replica();
    let (relay, server) = Relay::start(&node);
    // Without scripts, the value also appears in an `EVAL` that is refused.
    for (rule, put) in [("+@scripting", "EVAL"), ("-@scripting", "\nSET\r")] {
        node.run(("ACL", "SETUSER", "default", rule));
        for (target, body, command) in [
            ("PUT /v1/keys/a?w=1", "late", put),
            ("PUT /v1/keys/a", "late", put),
            ("DELETE /v1/keys/a?w=1", "", "UNLINK"),
            ("DELETE /v1/keys/a", "", "UNLINK"),
            ("POST /v1/batch", BATCH, put),
            ("POST /v1/admin/import", RECORD, put),
        ] {
            server.put("a", "old").assert(204);
            relay.hold_next(command, Hold::Closed);
            let response = server.send(target, &[], body);
            let is_uncertain = response.text().contains(r#""may_be_stored":true"#);
            assert!(is_uncertain, "{target}, {rule}: {response:?}");
            deliver_late(&relay, &node, Some("old"));
        }
    }
}

#[test]
#[ignore = "needs other servers"]
fn only_valkeys_own_refusals_mean_that_a_write_has_not_run() {
    let node = Node::start(&[]);
    let (relay, server) = Relay::start(&node);
    let writes = [
        ("PUT /v1/keys/a", "late", "EVAL"),
        ("DELETE /v1/keys/a", "", "UNLINK"),
        ("POST /v1/increment", r#"{"key":"a"}"#, "EVAL"),
        ("POST /v1/touch", r#"{"key":"a","ttl":60}"#, "EVAL"),
        ("POST /v1/batch", BATCH, "EVAL"),
        ("POST /v1/admin/import", RECORD, "EVAL"),
    ];
    for (target, body, command) in writes {
        for error in [
            "ERR Connection timed out",
            "upstream failure",
            "ERR no reply from the backend [192.0.2.1:6379]",
            "ERR command timed out [EVALSHA]",
            "UNBLOCKED by the proxy",
        ] {
            server.put("a", "1").assert(204);
            relay.hold_next(command, Hold::Error(error));
            let text = server.send(target, &[], body).text();
            assert!(text.contains(r#""may_be_stored":true"#), "{target}: {text}");
            assert!(text.contains(r#""code":"unavailable""#), "{target}: {text}");
            let state: (String, i64) = (node.query(("GET", "a")), node.query(("TTL", "a")));
            assert_eq!(
                state,
                ("1".into(), -1),
                "{target} was repeated after {error}"
            );
        }
    }

    relay.hold_next("EVAL", Hold::Error("LOADING Valkey is loading the dataset"));
    server.put("a", "2").assert(204);
    relay.hold_next("EVAL", Hold::Error("BUSY Valkey is busy running a script."));
    server.put("a", "3").assert_refused(503, "unavailable");
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_write_that_is_refused_until_its_deadline_has_stored_nothing() {
    let (_primary, replica) = primary_and_replica();
    // With these delays, most of the deadlines fall between an attempt and its refusal.
    let writes = [
        ("PUT /v1/keys/a?w=1", "tea", 700),
        ("PUT /v1/keys/a?w=2", "tea", 800),
        ("DELETE /v1/keys/a", "", 900),
        ("POST /v1/increment", r#"{"key":"a"}"#, 1000),
    ];
    let requests = writes.map(|(target, body, delay)| {
        let (relay, server) = Relay::start(&replica);
        relay.refusal_delay.store(delay, SeqCst);
        (begin(&server, target, body), server)
    });
    for (request, _server) in requests {
        let response = Response::read(request);
        assert!(matches!(response.status, 503 | 504), "{response:?}");
        assert_eq!(response.json()["error"]["may_be_stored"], false);
    }
}

#[test]
#[ignore = "needs other servers"]
fn an_import_of_missing_keys_does_not_repeat_a_held_write() {
    let node = Node::start(&[]);
    let (relay, server) = Relay::start(&node);
    server.put("other", "tea").assert(204);
    relay.hold_next("EVAL", Hold::Closed);
    let response = server.send("POST /v1/admin/import?missing_only=true", &[], RECORD);
    assert_eq!(response.assert(503).json()["error"]["may_be_stored"], true);
    deliver_late(&relay, &node, None);
}

#[test]
#[ignore = "needs other servers"]
fn a_database_does_not_repeat_a_write_on_a_silent_connection() {
    let node = Node::start(&DURABLE);
    let (relay, url) = Relay::listen(&node);
    Runtime::new().unwrap().block_on(async {
        let db = Database::connect(url).await.unwrap();
        db.put("a", "old").await.unwrap();
        relay.hold_next("EVAL", Hold::Silent);
        assert!(db.put("a", "late").await.unwrap_err().may_be_stored());
        db.put("other", "tea").await.unwrap();
    });
    deliver_late(&relay, &node, Some("old"));
}

#[test]
#[ignore = "needs other servers"]
fn no_write_fails_because_its_idle_connection_was_closed() {
    let (node, _replica) = primary_and_replica();
    let server = gateway(create_documented_user(&node));
    let close_connections = || {
        node.run(("CLIENT", "KILL", "USER", "gateway"));
        // A write that races with the close may fail.
        thread::sleep(Duration::from_millis(300));
    };
    for key in ["a?w=1", "a"] {
        server.put(key, "1").assert(204);
        close_connections();
        server.put(key, "2").assert(204);
    }
    server.put("a", "3").assert(204);
    close_connections();
    let counted = server.post("/v1/increment", &json!({"key": "a"}));
    assert_eq!(counted.assert(200).json()["value"], 4);
    assert_nothing_denied(&node);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_write_whose_wait_is_interrupted_is_repeated_with_a_new_etag() {
    let (primary, replica) = primary_and_replica();
    let server = gateway(primary.url());
    put_if(&server, "a", "if-none-match: *", "old").assert(204);
    replica.signal("STOP");
    let put = begin(&server, "PUT /v1/keys/a?w=2", "tea");
    server.wait_for(|| primary.info("blocked_clients") == "1");
    let first = server.get("a");
    let clients: String = primary.query(("CLIENT", "LIST"));
    let waiting = clients.lines().find(|line| line.contains("cmd=wait"));
    let id = waiting.unwrap().split(['=', ' ']).nth(1).unwrap();
    // This gives the same error code as a demotion.
    primary.run(("CLIENT", "UNBLOCK", id, "ERROR"));
    replica.signal("CONT");
    Response::read(put).assert(204);
    put_if(&server, "a", &first.if_match(), "jam").assert(412);
}
