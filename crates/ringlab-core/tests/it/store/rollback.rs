//! A node that restarts from an older copy of its disk, which only its peers can notice.

use std::collections::BTreeSet;
use std::time::Duration;

use ringlab_core::internal::offline::{OfflineScan, Source};
use ringlab_core::internal::protocol::Options;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::storage::disk::MemoryDisk;
use ringlab_core::store::{Outcome, Request};

use super::cluster::{Cluster, key, put};

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn reads_miss_no_write_and_return_no_deleted_key() {
    let mut cluster = Cluster::new(3);
    cluster.write(0, put("deleted", "old"));
    cluster.run_for(SECOND);
    let snapshot = cluster.snapshot(2);
    cluster.isolated.insert(1);
    cluster.write(0, put("written", "new"));
    cluster.write(0, Request::delete(key("deleted")));
    cluster.run_for(SECOND / 2);

    // Nodes 1 and 2 are now both stale, and the first to reply to each other.
    cluster.isolated.clear();
    cluster.restore(2, &snapshot);
    assert_eq!(cluster.values(2, "written"), ["new"]);
    assert_eq!(cluster.values(2, "deleted"), [""; 0]);
    cluster.run_for(SECOND);
    assert_eq!(cluster.resyncs, [2]);
    assert!(cluster.node(2).is_storage_healthy());
    assert_eq!(cluster.copies(2, "written"), 1);
}

#[test]
fn values_whose_tombstones_were_purged_stay_deleted() {
    let mut cluster = Cluster::new(5);
    let names: Vec<_> = (0..40).map(|index| format!("key-{index}")).collect();
    let (deleted, kept) = names.split_at(20);
    for name in &names {
        cluster.write(0, put(name, "old"));
    }
    let snapshot = cluster.snapshot(2);
    // The copy does not know that the grace period is short.
    cluster.shorten_grace();
    for name in deleted {
        cluster.write(0, Request::delete(key(name)));
    }
    cluster.run_for(90 * SECOND);
    let has_record = |name: &String| !cluster.node(2).cell(&key(name)).unwrap().is_empty();
    assert!(!deleted.iter().any(has_record), "the tombstones are purged");
    cluster.write(0, put(&deleted[0], "new"));

    cluster.restore(2, &snapshot);
    cluster.run_for(10 * SECOND);
    let copies = |name: &String| (0..5).map(|id| cluster.copies(id, name)).sum::<usize>();
    assert!(deleted[1..].iter().all(|name| copies(name) == 0));
    assert!(
        kept.iter()
            .chain(&deleted[..1])
            .all(|name| copies(name) == 3)
    );
    assert!(cluster.node(2).is_storage_healthy());
}

#[test]
fn keeps_its_only_copy_of_a_write_if_nothing_was_purged() {
    let mut cluster = Cluster::new(3);
    cluster.isolated.insert(2);
    let w = Some(1);
    let request = put("lonely", "v").with_options(Options {
        w,
        ..Options::default()
    });
    assert!(matches!(cluster.request(2, request), Outcome::Stored(_)));
    let snapshot = cluster.snapshot(2);
    cluster.isolated.clear();
    cluster.write(0, put("later", "v"));
    cluster.run_for(SECOND / 2);
    assert_eq!(cluster.copies(0, "lonely") + cluster.copies(1, "lonely"), 0);

    cluster.restore(2, &snapshot);
    cluster.run_for(5 * SECOND);
    assert_eq!(cluster.resyncs, [2]);
    assert!((0..3).all(|id| cluster.copies(id, "lonely") == 1));
}

#[test]
fn is_noticed_once_a_witness_returns_however_far_the_node_has_got() {
    let mut cluster = Cluster::new(3);
    let snapshot = cluster.snapshot(2);
    cluster.isolated.insert(1);
    cluster.write(0, put("forgotten", "v"));
    cluster.run_for(SECOND / 2);
    cluster.isolated = [0].into();
    cluster.restore(2, &snapshot);
    for _ in 0..3 {
        cluster.write(2, put("later", "v"));
        cluster.run_for(SECOND);
        cluster.restart(2);
    }
    cluster.run_for(3 * SECOND);
    assert_eq!(cluster.resyncs, [0_u32; 0], "only node 0 knows");

    // Witnesses remember across restarts.
    cluster.isolated.clear();
    cluster.restart(0);
    cluster.run_for(SECOND);
    assert_eq!(cluster.resyncs, [2]);
    assert_eq!(cluster.copies(2, "forgotten"), 1);
}

#[test]
fn each_restore_of_one_copy_causes_one_resync() {
    let mut cluster = Cluster::new(5);
    let snapshot = cluster.snapshot(0);
    for round in 1..=3 {
        for index in 0..10 {
            cluster.write(1, put(&format!("key-{index}"), "v"));
        }
        cluster.run_for(SECOND);
        cluster.restore(0, &snapshot);
        cluster.run_for(SECOND);
        cluster.restart(0);
        cluster.run_for(SECOND);
        assert_eq!(cluster.resyncs, vec![0; round]);
    }
}

#[test]
fn ordinary_restarts_cause_no_resync() {
    let mut cluster = Cluster::new(3);
    cluster.write(0, put("key", "v"));
    cluster.run_for(SECOND);
    // Node 1 misses more runs than node 2 remembers.
    cluster.isolated.insert(1);
    for _ in 0..40 {
        cluster.restart(2);
        cluster.write(2, put("key", "v"));
        cluster.run_for(SECOND);
    }
    cluster.isolated.clear();
    cluster.run_for(3 * SECOND);
    assert_eq!(cluster.resyncs, [0_u32; 0]);
}

#[test]
fn waits_two_seconds_at_most_for_a_silent_witness() {
    let mut cluster = Cluster::new(3);
    cluster.restart(2);
    assert!(cluster.node(2).is_verifying());
    cluster.run_for(Duration::ZERO);
    assert!(!cluster.node(2).is_verifying());

    cluster.isolated.insert(1);
    cluster.restart(2);
    cluster.run_for(SECOND);
    assert!(cluster.node(2).is_verifying());
    cluster.run_for(SECOND);
    assert!(!cluster.node(2).is_verifying());
}

/// Grows a cluster from one node to three, which then changes `kept` and purges `deleted`. Returns it
/// with a copy of the first node's disk from before.
fn grown_cluster() -> (Cluster, MemoryDisk) {
    let mut cluster = Cluster::new(1);
    cluster.shorten_grace();
    cluster.write(0, put("kept", "old"));
    cluster.write(0, put("deleted", "old"));
    cluster.run_for(SECOND);
    let snapshot = cluster.snapshot(0);
    for _ in 0..2 {
        let join = cluster.start_joiner();
        cluster.admin(0, join).unwrap();
        cluster.run_for(SECOND);
    }
    cluster.write(0, put("kept", "new"));
    cluster.write(0, Request::delete(key("deleted")));
    cluster.run_for(20 * SECOND);
    assert!(cluster.node(1).cell(&key("deleted")).unwrap().is_empty());
    (cluster, snapshot)
}

#[test]
fn a_copy_from_before_the_cluster_grew_does_not_serve_alone() {
    let (mut cluster, snapshot) = grown_cluster();
    cluster.restore(0, &snapshot);
    let first = cluster.request(0, Request::get(key("deleted")));
    assert!(
        matches!(first, Outcome::QuorumUnreachable { .. }),
        "{first:?}"
    );
    cluster.run_for(10 * SECOND);
    assert_eq!(cluster.values(0, "kept"), ["new"]);
    assert!((0..3).all(|id| cluster.copies(id, "deleted") == 0));
    assert!(cluster.node(0).is_storage_healthy());
    assert_eq!(cluster.node(0).possible_loss(), None);
}

/// Returns the keys that an offline export finds on the disk of a node.
fn exported(cluster: &Cluster, id: u32, salvage: bool) -> BTreeSet<Key> {
    let sources = [Source {
        disk: cluster.snapshot(id),
        node: None,
        is_stale: false,
    }];
    let scan = OfflineScan::new(&sources, salvage, 0).unwrap();
    scan.map(|(key, _)| key).collect()
}

#[test]
fn a_copy_sets_aside_the_values_that_the_other_replicas_lack() {
    let (mut cluster, snapshot) = grown_cluster();
    cluster.restore(0, &snapshot);
    cluster.run_for(10 * SECOND);
    assert_eq!(cluster.node(0).set_aside_files().unwrap().len(), 1);
    assert_eq!(exported(&cluster, 0, false), [key("kept")].into());
    assert!(exported(&cluster, 0, true).contains(&key("deleted")));
}

#[test]
fn a_copy_sets_nothing_aside_that_the_other_replicas_have() {
    let mut cluster = Cluster::new(3);
    cluster.shorten_grace();
    cluster.write(0, put("same", "old"));
    cluster.write(0, put("changed", "old"));
    cluster.run_for(SECOND);
    let snapshot = cluster.snapshot(0);
    cluster.write(0, put("changed", "new"));
    cluster.write(0, put("purged", "new"));
    cluster.write(0, Request::delete(key("purged")));
    cluster.run_for(20 * SECOND);
    cluster.restore(0, &snapshot);
    cluster.run_for(10 * SECOND);
    assert!(cluster.node(0).is_storage_healthy());
    assert_eq!(exported(&cluster, 0, false).len(), 2);
    assert_eq!(cluster.node(0).set_aside_files(), Ok(Vec::new()));
}

#[test]
fn a_copy_sets_aside_the_ranges_that_it_no_longer_owns() {
    let mut cluster = Cluster::new(3);
    let names = Vec::from_iter((0..40).map(|index| format!("key-{index}")));
    for name in &names {
        cluster.write(0, put(name, "v"));
    }
    cluster.run_for(SECOND);
    let snapshot = cluster.snapshot(0);
    for _ in 0..2 {
        let join = cluster.start_joiner();
        cluster.admin(0, join).unwrap();
        cluster.run_for(5 * SECOND);
    }
    cluster.restore(0, &snapshot);
    cluster.run_for(30 * SECOND);
    assert!(cluster.node(0).is_storage_healthy());
    assert!(exported(&cluster, 0, false).len() < names.len());
    assert_eq!(exported(&cluster, 0, true).len(), names.len());
}

#[test]
fn a_copy_that_served_alone_reports_a_possible_loss() {
    let (mut cluster, snapshot) = grown_cluster();
    cluster.isolated.insert(0);
    cluster.restore(0, &snapshot);
    cluster.write(0, put("alone", "v"));
    cluster.isolated.clear();
    cluster.run_for(30 * SECOND);
    assert!(cluster.node(0).is_storage_healthy());
    let loss = cluster.node(0).possible_loss().unwrap();
    assert!(loss.ranges.contains(key("alone").token()));
}

#[test]
fn hints_that_could_revive_deleted_values_are_set_aside() {
    let mut cluster = Cluster::new(4);
    cluster.configure(Setting::Strictness, 1);
    let replicas = cluster.replicas("hinted");
    let fallback = (0..4).find(|id| !replicas.contains(id)).unwrap();
    cluster.isolated.insert(replicas[2]);
    cluster.write(replicas[0], put("hinted", "v"));
    cluster.run_until(|cluster| (cluster.node(fallback).hints() > 0).then_some(()));
    cluster.run_for(SECOND);
    let snapshot = cluster.snapshot(fallback);
    cluster.isolated.clear();
    cluster.run_for(30 * SECOND);
    cluster.shorten_grace();
    cluster.write(replicas[0], Request::delete(key("hinted")));
    cluster.run_for(90 * SECOND);

    cluster.restore(fallback, &snapshot);
    cluster.run_for(30 * SECOND);
    assert!((0..4).all(|id| cluster.copies(id, "hinted") == 0));
    assert_eq!(cluster.node(fallback).set_aside_files().unwrap().len(), 1);
    assert_eq!(exported(&cluster, fallback, false), [].into());
    assert_eq!(exported(&cluster, fallback, true), [key("hinted")].into());
}
