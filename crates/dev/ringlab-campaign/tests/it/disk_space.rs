//! Tests of nodes started as a server starts them, whose disks fill up or lose log files.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::time::Duration;

use ringlab_core::internal::supervision::{SharedDisk, SpaceEstimate};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Value;
use ringlab_core::store::model::settings::{AntiEntropy, Setting, Strictness};
use ringlab_core::store::protocol::layout::{Change, MembershipChange};
use ringlab_core::store::storage::disk::Disk;
use ringlab_core::store::{Event, Outcome, Request};
use ringlab_sim::internal::world::disk::{DiskFaults, MILLION, SimulatedDisk};

use crate::harness::{PRELOADED, RARE_LOSS, Setup, TestCluster, for_each_seed, key};

const SEEDS: u64 = 4;
const VALUE_BYTES: usize = 4_000;
/// The number of values in a store that is about to change.
const STORED: u64 = 120;
const CAPACITY_BYTES: u64 = 400_000;
const MEMTABLE_BYTES: u64 = 64 << 10;
const IDLE_TIME: Duration = Duration::from_secs(10);

fn recovered_cluster(seed: u64, nodes: usize, edit: impl FnOnce(&mut Setup)) -> TestCluster {
    let mut setup = Setup::new(seed, nodes);
    setup.loss = RARE_LOSS;
    setup.overrides = vec![(Setting::MemtableBytes, MEMTABLE_BYTES)];
    edit(&mut setup);
    let mut cluster = TestCluster::new(setup);
    recover_all(&mut cluster);
    cluster
}

fn ids(cluster: &TestCluster) -> Vec<NodeId> {
    cluster.node_ids().collect()
}

fn recover_all(cluster: &mut TestCluster) {
    for node in ids(cluster) {
        cluster.crash(node);
        cluster.recover(node).unwrap();
    }
    cluster.run_for(IDLE_TIME);
}

fn set_capacity(disk: &mut SimulatedDisk, capacity_bytes: u64) {
    disk.set_faults(DiskFaults {
        capacity_bytes,
        ..disk.faults()
    });
}

fn request(cluster: &mut TestCluster, request: Request) -> Outcome {
    let number = cluster.submit(0, request);
    while !cluster.outcomes.contains_key(&number) {
        cluster.step();
    }
    cluster.outcomes[&number].clone()
}

/// Writes a key outside the preloaded dataset, and returns whether that succeeded.
fn put(cluster: &mut TestCluster, number: u64) -> bool {
    let value = Value::new(&[number as u8; VALUE_BYTES]).unwrap();
    let put = Request::put(key(PRELOADED + number), value);
    matches!(request(cluster, put), Outcome::Stored(_))
}

fn delete(cluster: &mut TestCluster, number: u64) -> bool {
    let delete = Request::delete(key(PRELOADED + number));
    matches!(request(cluster, delete), Outcome::Stored(_))
}

fn is_readable(cluster: &mut TestCluster, number: u64) -> bool {
    let outcome = request(cluster, Request::get(key(PRELOADED + number)));
    matches!(outcome, Outcome::Values(read) if read.siblings.bytes() == VALUE_BYTES as u64)
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn full_store_refuses_puts_and_recovers_through_deletes() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = recovered_cluster(seed, 3, |_| {});
        for node in ids(&cluster) {
            set_capacity(&mut cluster.disk(node), CAPACITY_BYTES);
        }
        let stored = (0..).find(|&number| !put(&mut cluster, number)).unwrap();
        assert!(stored * VALUE_BYTES as u64 > CAPACITY_BYTES / 2, "{stored}");
        recover_all(&mut cluster);
        for number in 0..stored {
            assert!(is_readable(&mut cluster, number));
            assert!(number % 2 == 1 || delete(&mut cluster, number));
        }
        cluster.run_for(IDLE_TIME);
        assert!((0..stored / 4).all(|number| put(&mut cluster, 2 * number)));
        for node in ids(&cluster) {
            assert_eq!(cluster.disk(node).fault_counts().full, 0);
        }
        cluster
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn nodes_start_and_serve_reads_without_a_free_byte() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = recovered_cluster(seed, 3, |_| {});
        assert!((0..30).all(|number| put(&mut cluster, number)));
        for node in ids(&cluster) {
            set_capacity(&mut cluster.disk(node), 0);
        }
        for _ in 0..2 {
            recover_all(&mut cluster);
            assert!((0..30).all(|number| is_readable(&mut cluster, number)));
            assert!(!put(&mut cluster, 30));
        }
        for node in ids(&cluster) {
            set_capacity(&mut cluster.disk(node), u64::MAX);
        }
        cluster.run_for(IDLE_TIME);
        assert!(put(&mut cluster, 30));
        recover_all(&mut cluster);
        assert!((0..=30).all(|number| is_readable(&mut cluster, number)));
        assert!(cluster.nodes().all(|node| node.is_storage_healthy()));
        cluster
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn idle_nodes_reclaim_overwritten_and_deleted_values() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = recovered_cluster(seed, 3, |_| {});
        assert!((0..200).all(|number| put(&mut cluster, number % 50)));
        for values in [50, 0] {
            assert!((values..50).all(|number| delete(&mut cluster, number)));
            cluster.run_for(IDLE_TIME);
            for node in cluster.nodes() {
                let usage = node.disk_usage().unwrap();
                assert_eq!(
                    usage.live_bytes / 20_000,
                    values * VALUE_BYTES as u64 / 20_000
                );
                assert!(
                    usage.disk_bytes < usage.live_bytes * 5 / 4 + 20_000,
                    "{usage:?}"
                );
            }
        }
        cluster
    });
}

/// Leaves each node the least free space with which the server would accept `request`, and checks that
/// the change then finishes. Returns the most that any node got.
fn change_with_least_space(cluster: &mut TestCluster, request: MembershipChange) -> u64 {
    let layout = |cluster: &TestCluster| cluster.node(NodeId(0)).layout().unwrap().clone();
    let change = Change::plan(2, NodeId(0), layout(cluster).placement().clone(), &request).unwrap();
    let usage = cluster
        .nodes()
        .map(|node| (node.id(), node.disk_usage().unwrap()));
    let estimate = SpaceEstimate::new(&change, &usage.collect(), STORED, MEMTABLE_BYTES);
    let mut most = 0;
    for node in ids(cluster) {
        let fits = |&available_bytes: &u64| {
            let nodes = vec![node];
            estimate
                .check_room(&SharedDisk {
                    nodes,
                    available_bytes,
                })
                .is_ok()
        };
        let free = (0..).step_by(1_000).find(fits).unwrap();
        set_free_space(&mut cluster.disk(node), free);
        most = most.max(free);
    }
    cluster.run_for(IDLE_TIME);
    cluster.request_change(NodeId(0), request);
    cluster.run_for(12 * IDLE_TIME);
    assert!(layout(cluster).change().is_none(), "{:?}", change.wanted);
    assert!(*layout(cluster).placement() == change.after);
    assert!((0..STORED).all(|number| is_readable(cluster, number)));
    most
}

fn set_free_space(disk: &mut SimulatedDisk, bytes: u64) {
    const AMPLE: u64 = 1 << 40;
    set_capacity(disk, AMPLE);
    set_capacity(disk, AMPLE - disk.available_bytes().unwrap() + bytes);
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn a_change_that_is_accepted_on_full_disks_finishes() {
    // Node 1 misses the last puts. Without a new N, node 2 is removed.
    for (nodes, missed, n, free_max) in [
        (3, 2, Some(2), 80_000),
        (3, 2, None, 80_000),
        (3, 60, Some(2), 600_000),
        (3, 60, Some(1), 600_000),
        (4, 2, Some(4), 600_000),
        (5, 2, None, 600_000),
    ] {
        for_each_seed(2, |seed| {
            let mut cluster = recovered_cluster(seed, nodes, |_| {});
            for number in 0..STORED {
                if number == STORED - missed {
                    set_free_space(&mut cluster.disk(NodeId(1)), 40_000);
                    cluster.run_for(IDLE_TIME);
                }
                assert!(put(&mut cluster, number));
            }
            cluster.run_for(IDLE_TIME);
            let mut request = MembershipChange::default();
            let mut sizes = cluster.node(NodeId(0)).settings().quorum_config();
            if let Some(n) = n {
                (sizes.replication.n, sizes.r, sizes.w) = (n, n - n / 2, n / 2 + 1);
                request.sizes = Some(sizes);
            } else {
                request.remove.push(NodeId(2));
            }
            let free = change_with_least_space(&mut cluster, request);
            assert!(
                free <= free_max,
                "{free} bytes for {:?}",
                (nodes, missed, n)
            );
            cluster
        });
    }
}

/// Cuts every file with this suffix to `quarters` of its length, or deletes it for `None`.
fn damage(disk: &mut SimulatedDisk, suffix: &str, quarters: Option<usize>) {
    for name in disk.list().unwrap() {
        if name.ends_with(suffix) {
            let bytes = disk.read_all(&name).unwrap();
            disk.delete(&name).unwrap();
            if let Some(quarters) = quarters {
                disk.create(&name).unwrap();
                disk.append(&name, &bytes[..bytes.len() * quarters / 4])
                    .unwrap();
                disk.sync(&name).unwrap();
            }
        }
    }
}

#[test]
fn node_that_lost_a_log_refills() {
    for suffix in [".wal", ".journal"] {
        for quarters in [None, Some(0), Some(2)] {
            for_each_seed(1, |seed| {
                let mut cluster = recovered_cluster(seed, 4, |setup| {
                    setup.strictness = Strictness::Sloppy;
                });
                // The hints for the isolated node give the journals something to lose.
                cluster.isolate(&[NodeId(3)]);
                // Until it counts as down, a write may be sent to it for a dot, and time out.
                cluster.run_for(3 * IDLE_TIME);
                assert!((0..24).all(|number| put(&mut cluster, number)));
                cluster.run_for(Duration::from_millis(500));
                let holder = cluster.nodes().max_by_key(|node| node.hints()).unwrap();
                let (node, keys) = (holder.id(), holder.load().keys);
                // Stopping a process, unlike a power failure, loses nothing that was written.
                let mut copy = cluster.disk(node).clone();
                copy.sync("watermarks").unwrap();
                damage(&mut copy, suffix, quarters);
                cluster.roll_back(node, copy);
                cluster.recover(node).unwrap();
                assert!(!cluster.node(node).is_storage_healthy());
                cluster.heal();
                cluster.run_for(6 * IDLE_TIME);
                // Without its journal, a node may also have lost a checkpoint that its peers remember.
                let is_cause = |cause: &str| {
                    cause.contains(suffix) || suffix == ".journal" && cause.contains("older copy")
                };
                let names_cause = |(_, event): &(NodeId, Event)| matches!(event, Event::DataLost { cause, .. } if is_cause(cause));
                assert!(cluster.events.iter().any(names_cause));
                assert!(cluster.node(node).is_storage_healthy());
                assert_eq!(cluster.node(node).load().keys, keys);
                cluster
            });
        }
    }
}

#[test]
#[ignore = "long campaign"]
fn crashes_on_filling_disks_lose_nothing_and_report_no_loss() {
    for_each_seed(3 * SEEDS, |seed| {
        let mut cluster = recovered_cluster(seed, 4, |setup| setup.overrides.clear());
        // A write fails, and is stored nowhere, if the node that assigns its dot crashes before a sync.
        cluster.checks.allow_unacknowledged_loss = true;
        for _ in 0..12 {
            let node = NodeId(cluster.random_below(4) as u32);
            let used = cluster.node(node).disk_usage().unwrap().disk_bytes;
            let free = [0, 200, 10_000, 100_000][cluster.random_below(4) as usize];
            cluster.disk(node).set_faults(DiskFaults {
                capacity_bytes: used + free,
                lost_sector: MILLION / 2,
                ..DiskFaults::NONE
            });
            for _ in 0..2 {
                (0..10).for_each(|_| cluster.submit_random());
                let pause = Duration::from_millis(cluster.random_below(200));
                cluster.run_for(pause);
                cluster.crash(node);
                cluster.recover(node).unwrap();
            }
            set_capacity(&mut cluster.disk(node), u64::MAX);
            cluster.run_requests(10);
        }
        let is_loss = |(_, event): &(NodeId, Event)| matches!(event, Event::DataLost { .. });
        assert!(!cluster.events.iter().any(is_loss));
        let anti_entropy = AntiEntropy::new(Duration::from_millis(500), 16).unwrap();
        cluster.repair(anti_entropy, 40);
        cluster.check_final_state();
        cluster
    });
}
