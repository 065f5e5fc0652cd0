//! A gateway starts only on a Valkey that keeps what it acknowledges, and notices if that changes.

use std::process::Command;
use std::thread;

use ringlab_server::valkey::Options;
use ringlab_testkit::{Cluster, DURABLE, Node, PASSWORD, free_port, program, wait_until};

use super::acl::{assert_nothing_denied, create_documented_user};
use super::{durable_shard, gateway, strict_gateway};
use crate::harness::TestServer;

const VOUCH: &str = "`valkey::Options::trust_settings`";

fn prepare(url: String) -> TestServer {
    let mut server = TestServer::stopped(1);
    server.config.backend = Some(Options::new(url));
    server
}

fn vouch(server: &mut TestServer) {
    server.config.backend.as_mut().unwrap().trust_settings = true;
}

/// Runs the commands in an error, and returns their number.
fn follow_advice(message: &str) -> usize {
    let commands = message
        .lines()
        .filter_map(|it| it.strip_prefix("valkey-cli "));
    let run = |arguments: &str| {
        let mut cli = Command::new(program("cli"));
        cli.args(arguments.split(' '))
            .env("REDISCLI_AUTH", PASSWORD);
        assert_eq!(cli.output().unwrap().stdout, b"OK\n", "{arguments}");
    };
    commands.map(run).count()
}

#[track_caller]
fn await_warning(server: &TestServer, text: &str) {
    server.wait_for(|| server.status()["warnings"].to_string().contains(text));
    let metrics = server.call("GET /metrics");
    assert!(!metrics.text().contains("ringlab_warnings 0"));
}

#[test]
#[ignore = "needs other servers"]
fn one_error_has_the_commands_that_make_every_node_safe() {
    for start in [Node::start, Node::start_oldest] {
        let primary = start(&["--no-appendfsync-on-rewrite", "yes"]);
        let evicting = start(&["--maxmemory", "1gb", "--maxmemory-policy", "volatile-ttl"]);
        // A policy has no effect without a limit.
        let unlimited = start(&["--maxmemory-policy", "allkeys-lru"]);
        evicting.follow(&primary);
        unlimited.follow(&primary);
        gateway(primary.url()).get("a").assert(404);

        let mut server = prepare(primary.url());
        let message = server.assert_cannot_start("`valkey::Options::volatile`");
        assert_eq!(follow_advice(&message), 3 * 3 + 2, "{message}");
        server.start();
        server.put("a", "tea").assert(204);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_primary_with_one_replica_is_offered_a_w_of_one() {
    let (primary, replica) = (Node::start(&DURABLE), Node::start(&DURABLE));
    replica.follow(&primary);
    let mut server = prepare(primary.url());
    server.assert_cannot_start("set `valkey::Options::w` to 1");
    server.config.backend.as_mut().unwrap().w = 1;
    server.start();
    drop(replica);
    server.put("a", "tea").assert(204);
}

#[test]
#[ignore = "needs other servers"]
fn every_node_of_a_cluster_is_checked_but_needs_no_minimum() {
    let cluster = Cluster::start();
    let mut server = prepare(cluster.url());
    let message = server.assert_cannot_start("appendfsync always");
    assert_eq!(follow_advice(&message), 6 * 2, "{message}");
    server.start();
}

#[test]
#[ignore = "needs other servers"]
fn settings_that_the_gateway_cannot_read_need_the_operators_word() {
    let node = Node::start(&DURABLE);
    let mut server = prepare(create_documented_user(&node));
    server.assert_cannot_start(VOUCH);
    node.run(("ACL", "LOG", "RESET"));
    vouch(&mut server);
    server.start();
    server.put("a", "tea").assert(204);
    assert_nothing_denied(&node);

    node.run(("CONFIG", "SET", "appendonly", "no"));
    server.assert_cannot_start("appendonly yes");
}

#[test]
#[ignore = "needs other servers"]
fn a_replica_that_only_the_gateway_cannot_reach_needs_the_operators_word() {
    let [primary, hidden, frozen] = durable_shard();
    frozen.signal("STOP");
    prepare(primary.url()).start();

    let port = free_port();
    hidden.run(("CONFIG", "SET", "replica-announce-port", port));
    hidden.run(("CLIENT", "KILL", "TYPE", "master"));
    wait_until("the replica is back", || {
        let info: String = primary.query("INFO");
        info.contains(&format!("port={port},state=online"))
    });
    let mut server = prepare(primary.url());
    let message = server.assert_cannot_start(VOUCH);
    assert!(message.contains(&format!("replica 127.0.0.1:{port}")));
    frozen.signal("CONT");
    vouch(&mut server);
    server.start();
}

#[test]
#[ignore = "needs other servers"]
fn a_node_that_is_loading_is_judged_afterwards() {
    for (appendfsync, is_safe) in [("always", true), ("everysec", false)] {
        let mut node = Node::start(&[
            "--appendonly",
            "yes",
            "--appendfsync",
            appendfsync,
            "--key-load-delay",
            "100",
        ]);
        let fill = "for n = 1, 15000 do redis.call('SET', n, n) end";
        node.run(("EVAL", fill, 0));
        let (mut server, url) = (prepare(node.url()), node.url());
        node.signal("TERM");
        wait_until("it stops", || node.try_query::<()>("PING").is_none());
        thread::scope(|scope| {
            scope.spawn(|| node.restart());
            wait_until("the node is loading", || {
                let connection = redis::Client::open(&*url).unwrap().get_connection();
                let info = connection.and_then(|mut it| redis::cmd("INFO").query(&mut it));
                info.is_ok_and(|info: String| info.contains("\nloading:1"))
            });
            if is_safe {
                server.start();
                server.get("15000").assert(200);
            } else {
                let message = server.assert_cannot_start("appendfsync always");
                assert!(!message.contains("appendonly"), "{message}");
            }
        });
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_later_change_raises_a_warning_and_eviction_stops_puts() {
    let [primary, replica, _other] = durable_shard();
    let server = strict_gateway(&primary);
    server.put("a", "tea").assert(204);
    replica.run(("CONFIG", "SET", "appendfsync", "everysec"));
    let warning = "can lose acknowledged writes; set `appendfsync always`";
    await_warning(&server, &format!("{} {warning}", replica.address()));
    server.put("b", "jam").assert(204);

    primary.run(("CONFIG", "SET", "maxmemory", "1gb"));
    primary.run(("CONFIG", "SET", "maxmemory-policy", "allkeys-lru"));
    server.wait_for(|| server.call("GET /readyz").status == 503);
    let increment = server.send("POST /v1/increment", &[], r#"{"key":"n"}"#);
    for response in [server.put("a", "ham"), increment] {
        let message = response.assert_refused(503, "unavailable");
        assert!(message.contains("noeviction"), "{message}");
    }
    assert!(
        server.status()["write_refusals"]
            .to_string()
            .contains("evicts")
    );
    assert_eq!(server.get("a").text(), "tea");
    server.call("DELETE /v1/keys/b").assert(204);

    primary.run(("CONFIG", "SET", "maxmemory-policy", "noeviction"));
    replica.run(("CONFIG", "SET", "appendfsync", "always"));
    server.wait_for(|| server.status()["warnings"].is_null());
    server.put("a", "ham").assert(204);
}

#[test]
#[ignore = "needs other servers"]
fn adding_the_first_replica_stops_no_gateway_in_either_order() {
    for is_minimum_first in [true, false] {
        let primary = Node::start(&DURABLE);
        let server = strict_gateway(&primary);
        server.put("a", "tea").assert(204);
        let replica = Node::start(&DURABLE);
        if is_minimum_first {
            primary.run(("CONFIG", "SET", "min-replicas-to-write", 1));
            thread::sleep(super::NOTICE_TIME);
            server.get("a").assert(200);
            replica.follow(&primary);
        } else {
            replica.follow(&primary);
            await_warning(&server, "min-replicas-to-write 1");
        }
        server.wait_for(|| server.put("a", "jam").status == 204);
        server.call("GET /readyz").assert(200);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_primary_with_replicas_must_allow_wait() {
    let disabled = Node::start(&["--rename-command", "WAIT", ""]);
    let forbidden = Node::start(&[]);
    forbidden.run(("ACL", "SETUSER", "default", "-wait"));
    for primary in [disabled, forbidden] {
        let _replica = super::replica_of(&primary);
        let mut server = prepare(primary.url());
        server.config.backend.as_mut().unwrap().volatile = true;
        server.assert_cannot_start("run WAIT; allow that, or set `valkey::Options::w` to 1");
        server.config.backend.as_mut().unwrap().w = 1;
        server.start();
        server.put("a", "tea").assert(204);
        let refused = server.put("b?w=2", "tea");
        assert!(matches!(refused.status, 403 | 501));
        assert!(refused.text().contains(" WAIT"), "{}", refused.text());
        assert_eq!(primary.query::<u32>("DBSIZE"), 1);
    }
}
