//! Opens what the `ringlab` binary of each release wrote. `tests/fixtures/record.sh` shows how.

mod level_3;

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;

use base64::prelude::{BASE64_STANDARD, Engine};
use ringlab_server::Peering;
use ringlab_testkit::{RELEASES, fixture, free_port, move_recorded_peers, releases_since};
use serde_json::{Value, json};

use crate::harness::{TestServer, read_files, replace_files};

/// Each key's sorted siblings, as content types and bytes.
type Contents = BTreeMap<String, Vec<(String, Vec<u8>)>>;

/// The first release whose fixtures also have what protocol level 2 added: a value with an expiry time,
/// saved ETags, and the setting `sibling-bytes-max`.
const LEVEL_2: &str = "83ff498e";
/// When the key `note` expires in the fixtures since [`LEVEL_2`], in Unix milliseconds.
const IN_2200: u64 = 7_258_118_400_000;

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
    // The only key that is not ASCII comes last.
    let mut keys: Vec<_> = store().into_keys().collect();
    keys.rotate_left(1);
    assert_eq!(server.list_in_order("r=1&ordered", 7), keys);
}

fn setting(server: &TestServer, name: &str) -> Value {
    let settings = server.call("GET /v1/admin/settings").assert(200).json();
    let mut rows = settings["settings"].as_array().unwrap().iter();
    rows.find(|row| row["name"] == name).unwrap()["value"].clone()
}

fn assert_has_changed_settings(server: &TestServer) {
    assert_eq!(setting(server, "siblings-max"), "20");
    assert_eq!(setting(server, "memtable-bytes"), "1 KiB");
}

fn assert_has_deadline(server: &TestServer, release: &str) {
    let deadline = releases_since(LEVEL_2)
        .any(|name| name == release)
        .then_some(IN_2200);
    assert_eq!(server.get("note").expires_at(), deadline);
}

fn assert_keeps_level_2_data(server: &TestServer, release: &str, etag_file: &str) {
    assert_has_deadline(server, release);
    if releases_since(LEVEL_2).any(|name| name == release) {
        assert_eq!(setting(server, "sibling-bytes-max"), "3 MiB");
        let etag = fs::read_to_string(fixture(release, etag_file)).unwrap();
        assert_eq!(server.get("note").header("etag"), Some(etag.trim()));
    }
}

/// The saved context was read after `tea` and `jam` were written, and before `milk`.
fn assert_context_replaces_what_it_saw(server: &TestServer, release: &str, file: &str) {
    let context = fs::read_to_string(fixture(release, file)).unwrap();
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

fn restored(release: &str, directory: &str) -> TestServer {
    let mut server = TestServer::stopped(1);
    (server.config.nodes, server.config.settings) = (None, Vec::new());
    replace_files(
        &server.config.data,
        &read_files(&fixture(release, directory)),
    );
    server
}

/// Restores the three processes. Only their addresses are changed, to ports that are free.
fn processes(release: &str) -> [TestServer; 3] {
    let addresses = [(); 3].map(|()| SocketAddr::from(([127, 0, 0, 1], free_port())));
    [1, 2, 3].map(|id| {
        let mut server = restored(release, &format!("processes/{id}"));
        move_recorded_peers(&server.config.data.join("cluster.json"), &addresses);
        let mut peering = Peering::new(addresses[id - 1]);
        peering.secret = fixture(release, "processes/test.secret");
        server.config.peering = Some(peering);
        server
    })
}

#[test]
fn opens_a_data_directory_and_accepts_its_context() {
    for release in RELEASES {
        let mut server = restored(release, "embedded/data");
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
        assert_keeps_level_2_data(&server, release, "embedded/etag.txt");
        assert_context_replaces_what_it_saw(&server, release, "embedded/context.txt");
    }
}

#[test]
fn every_node_of_a_data_directory_opens_whole() {
    for release in RELEASES {
        for others in [[3, 4], [1, 4], [1, 3]] {
            let mut server = restored(release, "embedded/data");
            server.restart_without(&others);
            assert_replica_is_whole(&server);
        }
    }
}

#[test]
#[ignore = "slow"]
fn restarts_a_cluster_of_killed_processes_and_accepts_its_context() {
    for release in RELEASES {
        let mut servers = processes(release);
        servers.iter_mut().for_each(TestServer::start);
        servers.iter().for_each(TestServer::wait_until_settled);
        for (id, server) in (1..).zip(&servers) {
            assert_eq!(server.status()["local_node"], id);
            assert_eq!(server.nodes("id"), [1, 2, 3]);
            assert_has_changed_settings(server);
            assert_eq!(contents(server), store());
        }
        assert_keeps_level_2_data(&servers[1], release, "processes/etag.txt");
        assert_context_replaces_what_it_saw(&servers[1], release, "processes/context.txt");
    }
}

#[test]
fn every_process_opens_whole() {
    for release in RELEASES {
        for mut server in processes(release) {
            server.start();
            assert_replica_is_whole(&server);
        }
    }
}

#[test]
fn imports_a_backup() {
    for release in RELEASES {
        let server = TestServer::new(1);
        let backup = fs::read(fixture(release, "backup.ndjson")).unwrap();
        server
            .send("POST /v1/admin/import", &[], backup)
            .assert(200);
        assert_eq!(contents(&server), store());
        assert_has_deadline(&server, release);
    }
}

mod real_services {
    use super::*;
    use crate::real_services::gateway_with_fixture;

    #[test]
    #[ignore = "needs other servers"]
    fn reads_values_in_valkey() {
        for release in RELEASES {
            let (_node, server) = gateway_with_fixture(fixture(release, "valkey.txt"));
            assert_eq!(contents(&server), values());
        }
    }

    #[test]
    #[ignore = "needs other servers"]
    fn accepts_the_etags_of_stamped_values() {
        for release in releases_since(LEVEL_2) {
            let (_node, server) = gateway_with_fixture(fixture(release, "valkey.txt"));
            let etags = fs::read_to_string(fixture(release, "valkey-etags.txt")).unwrap();
            assert_eq!(etags.lines().count(), 2);
            for (key, etag) in etags.lines().filter_map(|line| line.split_once(' ')) {
                let (request, condition) =
                    (format!("PUT /v1/keys/{key}"), format!("if-match: {etag}"));
                server.send(&request, &[&condition], "new").assert(204);
                server.send(&request, &[&condition], "newer").assert(412);
            }
        }
    }
}
