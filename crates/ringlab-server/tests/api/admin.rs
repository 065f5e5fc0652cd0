//! Membership changes and settings.

use std::path::Path;
use std::{fs, thread};

use serde_json::json;

use crate::harness::{TestServer, read_files, replace_files};
use crate::schema::described_status;

#[test]
fn no_request_fails_while_the_membership_changes() {
    let server = TestServer::new(3);
    server.fill(40, "v");
    thread::scope(|scope| {
        let operator = scope.spawn(|| {
            for (target, body) in [
                ("POST /v1/admin/nodes", r#"{"name":"amber","zone":"west"}"#),
                ("PATCH /v1/admin/nodes/4", r#"{"weight":2.5}"#),
                ("PATCH /v1/admin/settings", r#"{"n":1,"r":1,"w":1}"#),
                ("DELETE /v1/admin/nodes/1", ""),
                ("POST /v1/admin/nodes/4/replace", ""),
            ] {
                server
                    .send(&format!("{target}?wait=80"), &[], body)
                    .assert(200);
            }
        });
        for round in (0..).take_while(|_| !operator.is_finished()) {
            let key = format!("w{}", round % 7);
            server.put(&key, round.to_string()).assert(204);
            assert_eq!(server.get(&key).assert(200).text(), round.to_string());
            assert_eq!(server.list("k", 100).len(), 40);
        }
    });
    assert_eq!(server.nodes("id"), [2, 3, 5]);
    assert_eq!(server.nodes("name")[2], "amber");
    assert_eq!(server.nodes("weight")[2], 2.5);
    server.assert_filled(40, "v");
}

#[test]
fn previews_and_invalid_changes_have_no_effect() {
    let server = TestServer::new(1);
    server.fill(10, "v");
    let plan = server
        .call("POST /v1/admin/nodes?dry_run=true")
        .assert(200)
        .json();
    assert_eq!(
        plan["transfers"],
        json!([{"from": 1, "to": 2, "share": 1.0}])
    );
    assert_eq!(plan["keys_estimated"], 10);
    for (target, body, status) in [
        ("POST /v1/admin/nodes?dryrun=true", "", 400),
        ("POST /v1/admin/nodes", r#"{"weight":-1}"#, 400),
        ("POST /v1/admin/nodes", r#"{"name":"node-1"}"#, 409),
        ("PATCH /v1/admin/nodes/1", r#"{"weight":1}"#, 200),
        ("DELETE /v1/admin/nodes/1", "", 409),
        ("DELETE /v1/admin/nodes/7", "", 404),
        ("DELETE /v1/admin/nodes/x", "", 400),
        ("DELETE /v1/admin/change", "", 409),
        ("POST /v1/admin/nodes/1/accept-loss", "", 409),
    ] {
        server.send(target, &[], body).assert(status);
    }
    assert_eq!(server.status()["layout"], 1);
    assert!(!server.node(2).exists());
}

#[test]
fn ids_are_not_reused_even_without_the_manifest() {
    let mut server = TestServer::new(2);
    server.call("DELETE /v1/admin/nodes/2?wait=80").assert(200);
    server.wait_for(|| server.config.data.join("removed/node-2").exists());
    server.stop();
    fs::remove_file(server.config.data.join("cluster.json")).unwrap();
    fs::remove_dir_all(server.config.data.join("removed")).unwrap();
    server.start();
    server.call("POST /v1/admin/nodes?wait=80").assert(200);
    assert_eq!(server.nodes("id"), [1, 3]);
}

#[test]
fn a_dead_node_blocks_changes_until_it_is_replaced() {
    let mut server = TestServer::new(3);
    server.fill(20, "v");
    server.restart_without(&[1]);
    assert_eq!(server.nodes("state"), ["down", "live", "live"]);
    assert!(
        server.nodes("problem")[0]
            .to_string()
            .contains("not a directory")
    );
    server.assert_filled(20, "v");
    for blocked in [
        server.call("POST /v1/admin/nodes"),
        server.set(&json!({"hints-max": 9})),
    ] {
        let message = blocked.assert_refused(409, "change_blocked");
        assert!(message.contains("DELETE /v1/admin/nodes/1"), "{message}");
    }
    let plan = server
        .call("POST /v1/admin/nodes/1/replace?wait=80")
        .assert(200);
    assert_eq!(plan.json()["lost"], json!([1]));
    // Both remaining replicas send each key, which makes one copy.
    assert_eq!(plan.json()["keys_estimated"], 20);
    assert_eq!(server.nodes("keys"), [20, 20, 20]);
}

#[test]
fn removing_the_only_copy_needs_force() {
    let mut server = TestServer::new(2);
    server.set(&json!({"n": 1, "r": 1, "w": 1})).assert(200);
    server.restart_without(&[2]);
    for change in ["DELETE /v1/admin/nodes/2", "POST /v1/admin/nodes"] {
        let message = server.call(change).assert_refused(409, "change_blocked");
        let (warning, _) = message.split_once("--force").unwrap();
        for text in ["is stopped", "network partition", "would be lost"] {
            assert!(warning.contains(text), "{message}");
        }
    }
    server
        .call("DELETE /v1/admin/nodes/2?force=true&wait=80")
        .assert(200);
    server.call("GET /readyz").assert(200);
}

/// Returns a stopped server on released node directories, which are in the middle of a reweight.
fn interrupted_change() -> TestServer {
    let server = TestServer::stopped(3);
    let fixture = Path::new("../dev/ringlab-compat/fixtures/1719b52");
    replace_files(&server.config.data, &read_files(fixture));
    server
}

#[test]
fn adopts_released_directories_and_finishes_their_change() {
    let mut server = interrupted_change();
    server.start();
    server.wait_until_settled();
    assert_ne!(server.nodes("weight"), [1.0; 3]);
    assert!(!server.list("", 1000).is_empty());
}

#[test]
fn a_blocked_change_names_its_node_and_can_be_cancelled() {
    for dead in [1, 3] {
        let mut server = interrupted_change();
        server.restart_without(&[dead]);
        server.wait_for(|| {
            server.status()["change"]["waiting_for"]
                .as_array()
                .unwrap()
                .contains(&json!(dead))
        });
        assert!(described_status(&server)["change"]["remedy"].is_string());
        server.call("DELETE /v1/admin/change?wait=80").assert(200);
        assert_eq!(server.nodes("weight"), [1.0; 3]);
        assert_eq!(server.status()["last_cancelled"], 2);
    }
}

#[test]
fn a_dead_node_can_be_removed_from_the_change_that_it_blocks() {
    for dead in [1, 3] {
        let mut server = interrupted_change();
        server.restart_without(&[dead]);
        // With these nodes' quorums, one of them can hold the only copy of a write.
        server
            .call(&format!("DELETE /v1/admin/nodes/{dead}"))
            .assert_refused(409, "change_blocked");
        assert!(server.status()["change"].is_object());
        server
            .call(&format!("DELETE /v1/admin/nodes/{dead}?force&wait=80"))
            .assert(200);
        assert_eq!(server.nodes("state"), ["live", "live"]);
    }
}

#[test]
fn a_node_wiped_during_a_change_refills_itself() {
    let mut server = interrupted_change();
    // Node 3 holds the change up while the server gets to know node 1.
    let third = read_files(&server.node(3));
    server.restart_without(&[3]);
    server.stop();
    fs::remove_file(server.node(3)).unwrap();
    replace_files(&server.node(3), &third);
    fs::remove_dir_all(server.node(1)).unwrap();
    server.start();
    server.wait_until_settled();
    assert!(server.nodes("keys").iter().all(|keys| keys != 0));
}

#[test]
fn settings_change_together_and_survive_a_restart() {
    let mut server = TestServer::new(3);
    let before = server.call("GET /v1/admin/settings").json();
    server
        .set(&json!({"value-bytes-max": 2048, "w": 4}))
        .assert_refused(400, "bad_request");
    server
        .set(&json!({"colour": 1}))
        .assert_refused(400, "bad_request");
    let entries = before["settings"].as_array().unwrap().iter();
    let unchanged = entries.map(|entry| (entry["name"].as_str().unwrap(), entry["value"].clone()));
    assert_eq!(server.set(&unchanged.collect()).assert(200).json(), before);

    let after = server
        .set(&json!({"value-bytes-max": "2 KiB", "w": 3, "gossip": false}))
        .assert(200)
        .json();
    assert!(after.to_string().contains(r#""value":"2 KiB""#));
    server.put("a", [0; 2049]).assert_refused(413, "too_large");
    server.restart_without(&[]);
    assert_eq!(server.status()["w"], 3);
    assert_eq!(server.call("GET /v1/admin/settings").json(), after);
}
