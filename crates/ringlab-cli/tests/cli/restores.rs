//! `ringlab restored`, on snapshots that nothing else shows to be older.

use serde_json::json;

use crate::support::{Server, wait_until};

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
        server.shell("cp -a ringlab-data snapshot");
        server.restart();
        server.fill(10..30, "new");
        server.stop();
        server.shell("rm -r ringlab-data && mv snapshot ringlab-data");
        server.ok(&["restored", "--data=ringlab-data"]);
        server.restart();
        assert!(server.log().contains("every node was restored"));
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
    server.fails(&["export", "backup"], 0, "backup.aside");
}
