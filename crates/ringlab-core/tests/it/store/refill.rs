//! What a node is sent when it refills or joins.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::Level;
use ringlab_core::store::storage::disk::MemoryDisk;

use super::cluster::{Cluster, put};

const KEYS: usize = 2_000;
const SETTLING_TIME: Duration = Duration::from_secs(30);

fn filled(levels: [Level; 3]) -> Cluster {
    let mut cluster = Cluster::with_levels(&levels);
    for number in 0..KEYS {
        cluster.write(0, put(&format!("key-{number}"), &"v".repeat(1_000)));
    }
    cluster
}

/// Wipes node 0 after `edit`, and returns the cluster once the node has refilled.
fn refilled(levels: [Level; 3], edit: impl FnOnce(&mut Cluster)) -> Cluster {
    let mut cluster = filled(levels);
    edit(&mut cluster);
    cluster.restore(0, &MemoryDisk::default());
    cluster.run_for(SETTLING_TIME);
    assert!(cluster.node(0).is_storage_healthy());
    cluster
}

#[test]
#[ignore = "slow"]
fn a_wiped_node_is_sent_each_record_once_unless_a_peer_is_older() {
    assert_eq!(refilled([Level::LATEST; 3], |_| {}).fetched, KEYS);
    let mixed = [Level::LATEST, Level::V2, Level::V2];
    assert_eq!(refilled(mixed, |_| {}).fetched, 2 * KEYS);
}

#[test]
#[ignore = "slow"]
fn two_pages_are_in_flight_and_both_are_requested_again_if_lost() {
    let mut cluster = filled([Level::LATEST; 3]);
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
        let cluster = refilled([Level::LATEST; 3], |cluster| {
            cluster.isolated.insert(stale);
            cluster.write(0, put("late", "v"));
            cluster.isolated.clear();
        });
        assert_eq!(cluster.copies(0, "late"), 1);
        assert!(cluster.fetched < 2 * KEYS, "{}", cluster.fetched);
    }
}

#[test]
fn a_source_names_a_joiner_whose_release_cannot_store_its_records() {
    let mut cluster = Cluster::new(1);
    cluster.write(0, put("session", "v").with_ttl(Duration::from_secs(3_600)));
    let join = cluster.start_joiner(Level::V1);
    assert_eq!(cluster.admin(0, join), Ok(()));
    cluster.run_for(SETTLING_TIME);
    assert_eq!(cluster.node(0).outdated_peers(), [NodeId(1)]);
    assert_eq!(cluster.node(0).awaited_nodes(), [NodeId(0)]);

    cluster.restart(1, Level::LATEST);
    cluster.run_for(SETTLING_TIME);
    assert_eq!(cluster.node(0).outdated_peers(), []);
    assert_eq!(cluster.copies(1, "session"), 1);
}
