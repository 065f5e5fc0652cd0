//! What a node is sent when it refills or joins.

use std::time::Duration;

use ringlab_core::store::storage::disk::MemoryDisk;

use super::cluster::{Cluster, put};

const KEYS: usize = 2_000;
const SETTLING_TIME: Duration = Duration::from_secs(30);

fn filled() -> Cluster {
    let mut cluster = Cluster::new(3);
    for number in 0..KEYS {
        cluster.write(0, put(&format!("key-{number}"), &"v".repeat(1_000)));
    }
    cluster
}

/// Wipes node 0 after `edit`, and returns the cluster once the node has refilled.
fn refilled(edit: impl FnOnce(&mut Cluster)) -> Cluster {
    let mut cluster = filled();
    edit(&mut cluster);
    cluster.restore(0, &MemoryDisk::default());
    cluster.run_for(SETTLING_TIME);
    assert!(cluster.node(0).is_storage_healthy());
    cluster
}

#[test]
#[ignore = "slow"]
fn a_wiped_node_is_sent_each_record_once() {
    assert_eq!(refilled(|_| {}).fetched, KEYS);
}

#[test]
#[ignore = "slow"]
fn two_pages_are_in_flight_and_both_are_requested_again_if_lost() {
    let mut cluster = filled();
    cluster.restore(0, &MemoryDisk::default());
    cluster.run_until(|cluster| (cluster.queued_fetches() == 2).then_some(()));
    cluster.isolated.insert(0);
    cluster.run_for(Duration::from_secs(1));
    assert!(cluster.fetched < KEYS);
    cluster.isolated.clear();
    cluster.run_for(SETTLING_TIME);
    assert!(cluster.node(0).corrupt_ranges().is_empty());
    assert_eq!(cluster.node(0).load().keys, KEYS as u64);
}

#[test]
#[ignore = "slow"]
fn a_write_that_only_one_source_has_is_fetched() {
    for stale in [1, 2] {
        let cluster = refilled(|cluster| {
            cluster.isolated.insert(stale);
            cluster.write(0, put("late", "v"));
            cluster.isolated.clear();
        });
        assert_eq!(cluster.copies(0, "late"), 1);
        assert!(cluster.fetched < 2 * KEYS, "{}", cluster.fetched);
    }
}
