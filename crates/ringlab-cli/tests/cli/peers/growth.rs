//! Data directories that know fewer members than their options name.

use super::processes::Processes;
use super::{await_keys_per_node, await_log, read_early_url};
use crate::support::{Server, wait_until};

const REASON: &str = "may be a snapshot from before the cluster grew";
const SNAPSHOT: &str = "cp -a ringlab-data snapshot";
const RESTORE: &str = "rm -r ringlab-data && mv snapshot ringlab-data";

fn join(cluster: &Processes, ids: &[u32]) -> String {
    let addresses = Vec::from_iter(ids.iter().map(|&id| cluster.address(id)));
    format!("--join={}", addresses.join(","))
}

/// Returns three stopped processes without keys, the first `size` of which are back at their snapshots
/// from when they were the only ones, and had keys.
fn rolled_back_to(size: u32) -> Processes {
    let mut cluster = Processes::start(size);
    cluster[1].fill(0..10, "old");
    await_keys_per_node(&cluster[1], 10);
    (1..=size).for_each(|id| cluster[id].shell_while_paused(SNAPSHOT));
    (size..3).for_each(|_| cluster.join());
    cluster[1].ok(&["delete", "--all", "-w3"]);
    (1..=3).for_each(|id| cluster.stop(id));
    (1..=size).for_each(|id| drop(cluster[id].shell(RESTORE)));
    cluster
}

fn assert_waits(server: &mut Server) {
    await_log(server, REASON);
    read_early_url(server);
    for (method, path) in [
        ("GET", "/readyz"),
        ("GET", "/readyz/any"),
        ("GET", "/v1/keys/key-0?r=1"),
        ("PUT", "/v1/keys/new"),
    ] {
        let (status, body) = server.http().send(method, path, "").unwrap();
        assert!(status == 503 && body.contains(REASON), "{path}: {body}");
    }
    assert_eq!(server.http().status("GET", "/healthz", ""), Some(200));
}

#[test]
#[ignore = "slow"]
fn a_snapshot_of_one_node_waits_for_the_later_members() {
    let mut cluster = rolled_back_to(1);
    let (all, one) = (join(&cluster, &[1, 2, 3]), join(&cluster, &[2]));
    cluster.spawn(1, &[&one, "--token=secret"]);
    await_log(&cluster[1], REASON);
    read_early_url(cluster.server_mut(1));
    let (_, body) = cluster[1].http().send("GET", "/readyz", "").unwrap();
    assert!(body.contains("its log says why"), "{body}");

    cluster.spawn(1, &[&all, "--expect=3"]);
    assert_waits(cluster.server_mut(1));
    (2..=3).for_each(|id| cluster.restart(id, &[&all, "--expect=3"]));
    cluster.await_start(1);
    await_keys_per_node(&cluster[1], 0);
    assert!(cluster[1].contents().is_empty());
}

#[test]
#[ignore = "slow"]
fn snapshots_of_two_nodes_wait_for_the_third() {
    let mut cluster = rolled_back_to(2);
    let (all, others) = (join(&cluster, &[1, 2, 3]), join(&cluster, &[1, 3]));
    cluster.spawn(1, &[&all, "--expect=3"]);
    cluster.spawn(2, &[&others]);
    (1..=2).for_each(|id| assert_waits(cluster.server_mut(id)));

    // The remedy for a cluster that is meant to go back to its snapshots.
    let both = join(&cluster, &[1, 2]);
    (1..=2).for_each(|id| cluster.restart(id, &[&both, "--expect=2"]));
    await_keys_per_node(&cluster[1], 10);
}

#[test]
#[ignore = "slow"]
fn a_store_grows_once_every_listed_process_has_started() {
    let mut cluster = Processes::start(1);
    let contents = cluster[1].fill(0..10, "value");
    cluster.stop(1);
    cluster.prepare_new();
    cluster.prepare_new();
    let all = join(&cluster, &[1, 2, 3]);
    cluster.spawn(1, &[&all, "--expect=3"]);
    assert_waits(cluster.server_mut(1));
    (2..=3).for_each(|id| cluster.spawn(id, &[&all, "--expect=3"]));
    (1..=3).for_each(|id| cluster.take_url(id));
    wait_until("all have joined", || cluster[1].settle().len() == 3);
    await_keys_per_node(&cluster[1], 10);
    assert_eq!(cluster[3].contents(), contents);
}

#[test]
#[ignore = "slow"]
fn a_store_that_has_shrunk_waits_only_if_its_options_grow_again() {
    let mut cluster = Processes::start(2);
    let contents = cluster[1].fill(0..10, "value");
    let (both, own) = (join(&cluster, &[1, 2]), join(&cluster, &[1]));
    cluster[1].ok(&["node", "remove", "2"]);
    cluster.destroy(2);
    cluster.stop(1);
    for flags in [[&*both, "--expect=2"], [&own, "--expect=1"]] {
        cluster.restart(1, &flags);
        assert_eq!(cluster[1].contents(), contents);
        cluster.stop(1);
    }
    cluster.spawn(1, &[&both, "--expect=2"]);
    assert_waits(cluster.server_mut(1));
}

#[test]
#[ignore = "slow"]
fn members_that_have_seen_a_removal_do_not_wait_for_its_address() {
    let mut cluster = Processes::start(2);
    let contents = cluster[1].fill(0..10, "value");
    // The list may have another name for the address than the node had.
    let removed = cluster.address(2).replace("127.0.0.1", "localhost");
    cluster[1].ok(&["node", "remove", "2"]);
    cluster.destroy(2);
    cluster[1].shell_while_paused(SNAPSHOT);
    cluster.join();
    let all = format!("{},{removed}", join(&cluster, &[1, 3]));
    for _ in 0..2 {
        [1, 3].into_iter().for_each(|id| cluster.stop(id));
        [1, 3]
            .into_iter()
            .for_each(|id| cluster.spawn(id, &[&all, "--expect=3"]));
        [1, 3].into_iter().for_each(|id| cluster.await_start(id));
        cluster.settle();
        assert_eq!(cluster[3].contents(), contents);
    }

    // A snapshot from between the removal and the join still waits for the new member.
    [1, 3].into_iter().for_each(|id| cluster.stop(id));
    cluster[1].shell(RESTORE);
    cluster.spawn(1, &[&all, "--expect=3"]);
    assert_waits(cluster.server_mut(1));
}
