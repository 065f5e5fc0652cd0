//! Tests of crash recovery, and of wiped, full, corrupt and failing disks.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::time::Duration;

use ringlab_core::internal::protocol::TimerId;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::{AntiEntropy, Setting, Strictness};
use ringlab_core::store::model::version::Dot;
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_core::store::storage::disk::Disk;
use ringlab_core::store::{Event, Outcome, Request};
use ringlab_sim::internal::world::disk::{DiskFaults, MILLION, SimulatedDisk};

use crate::harness::{
    Bug, HARDWARE, Invariant, RARE_LOSS, Setup, TestCluster, assert_caught, for_each_seed, key,
    value,
};

const SEEDS: u64 = 6;
/// Long enough for requests to time out and for failure detection to converge.
const SETTLE_TIME: Duration = Duration::from_secs(60);
/// A key outside the preloaded dataset.
const KEY: u64 = 2_000;

fn put(cluster: &mut TestCluster, key: &Key, number: u64) -> Outcome {
    let request = cluster.submit(0, Request::put(key.clone(), value(number)));
    cluster.run_for(Duration::from_secs(5));
    cluster.outcomes[&request].clone()
}

fn holds(cluster: &TestCluster, node: NodeId, key: &Key, number: u64) -> bool {
    let record = cluster.node(node).cell(key);
    record.is_some_and(|record| record.values().any(|held| *held == value(number)))
}

/// Returns the names of the table files on a disk, oldest first.
fn tables(disk: &SimulatedDisk) -> Vec<String> {
    let mut names = disk.list().unwrap();
    names.retain(|name| name.ends_with(".table"));
    names
}

/// Flips one bit of a file. `bit` wraps around at the end of the file.
fn flip_bit(disk: &mut SimulatedDisk, name: &str, bit: usize) {
    let len = disk.length(name).unwrap() as usize;
    let mut bytes = vec![0; len];
    disk.read(name, 0, &mut bytes).unwrap();
    bytes[bit / 8 % len] ^= 1 << (bit % 8);
    disk.delete(name).unwrap();
    disk.create(name).unwrap();
    disk.append(name, &bytes).unwrap();
    disk.sync(name).unwrap();
}

/// Crashes and restarts random nodes under load, one at a time.
fn with_crashes(seed: u64, bug: Bug) -> TestCluster {
    let mut setup = Setup::new(seed, 5);
    // Requests may fail while a node is down.
    setup.loss = RARE_LOSS;
    setup.bug = bug;
    let mut cluster = TestCluster::new(setup);
    for _ in 0..4 {
        for _ in 0..30 {
            cluster.submit_random();
        }
        for _ in 0..cluster.random_below(300) {
            cluster.step();
        }
        let node = NodeId(cluster.random_below(5) as u32);
        cluster.crash(node);
        cluster.run_for(Duration::from_millis(50));
        cluster.restart(node);
        cluster.run_for(SETTLE_TIME);
    }
    cluster
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn acknowledged_writes_survive_crashes() {
    for_each_seed(SEEDS, |seed| with_crashes(seed, Bug::None));
}

#[test]
fn catches_lying_sync() {
    assert_caught(Invariant::AcknowledgedIsStored, SEEDS, |seed| {
        with_crashes(seed, Bug::DiskLies)
    });
}

#[test]
fn hints_survive_restart() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = TestCluster::new(Setup {
            strictness: Strictness::Sloppy,
            ..Setup::new(seed, 6)
        });
        let key = key(KEY);
        let owners = cluster.owners(&key);
        cluster.isolate(&owners[..2]);
        cluster.run_for(SETTLE_TIME);
        assert!(matches!(put(&mut cluster, &key, 7), Outcome::Stored(_)));
        let holders = cluster.nodes().filter(|node| node.hints() > 0);
        let holders: Vec<NodeId> = holders.map(|node| node.id()).collect();
        assert!(!holders.is_empty());
        for &holder in &holders {
            let before = cluster.node(holder).hints();
            cluster.crash(holder);
            cluster.restart(holder);
            assert_eq!(cluster.node(holder).hints(), before);
        }
        cluster.heal();
        cluster.run_for(SETTLE_TIME);
        assert!(cluster.nodes().all(|node| node.hints() == 0));
        for owner in owners {
            assert!(holds(&cluster, owner, &key, 7), "{owner:?}");
        }
        cluster
    });
}

fn last_dot(cluster: &TestCluster) -> Dot {
    let assigned = cluster
        .events
        .iter()
        .rev()
        .find_map(|(_, event)| match event {
            Event::DotAssigned { dot, .. } => Some(*dot),
            _ => None,
        });
    assigned.unwrap()
}

#[test]
fn each_generation_uses_new_actor() {
    let mut cluster = TestCluster::new(Setup::new(1, 1));
    let mut dots = Vec::new();
    for number in 0..5 {
        put(&mut cluster, &key(KEY), number);
        dots.push(last_dot(&cluster));
        cluster.crash(NodeId(0));
        cluster.restart(NodeId(0));
    }
    let actors: Vec<_> = dots.iter().map(|dot| dot.actor).collect();
    assert!(actors.is_sorted_by(|one, next| one < next), "{dots:?}");
    assert_eq!(cluster.checks.violations, []);
}

/// A wiped node must not act as a replica until it has refilled.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn wiped_node_assigns_no_dots_before_its_resync() {
    for_each_seed(SEEDS, |seed| {
        let mut setup = Setup::new(seed, 4);
        setup.loss = RARE_LOSS;
        let mut cluster = TestCluster::new(setup);
        for _ in 0..40 {
            cluster.submit_random();
        }
        cluster.run_for(SETTLE_TIME);
        let wiped = NodeId(2);
        cluster.wipe(wiped);
        cluster.restart(wiped);
        let before = cluster.events.len();
        for _ in 0..60 {
            cluster.submit_random();
        }
        cluster.run_for(SETTLE_TIME);
        let events = cluster.events[before..].iter();
        let events = events.filter_map(|(node, event)| (*node == wiped).then_some(event));
        let mut events =
            events.filter(|event| matches!(event, Event::DotAssigned { .. } | Event::Resynced));
        assert_eq!(events.next(), Some(&Event::Resynced));
        // The wipe destroyed data, so only the uniqueness of dots is required here.
        cluster
            .checks
            .violations
            .retain(|(check, _)| *check == Invariant::DotsAreUnique.into());
        cluster
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn change_survives_crash() {
    for node in [0, 3, 6] {
        for_each_seed(SEEDS, |seed| {
            let mut cluster = TestCluster::new(Setup::new(seed, 6));
            for _ in 0..20 {
                cluster.submit_random();
            }
            cluster.run_until_idle();
            let change = MembershipChange {
                add: cluster.new_nodes(&[1_000]),
                remove: vec![NodeId(3)],
                ..MembershipChange::default()
            };
            cluster.request_change(NodeId(1), change);
            for _ in 0..cluster.random_below(400) {
                cluster.step();
            }
            cluster.crash(NodeId(node));
            cluster.restart(NodeId(node));
            cluster.run_until_idle();
            let stage = cluster.node(NodeId(1)).layout().unwrap().stage();
            assert_eq!(stage.version, 2, "the change is stuck");
            cluster.check_final_state();
            cluster
        });
    }
}

#[test]
fn recovers_from_full_disk() {
    let mut cluster = TestCluster::new(Setup::new(3, 1));
    cluster.disk(NodeId(0)).set_faults(DiskFaults {
        capacity_bytes: 0,
        ..DiskFaults::NONE
    });
    let refused = put(&mut cluster, &key(KEY), 1);
    assert!(matches!(refused, Outcome::QuorumUnreachable { .. }));
    let seen =
        |cluster: &TestCluster, event: &Event| cluster.events.iter().any(|(_, seen)| seen == event);
    assert!(seen(&cluster, &Event::DiskFull));
    cluster.disk(NodeId(0)).set_faults(DiskFaults::NONE);
    cluster.run_for(SETTLE_TIME);
    assert!(seen(&cluster, &Event::DiskHasRoom));
    assert!(matches!(
        put(&mut cluster, &key(KEY), 2),
        Outcome::Stored(_)
    ));
}

/// Each restart flushes the log into a new table, and those tables must still be compacted.
#[test]
fn restarts_leave_few_tables() {
    let mut cluster = TestCluster::new(Setup::new(5, 1));
    for number in 0..30 {
        assert!(matches!(
            put(&mut cluster, &key(KEY), number),
            Outcome::Stored(_)
        ));
        cluster.crash(NodeId(0));
        cluster.restart(NodeId(0));
    }
    cluster.run_for(SETTLE_TIME);
    let tables = tables(&cluster.disk(NodeId(0)));
    assert!(tables.len() < 10, "{tables:?}");
}

#[test]
fn failed_sync_blocks_writes_until_restart() {
    let mut cluster = TestCluster::new(Setup::new(4, 1));
    cluster.disk(NodeId(0)).set_faults(DiskFaults {
        sync_error: MILLION,
        ..DiskFaults::NONE
    });
    assert!(matches!(
        put(&mut cluster, &key(KEY), 1),
        Outcome::QuorumUnreachable { .. }
    ));
    let failed = |(_, event): &(NodeId, Event)| matches!(event, Event::DiskFailed { .. });
    assert!(cluster.events.iter().any(failed));
    cluster.disk(NodeId(0)).set_faults(DiskFaults::NONE);
    assert!(matches!(
        put(&mut cluster, &key(KEY), 2),
        Outcome::QuorumUnreachable { .. }
    ));
    cluster.crash(NodeId(0));
    cluster.restart(NodeId(0));
    assert!(matches!(
        put(&mut cluster, &key(KEY), 3),
        Outcome::Stored(_)
    ));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn corrupt_table_is_resynced() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, 4));
        cluster.run_requests(300);
        let node = NodeId(1);
        cluster.crash(node);
        // Corrupt several blocks. None may be discarded before its loss has been recorded.
        let oldest = tables(&cluster.disk(node)).remove(0);
        for _ in 0..4 {
            let bit = cluster.random_below(1 << 31) as usize;
            flip_bit(&mut cluster.disk(node), &oldest, bit);
        }
        cluster.restart(node);
        cluster.run_requests(200);
        let emitted = |cluster: &TestCluster, predicate: fn(&Event) -> bool| {
            cluster
                .events
                .iter()
                .any(|(source, event)| *source == node && predicate(event))
        };
        if emitted(&cluster, |event| matches!(event, Event::DataLost { .. })) {
            assert!(emitted(&cluster, |event| *event == Event::Resynced));
        }
        cluster.run_for(SETTLE_TIME);
        cluster.run_until_idle();
        cluster.check_final_state();
        cluster
    });
}

/// Corrupts the tables that record the deletion of released ranges, while an older table still
/// holds the records.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn corruption_does_not_resurrect_released_records() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = TestCluster::new(Setup {
            overrides: vec![(Setting::MemtableBytes, 1 << 10)],
            ..Setup::new(seed, 4)
        });
        let node = NodeId(1);
        // Drop the node's background work timer, so that it stops compacting.
        while !cluster.has_timer(node, TimerId::Disk) {
            cluster.submit_random();
            cluster.run_for(Duration::from_millis(1));
        }
        cluster.drop_timer(node, TimerId::Disk);
        cluster.run_requests(100);
        let add = cluster.new_nodes(&[1_000]);
        let change = MembershipChange {
            add,
            ..MembershipChange::default()
        };
        cluster.request_change(NodeId(0), change);
        cluster.run_until_converged();
        cluster.run_requests(40);
        // A scan by the checks would hit the corruption before the node does.
        cluster.checks.scan_interval = u64::MAX;
        let tables = tables(&cluster.disk(node));
        for name in &tables[1..] {
            flip_bit(&mut cluster.disk(node), name, 0);
        }
        let often = AntiEntropy::new(Duration::from_millis(500), 16).unwrap();
        cluster.repair(often, 40);
        let emitted = |predicate: fn(&Event) -> bool| {
            let of_node = cluster.events.iter().filter(|(source, _)| *source == node);
            of_node.map(|(_, event)| event).any(predicate)
        };
        assert!(emitted(|event| matches!(event, Event::DataLost { .. })));
        assert!(emitted(|event| *event == Event::Resynced));
        cluster.check_final_state();
        cluster
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn node_resyncs_after_losing_layout() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, 4));
        cluster.run_requests(100);
        let node = NodeId(1);
        let snapshot = cluster.disk(node).clone();
        let add = cluster.new_nodes(&[1_000]);
        let change = MembershipChange {
            add,
            ..MembershipChange::default()
        };
        cluster.request_change(NodeId(0), change);
        cluster.run_requests(200);
        cluster.run_until_converged();
        cluster.crash(node);
        // Roll the disk back, as if it had lied about every sync since the snapshot.
        *cluster.disk(node) = snapshot;
        cluster.restart(node);
        let from = cluster.events.len();
        // The node cannot know that it lacks data until it hears of the newer layout.
        let scan_interval = std::mem::replace(&mut cluster.checks.scan_interval, u64::MAX);
        cluster.run_for(SETTLE_TIME);
        cluster.checks.scan_interval = scan_interval;
        let emitted = |predicate: fn(&Event) -> bool| {
            let mut events = cluster.events[from..].iter();
            events.any(|(source, event)| *source == node && predicate(event))
        };
        assert!(emitted(|event| matches!(event, Event::DataLost { .. })));
        assert!(emitted(|event| *event == Event::Resynced));
        assert!(cluster.has_converged());
        cluster.run_requests(200);
        cluster.check_final_state();
        cluster
    });
}

#[test]
fn group_commit_batches_syncs() {
    let mut cluster = TestCluster::new(Setup::new(5, 1));
    cluster.run_for(SETTLE_TIME);
    // Without jitter, the disk's busy time is proportional to the number of syncs.
    cluster.disk(NodeId(0)).set_faults(DiskFaults::NONE);
    cluster.disk(NodeId(0)).take_busy();
    for number in 0..200 {
        cluster.submit(0, Request::put(key(number + KEY), value(number)));
    }
    cluster.run_until_idle();
    let busy = cluster.disk(NodeId(0)).take_busy();
    let syncs = busy.as_micros() / HARDWARE.disk.sync.as_micros();
    assert!((1..100).contains(&syncs), "{syncs} syncs for 200 writes");
}
