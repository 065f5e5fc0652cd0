//! When a node with a real engine lets a get take the direct path.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::Request;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::storage::disk::{Disk, MemoryDisk};
use ringlab_core::time::Instant;

use super::cluster::{Cluster, key, put};

const SECOND: Duration = Duration::from_secs(1);

fn text(record: &Siblings) -> String {
    let values = record.values().map(|value| value.bytes());
    values.map(String::from_utf8_lossy).collect()
}

/// Returns the bytes that a direct get of `k` finds, unless it gives up.
fn read_directly(cluster: &Cluster) -> Option<String> {
    let coordinator = cluster.node(cluster.replicas("k")[0]);
    let peer = |id: NodeId, stage| cluster.node(id.0).record_at_once(&key("k"), stage);
    let request = Request::get(key("k"));
    let read = coordinator.read_directly(Instant::ZERO, Duration::ZERO, &request)?;
    Some(text(&read.finish(peer)?.siblings))
}

/// Returns a cluster in which `k` has a value, and the key's last replica.
fn with_value() -> (Cluster, u32) {
    let mut cluster = Cluster::new(3);
    cluster.run_for(SECOND);
    assert_eq!(read_directly(&cluster).as_deref(), Some(""));
    cluster.write(0, put("k", "1"));
    assert_eq!(read_directly(&cluster).as_deref(), Some("1"));
    let last = cluster.replicas("k")[2];
    (cluster, last)
}

#[test]
fn it_gives_up_on_a_replica_that_has_not_synced() {
    let (mut cluster, last) = with_value();
    cluster.stalled.insert(last);
    cluster.write(cluster.replicas("k")[0], put("k", "2"));
    assert_eq!(text(&cluster.node(last).cell(&key("k")).unwrap()), "2");
    assert_eq!(read_directly(&cluster), None);
}

#[test]
fn it_leaves_a_stale_replica_to_read_repair() {
    let (mut cluster, last) = with_value();
    let first = cluster.replicas("k")[0];
    cluster.isolated.insert(last);
    cluster.write(first, put("k", "2"));
    cluster.isolated.clear();
    assert_eq!(read_directly(&cluster), None);
    cluster.values(first, "k");
    cluster.run_for(Duration::ZERO);
    assert_eq!(read_directly(&cluster).as_deref(), Some("2"));
}

/// Like [`with_value`], but the last replica has the value only in a table that it has not read.
fn with_value_in_table() -> (Cluster, u32) {
    let (mut cluster, last) = with_value();
    // A start flushes the log to a table.
    cluster.restart(last);
    cluster.run_for(10 * SECOND);
    (cluster, last)
}

fn corrupt_tables(disk: &mut MemoryDisk) {
    let mut names = disk.list().unwrap();
    names.retain(|name| name.ends_with(".table"));
    assert!(!names.is_empty());
    for name in names {
        disk.file_mut(&name).unwrap()[0] ^= 1;
    }
}

#[test]
fn it_reads_a_table_that_needs_no_wait_and_caches_the_block() {
    let (cluster, last) = with_value_in_table();
    assert_eq!(read_directly(&cluster).as_deref(), Some("1"));
    cluster.edit_disk(last, corrupt_tables);
    assert_eq!(read_directly(&cluster).as_deref(), Some("1"));
}

#[test]
fn it_gives_up_on_a_corrupt_block() {
    let (cluster, last) = with_value_in_table();
    cluster.edit_disk(last, corrupt_tables);
    assert_eq!(read_directly(&cluster), None);
}

#[test]
fn it_gives_up_during_a_refill_and_a_membership_change() {
    let (mut cluster, last) = with_value();
    let stage = cluster.node(last).layout().unwrap().stage();
    cluster.restore(last, &MemoryDisk::default());
    cluster.run_until(|it| (!it.node(last).corrupt_ranges().is_empty()).then_some(()));
    assert_eq!(cluster.node(last).record_at_once(&key("k"), stage), None);
    cluster.run_for(30 * SECOND);
    assert_eq!(read_directly(&cluster).as_deref(), Some("1"));

    let join = cluster.start_joiner();
    cluster.stalled.insert(3);
    assert_eq!(cluster.admin(0, join), Ok(()));
    cluster.run_for(SECOND);
    for id in 0..3 {
        let stage = cluster.node(id).layout().unwrap().stage();
        assert_eq!(cluster.node(id).record_at_once(&key("k"), stage), None);
    }
}
