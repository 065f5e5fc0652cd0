//! Opens what the `ringlab` binary of b63fe00 wrote. The fixture's `record.sh` shows how.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_STANDARD, Engine};
use ringlab_server::Peering;
use ringlab_testkit::free_port;
use serde_json::{Value, json};

use crate::harness::{TestServer, read_files, replace_files};

/// Each key's sorted siblings, as content types and bytes.
type Contents = BTreeMap<String, Vec<(String, Vec<u8>)>>;

fn fixture(name: &str) -> PathBuf {
    Path::new("tests/fixtures/b63fe00").join(name)
}

fn text(values: &[&str]) -> Vec<(String, Vec<u8>)> {
    let sibling = |&value: &&str| ("text/plain".into(), value.into());
    values.iter().map(sibling).collect()
}

/// What `write_values` in the script stores.
fn values() -> Contents {
    let values: [(&str, &str, &[u8]); 5] = [
        ("note", "text/plain", b"hello"),
        ("empty", "text/plain", b""),
        ("raw", "application/octet-stream", b"\0\xFF"),
        ("%FF", "application/octet-stream", b"\xF5RL"),
        ("users/ada%20l", "application/json", br#"{"age":36}"#),
    ];
    values
        .map(|(key, content_type, bytes)| (key.into(), vec![(content_type.into(), bytes.into())]))
        .into()
}

/// What `write_store` in the script stores.
fn store() -> Contents {
    let mut contents = values();
    contents.extend((0..40).map(|n| (format!("k{n}"), text(&[&format!("value {n}")]))));
    contents.insert("cart".into(), text(&["jam", "milk", "tea"]));
    contents
}

/// Reads a key, which may be followed by a query.
fn siblings(server: &TestServer, key: &str) -> Vec<(String, Vec<u8>)> {
    let response = server.get(key);
    if response.status == 200 {
        let content_type = response.header("content-type").unwrap().to_owned();
        return vec![(content_type, response.body)];
    }
    let decode = |sibling: &Value| {
        let bytes = BASE64_STANDARD.decode(sibling["value"].as_str().unwrap());
        (
            sibling["content_type"].as_str().unwrap().into(),
            bytes.unwrap(),
        )
    };
    let body = response.assert(300).json();
    let mut siblings: Vec<_> = body["siblings"]
        .as_array()
        .unwrap()
        .iter()
        .map(decode)
        .collect();
    siblings.sort();
    siblings
}

fn contents(server: &TestServer) -> Contents {
    let keys = server.list("", 100).into_iter();
    keys.map(|key| (key.clone(), siblings(server, &key)))
        .collect()
}

/// Checks the only running node, which has no replica to copy from.
fn assert_replica_is_whole(server: &TestServer) {
    for (key, expected) in store() {
        assert_eq!(siblings(server, &format!("{key}?r=1")), expected, "{key}");
    }
    server.get("deleted?r=1").assert(404);
}

fn assert_has_changed_settings(server: &TestServer) {
    let settings = server.call("GET /v1/admin/settings").assert(200).json();
    let value = |name: &str| {
        let mut rows = settings["settings"].as_array().unwrap().iter();
        &rows.find(|row| row["name"] == name).unwrap()["value"]
    };
    assert_eq!(value("siblings-max"), "20");
    assert_eq!(value("memtable-bytes"), "1 KiB");
}

/// The saved context was read after `tea` and `jam` were written, and before `milk`.
fn assert_context_replaces_what_it_saw(server: &TestServer, file: &str) {
    let context = fs::read_to_string(fixture(file)).unwrap();
    let context = format!("ringlab-context: {}", context.trim());
    server
        .send(
            "PUT /v1/keys/cart",
            &[&context, "content-type: text/plain"],
            "bread",
        )
        .assert(204);
    assert_eq!(siblings(server, "cart"), text(&["bread", "milk"]));
}

fn restored(directory: &str) -> TestServer {
    let mut server = TestServer::stopped(1);
    (server.config.nodes, server.config.settings) = (None, Vec::new());
    replace_files(&server.config.data, &read_files(&fixture(directory)));
    server
}

/// Restores the three processes. Only their addresses are changed, to ports that are free.
fn processes() -> [TestServer; 3] {
    let addresses = [(); 3].map(|()| SocketAddr::from(([127, 0, 0, 1], free_port())));
    [1, 2, 3].map(|id| {
        let mut server = restored(&format!("processes/{id}"));
        let path = server.config.data.join("cluster.json");
        let mut manifest = fs::read_to_string(&path).unwrap();
        for (peer, address) in (1..).zip(addresses) {
            manifest = manifest.replace(&format!("127.0.0.1:2101{peer}"), &address.to_string());
        }
        fs::write(path, manifest).unwrap();
        let mut peering = Peering::new(addresses[id - 1]);
        peering.secret = fixture("processes/test.secret");
        server.config.peering = Some(peering);
        server
    })
}

#[test]
fn opens_a_data_directory_and_accepts_its_context() {
    let mut server = restored("embedded/data");
    server.start();
    server.wait_until_settled();
    assert_eq!(server.nodes("id"), [1, 3, 4]);
    let added = &server.status()["nodes"][2];
    assert_eq!(
        json!([added["name"], added["weight"], added["zone"]]),
        json!(["extra", 2.0, "b"])
    );
    assert_has_changed_settings(&server);
    assert_eq!(contents(&server), store());
    assert_context_replaces_what_it_saw(&server, "embedded/context.txt");
}

#[test]
fn every_node_of_a_data_directory_opens_whole() {
    for others in [[3, 4], [1, 4], [1, 3]] {
        let mut server = restored("embedded/data");
        server.restart_without(&others);
        assert_replica_is_whole(&server);
    }
}

#[test]
fn restarts_a_cluster_of_killed_processes_and_accepts_its_context() {
    let mut servers = processes();
    servers.iter_mut().for_each(TestServer::start);
    servers.iter().for_each(TestServer::wait_until_settled);
    for (id, server) in (1..).zip(&servers) {
        assert_eq!(server.status()["local_node"], id);
        assert_eq!(server.nodes("id"), [1, 2, 3]);
        assert_has_changed_settings(server);
        assert_eq!(contents(server), store());
    }
    assert_context_replaces_what_it_saw(&servers[1], "processes/context.txt");
}

#[test]
fn every_process_opens_whole() {
    for mut server in processes() {
        server.start();
        assert_replica_is_whole(&server);
    }
}

#[test]
fn imports_a_backup() {
    let server = TestServer::new(1);
    let backup = fs::read(fixture("backup.ndjson")).unwrap();
    server
        .send("POST /v1/admin/import", &[], backup)
        .assert(200);
    assert_eq!(contents(&server), store());
}

mod real_services {
    use super::*;
    use crate::real_services::gateway_with_fixture;

    #[test]
    fn reads_values_in_valkey() {
        let (_node, server) = gateway_with_fixture(fixture("valkey.txt"));
        assert_eq!(contents(&server), values());
    }
}
