//! A gateway on one server: access, durability, and data shared with other clients.

use std::fs;

use ringlab_server::Tls;
use ringlab_testkit::{DURABLE, Node, free_port};
use serde_json::json;

use super::acl::{assert_nothing_denied, create_documented_user};
use super::{gateway, put_if, volatile};
use crate::contract;
use crate::harness::TestServer;
use crate::schema::described_status;

#[test]
#[ignore = "needs other servers"]
fn meets_the_contract_as_the_documented_user() {
    let node = Node::start(&[]);
    let server = gateway(create_documented_user(&node) + "/2");
    contract::check(&server);
    assert_nothing_denied(&node);
    assert!(!server.config.data.exists());
}

#[test]
#[ignore = "needs other servers"]
fn refuses_what_valkey_cannot_offer() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    let context = server.get("a").context();
    server
        .send("PUT /v1/keys/a", &[&context], "x")
        .assert_refused(501, "unsupported");
    for target in [
        "GET /v1/keys/a?r=2",
        "POST /v1/admin/nodes",
        "DELETE /v1/admin/nodes/1",
        "DELETE /v1/admin/change",
        "GET /v1/admin/settings",
    ] {
        server.call(target).assert_refused(501, "unsupported");
    }
    server.call("POST /coordinator/node").assert(501);
    server.call("DELETE /coordinator/1").assert(501);
    server
        .put("a?w=2", "x")
        .assert_refused(503, "quorum_unreachable");
    assert!(server.status()["write_refusals"].is_null());
    for (setting, remedy) in [
        ("min-replicas-to-write", "start them"),
        ("maxmemory", "raise maxmemory"),
    ] {
        node.run(("CONFIG", "SET", setting, 1));
        let refusals = described_status(&server)["write_refusals"].to_string();
        assert!(refusals.contains(remedy), "{refusals}");
        node.run(("CONFIG", "SET", setting, 0));
    }
    node.run(("CONFIG", "SET", "maxmemory", 1));
    server.put("a", "x").assert_refused(507, "disk_full");
    assert_eq!(node.query::<u32>("DBSIZE"), 0);
}

#[test]
#[ignore = "needs other servers"]
fn a_status_request_holds_up_no_read_while_writes_are_paused() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    server.put("a", "tea").assert(204);
    // The oldest is the one that reads share. The gateway would replace it if it were blocked.
    let connections = || {
        let clients: String = node.query(("CLIENT", "LIST"));
        Vec::from_iter(
            clients
                .lines()
                .filter_map(|line| Some(line.split_once(' ')?.0.to_owned())),
        )
    };
    let shared = connections().remove(0);
    node.run(("CLIENT", "PAUSE", 600_000, "WRITE"));
    assert!(server.status()["write_refusals"].is_null());
    assert_eq!(server.get("a").assert(200).text(), "tea");
    server.call("GET /readyz").assert(200);
    assert!(connections().contains(&shared));
}

#[test]
#[ignore = "needs other servers"]
fn shares_strings_with_other_clients_and_spares_other_types() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    server.put("ours", "tea").assert(204);
    assert_eq!(node.query::<String>(("GET", "ours")), "tea");
    node.run(("SET", "typed", b"\xF5RL\x01\x03a/bjam"));
    let typed = server.get("typed");
    assert_eq!(typed.header("content-type"), Some("a/b"));
    assert_eq!(typed.text(), "jam");

    node.run(("RPUSH", "queue", "job"));
    for method in ["GET", "PUT", "DELETE"] {
        server
            .call(&format!("{method} /v1/keys/queue"))
            .assert_refused(409, "conflict");
    }
    assert_eq!(node.query::<u32>(("LLEN", "queue")), 1);
    assert_eq!(server.list("", 10), ["ours", "typed"]);
    let message = server
        .call("GET /v1/admin/export")
        .assert_refused(409, "conflict");
    assert!(message.contains("\"queue\""), "{message}");
    server.call("GET /v1/admin/export?prefix=our").assert(200);

    node.run(("SETRANGE", "large", 1 << 20, "x"));
    server.get("large").assert_refused(409, "conflict");
}

#[test]
#[ignore = "needs other servers"]
fn deletes_from_a_full_server_with_any_w() {
    let (primary, replica) = super::primary_and_replica();
    let server = gateway(primary.url());
    for (key, value) in [("a", "tea"), ("b", "jam"), ("empty", "")] {
        server.put(&format!("{key}?w=2"), value).assert(204);
    }
    primary.run(("CONFIG", "SET", "maxmemory", 1));
    server.put("c?w=2", "ham").assert_refused(507, "disk_full");
    for key in ["a?w=1", "missing?w=1", "b?w=2", "empty?w=2", "missing?w=2"] {
        server.call(&format!("DELETE /v1/keys/{key}")).assert(204);
    }
    assert_eq!(replica.query::<u32>("DBSIZE"), 0);

    // Deleting a missing key still waits for the replica.
    replica.signal("STOP");
    server.call("DELETE /v1/keys/missing?w=2").assert(503);
}

#[test]
#[ignore = "needs other servers"]
fn every_write_obeys_min_replicas_to_write() {
    for node in [Node::start(&[]), Node::start_oldest(&[])] {
        let server = gateway(node.url());
        let condition = server.put("a", "tea").assert(204).if_match();
        let delete_if = || server.send("DELETE /v1/keys/a", &[&condition], "");
        node.run(("CONFIG", "SET", "min-replicas-to-write", 1));
        for response in [
            server.put("a", "jam"),
            server.put("b", "jam"),
            put_if(&server, "a", &condition, "jam"),
            server.call("DELETE /v1/keys/a"),
            delete_if(),
        ] {
            response.assert_refused(503, "quorum_unreachable");
        }
        node.run(("CONFIG", "SET", "maxmemory", 1));
        delete_if().assert_refused(503, "quorum_unreachable");
        assert_eq!(server.get("a").text(), "tea");

        node.run(("CONFIG", "SET", "min-replicas-to-write", 0));
        server.put("a", "jam").assert_refused(507, "disk_full");
        delete_if().assert(204);
        assert_eq!(node.query::<u32>("DBSIZE"), 0);
    }
}

#[test]
#[ignore = "needs other servers"]
fn a_write_does_not_fetch_the_old_value() {
    let (primary, _replica) = super::primary_and_replica();
    let server = gateway(primary.url());
    for target in [
        "PUT /v1/keys/a?w=1",
        "PUT /v1/keys/a",
        "DELETE /v1/keys/a?w=1",
        "DELETE /v1/keys/a",
    ] {
        primary.run(("SETRANGE", "a", 8 << 20, "x"));
        server.call(target).assert(204);
        assert_eq!(primary.query::<u32>(("STRLEN", "a")), 0);
    }
    let sent: u64 = primary.info("total_net_output_bytes").parse().unwrap();
    assert!(sent < 8 << 20, "{sent}");
}

#[test]
#[ignore = "needs other servers"]
fn an_export_fails_at_a_record_that_an_import_would_refuse() {
    let node = Node::start(&[]);
    let server = gateway(node.url());
    let long = "k".repeat(20_000);
    for (key, value, is_listed, problem) in [
        ("", &b"tea"[..], false, "0-byte key"),
        (&long[..], &b"tea"[..], false, "20000-byte key"),
        ("typed", &b"\xF5RL\x01\x01\ntea"[..], true, "content type"),
    ] {
        node.run(("SET", key, value));
        let export = server.call("GET /v1/admin/export");
        let message = export.assert_refused(409, "conflict");
        assert!(message.contains(problem), "{message}");
        assert_eq!(server.list("", 10).len(), usize::from(is_listed));
        node.run(("DEL", key));
    }
}

#[test]
#[ignore = "needs other servers"]
fn an_import_never_reduces_siblings() {
    let node = Node::start(&[]);
    let last_writer_wins = TestServer::new(1);
    last_writer_wins
        .set(&json!({"merge": "last-writer-wins"}))
        .assert(200);
    let backup = r#"{"key":"one","siblings":[{"value":"YQ=="}]}
        {"key":"two","siblings":[{"value":"YQ=="},{"value":"Yg=="}]}"#;
    for server in [gateway(node.url()), last_writer_wins] {
        let message = server
            .send("POST /v1/admin/import", &[], backup)
            .assert_refused(409, "too_many_siblings");
        assert!(message.starts_with("line 2: key \"two\""), "{message}");
        let imported = server.send("POST /v1/admin/import?skip_siblings=true", &[], backup);
        assert_eq!(imported.json(), json!({"keys": 1, "skipped": ["two"]}));
        assert_eq!(server.list("", 10), ["one"]);
    }
}

#[test]
#[ignore = "needs other servers"]
fn recovers_when_the_server_restarts() {
    let mut node = Node::start(&DURABLE);
    let server = gateway(node.url());
    server.put("a", "tea").assert(204);
    node.signal("KILL");
    server.wait_for(|| server.call("GET /readyz").status == 503);
    server
        .call("GET /v1/keys")
        .assert_refused(503, "unavailable");
    node.restart();
    assert_eq!(server.get("a").assert(200).text(), "tea");
    server.wait_for(|| server.call("GET /readyz").status == 200);
}

#[test]
#[ignore = "needs other servers"]
fn connects_with_mutual_tls_to_a_server_or_cluster() {
    for clustered in ["no", "yes"] {
        let mut server = TestServer::stopped(1);
        let identity = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let [cert, key] = ["cert.pem", "key.pem"]
            .map(|name| format!("{}/{name}", server.scratch.path().display()));
        fs::write(&cert, identity.cert.pem()).unwrap();
        fs::write(&key, identity.signing_key.serialize_pem()).unwrap();
        let [port, bus] = [free_port(), free_port()].map(|port| port.to_string());
        let settings = [
            ["--tls-port", &port],
            ["--tls-cert-file", &cert],
            ["--tls-key-file", &key],
            ["--tls-ca-cert-file", &cert],
            ["--cluster-enabled", clustered],
            ["--tls-cluster", clustered],
            ["--cluster-port", &bus],
        ];
        let node = Node::start(settings.as_flattened());
        node.run(("ACL", "SETUSER", "gateway", "on", ">secret", "~*", "+@all"));
        if clustered == "yes" {
            node.run(("CLUSTER", "ADDSLOTSRANGE", 0, 16_383));
        }

        let mut options = volatile(format!("rediss://gateway:secret@127.0.0.1:{port}"));
        options.identity = Some(Tls::new(&cert, key));
        server.config.backend = Some(options.clone());
        server.assert_cannot_start("certificate");
        options.ca_certificate = Some(cert.into());
        server.config.backend = Some(options);
        server.start();
        server.put("a", "tea").assert(204);
        assert_eq!(server.list("", 10), ["a"]);
    }
}
