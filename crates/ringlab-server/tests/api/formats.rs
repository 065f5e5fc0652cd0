//! Released formats keep opening. Never regenerate `tests/fixtures`; add an archive instead.

mod releases;

use std::path::Path;

use ringlab_server::Peering;

use crate::harness::{TestServer, read_files, replace_files};

fn assert_has_fixture_keys(server: &TestServer) {
    assert_eq!(server.list("", 10), ["%FF", "cart", "note"]);
    assert_eq!(server.get("%FF").body, b"\xF5RL");
    let note = server.get("note");
    assert_eq!(note.text(), "hello");
    assert_eq!(note.header("content-type"), Some("text/plain"));
    server.get("cart").assert(300);
}

#[test]
fn opens_a_version_1_data_directory() {
    let mut server = TestServer::stopped(1);
    replace_files(
        &server.config.data,
        &read_files(Path::new("tests/fixtures/v1/data")),
    );
    server.start();
    assert_has_fixture_keys(&server);
}

#[test]
fn opens_a_version_2_manifest_with_its_cluster_secret() {
    let mut server = TestServer::stopped(1);
    let mut files = read_files(Path::new("tests/fixtures/v1/data"));
    files.extend(read_files(Path::new("tests/fixtures/v2")));
    replace_files(&server.config.data, &files);
    let mut peering = Peering::new(server.config.listen);
    peering.secret = server.config.data.join("test.secret");
    assert!(peering.secret.exists());
    server.config.peering = Some(peering);
    server.start();
    assert_has_fixture_keys(&server);
}

#[test]
fn imports_a_version_1_backup() {
    let server = TestServer::new(1);
    let backup = std::fs::read("tests/fixtures/v1/export.jsonl").unwrap();
    server
        .send("POST /v1/admin/import", &[], backup)
        .assert(200);
    assert_has_fixture_keys(&server);
}

#[test]
fn imports_a_backup_with_deadlines() {
    assert_imports_deadlines("tests/fixtures/expiry/export.jsonl");
}

#[test]
fn imports_a_backup_with_checksums() {
    assert_imports_deadlines("tests/fixtures/checksums/export.jsonl");
}

fn assert_imports_deadlines(path: &str) {
    let server = TestServer::new(1);
    let backup = std::fs::read(path).unwrap();
    server
        .send("POST /v1/admin/import", &[], backup)
        .assert(200);
    assert_eq!(server.list("", 10), ["cart", "note", "session"]);
    assert_eq!(server.get("note").assert(200).expires_at(), None);
    let in_2200 = 7_258_118_400_000_u64;
    assert_eq!(server.get("session").expires_at(), Some(in_2200));
    let siblings = &server.get("cart").assert(300).json()["siblings"];
    assert_eq!(siblings[0]["expires_at_ms"], in_2200);
    assert_eq!(siblings[1].get("expires_at_ms"), None);
}
