//! Starting from interrupted, wiped, stale, damaged and foreign directories.

use std::fs;

use serde_json::json;

use crate::harness::{TestServer, read_files, replace_files};

#[test]
fn a_wiped_node_refills_itself() {
    let mut server = TestServer::new(3);
    server.fill(20, "v");
    for id in [1, 2, 3] {
        server.stop();
        fs::remove_dir_all(server.node(id)).unwrap();
        server.start();
        server.assert_filled(20, "v");
        server.wait_until_settled();
        assert_eq!(server.nodes("keys")[id as usize - 1], 20);
    }
    server.call("POST /v1/admin/nodes?wait=80").assert(200);
}

#[test]
fn a_node_wiped_while_running_refills_itself() {
    let server = TestServer::new(3);
    server.fill(20, "v");
    fs::rename(server.node(1), server.scratch.path().join("gone")).unwrap();
    server.wait_for(|| server.node(1).exists());
    server.wait_until_settled();
    assert_eq!(server.nodes("keys")[0], 20);
}

#[test]
fn a_failed_node_restarts_once_its_directory_is_usable() {
    let mut server = TestServer::new(3);
    server.restart_without(&[2]);
    server.fill(20, "v");
    fs::remove_file(server.node(2)).unwrap();
    server.wait_until_settled();
    assert_eq!(server.nodes("keys"), [20, 20, 20]);
}

#[test]
fn older_copies_catch_up_before_they_serve() {
    let mut server = TestServer::new(3);
    server
        .set(&json!({"anti-entropy": "off", "w": 3}))
        .assert(200);
    server.fill(10, "old");
    server.stop();
    let copies = [1, 2].map(|id| (id, read_files(&server.node(id))));
    server.start();
    server.fill(20, "new");
    server.stop();
    for (id, files) in copies {
        replace_files(&server.node(id), &files);
    }
    server.start();
    assert_eq!(server.get("k0?r=1").text(), "new");
    server.wait_until_settled();
    assert_eq!(server.nodes("keys"), [20, 20, 20]);
    server.fill(20, "newest");
    server.assert_filled(20, "newest");
}

#[test]
fn restoring_every_node_rolls_the_cluster_back() {
    let mut server = TestServer::new(1);
    server.fill(1, "old");
    server.stop();
    let copy = read_files(&server.node(1));
    server.start();
    server.fill(1, "new");
    server.stop();
    replace_files(&server.node(1), &copy);
    server.start();
    server.assert_filled(1, "old");
}

#[test]
fn damage_to_the_only_copy_fails_reads_until_it_is_accepted() {
    let mut server = TestServer::new(1);
    server.fill(20, "v");
    // Recovery moves the log into a table.
    server.restart_without(&[]);
    server.stop();
    let mut files = read_files(&server.node(1));
    let (_, table) = files
        .iter_mut()
        .find(|(name, _)| name.extension().is_some_and(|kind| kind == "table"))
        .unwrap();
    table[40] ^= 1;
    replace_files(&server.node(1), &files);
    server.start();

    server.wait_for(|| server.get("k0").assert(503).text().contains("accept-loss"));
    server.call("GET /v1/admin/export").assert(503);
    server.call("GET /readyz").assert(503);
    server
        .call("POST /v1/admin/nodes/1/accept-loss")
        .assert(200);
    server.get("k0").assert(404);
}

#[test]
fn refuses_the_wrong_directory_and_leaves_it_untouched() {
    let (mut server, mut other) = (TestServer::new(2), TestServer::new(2));
    server.assert_cannot_start("another process");
    server.stop();
    other.stop();
    let data = &server.config.data;
    let assert_refused = |reason| {
        let before = read_files(data);
        server.assert_cannot_start(reason);
        assert!(read_files(data) == before, "files changed: {reason}");
    };
    replace_files(&server.node(2), &read_files(&server.node(1)));
    assert_refused("belongs to node 1");
    replace_files(&server.node(2), &read_files(&other.node(2)));
    assert_refused("belongs to cluster");
    fs::write(data.join("cluster.json"), r#"{"format":3}"#).unwrap();
    assert_refused("upgrade");
    fs::write(data.join("cluster.json"), "{").unwrap();
    assert_refused("corrupt");
    replace_files(data, &[("notes.txt".into(), Vec::new())].into());
    assert_refused("notes.txt");
}

#[test]
fn never_founds_a_wiped_cluster_again() {
    let mut server = TestServer::new(1);
    server.stop();
    fs::remove_dir_all(server.node(1)).unwrap();
    server.assert_cannot_start("no node can start");
}

#[test]
fn an_interrupted_founding_is_discarded_or_completed() {
    let mut server = TestServer::stopped(1);
    let staging = server.config.data.join(".founding");
    replace_files(&staging, &[("node-1/identity".into(), Vec::new())].into());
    server.start();
    server.fill(1, "v");
    server.stop();
    fs::create_dir(&staging).unwrap();
    fs::rename(server.node(1), staging.join("node-1")).unwrap();
    server.start();
    server.assert_filled(1, "v");
}

#[test]
fn rebuilds_a_missing_manifest() {
    let mut server = TestServer::new(2);
    let context = server.put("a", "old").context();
    server.stop();
    fs::remove_file(server.config.data.join("cluster.json")).unwrap();
    server.start();
    server
        .send("PUT /v1/keys/a", &[&context], "new")
        .assert(204);
    assert_eq!(server.get("a").text(), "new");
}

#[test]
fn the_epoch_outlasts_a_lost_or_outdated_manifest() {
    let mut server = TestServer::new(1);
    let path = server.config.data.join("cluster.json");
    let read = || serde_json::from_slice::<serde_json::Value>(&fs::read(&path).unwrap()).unwrap();
    let epoch = || read()["epoch"].as_u64().unwrap();
    let set_epoch = |epoch: u64| {
        let mut manifest = read();
        manifest["epoch"] = epoch.into();
        fs::write(&path, manifest.to_string()).unwrap();
    };
    server.stop();
    let (outdated, tomorrow) = (fs::read(&path).unwrap(), epoch() + 86_400);
    set_epoch(tomorrow);
    server.start();
    server.put("a", "old").assert(204);

    for replacement in [Some(outdated), None] {
        server.stop();
        match replacement {
            Some(bytes) => fs::write(&path, bytes).unwrap(),
            None => fs::remove_file(&path).unwrap(),
        }
        server.start();
        assert!(epoch() > tomorrow + 1);
    }

    // Nothing shows that this epoch is too low, until a write meets a later one.
    server.stop();
    set_epoch(1);
    server.start();
    server.put("a", "new").assert(204);
    assert!(epoch() > tomorrow + 1);
}

#[test]
fn two_wiped_replicas_leave_a_warning_until_the_loss_is_accepted() {
    let mut server = TestServer::new(3);
    server.fill(5, "v");
    server.stop();
    for id in [1, 2] {
        fs::remove_dir_all(server.node(id)).unwrap();
    }
    server.start();
    server.wait_until_settled();
    let health = || server.call("GET /v1/admin/health").json();
    assert_eq!(health()["possibly_lost_ranges"], json!([[0.0, 1.0]]));
    let warnings = server.status()["warnings"].clone();
    assert_eq!(warnings.as_array().unwrap().len(), 1);
    let (effect, remedy) = warnings[0].as_str().unwrap().split_once(';').unwrap();
    assert!(
        effect.ends_with("GMT may have been undone for all keys"),
        "{effect}"
    );
    let id = remedy.trim_end_matches('`').rsplit(' ').next().unwrap();
    server
        .call(&format!("POST /v1/admin/nodes/{id}/accept-loss"))
        .assert(200);
    assert_eq!(health()["problems"], json!([]));
    assert_eq!(server.status()["warnings"], json!([]));
}

#[test]
fn two_nodes_warn_of_a_refill_only_after_a_change_and_first_say_when_it_is_harmless() {
    let mut server = TestServer::new(2);
    server.fill(5, "v");
    let refill = |server: &mut TestServer| {
        server.stop();
        fs::remove_dir_all(server.node(2)).unwrap();
        server.start();
        server.wait_until_settled();
        server.assert_filled(5, "v");
        server.status()["warnings"].clone()
    };
    assert_eq!(refill(&mut server), json!([]));

    server.set(&json!({"n": 4})).assert(200);
    let warnings = refill(&mut server);
    let warning = warnings[0].as_str().unwrap();
    assert!(warning.starts_with("nothing was lost if"), "{warning}");
    let (harmless, harmful) = warning.split_once("`; otherwise").unwrap();
    assert!(harmful.contains("deleted since the backup"), "{warning}");
    let id = harmless.rsplit(' ').next().unwrap();
    server
        .call(&format!("POST /v1/admin/nodes/{id}/accept-loss"))
        .assert(200);
    assert_eq!(server.status()["warnings"], json!([]));
}
