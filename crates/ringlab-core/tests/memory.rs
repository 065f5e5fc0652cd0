//! Counts the bytes that a [`Cluster`] allocates. Counting replaces the global allocator, so these
//! tests have a binary of their own.

#![cfg(test)]
#![cfg(not(target_arch = "wasm32"))]

use std::time::{Duration, UNIX_EPOCH};

use allocation_counter::measure;
use ringlab_core::kv::WriteOptions;
use ringlab_core::{Cluster, ClusterBuilder};

const KIB: u64 = 1 << 10;
const MIB: u64 = 1 << 20;
const HOUR: Duration = Duration::from_secs(60 * 60);

fn nodes(count: usize) -> ClusterBuilder {
    let names = (0..count).map(|number| format!("node-{number}"));
    // On the system's clock, the nodes' periodic work would depend on how fast the test runs.
    let builder = Cluster::builder().start_time(UNIX_EPOCH + HOUR);
    builder.nodes(names).virtual_nodes(8)
}

/// Returns the most that a copy of `cluster` grows by while it overwrites `keys` values.
fn peak(cluster: &Cluster, keys: usize, bytes: usize, writes: usize) -> u64 {
    let mut cluster = cluster.clone();
    let value = vec![1; bytes];
    let write = |number: usize| drop(cluster.put((number % keys).to_string(), &value).unwrap());
    measure(|| (0..writes).for_each(write)).bytes_max
}

/// `writes` must be enough to reach the first compactions, during which the memory peaks.
#[track_caller]
fn assert_bounded(cluster: &Cluster, keys: usize, bytes: usize, writes: usize, limit: u64) {
    let early = peak(cluster, keys, bytes, writes);
    let late = peak(cluster, keys, bytes, 10 * writes);
    assert!(
        late <= limit.min(early + early / 8),
        "{early} bytes, and then {late}"
    );
}

#[test]
#[ignore = "slow"]
fn ten_times_the_overwrites_add_almost_nothing() {
    let three = nodes(3).build().unwrap();
    assert_bounded(&three, 1, 100_000, 150, 6 * MIB);
    assert_bounded(&three, 1, 1_000, 6_000, MIB);
    assert_bounded(&nodes(4).build().unwrap(), 40, 20_000, 150, 12 * MIB);
}

#[test]
#[ignore = "slow"]
fn writes_do_not_pile_up_for_a_node_that_is_down() {
    for strictness in ["strict", "sloppy"] {
        let mut cluster = nodes(4).setting("strictness", strictness).build().unwrap();
        let replica = cluster.replicas("0")[1].to_owned();
        cluster.crash(&replica).unwrap();
        assert_bounded(&cluster, 1, 100_000, 200, 10 * MIB);
    }
}

#[test]
#[ignore = "slow"]
fn deleted_and_expired_keys_give_their_memory_back() {
    for count in [1, 3] {
        let mut cluster = nodes(count).build().unwrap();
        cluster.advance(HOUR);
        let counted = measure(|| {
            for number in 0..1_500 {
                let key = format!("{number:0400}");
                cluster
                    .put_with(&key, [1; 100], WriteOptions::new().ttl(HOUR))
                    .unwrap();
                if number % 2 == 0 {
                    cluster.delete(&key).unwrap();
                }
            }
            cluster.advance(HOUR);
        });
        assert!(counted.bytes_max > 512 * KIB, "{counted:?}");
        assert!(counted.bytes_current < 128 * KIB as i64, "{counted:?}");
    }
}

#[test]
#[ignore = "slow"]
fn new_keys_that_expire_or_are_deleted_do_not_pile_up() {
    for (expires, has_crash) in [(true, false), (true, true), (false, false)] {
        let mut cluster = nodes(3).build().unwrap();
        if has_crash {
            cluster.crash("node-0").unwrap();
        }
        let brief = WriteOptions::new().ttl(Duration::from_secs(1));
        let counted = measure(|| {
            for key in (0..5_000).map(|number| format!("{number:01000}")) {
                cluster.put_with(&key, "ada", brief.clone()).unwrap();
                if expires {
                    cluster.advance(Duration::from_millis(20));
                } else {
                    cluster.delete(&key).unwrap();
                }
            }
        });
        assert!(counted.bytes_max < 5 * MIB, "{counted:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_clone_shares_what_it_has_not_changed() {
    let mut original = nodes(3).build().unwrap();
    for number in 0..3_000 {
        original.put(number.to_string(), [1; 200]).unwrap();
    }
    original.list("").unwrap();
    let counted = measure(|| drop(original.clone().put("0", "changed").unwrap()));
    // The values alone take 1.8 MB.
    assert!(counted.bytes_max < 256 * KIB, "{counted:?}");
    assert_eq!(original.get("0").unwrap().unwrap(), &[1; 200][..]);
}
