//! Data directories that are shared, swapped, restored, wiped or damaged.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use rustix::process::{Signal, kill_process};

use crate::support::{Server, files, wait_until};

pub(crate) type Snapshot = BTreeMap<PathBuf, Vec<u8>>;

pub(crate) fn snapshot(directory: &Path) -> Snapshot {
    files(directory)
        .iter()
        .map(|path| (path.clone(), fs::read(path).unwrap()))
        .collect()
}

/// Puts the files back in place, and deletes any others.
pub(crate) fn restore(directory: &Path, snapshot: &Snapshot) {
    for path in files(directory) {
        if !snapshot.contains_key(&path) {
            fs::remove_file(path).unwrap();
        }
    }
    for (path, bytes) in snapshot {
        fs::write(path, bytes).unwrap();
    }
}

#[test]
fn a_second_process_is_refused() {
    let mut server = Server::start(&[]);
    let mut expected = server.fill(0..10, "before");
    server.fails(&["serve"], 1, "another process");
    expected.extend(server.fill(10..20, "after"));
    server.restart();
    assert_eq!(server.contents(), expected);
}

#[test]
fn a_misplaced_directory_is_refused_untouched() {
    let (mut server, mut other) = (Server::start(&[]), Server::start(&[]));
    let expected = server.fill(0..20, "value");
    server.stop();
    other.stop();
    for (foreign, message) in [
        (server.node_directory(3), "node 3"),
        (other.node_directory(2), "cluster"),
    ] {
        let (own, spare) = (server.node_directory(2), server.path("spare"));
        let swap = || {
            for (from, to) in [(&own, &spare), (&foreign, &own), (&spare, &foreign)] {
                fs::rename(from, to).unwrap();
            }
        };
        swap();
        let before = snapshot(&server.path("ringlab-data"));
        server.fails(&["serve"], 1, message);
        assert!(snapshot(&server.path("ringlab-data")) == before);
        swap();
    }
    server.restart();
    assert_eq!(server.contents(), expected);
}

#[test]
fn an_older_copy_loses_no_later_write() {
    for membership_changed in [false, true] {
        let mut server = Server::start(&[]);
        server.fill(0..60, "first");
        server.stop();
        let copy = snapshot(&server.node_directory(1));
        server.restart();
        if membership_changed {
            server.ok(&["node", "add"]);
        }
        let mut expected = server.fill(0..90, "second");
        server.stop();
        restore(&server.node_directory(1), &copy);
        server.restart();
        expected.extend(server.fill(30..70, "third"));
        assert_eq!(server.contents(), expected);
        server.settle();
        server.ok(&["node", "replace", "2"]);
        assert_eq!(server.contents(), expected);
    }
}

#[test]
fn a_copy_of_a_running_node_is_refilled_before_it_serves() {
    let mut server = Server::start(&[]);
    // Without repair, only a resync can bring the forgotten writes back.
    server.ok(&["settings", "anti-entropy=off"]);
    server.fill(0..10, "first");
    let stamp = server.node_directory(1).join("stamp");
    kill_process(server.pid(), Signal::STOP).unwrap();
    let copy = snapshot(&server.node_directory(1));
    kill_process(server.pid(), Signal::CONT).unwrap();
    let expected = server.fill(0..90, "second");
    // The manifest is written after the stamps, so only a second renewal proves it up to date.
    let read = || {
        let text = fs::read_to_string(&stamp).unwrap();
        text.split(' ').next().unwrap().parse::<u64>().unwrap()
    };
    let before = read();
    wait_until("the stamp is renewed", || read() >= before + 2);
    server.kill();
    restore(&server.node_directory(1), &copy);
    server.restart();
    wait_until("node 1 has every key", || server.settle()[0]["keys"] == 90);
    assert_eq!(server.contents(), expected);
}

#[test]
fn wiping_each_node_in_turn_loses_nothing() {
    let mut server = Server::start(&[]);
    let mut expected = server.fill(0..100, "first");
    for id in 1..=3 {
        server.stop();
        fs::remove_dir_all(server.node_directory(id)).unwrap();
        server.restart();
        expected.extend(server.fill(0..20, &format!("after wiping {id}")));
        server.settle();
        assert_eq!(server.contents(), expected);
    }
}

#[test]
fn a_dead_node_is_named_and_can_be_replaced() {
    let mut server = Server::start(&[]);
    let expected = server.fill(0..50, "value");
    server.stop();
    fs::remove_dir_all(server.node_directory(1)).unwrap();
    fs::write(server.node_directory(1), "not a directory").unwrap();
    server.restart();
    assert_eq!(server.json(&["status"])["nodes"][0]["state"], "down");
    server.fails(&["node", "add"], 1, "node 1");
    assert_eq!(server.json(&["node", "replace", "1"])["lost"][0], 1);
    assert_eq!(server.settle().len(), 3);
    assert_eq!(server.contents(), expected);
}

#[test]
fn a_damaged_only_copy_fails_reads_until_the_loss_is_accepted() {
    let mut server = Server::start(&["--nodes=1", "--set=memtable-bytes=4096"]);
    let expected = server.fill(0..100, &"x".repeat(200));
    server.stop();
    let mut tables = snapshot(&server.node_directory(1));
    tables.retain(|path, bytes| path.extension() == Some("table".as_ref()) && !bytes.is_empty());
    for (path, bytes) in &mut tables {
        bytes.reverse();
        fs::write(path, bytes).unwrap();
    }
    server.spawn();
    server.read_url();
    let http = server.http();
    let read_all = || -> Vec<_> {
        expected
            .keys()
            .map(|key| http.status("GET", &format!("/v1/keys/{key}"), "").unwrap())
            .collect()
    };
    let statuses = read_all();
    assert!(
        statuses.contains(&503) && !statuses.contains(&404),
        "{statuses:?}"
    );
    server.fails(&["export"], 1, "error");
    wait_until("the status gives the remedy", || {
        server.ok(&["status"]).contains("accept-loss")
    });
    server.ok(&["node", "accept-loss", "1"]);
    server.settle();
    assert!(read_all().iter().all(|status| [200, 404].contains(status)));
    server.stop();
    let kept = snapshot(&server.node_directory(1));
    assert!(
        tables
            .values()
            .any(|table| kept.values().any(|file| file == table))
    );
}
