//! Node directories and redb files from earlier releases open with all their data.

use std::fs::{self, File};
use std::path::Path;
use std::time::Duration;

use flate2::read::GzDecoder;
use ringlab::message::Command;
use ringlab::node::{Machine, Node};
use ringlab::ring::NodeId;
use ringlab::settings::{Settings, Strictness};
use ringlab::storage::Cells;
use ringlab::version::Siblings;
use ringlab_compat::{Cluster, key};
use ringlab_disk::directory::Directory;
use ringlab_disk::redb_cells::RedbCells;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/fixtures/1719b52");

/// Opens a copy of a node's directory, since opening writes to it.
fn open_node(scratch: &Path, id: u32) -> Node<Directory> {
    let name = format!("node-{id}");
    let copy = scratch.join(&name);
    fs::create_dir(&copy).unwrap();
    for entry in fs::read_dir(Path::new(FIXTURES).join(name)).unwrap() {
        let entry = entry.unwrap();
        fs::copy(entry.path(), copy.join(entry.file_name())).unwrap();
    }
    let disk = Directory::open(copy).unwrap();
    Node::open(NodeId(id), Settings::DEFAULT, Machine::new(disk)).unwrap()
}

fn values(siblings: &Siblings) -> Vec<&str> {
    let mut values: Vec<_> = siblings
        .values()
        .map(|value| str::from_utf8(value.bytes()).unwrap())
        .collect();
    values.sort_unstable();
    values
}

fn assert_contents(mut get: impl FnMut(&str) -> Siblings) {
    for index in 0..100 {
        assert_eq!(
            values(&get(&format!("key-{index}"))),
            [format!("value-{index}")]
        );
    }
    assert_eq!(values(&get("cart")), ["coffee", "tea"]);
    let tombstone = get("deleted");
    assert_eq!(tombstone.versions().len(), 1);
    assert!(values(&tombstone).is_empty());
}

#[test]
fn v1_directories_restore_data_settings_hints_and_pending_change() {
    let scratch = tempfile::tempdir().unwrap();
    let nodes = [1, 2, 3].map(|id| open_node(scratch.path(), id));
    for node in &nodes {
        assert!(node.is_well());
        let settings = node.settings();
        assert_eq!((settings.replication.n, settings.siblings_max), (2, 17));
        assert_eq!(settings.strictness, Strictness::Sloppy);
        assert_eq!(
            node.layout().unwrap().change().is_some(),
            node.id() != NodeId(3)
        );
    }
    assert_eq!(nodes.each_ref().map(Node::hints), [4, 6, 0]);
    assert_contents(|name| {
        let copies: Vec<_> = nodes
            .iter()
            .filter_map(|node| node.cell(&key(name)))
            .filter(|copy| !copy.is_empty())
            .collect();
        assert_eq!(copies.len(), 2, "{name}");
        assert_eq!(copies[0], copies[1], "{name}");
        copies[0].clone()
    });
}

#[test]
fn v1_cluster_delivers_hints_and_finishes_pending_change() {
    let scratch = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::start([1, 2, 3].map(|id| open_node(scratch.path(), id)).into());
    cluster.advance(Duration::from_secs(120));
    for node in cluster.nodes.values() {
        let layout = node.layout().unwrap();
        assert!(layout.change().is_none());
        assert_eq!(
            layout.reads().node(NodeId(2)).unwrap().weight.thousandths(),
            2_000
        );
        assert_eq!(node.hints(), 0);
    }
    for index in 0..10 {
        let key = key(&format!("late-{index}"));
        let copies = cluster.nodes.values().filter_map(|node| node.cell(&key));
        assert_eq!(copies.filter(|copy| values(copy) == ["hinted"]).count(), 2);
    }
    assert_contents(|name| cluster.request(Command::Get { key: key(name) }));
}

#[test]
fn v1_redb_file_opens() {
    let mut copy = tempfile::NamedTempFile::new().unwrap();
    let fixture = File::open(Path::new(FIXTURES).join("store.redb.gz")).unwrap();
    std::io::copy(&mut GzDecoder::new(fixture), &mut copy).unwrap();
    let engine = RedbCells::new(redb::Database::open(copy.path()).unwrap()).unwrap();
    assert_contents(|name| engine.get(&key(name)).unwrap().unwrap().into_owned());
}
