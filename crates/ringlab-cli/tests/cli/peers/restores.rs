//! Processes whose directories are restored from snapshots, and marked with `ringlab restored`.

use std::fs;

use serde_json::Value;

use super::processes::Processes;
use crate::support::{Contents, Server, wait_until};

const RESTORE: &str =
    "rm -r ringlab-data && mv snapshot ringlab-data && ringlab restored --data ringlab-data";

/// Returns a stopped cluster, what its snapshots hold, and what it holds now.
fn with_snapshots() -> (Processes, Contents, Contents) {
    let mut cluster = Processes::start(3);
    let old = cluster[1].fill(0..20, "old");
    super::await_keys_per_node(&cluster[1], 20);
    for id in cluster.ids() {
        cluster[id].shell_while_paused("cp -a ringlab-data snapshot");
    }
    let new = cluster[1].fill(0..30, "new");
    super::await_keys_per_node(&cluster[1], 30);
    (1..=3).for_each(|id| cluster.stop(id));
    (cluster, old, new)
}

#[test]
#[ignore = "slow"]
fn a_marked_process_serves_nothing_until_its_peers_are_back() {
    let (mut cluster, _, new) = with_snapshots();
    cluster[3].shell(RESTORE);
    // The first start uses up the mark, and is killed.
    for _ in 0..2 {
        cluster.restart(3, &[]);
        cluster[3].fails(&["get", "key-0", "-r1"], 1, "error");
        let mark = cluster[3].node_directory(3).join("restored");
        wait_until("the mark is used up", || !mark.exists());
        cluster.take_down(3).kill();
    }
    (1..=3).for_each(|id| cluster.restart(id, &[]));
    super::await_keys_per_node(&cluster[3], 30);
    assert_eq!(cluster[3].contents(), new);
    assert!(!cluster[3].ok(&["status"]).contains("accept-loss"));
}

#[test]
#[ignore = "slow"]
fn processes_that_are_all_marked_keep_their_data_once_the_loss_is_accepted() {
    let (mut cluster, old, _) = with_snapshots();
    restore_all(&mut cluster);
    cluster.settle();
    assert_eq!(cluster[1].contents(), old);
}

#[test]
#[ignore = "slow"]
fn a_restore_without_the_secret_is_not_told_to_create_one() {
    let mut cluster = Processes::start(2);
    let join = format!("--join={}", cluster.address(1));
    cluster.stop(2);
    cluster.spawn_with_secret(2, "--cluster-secret=lost", &[&join]);
    super::await_log(&cluster[2], "the secret that it was created with");
    assert!(!cluster[2].log().contains("ringlab init"));
    cluster.take_down(2).kill();

    let serve = ["serve", super::PEER_LISTEN, "--cluster-secret=lost"];
    cluster[2].fails(&serve, 1, "ringlab export --data");
    cluster[2].ok(&["init", "--cluster-secret=lost"]);
    cluster[2].fails(&serve, 1, "ringlab export --data");
}

#[test]
#[ignore = "slow"]
fn a_process_that_joined_after_the_snapshot_is_refused_until_it_is_empty() {
    let (mut cluster, old, _) = with_snapshots();
    (1..=3).for_each(|id| cluster.restart(id, &[]));
    cluster.join();
    cluster.settle();
    (1..=4).for_each(|id| cluster.stop(id));
    restore_all(&mut cluster);
    cluster.spawn(4, &[]);
    wait_until("the process is refused", || {
        cluster[4].log().contains("move its data directory away")
    });
    assert_eq!(cluster[1].contents(), old);

    cluster.take_down(4).kill();
    cluster[4].shell("mv ringlab-data later");
    cluster.restart(4, &["--join", &cluster.address(1)]);
    cluster.settle();
    assert_eq!(cluster[4].contents(), old);
}

/// `cluster.json` must list the peers, because a restored process that lists none trusts its own copy,
/// and accepts any node.
#[test]
#[ignore = "slow"]
fn a_snapshot_from_just_after_a_join_lists_the_new_member() {
    let mut cluster = Processes::start(1);
    for size in 2..=4 {
        cluster.join();
        assert_eq!(saved_peers(&cluster[1]), size);
    }
    // Node 1 added the others. Nodes 2 and 3 have only just heard of node 4.
    for id in [2, 3] {
        cluster.stop(id);
        assert_eq!(saved_peers(&cluster[id]), 4, "node {id}");
    }
}

/// Returns the number of nodes whose addresses are in the server's `cluster.json`.
fn saved_peers(server: &Server) -> usize {
    let text = fs::read(server.path("ringlab-data/cluster.json")).unwrap();
    let manifest: Value = serde_json::from_slice(&text).unwrap();
    manifest["peers"].as_array().unwrap().len()
}

/// Takes the three founders back to their snapshots, as the manual says.
fn restore_all(cluster: &mut Processes) {
    for id in 1..=3 {
        cluster[id].shell(RESTORE);
        cluster.restart(id, &[]);
    }
    let mut accepted = 0;
    wait_until("the cluster is healthy", || {
        let status = String::from_utf8(cluster[1].run(&["status"], b"").stdout).unwrap();
        let advice = status.split_once("ringlab node accept-loss ");
        if let Some((_, rest)) = advice {
            let output = cluster[1].run(&["node", "accept-loss", &rest[..1]], b"");
            accepted += u32::from(output.status.success());
        }
        advice.is_none() && accepted > 0 && !status.contains("recovering")
    });
}
