//! Tests that the server reads the data formats of the releases since 0.2.0, which introduced
//! protocol level 3.

use std::fs;
use std::time::UNIX_EPOCH;

use ringlab_testkit::releases_since;
use serde_json::json;

use super::{fixture, processes, restored, siblings};
use crate::harness::{TestServer, read_files};

const LEVEL_3: &str = "f2e16b7a";
/// The first release whose fixtures also have an index of each SSTable's keys
/// (`*.keys`), saved totals of keys and bytes (`counts`), and values whose expiry time `touch` has changed.
const WITH_KEY_FILES: &str = "0.3.0";
const TOUCHED: [(&str, &str); 2] = [
    ("typed", "text/plain"),
    ("untyped", "application/octet-stream"),
];

fn read(release: &str, file: &str) -> String {
    fs::read_to_string(fixture(release, file)).unwrap()
}

fn started(release: &str, directory: &str) -> TestServer {
    let mut server = restored(release, directory);
    server.start();
    server.wait_until_settled();
    server
}

fn numbered_keys(count: u32) -> Vec<String> {
    let mut keys: Vec<_> = (0..count).map(|n| format!("k{n}")).collect();
    keys.sort();
    keys
}

/// Each saved cursor follows the first three of `count` numbered keys.
fn assert_continues(server: &TestServer, cursor: &str, count: u32) {
    let keys = server.list_from(cursor.trim(), "prefix=k&ordered", 100);
    assert_eq!(keys, numbered_keys(count)[3..]);
}

fn assert_counter_continues(server: &TestServer) {
    let response = server.post("/v1/increment", &json!({ "key": "hits" }));
    assert_eq!(response.assert(200).json()["value"], 6);
}

/// `every_process_opens_whole` reads these logs.
#[test]
fn the_killed_processes_left_preallocated_logs() {
    for release in releases_since(LEVEL_3) {
        let mut files = read_files(&fixture(release, "processes"));
        files.retain(|path, _| path.extension() == Some("wal".as_ref()));
        assert!(
            files.values().any(|log| log.ends_with(&[0; 32])),
            "{release}"
        );
    }
}

#[test]
fn continues_ordered_listings() {
    for release in releases_since(LEVEL_3) {
        let server = started(release, "embedded/data");
        assert_continues(&server, &read(release, "embedded/cursor.txt"), 40);

        let mut servers = processes(release);
        servers.iter_mut().for_each(TestServer::start);
        servers.iter().for_each(TestServer::wait_until_settled);
        assert_continues(&servers[0], &read(release, "processes/cursor.txt"), 40);
    }
}

#[test]
fn keeps_the_report_of_a_possible_loss() {
    for release in releases_since(LEVEL_3) {
        let server = started(release, "loss");
        // A file that cannot be decoded also causes a warning, but one without a time.
        let warnings = server.status()["warnings"].to_string();
        assert!(
            warnings.contains(read(release, "loss-time.txt").trim()),
            "{warnings}"
        );
        assert_eq!(server.get("note").text(), "hello");
    }
}

#[test]
fn continues_a_counter() {
    for release in releases_since(LEVEL_3) {
        assert_counter_continues(&started(release, "updates/data"));
    }
}

#[test]
fn lists_and_counts_a_store_that_has_key_files_and_counts() {
    for release in releases_since(WITH_KEY_FILES) {
        let files = read_files(&fixture(release, "updates/data"));
        for suffix in [".keys", "counts"] {
            assert!(
                files
                    .keys()
                    .any(|path| path.to_str().unwrap().ends_with(suffix))
            );
        }
        let server = started(release, "updates/data");
        assert_eq!(
            server.list_in_order("prefix=k&ordered", 7),
            numbered_keys(150)
        );
        let keys = server.list("", 100).len();
        server.wait_for(|| server.nodes("keys") == [keys]);
    }
}

#[test]
fn reads_touched_values() {
    for release in releases_since(WITH_KEY_FILES) {
        let server = started(release, "updates/data");
        let deadlines = read(release, "updates/deadlines.txt");
        for (key, content_type) in TOUCHED {
            let deadline = deadlines.lines().find_map(|line| line.strip_prefix(key));
            let deadline: u64 = deadline.unwrap().trim().parse().unwrap();
            // A touch lasts ten years at most.
            if UNIX_EPOCH.elapsed().unwrap().as_millis() < deadline.into() {
                assert_eq!(
                    siblings(&server, key),
                    [(content_type.into(), "ada".into())]
                );
                assert_eq!(server.get(key).expires_at(), Some(deadline));
            } else {
                server.get(key).assert(404);
            }
        }
    }
}

mod real_services {
    use super::*;
    use crate::real_services::gateway_with_fixture;

    #[test]
    #[ignore = "needs other servers"]
    fn continues_a_stamped_and_a_plain_counter() {
        for release in releases_since(LEVEL_3) {
            let (_node, server) = gateway_with_fixture(fixture(release, "updates/valkey.txt"));
            assert_counter_continues(&server);
        }
    }

    #[test]
    #[ignore = "needs other servers"]
    fn reads_touched_values_and_continues_an_ordered_listing() {
        for release in releases_since(WITH_KEY_FILES) {
            let (_node, server) = gateway_with_fixture(fixture(release, "updates/valkey.txt"));
            for (key, content_type) in TOUCHED {
                assert_eq!(
                    siblings(&server, key),
                    [(content_type.into(), "ada".into())]
                );
            }
            assert_continues(&server, &read(release, "updates/valkey-cursor.txt"), 150);
        }
    }
}
