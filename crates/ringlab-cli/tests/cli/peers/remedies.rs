//! Each test provokes an error or a warning, and then does what it says.

use std::fs;

use super::processes::Processes;
use super::{await_keys_per_node, await_log};
use crate::support::wait_until;

#[test]
#[ignore = "nightly: slow"]
fn a_founder_that_founded_again_is_told_how_to_return() {
    let mut cluster = Processes::start(3);
    let contents = cluster[1].fill(0..20, "value");
    await_keys_per_node(&cluster[1], 20);
    cluster.take_down(1).kill();
    fs::remove_dir_all(cluster[1].path("ringlab-data")).unwrap();
    cluster.spawn_with_secret(1, "--cluster-secret=new.secret", &[]);
    cluster.await_start(1);
    await_log(&cluster[1], "ANOTHER CLUSTER");
    assert!(cluster[1].ok(&["status"]).contains("warning: node"));
    let (_, metrics) = cluster[1].http().send("GET", "/metrics", "").unwrap();
    assert!(metrics.contains("ringlab_warnings 1"));

    cluster.take_down(1).stop();
    fs::remove_dir_all(cluster[1].path("ringlab-data")).unwrap();
    cluster.restart(1, &["--join", &cluster.address(2)]);
    await_keys_per_node(&cluster[1], 20);
    assert_eq!(cluster[1].contents(), contents);
    let status = cluster[2].ok(&["status"]);
    assert!(!status.contains("warning"));
    let release = concat!(
        "release ",
        env!("CARGO_PKG_VERSION"),
        ", protocol level 4: nodes 1"
    );
    assert!(status.contains(release), "{status}");
}

#[test]
#[ignore = "slow"]
fn a_corrupt_manifest_is_rebuilt_once_it_is_moved_away() {
    for size in [1, 3] {
        let mut cluster = Processes::start(size);
        let contents = cluster[1].fill(0..20, "value");
        cluster.take_down(1).stop();
        let manifest = cluster[1].path("ringlab-data/cluster.json");
        fs::write(&manifest, "{").unwrap();
        let serve = ["serve", super::PEER_LISTEN, &cluster.secret_flag()];
        cluster[1].fails(&serve, 1, "move it away");
        fs::rename(&manifest, manifest.with_extension("bad")).unwrap();
        // The second start has only the rebuilt manifest to go by.
        for _ in 0..2 {
            cluster.take_down(1).kill();
            cluster.restart(1, &[]);
            cluster.settle();
        }
        assert_eq!(cluster[1].contents(), contents);
    }
}

#[test]
#[ignore = "nightly: slow"]
fn settings_change_again_once_the_dead_lowest_id_is_removed() {
    let mut cluster = Processes::start(3);
    cluster.destroy(1);
    cluster.await_down(2, 1);
    let change = ["settings", "siblings-max=7"];
    cluster[3].fails(&change, 1, "`ringlab node remove 1`");
    cluster[3].ok(&["node", "remove", "1"]);
    cluster[3].ok(&change);
}

#[test]
#[ignore = "nightly: slow"]
fn a_rolled_back_joiner_tries_again_but_a_removed_node_does_not() {
    let mut cluster = Processes::start(1);
    let contents = cluster[1].fill(0..2, &"x".repeat(900_000));
    let joiner = cluster.spawn_new(&["--standby"]);
    // The join can be announced, but no value gets through.
    cluster.limit_connections(joiner, Some(500_000));
    await_standby(&cluster, joiner);
    cluster[1].ok(&["node", "add", "--no-wait"]);
    cluster.await_start(joiner);
    cluster[1].ok(&["node", "cancel"]);
    cluster.limit_connections(joiner, None);
    await_log(&cluster[joiner], "trying again");
    await_standby(&cluster, joiner);
    assert_eq!(cluster[1].json(&["node", "add"])["added"][0], 3);
    assert_eq!(cluster[joiner].contents(), contents);

    cluster[1].ok(&["node", "remove", "3"]);
    cluster.take_down(joiner).stop();
    let join = format!("--join={}", cluster.address(1));
    cluster.spawn(joiner, &[&join]);
    cluster.take_url(joiner);
    cluster[joiner].fails(&["get", "key-0"], 1, "--join and an empty directory");
    let manifest = fs::read_to_string(cluster[joiner].path("ringlab-data/cluster.json")).unwrap();
    assert!(!manifest.contains("joining"), "{manifest}");

    cluster.take_down(joiner).stop();
    fs::remove_dir_all(cluster[joiner].path("ringlab-data")).unwrap();
    cluster.spawn(joiner, &[&join]);
    cluster.take_url(joiner);
    await_keys_per_node(&cluster[joiner], 2);
    assert_eq!(cluster[joiner].http().cluster()["local_node"], 4);
}

#[test]
#[ignore = "slow"]
fn a_node_that_is_removed_right_after_its_join_does_not_try_again() {
    for is_stopped in [false, true] {
        let mut cluster = Processes::start(1);
        cluster[1].fill(0..1, &"x".repeat(100_000));
        // The value is held back, so that the process first sees its join in progress.
        let joiner = cluster.spawn_new(&["--standby"]);
        cluster.limit_connections(joiner, Some(50_000));
        await_standby(&cluster, joiner);
        cluster[1].ok(&["node", "add", "--no-wait"]);
        cluster.await_start(joiner);
        cluster.limit_connections(joiner, None);
        cluster.settle();
        cluster[1].ok(&["node", "remove", "2"]);
        if is_stopped {
            cluster.stop(joiner);
            cluster.spawn(joiner, &[&format!("--join={}", cluster.address(1))]);
            cluster.take_url(joiner);
        }
        let manifest = cluster[joiner].path("ringlab-data/cluster.json");
        wait_until("the end of the join is recorded", || {
            let log = cluster[joiner].log();
            assert!(!log.contains("trying again"), "{log}");
            !fs::read_to_string(&manifest).unwrap().contains("joining")
        });
        cluster[joiner].fails(&["get", "key"], 1, "--join and an empty directory");
    }
}

fn await_standby(cluster: &Processes, id: u32) {
    wait_until("the standby is listed", || {
        cluster[1].http().cluster()["standby"][0] == cluster.address(id)
    });
}
