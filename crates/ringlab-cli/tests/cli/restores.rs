//! `ringlab restored`, on snapshots that are put back with and without care.

use serde_json::json;

use crate::docs::{BACKUPS, block};
use crate::support::{Server, wait_until};

const MARK: [&str; 2] = ["restored", "--data=ringlab-data"];
const RESYNC: &str = "refilling from other replicas";

#[test]
fn a_marked_node_resyncs_once() {
    let mut server = Server::start(&[]);
    let expected = server.fill(0..20, "value");
    let mark = ["restored", "--data=ringlab-data/node-2"];
    server.fails(&mark, 1, "stop it first");
    server.stop();
    server.fails(&["restored", "--data=."], 1, "holds no current node");
    assert_eq!(
        server.json(&mark),
        json!({ "marked": ["ringlab-data/node-2"] })
    );
    server.restart();
    wait_until("the resync", || server.log().contains("refill finished"));
    assert_eq!(server.log().matches(RESYNC).count(), 1);
    server.stop();
    server.restart();
    assert_eq!(server.contents(), expected);
    assert!(!server.log().contains(RESYNC));
}

#[test]
fn a_cluster_that_is_restored_whole_continues_from_the_snapshot() {
    for nodes in ["--nodes=1", "--nodes=3"] {
        let mut server = Server::start(&[nodes]);
        let mut expected = server.fill(0..20, "old");
        server.stop();
        server.shell(block(BACKUPS, "tar -cf"));
        server.restart();
        server.fill(10..30, "new");
        server.stop();
        server.shell(block(BACKUPS, "tar -xpf"));
        server.restart();
        wait_until("the log says so", || {
            server.log().contains("every node was restored")
        });
        expected.extend(server.fill(15..25, "newest"));
        server.restart();
        assert_eq!(server.contents(), expected);
        assert!(!server.log().contains("restored") && !server.log().contains(RESYNC));
    }
}

#[test]
fn stores_that_have_only_lost_their_stamps_are_not_taken_for_restored() {
    let mut server = Server::start(&[]);
    let expected = server.fill(0..20, "value");
    let delete = "rm ringlab-data/node-*/stamp";
    server.shell_while_paused(delete);
    wait_until("the stamps are back", || {
        (1..=3).all(|id| server.node_directory(id).join("stamp").exists())
    });
    assert_eq!(server.contents(), expected);
    server.stop();
    assert!(!server.log().contains(RESYNC));
    server.shell(delete);
    server.restart();
    assert_eq!(server.contents(), expected);
    assert!(!server.log().contains(RESYNC));
}

#[test]
fn an_export_after_a_possible_loss_sets_the_previous_backup_aside() {
    let mut server = Server::start(&[]);
    server.fill(0..20, "value");
    server.ok(&["export", "backup"]);
    server.stop();
    server.shell("rm -r ringlab-data/node-1 ringlab-data/node-2");
    server.restart();
    server.settle();
    wait_until("the warning", || {
        server.ok(&["status"]).contains("accept-loss")
    });
    server.fill(0..1, "new");
    server.fails(&["export", "backup"], 1, "backup.aside");
    assert!(server.path("backup").exists());
}

/// Checks that `ringlab restored` names `culprit`, says what to do and changes no file.
#[track_caller]
fn assert_refuses(server: &Server, culprit: &str) {
    let checksums = || server.shell("find ringlab-data -type f -exec cksum {} + | sort");
    let before = checksums();
    server.fails(&MARK, 1, culprit);
    server.fails(&MARK, 1, "restore into an empty directory");
    assert_eq!(checksums(), before);
}

#[test]
fn a_snapshot_that_is_unpacked_over_later_files_is_refused() {
    for (steps, culprit) in [
        ("write flush write", ".wal"),
        ("flush put put", ".wal"),
        ("write flush", ".table"),
        ("write write write", ".wal"),
        ("restart write", ".wal"),
        ("restart configure", ".journal"),
    ] {
        let mut server = Server::start(&["--nodes=1", "--set=log-segment-bytes=16384"]);
        let expected = server.fill(0..20, "old");
        server.shell_while_paused(block(BACKUPS, "tar -cf"));
        for step in steps.split(' ') {
            match step {
                "write" => drop(server.fill(10..30, &"mistake".repeat(60))),
                "put" => drop(server.ok(&["put", "key-0", "mistake"])),
                "flush" => drop(server.ok(&["compact"])),
                "configure" => drop(server.ok(&["settings", "siblings-max=7"])),
                _ => server.restart(),
            }
        }
        server.stop();
        server.shell("tar -xf snapshot.tar -C ringlab-data");
        assert_refuses(&server, culprit);
        server.shell(block(BACKUPS, "tar -xpf"));
        server.restart();
        assert_eq!(server.contents(), expected, "{steps}");
    }
}

#[test]
fn a_node_from_after_the_snapshot_is_neither_marked_nor_opened() {
    let mut server = Server::start(&["--nodes=1"]);
    let expected = server.fill(0..20, "old");
    server.stop();
    server.shell("cp -a ringlab-data snapshot");
    server.restart();
    server.ok(&["node", "add"]);
    server.fill(10..30, "mistake");
    server.stop();
    server.shell("rm -r ringlab-data/node-1 && cp -a snapshot/node-1 ringlab-data");
    assert_refuses(&server, "newer than the others (node-2)");
    server.shell("cp snapshot/cluster.json ringlab-data");
    assert_refuses(&server, "not the snapshot's (node-2)");
    assert_eq!(
        server.exported(&["export", "--data=ringlab-data"]),
        expected
    );

    server.restart();
    server.fails(&["node", "add"], 1, "move it out of the data directory");
    server.shell("mv ringlab-data/node-2 leftover && mkdir ringlab-data/node-2");
    server.ok(&["node", "add"]);
    assert_eq!(server.contents(), expected);
}
