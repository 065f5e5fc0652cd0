//! Nodes that have missed writes, or have forgotten them.

use std::fs;

use serde_json::Value;

use super::await_keys_per_node;
use super::processes::Processes;
use crate::support::{files, wait_until};

fn repairs(status: &Value) -> impl Iterator<Item = &Value> {
    let nodes = status["nodes"].as_array().unwrap().iter();
    nodes.map(|node| &node["repair"])
}

#[test]
fn a_node_catches_up_unread_after_a_restart_and_after_a_partition() {
    let mut cluster = Processes::start(3);
    cluster.take_down(3).kill();
    cluster[1].fill(0..50, "v");
    cluster.restart(3, &[]);
    await_keys_per_node(&cluster[3], 50);

    cluster.cut(|from, to| from == 3 || to == 3);
    cluster.await_down(1, 3);
    cluster[1].fill(50..100, "v");
    cluster.cut(|_, _| false);
    await_keys_per_node(&cluster[3], 100);
}

#[test]
fn repair_waits_for_every_node_and_names_one_that_is_down() {
    let mut cluster = Processes::start(3);
    cluster[1].fill(0..20, "v");
    for repair in repairs(&cluster[2].json(&["repair"])) {
        assert_eq!(repair["peers"], 2);
        assert!(repair["completed_at_ms"].is_u64(), "{repair}");
    }
    let (_, metrics) = cluster[2].http().send("GET", "/metrics", "").unwrap();
    assert!(metrics.contains("ringlab_node_last_repair_timestamp_seconds{node=\"3\"} 1"));
    cluster[2].fails(&["repair", "--node=9"], 1, "9");

    cluster.take_down(3).kill();
    cluster.await_down(2, 3);
    cluster[2].fails(&["repair", "--node=3"], 1, "node 3 cannot repair");
    cluster[2].fails(&["repair"], 1, "node 3 must be started or removed");
    assert!(cluster[2].ok(&["status"]).contains("(1 of 2 peers left)"));
    cluster.restart(3, &[]);
    wait_until("the repair continues by itself", || {
        let status = cluster[2].http().cluster();
        let is_done = |repair: &Value| repair["remaining"].as_array().is_some_and(Vec::is_empty);
        repairs(&status).all(is_done)
    });
}

#[test]
fn peers_notice_that_a_whole_data_directory_was_restored() {
    let mut cluster = Processes::start(3);
    cluster[1].fill(0..20, "old");
    cluster.take_down(3).stop();
    let directory = cluster[3].path("ringlab-data");
    let paths = files(&directory);
    let snapshot: Vec<_> = paths.iter().map(|path| fs::read(path).unwrap()).collect();
    cluster.restart(3, &[]);
    cluster.settle();
    cluster[1].ok(&["settings", "w=3"]);
    let expected = cluster[1].fill(0..40, "new");
    cluster[1].ok(&["repair"]);

    cluster.take_down(3).kill();
    fs::remove_dir_all(&directory).unwrap();
    for (path, bytes) in paths.iter().zip(snapshot) {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }
    cluster.restart(3, &[]);
    wait_until("the node notices", || {
        cluster[3].log().contains("an older copy")
    });
    await_keys_per_node(&cluster[3], 40);
    assert_eq!(cluster[3].contents(), expected);
}
