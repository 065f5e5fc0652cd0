//! Nodes that have missed writes, or have forgotten them.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::await_keys_per_node;
use super::processes::Processes;
use crate::support::{files, wait_until};

/// The files of a stopped process's data directory, by their relative paths.
struct Snapshot(Vec<(PathBuf, Vec<u8>)>);

impl Snapshot {
    fn take(directory: &Path) -> Self {
        let read = |path: PathBuf| {
            let name = path.strip_prefix(directory).unwrap().to_owned();
            (name, fs::read(path).unwrap())
        };
        Self(files(directory).into_iter().map(read).collect())
    }

    fn restore(&self, directory: &Path) {
        fs::remove_dir_all(directory).unwrap();
        for (name, bytes) in &self.0 {
            let path = directory.join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, bytes).unwrap();
        }
    }
}

fn repairs(status: &Value) -> impl Iterator<Item = &Value> {
    let nodes = status["nodes"].as_array().unwrap().iter();
    nodes.map(|node| &node["repair"])
}

#[test]
#[ignore = "nightly: slow"]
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
#[ignore = "nightly: slow"]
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
#[ignore = "slow"]
fn peers_notice_that_a_whole_data_directory_was_restored() {
    let mut cluster = Processes::start(3);
    cluster[1].fill(0..20, "old");
    cluster.take_down(3).stop();
    let directory = cluster[3].path("ringlab-data");
    let snapshot = Snapshot::take(&directory);
    cluster.restart(3, &[]);
    cluster.settle();
    cluster[1].ok(&["settings", "w=3"]);
    let expected = cluster[1].fill(0..40, "new");
    cluster[1].ok(&["repair"]);

    cluster.take_down(3).kill();
    snapshot.restore(&directory);
    cluster.restart(3, &[]);
    wait_until("the node notices", || {
        cluster[3].log().contains("an older copy")
    });
    await_keys_per_node(&cluster[3], 40);
    assert_eq!(cluster[3].contents(), expected);
}

#[test]
#[ignore = "slow"]
fn a_snapshot_from_before_the_cluster_grew_is_noticed() {
    let mut cluster = Processes::start(1);
    cluster[1].fill(0..20, "old");
    cluster.take_down(1).stop();
    let directory = cluster[1].path("ringlab-data");
    let snapshot = Snapshot::take(&directory);
    cluster.restart(1, &[]);
    (0..2).for_each(|_| cluster.join());
    let expected = cluster[1].fill(0..40, "new");
    cluster[1].ok(&["repair"]);

    cluster.take_down(1).kill();
    snapshot.restore(&directory);
    cluster.restart(1, &["--join", &cluster.address(2)]);
    super::await_log(&cluster[1], "found members");
    await_keys_per_node(&cluster[1], 40);
    assert_eq!(cluster[1].contents(), expected);
}

#[test]
#[ignore = "slow"]
fn a_copy_of_a_running_node_is_refused_and_joins_once_it_is_emptied() {
    let mut cluster = Processes::start(3);
    let contents = cluster[1].fill(0..20, "v");
    cluster.stop(2);
    let copy = Snapshot::take(&cluster[2].path("ringlab-data"));
    cluster.restart(2, &[]);
    cluster.settle();
    cluster.take_down(3).kill();
    let directory = cluster[3].path("ringlab-data");
    copy.restore(&directory);
    let serve = ["serve", super::PEER_LISTEN, &cluster.secret_flag()];
    cluster[3].fails(&serve, 1, "a copy of node 2, which is running at");

    fs::remove_dir_all(&directory).unwrap();
    cluster.restart(3, &["--join", &cluster.address(1)]);
    await_keys_per_node(&cluster[3], 20);
    assert_eq!(cluster[3].contents(), contents);
}

#[test]
#[ignore = "nightly: slow"]
fn repair_fails_if_a_corrupt_table_has_no_other_replica() {
    let mut cluster = Processes::start(1);
    cluster[1].fill(0..20, "v");
    // Recovery moves the log into a table.
    cluster.stop(1);
    cluster.restart(1, &[]);
    cluster[1].ok(&["repair"]);
    let is_table = |path: &PathBuf| path.extension().is_some_and(|kind| kind == "table");
    let table = files(&cluster[1].node_directory(1))
        .into_iter()
        .find(is_table);
    let file = fs::File::options()
        .write(true)
        .open(table.unwrap())
        .unwrap();
    file.write_all_at(b"corrupt", 40).unwrap();
    cluster[1].fails(&["repair"], 1, "`ringlab node accept-loss 1`");
    cluster[1].ok(&["node", "accept-loss", "1"]);
    cluster[1].ok(&["repair"]);
}
