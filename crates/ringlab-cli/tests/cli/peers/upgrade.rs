//! Tests of upgrading running servers to this build while clients use them. The environment variable
//! `RINGLAB_RELEASED_BINARY` gives the path of the old release's binary.

mod application;
mod traffic;

use std::env;
use std::path::PathBuf;

use ringlab_testkit::Node;
use serde_json::Value;

use self::application::Reading;
use self::traffic::Traffic;
use super::load::Load;
use super::processes::{Processes, Urls};
use crate::support::{Server, binary};

const WRITES_PER_STEP: u64 = 40;

#[test]
#[ignore = "release: needs a released binary; run `cargo xtask upgrades`"]
fn a_released_cluster_is_upgraded_under_load_and_grows_while_mixed() {
    let released = released_binary();
    let mut cluster = Processes::start_with(3, &released);
    let mut before = cluster[1].fill(100_000..100_200, "before");
    let load = Load::heavy(&cluster.urls);
    let upgrade = |cluster: &mut Processes, id| {
        load.await_writes(WRITES_PER_STEP);
        cluster.stop(id);
        cluster.program = binary();
        cluster.restart(id, &[]);
        cluster.settle();
    };

    // Node 1 leads the changes, so each release leads a join of the other.
    upgrade(&mut cluster, 2);
    cluster.join();
    // A cluster of processes has no conditional writes, which a touch needs.
    let touch = r#"{"key":"key-100000","ttl":600}"#;
    assert_eq!(
        cluster[2].http().status("POST", "/v1/touch", touch),
        Some(501)
    );
    upgrade(&mut cluster, 1);
    cluster.program = released;
    cluster.join();
    for id in [3, 5] {
        upgrade(&mut cluster, id);
    }
    cluster[3].ok(&["node", "remove", "1"]);
    cluster.destroy(1);
    load.await_writes(WRITES_PER_STEP);
    load.check();

    let after = cluster[5].contents();
    before.retain(|key, values| after.get(key) != Some(values));
    assert_eq!(before.len(), 0, "{before:?}");
    cluster[2].ok(&["put", "session", "x", "--ttl=600"]);
    let status = cluster[4].json(&["status"]);
    assert_eq!(status["warnings"].as_array().unwrap().len(), 0, "{status}");
}

#[test]
#[ignore = "release: needs a released binary; run `cargo xtask upgrades`"]
fn a_released_process_is_upgraded_under_load() {
    let urls = Urls::default();
    // Small memtables leave records in both tables and logs.
    let mut server = released_server(&["--set=memtable-bytes=4096"]);
    start(&mut server, 1, &urls);
    let (load, traffic) = (Load::heavy(&urls), Traffic::start(&urls));
    load.await_writes(WRITES_PER_STEP);
    traffic.run_and_check();

    // The second start reads the files that the first has converted or added.
    for _ in 0..2 {
        stop_and_replace(&mut server, 1, &urls);
        start(&mut server, 1, &urls);
        load.await_writes(WRITES_PER_STEP);
        traffic.run_and_check();
    }
    load.check();
    traffic.finish(&server);
    let status = server.json(&["status"]);
    assert_eq!(status["warnings"].as_array().unwrap().len(), 0, "{status}");
}

#[test]
#[ignore = "release: needs a released binary; run `cargo xtask upgrades`"]
fn a_released_pair_of_gateways_is_upgraded_under_load() {
    let urls = Urls::default();
    let valkey = Node::start(&[]);
    let [mut first, mut second] = [1, 2].map(|id| {
        let mut gateway = released_server(&["--backend", &valkey.url()]);
        start(&mut gateway, id, &urls);
        gateway
    });
    let traffic = Traffic::start(&urls);
    traffic.run_and_check();

    stop_and_replace(&mut first, 1, &urls);
    start(&mut first, 1, &urls);
    traffic.run_and_check();
    assert_reads_touched_values(&second, &first);
    assert_share_cursors([&first, &second]);
    stop_and_replace(&mut second, 2, &urls);
    start(&mut second, 2, &urls);
    traffic.run_and_check();
    traffic.finish(&second);
}

fn released_binary() -> PathBuf {
    env::var_os("RINGLAB_RELEASED_BINARY").unwrap().into()
}

/// Prepares a server of the old release without starting it.
fn released_server(args: &[&str]) -> Server {
    let mut server = Server::new(args);
    server.program = released_binary();
    server
}

fn start(server: &mut Server, id: u32, urls: &Urls) {
    server.restart();
    urls.lock().unwrap().insert(id, server.url.clone());
}

/// Stops a server without waiting for its clients, and gives it the current binary.
fn stop_and_replace(server: &mut Server, id: u32, urls: &Urls) {
    urls.lock().unwrap().remove(&id);
    server.stop();
    server.program = binary();
}

fn assert_reads_touched_values(old: &Server, new: &Server) {
    for headers in [
        &[][..],
        &[("content-type", "text/plain")],
        &[("if-match", "*")],
    ] {
        let put = old
            .http()
            .exchange("PUT", "/v1/keys/session", headers, "ada");
        assert_eq!(put.unwrap().status(), 204);
        new.ok(&["touch", "session", "--ttl=86400"]);
        let reading = Reading::fetch(&old.http(), "session");
        assert_eq!(reading.value.as_deref(), Some("ada"));
        assert!(reading.deadline.is_some());
        let current = Reading::fetch(&new.http(), "session");
        assert_eq!(reading, current);
    }
}

/// Checks that the gateways accept each other's cursors: a key listing that alternates between them
/// for each page must return every key.
fn assert_share_cursors(gateways: [&Server; 2]) {
    let mut unlisted = gateways[0].fill(0..200, "listed");
    let mut cursor = String::new();
    for gateway in gateways.iter().cycle() {
        let path = format!("/v1/keys?prefix=key-&limit=20&cursor={cursor}");
        let (status, body) = gateway.http().send("GET", &path, "").unwrap();
        assert_eq!(status, 200, "{body}");
        let page: Value = body.parse().unwrap();
        for key in page["keys"].as_array().unwrap() {
            unlisted.remove(key.as_str().unwrap());
        }
        let Some(next) = page["cursor"].as_str() else {
            break;
        };
        next.clone_into(&mut cursor);
    }
    assert!(unlisted.is_empty(), "{unlisted:?}");
}
