//! Directories that are swapped for their copies under a running server.

use crate::support::{Server, wait_until};

/// Scripts that put `copy` in the place of the directory `original`, which `ringlab-data` links to.
const SWAPS: [&str; 5] = [
    "rm -r original && mv copy original",
    "ln -s copy link && mv -T link ringlab-data && rm -r original",
    "for node in original/node-*; do rm -r $node && mv copy/${node#*/} $node; done",
    "cd copy && find . -type f -exec mv {} ../original/{} ';'",
    "cp -al original links && rm -r original && mv links original",
];

fn start_behind_link(nodes: &str) -> Server {
    let mut server = Server::new(&[nodes]);
    server.shell("mkdir original && ln -s original ringlab-data");
    server.restart();
    server
}

#[test]
#[ignore = "slow"]
fn a_copy_of_the_running_directory_gets_every_later_write() {
    for (swap, nodes) in SWAPS.into_iter().zip([3, 1].repeat(3)) {
        for stops_at_once in [false, true] {
            let mut server = start_behind_link(&format!("--nodes={nodes}"));
            let mut expected = server.fill(0..10, "before the copy");
            server.shell_while_paused("cp -a original copy");
            expected.extend(server.fill(5..20, "in a table that the copy lacks"));
            server.ok(&["compact"]);
            expected.extend(server.fill(15..30, "in a log that the copy lacks"));
            server.shell_while_paused(swap);
            if stops_at_once {
                server.stop();
            } else {
                let http = server.http();
                wait_until("a write is acknowledged", || {
                    http.status("PUT", "/v1/keys/after?w=1", "swap") == Some(204)
                });
                if swap.contains("cp -al") {
                    // Writes to hard links succeed, so the nodes may not have restarted yet.
                    wait_until("every node has followed the swap", || {
                        server
                            .log()
                            .matches("up to date from its open files")
                            .count()
                            >= nodes
                    });
                }
                server.settle();
                server.ok(&["put", "after", "the swap", &format!("-w{nodes}")]);
                expected.insert("after".into(), vec!["the swap".into()]);
                server.fails(&["serve"], 1, "another process");
            }
            server.restart();
            assert_eq!(server.contents(), expected, "{swap}");
            assert!(!server.ok(&["status"]).contains("accept-loss"), "{swap}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_missing_directory_is_awaited() {
    let mut server = Server::start(&[]);
    let expected = server.fill(0..10, "value");
    server.shell("mv ringlab-data moved");
    wait_until("the log gives the remedy", || {
        server.log().matches("put it or a copy of it there").count() >= 3
    });
    assert_eq!(server.http().status("PUT", "/v1/keys/new", "v"), Some(503));
    server.shell("cp -a moved copy && rm -r moved && mv -T copy ringlab-data");
    server.settle();
    server.restart();
    assert_eq!(server.contents(), expected);
}

#[test]
#[ignore = "slow"]
fn a_copy_from_an_earlier_run_is_opened_and_later_writes_are_set_aside_in_it() {
    let mut server = start_behind_link("--nodes=3");
    let earlier = server.fill(0..10, "earlier");
    server.stop();
    server.shell("cp -a original copy");
    server.restart();
    let mut later = earlier.clone();
    later.extend(server.fill(5..20, "later"));
    server.shell_while_paused(SWAPS[0]);
    wait_until("the copy is opened", || {
        server.log().matches("opened the cluster").count() == 2
    });
    wait_until("the status warns", || {
        let status = server.http().send("GET", "/v1/admin/status", "");
        status.is_some_and(|(_, status)| status.contains("--salvage"))
    });
    assert_eq!(server.contents(), earlier);
    server.stop();
    assert_eq!(server.salvage(), later);
}

#[test]
#[ignore = "slow"]
fn older_files_that_are_copied_over_a_running_node_undo_nothing() {
    let mut server = start_behind_link("--nodes=1");
    let mut expected = server.fill(0..10, "before the copy");
    server.shell_while_paused("cp -a original copy");
    server.ok(&["compact"]);
    expected.extend(server.fill(5..20, "after the copy"));
    server.shell_while_paused("cp -a copy/. original");
    server.stop();
    server.restart();
    assert_eq!(server.contents(), expected);
}

#[test]
#[ignore = "slow"]
fn salvage_returns_the_writes_after_a_kill_that_leaves_an_older_manifest() {
    for nodes in ["--nodes=1", "--nodes=3"] {
        let mut server = start_behind_link(nodes);
        let mut expected = server.fill(0..10, "before the copy");
        server.shell_while_paused("cp -a original copy");
        expected.extend(server.fill(5..20, "in a table that the copy lacks"));
        server.ok(&["compact"]);
        expected.extend(server.fill(15..30, "in a log that the copy lacks"));
        // To the files, this is the same as a kill just after the swap.
        server.kill();
        server.shell(SWAPS[3]);
        assert_eq!(server.salvage(), expected);
        server.spawn();
        wait_until("the start ends", || {
            server.has_exited() || server.log().contains("opened the cluster")
        });
        server.kill();
        assert_eq!(server.salvage(), expected);
    }
}
