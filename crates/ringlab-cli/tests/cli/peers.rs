//! Clusters in which each node is a process.

mod proxy;
mod processes;
pub(crate) mod client;
mod load;
mod chaos;
#[cfg(target_os = "linux")]
mod clocks;
mod copies;
mod formation;
mod formats;
mod growth;
mod health;
mod restarts;
mod restores;
mod remedies;
mod repair;
mod upgrade;
#[cfg(target_os = "linux")]
mod power_cut;
#[cfg(target_os = "linux")]
mod partitions;

use std::fs;
use std::net::SocketAddr;

use serde_json::json;

use self::processes::Processes;
use crate::support::{Server, wait_until};

const PEER_LISTEN: &str = "--peer-listen=127.0.0.1:0";

fn await_keys_per_node(server: &Server, keys: u64) {
    wait_until("every node has every key", || {
        server.settle().iter().all(|node| node["keys"] == keys)
    });
}

#[track_caller]
fn await_log(server: &Server, text: &str) {
    wait_until(text, || server.log().contains(text));
}

/// Returns the address that the process has logged for `whom`.
fn logged_address(server: &Server, whom: &str) -> SocketAddr {
    let (prefix, mut address) = (format!("listening for {whom} on "), None);
    wait_until("the port is open", || {
        let log = server.log();
        let rest = log.split_once(&prefix).map(|(_, rest)| rest);
        address = rest.and_then(|rest| rest.split_once([' ', '\n'])?.0.parse().ok());
        address.is_some()
    });
    address.unwrap()
}

/// Learns the URL of a process that may still be waiting to join.
fn read_early_url(server: &mut Server) {
    server.url = format!("http://{}", logged_address(server, "clients"));
}

#[test]
#[ignore = "slow"]
fn every_process_serves_keys_listings_and_administration() {
    let cluster = Processes::start(4);
    let contents = cluster[2].fill(0..200, &"x".repeat(4000));
    for id in cluster.ids() {
        let (server, next) = (&cluster[id], &cluster[id % 4 + 1]);
        assert_eq!(server.contents(), contents);
        assert!(
            server
                .ok(&["list", "--start=key"])
                .lines()
                .eq(contents.keys())
        );
        server.ok(&["settings", &format!("siblings-max=77{id}")]);
        assert!(next.ok(&["settings"]).contains(&format!("77{id}")));
        assert!(next.ok(&["status"]).contains(&cluster.address(id)));
        server.fails(&["node", "cancel"], 1, "no change");
        server.fails(&["node", "accept-loss", "3"], 1, "no unrecoverable data");
        server.fails(&["node", "add"], 1, "--standby");
    }
    cluster[3].ok(&["node", "update", "2", "--weight=2"]);
    cluster[4].ok(&["settings", "w=3"]);
    assert_eq!(cluster[2].json(&["status"])["w"], 3);

    cluster[1].ok(&["node", "remove", "1"]);
    cluster[1].fails(&["get", "key-0"], 1, "has left the cluster");
    assert_eq!(cluster[1].http().status("GET", "/readyz", ""), Some(503));
    assert!(cluster[1].ok(&["status"]).contains("node 1 has left"));
    assert_eq!(
        cluster[3].http().status("DELETE", "/coordinator/1", ""),
        Some(200)
    );
    await_keys_per_node(&cluster[4], 200);

    let largest = vec![b'x'; 1_000_000];
    assert!(cluster[2].run(&["put", "large"], &largest).status.success());
    assert!(cluster[3].ok(&["get", "large"]).as_bytes() == largest);
}

#[test]
#[ignore = "nightly: slow"]
fn a_counter_is_refused_without_advice_that_would_lose_counts() {
    let cluster = Processes::start(2);
    let output = cluster[1].run(&["increment", "a", "--json"], b"");
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(
        error.contains("unsupported") && !error.contains("merge"),
        "{error}"
    );
    cluster[1].fails(&["get", "a"], 3, "not found");
}

#[test]
#[ignore = "nightly: slow"]
fn a_watch_sees_writes_through_other_processes_while_one_fails() {
    let mut cluster = Processes::start(4);
    let mut watches = [1, 2].map(|id| cluster[id].watch("a", 5));
    let mut assert_next = |state: &str| {
        for states in &mut watches {
            assert_eq!(states.next().unwrap(), state);
        }
    };
    assert_next("missing");
    cluster[4].ok(&["put", "a", "tea"]);
    assert_next(r#""tea""#);
    cluster.take_down(4).kill();
    cluster.await_down(3, 4);
    cluster[3].ok(&["put", "a", "jam"]);
    assert_next(r#""jam""#);
    cluster.restart(4, &[]);
    cluster.settle();
    cluster[4].ok(&["delete", "a"]);
    assert_next("missing");
}

#[test]
#[ignore = "nightly: slow"]
fn one_command_restores_replication_after_losing_the_lowest_id() {
    let mut cluster = Processes::start(4);
    let mut contents = cluster[1].fill(0..100, "before");
    cluster.destroy(1);
    cluster.await_down(3, 1);
    contents.extend(cluster[3].fill(100..150, "after"));
    assert_eq!(cluster[4].contents(), contents);
    cluster[4].ok(&["node", "remove", "1"]);
    await_keys_per_node(&cluster[2], 150);

    cluster.destroy(2);
    let new = cluster.spawn_new(&["--standby"]);
    wait_until("the standby is listed", || {
        cluster[3].http().cluster()["standby"] == json!([cluster.address(new)])
    });
    cluster[4].ok(&["node", "replace", "2"]);
    cluster.await_start(new);
    await_keys_per_node(&cluster[new], 150);
    assert_eq!(cluster[new].contents(), contents);
    assert_eq!(cluster[new].http().cluster()["standby"], json!([]));
}

#[test]
#[ignore = "nightly: slow"]
fn nodes_find_each_other_after_all_have_moved_and_refill_a_wiped_one() {
    let mut cluster = Processes::start(3);
    let contents = cluster[1].fill(0..50, "value");
    await_keys_per_node(&cluster[1], 50);
    for id in cluster.ids() {
        cluster.take_down(id).kill();
        cluster.change_address(id);
    }
    fs::remove_dir_all(cluster[1].node_directory(1)).unwrap();
    let seed = format!("--join={}", cluster.address(3));
    for id in [3, 2, 1] {
        cluster.restart(id, &[&seed]);
    }
    cluster.settle();
    await_keys_per_node(&cluster[1], 50);
    assert_eq!(cluster[1].contents(), contents);
}

#[test]
#[ignore = "nightly: slow"]
fn a_refilling_node_is_not_ready_and_does_not_count_as_a_copy() {
    let mut cluster = Processes::start(3);
    cluster.take_down(1).stop();
    let contents = cluster[2].fill(0..20, "value");
    cluster.take_down(2).kill();
    cluster.take_down(3).kill();
    fs::remove_dir_all(cluster[3].node_directory(3)).unwrap();
    cluster.restart(1, &[]);
    let probe = |cluster: &Processes, id, path| cluster[id].http().status("GET", path, "");
    assert_eq!(probe(&cluster, 1, "/readyz"), Some(503));
    assert_eq!(probe(&cluster, 1, "/readyz/node"), Some(200));
    for (method, path) in [("GET", "/readyz/any"), ("OPTIONS", "/")] {
        assert_eq!(cluster[1].http().status(method, path, ""), Some(503));
    }

    cluster.restart(3, &[]);
    wait_until("the node refills", || {
        cluster[1].http().cluster()["nodes"][2]["state"] == "recovering"
    });
    cluster[1].fails(&["node", "remove", "2"], 1, "node 3 is still refilling");
    cluster.restart(2, &[]);
    wait_until("the node is ready", || {
        probe(&cluster, 3, "/readyz") == Some(200)
    });
    assert_eq!(cluster[3].http().cluster()["nodes"][2]["keys"], 20);
    cluster.settle();
    assert_eq!(cluster[1].contents(), contents);
}

#[test]
#[ignore = "nightly: slow"]
fn hints_reach_a_node_that_was_down() {
    let mut cluster = Processes::start(4);
    cluster[2].ok(&["settings", "strictness=sloppy", "fallback-patience=3s"]);
    cluster.take_down(4).kill();
    cluster.await_down(1, 4);
    cluster[1].fill(0..40, "value");
    let http = cluster[1].http();
    let total = |field: &str| -> u64 {
        let status = http.cluster();
        (0..4)
            .filter_map(|node| status["nodes"][node][field].as_u64())
            .sum()
    };
    wait_until("hints make up for the node", || {
        total("keys") + total("hints") >= 120
    });
    cluster.restart(4, &[]);
    wait_until("the hints are delivered", || {
        (total("keys"), total("hints")) == (120, 0)
    });
}

#[test]
#[ignore = "nightly: slow"]
fn processes_that_start_together_join_one_after_another() {
    let cluster = Processes::start(1);
    let flags = [&cluster.secret_flag(), "--join", &cluster.address(1)];
    let mut joiners = [(); 3].map(|()| Server::new(&flags));
    joiners.iter_mut().for_each(Server::spawn);
    wait_until("all have joined", || cluster[1].settle().len() == 4);
}

#[test]
#[ignore = "nightly: slow"]
fn an_embedded_cluster_takes_peers_once_it_has_one_node() {
    let mut server = Server::start(&["--nodes=2"]);
    let contents = server.fill(0..20, "value");
    server.stop();
    server.fails(&["serve", PEER_LISTEN], 1, "several nodes");
    server.restart();
    server.ok(&["node", "remove", "1"]);
    server.args = vec![PEER_LISTEN.into()];
    server.restart();
    let address = server.settle()[0]["address"].take();
    let secret = server.path("ringlab-cluster.secret");
    let joiner = Server::start(&[
        "--join",
        address.as_str().unwrap(),
        "--cluster-secret",
        secret.to_str().unwrap(),
    ]);
    await_keys_per_node(&joiner, 20);
    assert_eq!(joiner.contents(), contents);
}

#[test]
#[ignore = "nightly: slow"]
fn mistakes_in_the_options_are_explained_and_change_nothing() {
    let (cluster, mut other) = (Processes::start(1), Processes::start(1));
    let (secret, join) = (
        &*cluster.secret_flag(),
        &*format!("--join={}", cluster.address(1)),
    );
    let dead_end = proxy::Proxy::start();
    let advertise = format!("--advertise={}", dead_end.address);
    let http_port = cluster[1].url.replace("http://", "--join=");
    let new = Server::new(&[]);
    for (flags, message) in [
        (&[PEER_LISTEN, join, "--expect=3"][..], "list every node"),
        (&[PEER_LISTEN, join, "--expect=0"], "from 1 to 64"),
        (
            &[PEER_LISTEN, join, "--expect=1", "--standby"],
            "omit --standby",
        ),
        (&[join, &other.secret_flag()], "this cluster's secret"),
        (&[&http_port, secret], "not a peer port"),
        (&[PEER_LISTEN, secret], "add --join"),
        (&[PEER_LISTEN, join, secret, &advertise], "--advertise"),
        (&[PEER_LISTEN, "--nodes=3"], "runs one node"),
        (&[PEER_LISTEN, "--advertise=no port"], "expected an address"),
    ] {
        new.fails(&[&["serve"], flags].concat(), 1, message);
    }
    assert!(!new.path("ringlab-data/cluster.json").exists());
    assert_eq!(cluster[1].json(&["status"])["layout"], 1);

    other.take_down(1).stop();
    other[1].fails(&["serve"], 1, "add --peer-listen");
    other[1].fails(&["serve", PEER_LISTEN, secret], 1, "check both paths");
}

#[test]
#[ignore = "nightly: slow"]
fn any_process_compacts_all_and_starts_without_writing_its_manifest() {
    let mut cluster = Processes::start(3);
    let value = "x".repeat(50_000);
    let contents = cluster[1].fill(0..40, &value);
    cluster[1].fill(0..4, &value);
    cluster[1].ok(&["settings", "w=3"]);
    for node in cluster[2].json(&["compact"])["nodes"].as_array().unwrap() {
        let [live, disk] = ["live_bytes", "disk_bytes"].map(|name| node[name].as_u64().unwrap());
        // The ballast takes an eighth.
        assert!(live > 0 && disk < live + live / 8 + 100_000, "{node}");
    }

    // Like a full disk, this keeps the manifest from being replaced.
    cluster.take_down(3).stop();
    fs::create_dir(cluster[3].path("ringlab-data/.cluster.json.new")).unwrap();
    cluster.restart(3, &[]);
    cluster.settle();
    assert_eq!(cluster[3].contents(), contents);
}
