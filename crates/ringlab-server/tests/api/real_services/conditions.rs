//! ETags and conditional writes, next to other clients of the same keys.

use std::collections::BTreeSet;
use std::thread;

use ringlab_testkit::Node;

use super::{gateway, gateway_with_fixture, primary_and_replica, put_if};
use crate::client::Response;
use crate::harness::TestServer;

const ABSENT: &str = "if-none-match: *";
const EXISTS: &str = "if-match: *";
const TEXT: &str = "content-type: text/plain";
const MIB: usize = 1 << 20;

fn delete_if(server: &TestServer, key: &str, condition: &str) -> Response {
    server.send(&format!("DELETE /v1/keys/{key}"), &[condition], "")
}

#[track_caller]
fn assert_failed(response: Response) {
    response.assert_refused(412, "precondition_failed");
}

/// Adds one to a counter, which starts at zero.
pub(super) fn increment(server: &TestServer, key: &str) {
    loop {
        let read = server.get(key);
        let (count, condition) = match read.status {
            404 => (0, ABSENT.to_owned()),
            _ => (read.text().parse::<u32>().unwrap(), read.if_match()),
        };
        match put_if(server, key, &condition, &(count + 1).to_string()) {
            written if written.status == 204 => return,
            refused => assert_failed(refused),
        }
    }
}

#[test]
#[ignore = "needs other servers"]
fn one_of_several_writes_with_one_etag_succeeds_even_with_the_same_bytes() {
    let node = Node::start(&[]);
    let servers = [(); 2].map(|()| gateway(node.url()));
    node.run(("SET", "a", "tea"));
    for _ in 0..10 {
        let condition = &servers[0].get("a").if_match();
        let mut statuses: Vec<_> = thread::scope(|scope| {
            let put = |server| scope.spawn(move || put_if(server, "a", condition, "tea").status);
            let threads: Vec<_> = servers.iter().cycle().take(6).map(put).collect();
            threads.into_iter().map(|put| put.join().unwrap()).collect()
        });
        statuses.sort_unstable();
        assert_eq!(statuses, [204, 412, 412, 412, 412, 412]);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_plain_write_does_not_restore_an_etag_that_has_been_used() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    let mut conditions = BTreeSet::new();
    let mut put = |headers: &[&str]| {
        let condition = server.send("PUT /v1/keys/a", headers, "tea").if_match();
        assert_eq!(condition, server.get("a").if_match());
        assert!(conditions.insert(condition.clone()), "{headers:?}");
        condition
    };
    put(&[TEXT]);
    put(&[TEXT]);
    let first = put(&[]);
    assert_eq!(node.query::<String>(("GET", "a")), "tea");
    put(&[&first]);
    for headers in [&[][..], &[TEXT], &[]] {
        put(headers);
        assert_failed(put_if(&server, "a", &first, "jam"));
    }
    assert_eq!(server.list("", 10), ["a"]);
    assert_eq!(node.query::<u32>("DBSIZE"), 1);

    server.call("DELETE /v1/keys/a").assert(204);
    server.put("a", "tea").assert(204);
    assert_eq!(node.query::<String>(("GET", "a")), "tea");
}

#[test]
#[ignore = "needs other servers"]
fn conditions_see_what_other_clients_write() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    for value in [&b""[..], b"\0\xFF", b"\xF5RL\x01\x03a/bjam"] {
        let stale = put_if(&server, "a", ABSENT, "tea").if_match();
        node.run(("SET", "a", value));
        assert_failed(delete_if(&server, "a", &stale));
        assert_failed(put_if(&server, "a", ABSENT, "jam"));
        let current = server.get("a").header("etag").unwrap().to_owned();
        delete_if(&server, "a", &format!("{stale}, {current}")).assert(204);
        assert_failed(put_if(&server, "a", &format!("if-match: {current}"), "jam"));
        assert_failed(delete_if(&server, "a", EXISTS));
    }

    node.run(("RPUSH", "queue", "job"));
    for condition in [ABSENT, EXISTS, "if-match: \"0\""] {
        put_if(&server, "queue", condition, "x").assert_refused(409, "conflict");
        delete_if(&server, "queue", condition).assert_refused(409, "conflict");
    }
    assert_eq!(node.query::<u32>(("LLEN", "queue")), 1);
}

#[test]
#[ignore = "needs other servers"]
fn a_stamp_does_not_count_towards_the_size_limit() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    let value = "x".repeat(MIB);
    let condition = server.put("a", &value).if_match();
    put_if(&server, "a", &condition, &value).assert(204);
    assert!(server.get("a").assert(200).text() == value);
    node.run(("APPEND", "a", "x"));
    server.get("a").assert_refused(409, "conflict");
}

#[test]
#[ignore = "needs other servers"]
fn a_full_server_takes_reads_and_conditional_deletes() {
    let (primary, replica) = primary_and_replica();
    let server = gateway(primary.url());
    server.put("a?w=2", "tea").assert(204);
    primary.run(("CONFIG", "SET", "maxmemory", 1));
    let condition = server.get("a").assert(200).if_match();
    put_if(&server, "a", &condition, "jam").assert_refused(507, "disk_full");
    delete_if(&server, "a?w=2", &condition).assert(204);
    assert_eq!(replica.query::<u32>("DBSIZE"), 0);
}

#[test]
#[ignore = "needs other servers"]
fn a_write_that_too_few_nodes_confirm_still_uses_up_its_etag() {
    let (primary, replica) = primary_and_replica();
    let server = gateway(primary.url());
    let condition = server.put("a?w=2", "tea").if_match();
    replica.signal("STOP");
    let unconfirmed = put_if(&server, "a?w=2", &condition, "jam").assert(503);
    assert_eq!(unconfirmed.json()["error"]["may_be_stored"], true);
    assert_failed(put_if(&server, "a?w=2", &condition, "ham"));
    assert_eq!(server.get("a").text(), "jam");
}

#[test]
#[ignore = "needs other servers"]
fn without_scripts_only_conditional_writes_are_refused() {
    let forbidden = Node::start(&[]);
    forbidden.run(("ACL", "SETUSER", "default", "-@scripting"));
    let disabled = ["EVAL", "EVALSHA"].map(|name| ["--rename-command", name, ""]);
    let mut nodes = vec![forbidden, Node::start(disabled.as_flattened())];
    // Since Valkey 9.1, Lua is a module.
    let modular = Node::start(&["--enable-module-command", "local"]);
    let modules: redis::Value = modular.query(("MODULE", "LIST"));
    if format!("{modules:?}").contains("lua") {
        modular.run(("MODULE", "UNLOAD", "lua"));
        nodes.push(modular);
    }
    for node in nodes {
        let server = gateway(node.url());
        for headers in [&[TEXT][..], &[]] {
            let condition = server
                .send("PUT /v1/keys/a?ttl=3600", headers, "tea")
                .if_match();
            assert_eq!(condition, server.get("a").if_match());
            assert!(node.query::<i64>(("TTL", "a")) > 0);
            let message = put_if(&server, "a", &condition, "").assert_refused(501, "unsupported");
            assert!(message.contains("EVALSHA"), "{message}");
        }
        // An import and the clients try a context if a store has no conditions.
        let record = r#"{"key":"b","siblings":[{"value":"YQ=="}]}"#;
        for response in [
            server.send("POST /v1/admin/import?missing_only=true", &[], record),
            put_if(&server, "a", &server.get("a").context(), "jam"),
        ] {
            let text = response.assert(501).text();
            assert!(
                text.contains("EVALSHA") && !text.contains("If-Match"),
                "{text}"
            );
        }
        assert_eq!(node.query::<String>(("GET", "a")), "tea");
        node.run(("RPUSH", "queue", "job"));
        server.put("queue", "x").assert_refused(409, "conflict");
    }
}

#[test]
#[ignore = "needs other servers"]
fn shares_keys_with_the_script_of_83ff498e() {
    let script = std::fs::read(ringlab_testkit::fixture("83ff498e", "write.lua")).unwrap();
    let node = Node::start(&[]);
    let server = gateway(node.url());
    let put_as_released = |condition: &str, stamp: u8, etag: &str| -> u8 {
        let arguments = (condition, format!("{stamp:016x}"), "old", "", 0, etag);
        node.query(("EVAL", &script, 1, "a", arguments))
    };
    for headers in [&[][..], &[TEXT], &[ABSENT]] {
        let written = server.send("PUT /v1/keys/a", headers, "new").assert(204);
        let etag = written.header("etag").unwrap().trim_matches('"');
        assert_ne!(put_as_released("matches", 1, etag), 0, "{headers:?}");
        assert_failed(put_if(&server, "a", &written.if_match(), "new"));
        let read = server.get("a");
        assert_eq!(read.text(), "old");
        assert_eq!(read.header("etag"), Some("\"0000000000000001\""));

        // A plain put of either release keeps the key pinned.
        server.put("a", "new").assert(204);
        assert_eq!(put_as_released("matches", 2, "0000000000000001"), 0);
        put_as_released("none", 3, "");
        delete_if(&server, "a", "if-match: \"0000000000000003\"").assert(204);
    }
}

#[test]
#[ignore = "needs other servers"]
fn reads_version_2_values() {
    let (node, server) = gateway_with_fixture("tests/fixtures/valkey-v2/valkey.txt");
    let (note, pinned) = (server.get("note"), server.get("pinned"));
    assert_eq!(note.header("content-type"), Some("text/plain"));
    assert_eq!(note.header("etag"), Some("\"0123456789abcdef\""));
    assert_eq!((note.text(), pinned.body), ("hello".into(), vec![0, 0xFF]));
    put_if(&server, "note", &note.if_match(), "tea").assert(204);
    server.put("pinned", "tea").assert(204);
    let stored: Vec<u8> = node.query(("GET", "pinned"));
    assert!(stored.starts_with(b"\xF5RL\x02\x01") && stored.ends_with(b"tea"));
}
