//! Deadlines, which Valkey's own expiry enforces.

use ringlab_testkit::Node;
use serde_json::{Value, json};

use super::{gateway, put_if};
use crate::harness::statuses;

/// An expiry time far in the future: 2100-01-01 UTC, in milliseconds since the Unix epoch.
const DEADLINE: u64 = 4_102_444_800_000;

#[test]
#[ignore = "needs other servers"]
fn a_put_sets_or_clears_the_expiry() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    server.put("a?ttl=3600", "tea").assert(204);
    put_if(&server, "b?ttl=3600", "if-none-match: *", "tea").assert(204);
    assert_eq!(node.query::<String>(("GET", "a")), "tea");
    for key in ["a", "b"] {
        assert!((3000..=3600).contains(&node.query::<i64>(("TTL", key))));
        let expected = node.query(("PEXPIRETIME", key));
        assert_eq!(server.get(key).expires_at(), Some(expected));
    }

    server.put("a", "jam").assert(204);
    put_if(&server, "b", "if-match: *", "jam").assert(204);
    for key in ["a", "b"] {
        assert_eq!(node.query::<i64>(("TTL", key)), -1);
        assert_eq!(server.get(key).expires_at(), None);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_backup_keeps_the_deadline_that_any_client_set() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    node.run(("SET", "a", "tea", "PXAT", DEADLINE));
    let backup = server.call("GET /v1/admin/export").assert(200).text();
    let record: Value = backup.lines().nth(1).unwrap().parse().unwrap();
    assert_eq!(record["siblings"][0]["expires_at_ms"], DEADLINE);

    node.run("FLUSHALL");
    server
        .send("POST /v1/admin/import", &[], backup)
        .assert(200);
    assert_eq!(node.query::<u64>(("PEXPIRETIME", "a")), DEADLINE);
}

#[test]
#[ignore = "needs other servers"]
fn an_etag_matches_whatever_deadline_another_client_set() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    for deadline in [DEADLINE, (1 << 62) + 12_345] {
        node.run(("SET", "a", "tea", "PXAT", deadline));
        put_if(&server, "a", &server.get("a").if_match(), "jam").assert(204);
    }
}

#[test]
#[ignore = "needs other servers"]
fn an_etag_matches_until_the_deadline_has_moved_by_a_second() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    for (shift, status) in [(999, 204), (1000, 412)] {
        node.run(("SET", "a", "tea", "PXAT", DEADLINE));
        let condition = server.get("a").if_match();
        node.run(("PEXPIREAT", "a", DEADLINE + shift));
        put_if(&server, "a", &condition, "jam").assert(status);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_put_that_repeats_the_deadline_of_its_read_cannot_undo_a_touch() {
    for node in [Node::start(&[]), Node::start_oldest(&[])] {
        let server = gateway(node.url());
        let update = |read: &Value| {
            let deadline = &read["siblings"][0]["expires_at_ms"];
            statuses(&server.batch([json!({
                "op": "put", "key": "a", "value": "", "if_match": read["etag"], "expires_at_ms": deadline,
            })]))
        };
        let get = || server.batch([json!({"op": "get", "key": "a"})]).remove(0);
        for (before, after) in [
            (Some(DEADLINE), DEADLINE + 1),
            (Some(DEADLINE), DEADLINE - 1),
            (Some(DEADLINE), DEADLINE + 3_600_000),
            (None, DEADLINE),
        ] {
            node.run(("SET", "a", "tea", before.map(|at| ("PXAT", at))));
            let read = get();
            node.run(("PEXPIREAT", "a", after));
            assert_eq!(update(&read), [412], "{before:?}, {after}");
            assert_eq!(update(&get()), [204]);
            assert_eq!(server.get("a").expires_at(), Some(after));
        }
    }
}

#[test]
#[ignore = "needs other servers"]
fn the_oldest_redis_gives_every_request_the_same_deadline() {
    let node = Node::start_oldest(&[]);
    let server = gateway(node.url());
    for rule in ["+@all", "-multi", "-@scripting"] {
        node.run(("ACL", "SETUSER", "default", rule));
        let written = server.put("a?ttl=3600", "tea").assert(204).if_match();
        for _ in 0..100 {
            assert_eq!(server.get("a").assert(200).if_match(), written, "{rule}");
        }
    }
}
