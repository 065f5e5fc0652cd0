//! Valkey users with limited permissions, and servers that lack commands.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use redis::Value;
use ringlab_testkit::{Node, PASSWORD, program};

use super::{gateway, primary_and_replica, put_if};

const PAGE: &str = include_str!("../../../../../docs/operations/valkey.md");
const ABSENT: &str = "if-none-match: *";

fn documented_command() -> &'static str {
    let mut blocks = PAGE
        .split("```sh\n")
        .filter_map(|rest| rest.split_once("```"));
    blocks
        .find(|(block, _)| block.contains("ACL SETUSER"))
        .unwrap()
        .0
}

/// Creates the gateway's user with the manual's command, and returns its URL.
pub(super) fn create_documented_user(node: &Node) -> String {
    let cli = format!("'{}' -p {}", program("cli").display(), node.port);
    let mut script = documented_command().replace("valkey-cli", &cli);
    let version = node.info("redis_version");
    if version.starts_with("6.2") {
        script = script.replace("+pexpiretime", "");
    }
    let mut shell = Command::new("sh");
    shell.args(["-c", &script]).env("REDISCLI_AUTH", PASSWORD);
    let output = shell.env("PASSWORD", "secret").output().unwrap();
    assert_eq!(output.stdout, b"OK\n", "{output:?}");
    format!("redis://gateway:secret@{}", node.address())
}

/// Asserts that the node has refused no command, which a fallback might have hidden.
pub(super) fn assert_nothing_denied(node: &Node) {
    let log: Vec<BTreeMap<String, Value>> = node.query(("ACL", "LOG"));
    assert!(log.is_empty(), "{log:?}");
}

#[test]
#[ignore = "needs other servers"]
fn the_manuals_table_lists_the_commands_that_it_grants() {
    let table = PAGE
        .split("\n\n")
        .find(|part| part.contains("Valkey user needs"));
    let listed = table.unwrap().split('`').skip(1).step_by(2);
    let listed = listed.filter(|name| name.starts_with(char::is_uppercase));
    let listed = listed.map(|name| name.to_lowercase().replace(' ', "|"));
    let granted = documented_command().split_whitespace();
    let granted = granted.filter_map(|rule| rule.trim_matches('\'').strip_prefix('+'));
    assert_eq!(
        BTreeSet::from_iter(listed),
        BTreeSet::from_iter(granted.map(str::to_owned))
    );
}

#[test]
#[ignore = "nightly: needs other servers"]
fn the_documented_user_can_wait_for_replicas() {
    let (primary, _replica) = primary_and_replica();
    let server = gateway(create_documented_user(&primary));
    server.put("a?w=2", "tea").assert(204);
    server.call("DELETE /v1/keys/missing?w=2").assert(204);
    assert_nothing_denied(&primary);

    primary.run(("ACL", "SETUSER", "gateway", "-@scripting"));
    server.call("DELETE /v1/keys/missing?w=2").assert(204);
    primary.run(("ACL", "SETUSER", "gateway", "-multi"));
    let changes = primary.info("rdb_changes_since_last_save");
    let refused = server.call("DELETE /v1/keys/missing?w=2");
    let message = refused.assert_refused(403, "forbidden");
    assert!(message.contains("run MULTI"), "{message}");
    assert_eq!(primary.info("rdb_changes_since_last_save"), changes);
}

#[test]
#[ignore = "nightly: needs other servers"]
fn the_documented_user_works_on_the_oldest_redis() {
    let node = Node::start_oldest(&[]);
    let server = gateway(create_documented_user(&node));
    put_if(&server, "a?ttl=3600", ABSENT, "tea").assert(204);
    assert_eq!(server.list("", 10), ["a"]);
    node.run(("CONFIG", "SET", "maxmemory", 1));
    let condition = server.get("a").assert(200).if_match();
    server
        .send("DELETE /v1/keys/a", &[&condition], "")
        .assert(204);
    assert_nothing_denied(&node);
}

#[test]
#[ignore = "needs other servers"]
fn a_user_that_sufficed_for_83ff498e_still_does() {
    let node = Node::start(&[]);
    let rules =
        "+info +getrange +pexpiretime +set +unlink +getdel +evalsha +eval +exists +strlen +get";
    let rules = Vec::from_iter(rules.split(' '));
    node.run(("ACL", "SETUSER", "old", "on", ">secret", "~*", rules));
    let server = gateway(format!("redis://old:secret@{}", node.address()));
    for value in ["", "tea"] {
        server.put("a?ttl=3600", value).assert(204);
        let read = server.get("a").assert(200);
        assert_eq!(read.text(), value);
        assert!(read.expires_at().is_some());
        put_if(&server, "a", &read.if_match(), "jam").assert(204);
        server.call("DELETE /v1/keys/a").assert(204);
        server.get("a").assert(404);
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_refusal_names_the_command_also_inside_a_script() {
    for node in [Node::start(&[]), Node::start_oldest(&[])] {
        let server = gateway(node.url());
        for command in ["GETRANGE", "EXISTS", "SET"] {
            node.run(("ACL", "SETUSER", "default", "+@all", format!("-{command}")));
            let message = put_if(&server, "a", ABSENT, "tea").assert_refused(403, "forbidden");
            assert!(message.contains(&format!("run {command} ")), "{message}");
        }
        node.run(("ACL", "SETUSER", "default", "+@all", "resetkeys", "~b"));
        put_if(&server, "a", ABSENT, "tea").assert_refused(403, "forbidden");
        put_if(&server, "b", ABSENT, "tea").assert(204);
    }
}

#[test]
#[ignore = "nightly: needs other servers"]
fn a_command_that_the_script_lacks_is_not_taken_for_missing_scripts() {
    let options = ["--rename-command", "EXISTS", ""];
    for node in [Node::start(&options), Node::start_oldest(&options)] {
        let response = put_if(&gateway(node.url()), "a", ABSENT, "tea");
        let message = response.assert_refused(501, "unsupported");
        assert!(message.contains("needs EXISTS"), "{message}");
    }
}
