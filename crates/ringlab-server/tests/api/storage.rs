//! Lost logs, dead space and the permissions of the data directory.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use serde_json::json;

use crate::harness::{TestServer, read_files};

/// Cuts a stopped node's write-ahead logs to a fraction of their length, or deletes them.
fn damage_logs(server: &TestServer, id: u32, kept: Option<f64>) {
    for (name, bytes) in read_files(&server.node(id)) {
        if name.extension().is_some_and(|kind| kind == "wal") {
            let path = server.node(id).join(name);
            match kept {
                Some(kept) => fs::write(path, &bytes[..(bytes.len() as f64 * kept) as usize]),
                None => fs::remove_file(path),
            }
            .unwrap();
        }
    }
}

fn sizes(server: &TestServer, field: &str) -> Vec<u64> {
    let sizes = server.nodes(field).into_iter();
    sizes.map(|size| size.as_u64().unwrap()).collect()
}

#[test]
fn a_node_that_lost_its_log_refills() {
    let mut server = TestServer::new(3);
    server
        .set(&json!({"anti-entropy": "off", "w": 3}))
        .assert(200);
    for (id, kept) in [(1, None), (2, Some(0.0)), (3, Some(0.5))] {
        let keys = 10 * id as usize;
        server.fill(keys, "v");
        server.stop();
        damage_logs(&server, id, kept);
        server.start();
        server.wait_until_settled();
        assert_eq!(server.nodes("keys"), [keys; 3]);
    }
}

#[test]
fn losing_every_log_fails_reads_until_it_is_accepted() {
    let mut server = TestServer::new(3);
    server.fill(10, "v");
    server.stop();
    (1..=3).for_each(|id| damage_logs(&server, id, None));
    server.start();
    server.wait_for(|| server.get("k0").assert(503).text().contains("accept-loss"));
    server.call("GET /readyz").assert(503);
    server.wait_for(|| {
        for id in 1..=3 {
            server.call(&format!("POST /v1/admin/nodes/{id}/accept-loss"));
        }
        server.nodes("state") == ["live"; 3]
    });
    server.get("k0").assert(404);
}

#[test]
fn deleted_values_free_their_space_unasked() {
    let server = TestServer::new(1);
    server.fill(20, &"x".repeat(100_000));
    server.wait_for(|| sizes(&server, "live_bytes")[0] > 2_000_000);
    for n in 0..20 {
        server.call(&format!("DELETE /v1/keys/k{n}")).assert(204);
    }
    server.wait_for(|| sizes(&server, "disk_bytes")[0] < 200_000);
    assert!(sizes(&server, "live_bytes")[0] < 2_000);
}

#[test]
fn compaction_frees_what_an_idle_node_tolerates() {
    let value = "x".repeat(50_000);
    let mut server = TestServer::new(3);
    server.set(&json!({"w": 3})).assert(200);
    server.fill(40, &value);
    server.fill(4, &value);
    let dead = |server: &TestServer, id: u32| {
        let files = read_files(&server.node(id)).into_iter();
        let data = files.filter(|(name, _)| name.extension().is_some());
        data.map(|(_, bytes)| bytes.len()).sum::<usize>() - 40 * value.len()
    };
    server
        .call("POST /v1/admin/compact?node=2&wait=80")
        .assert(200);
    assert!(dead(&server, 1) > 4 * value.len() && dead(&server, 2) < value.len());
    server.call("POST /v1/admin/compact?node=9").assert(404);

    server.restart_without(&[3]);
    server.call("POST /v1/admin/compact?node=3").assert(503);
    server.call("POST /v1/admin/compact?wait=80").assert(200);
    assert!(dead(&server, 1) < value.len());
    server.assert_filled(40, &value);
    let metrics = server.call("GET /metrics").text();
    for sample in [
        r#"ringlab_node_live_bytes{node="1"} 200"#,
        r#"ringlab_node_disk_bytes{node="1"} 2"#,
        r#"ringlab_node_low_on_space{node="1"} 0"#,
        r#"ringlab_node_available_bytes{node="1"}"#,
    ] {
        assert!(metrics.contains(sample), "{sample} is not in {metrics}");
    }
}

#[test]
fn writes_refused_for_their_siblings_are_counted() {
    let server = TestServer::new(1);
    server.set(&json!({"sibling-bytes-max": 3000})).assert(200);
    let context = server.put("a", "old").context();
    for status in [204, 409, 409] {
        server
            .send("PUT /v1/keys/a", &[&context], [0; 2000])
            .assert(status);
    }
    let metrics = server.call("GET /metrics").text();
    assert!(metrics.contains(r#"ringlab_node_sibling_bytes_refusals_total{node="1"} 2"#));
}

#[test]
fn a_new_data_directory_is_private() {
    fn assert_private(path: &Path) {
        let mode = fs::metadata(path).unwrap().permissions().mode();
        assert_eq!(mode & 0o077, 0, "{}", path.display());
        for entry in fs::read_dir(path).into_iter().flatten() {
            assert_private(&entry.unwrap().path());
        }
    }
    let mut server = TestServer::new(4);
    server.fill(1, "v");
    server.call("DELETE /v1/admin/nodes/4?wait=80").assert(200);
    server.wait_for(|| !server.node(4).exists());
    server.stop();
    assert_private(&server.config.data);
}
