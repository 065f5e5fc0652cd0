//! Increments and touches, next to other clients of the same keys.

use ringlab_testkit::Node;
use serde_json::json;

use super::{gateway, put_if};

#[test]
#[ignore = "needs other servers"]
fn a_plain_number_stays_plain() {
    for node in [Node::start(&[]), Node::start_oldest(&[])] {
        let server = gateway(node.url());
        node.run(("INCRBY", "theirs", 5));
        for (key, expected) in [("theirs", 6), ("ours", 1)] {
            let request = json!({"key": key, "ttl": 600});
            assert_eq!(
                server.post("/v1/increment", &request).json()["value"],
                expected
            );
            assert_eq!(server.post("/v1/touch", &request).json()["found"], true);
            assert_eq!(node.query::<i64>(("INCR", key)), expected + 1);
            assert!((500..=600).contains(&node.query::<i64>(("TTL", key))));
        }
        node.run(("RPUSH", "queue", "job"));
        for path in ["/v1/increment", "/v1/touch"] {
            let response = server.post(path, &json!({"key": "queue", "ttl": 600}));
            response.assert_refused(409, "conflict");
        }
    }
}

#[test]
#[ignore = "needs other servers"]
fn increments_do_not_restore_an_etag_that_has_been_used() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    let mut used = server.put("a", "5").if_match();
    for _ in 0..2 {
        let next = put_if(&server, "a", &used, "5").assert(204).if_match();
        for by in [1, -1] {
            server
                .post("/v1/increment", &json!({"key": "a", "by": by}))
                .assert(200);
        }
        for stale in [&used, &next] {
            put_if(&server, "a", stale, "9").assert(412);
        }
        used = server.get("a").if_match();
    }
}

#[test]
#[ignore = "needs other servers"]
fn counts_beside_the_script_of_83ff498e() {
    // Release 0.2.0 increments with a read and a conditional write through this script.
    let script = std::fs::read(ringlab_testkit::fixture("83ff498e", "write.lua")).unwrap();
    let node = Node::start(&[]);
    let server = gateway(node.url());
    let increment = || server.post("/v1/increment", &json!({"key": "a"})).json()["value"].take();
    let etag = || server.get("a").header("etag").unwrap().replace('"', "");
    let put_as_released = |etag: &str, count: u32| -> u8 {
        let arguments = ("matches", format!("{count:016x}"), count, "", 0, etag);
        node.query(("EVAL", &script, 1, "a", arguments))
    };
    assert_eq!(increment(), 1);
    for count in [2, 5] {
        let stale = etag();
        assert_eq!(increment(), count);
        assert_eq!(put_as_released(&stale, count), 0);
        assert_ne!(put_as_released(&etag(), count + 1), 0);
        assert_eq!(increment(), count + 2);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_touch_leaves_the_value_alone_and_works_on_a_full_server() {
    for node in [Node::start(&[]), Node::start_oldest(&[])] {
        let server = gateway(node.url());
        let touch = |ttl: i64| {
            let before = server.get("a").if_match();
            let request = json!({"key": "a", "ttl": ttl});
            assert_eq!(
                server.post("/v1/touch", &request).assert(200).json()["found"],
                true
            );
            assert!((ttl - 100..=ttl).contains(&node.query::<i64>(("TTL", "a"))));
            assert_ne!(server.get("a").if_match(), before);
        };
        let etag = put_if(&server, "a", "if-none-match: *", "tea")
            .assert(204)
            .if_match();
        node.run(("CONFIG", "SET", "maxmemory", 1));
        touch(600);
        node.run(("CONFIG", "SET", "maxmemory", 0));
        touch(1200);
        assert_eq!(server.get("a").text(), "tea");
        put_if(&server, "a", &etag, "jam").assert(412);
        put_if(&server, "a", &server.get("a").if_match(), "jam").assert(204);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_touch_that_lacks_a_permission_changes_nothing() {
    for node in [Node::start(&[]), Node::start_oldest(&[])] {
        let server = gateway(node.url());
        let written = put_if(&server, "a", "if-none-match: *", "tea").assert(204);
        for (command, maxmemory) in [("PEXPIRE", 0), ("SETRANGE", 0), ("SETRANGE", 1)] {
            node.run(("ACL", "SETUSER", "default", "+@all", format!("-{command}")));
            node.run(("CONFIG", "SET", "maxmemory", maxmemory));
            let response = server.post("/v1/touch", &json!({"key": "a", "ttl": 600}));
            let message = response.assert_refused(403, "forbidden");
            assert!(message.contains(&format!("run {command} ")), "{message}");
            let read = server.get("a");
            assert_eq!(read.if_match(), written.if_match());
            assert_eq!(read.expires_at(), None);
        }
    }
}
