//! Tests of replacing lost nodes, and of lost or wiped nodes that return.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::time::Duration;

use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Strictness;
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_core::store::{Event, Outcome, Request};

use crate::harness::{
    Bug, Check, FIRST_JOINER, Invariant, LOST, RARE_LOSS, Setup, TestCluster, assert_caught,
    for_each_seed, key, value,
};

const SEEDS: u64 = 12;
/// Long enough for requests to time out and for failure detection to converge.
const SETTLE_TIME: Duration = Duration::from_secs(60);
/// A key outside the preloaded dataset.
const KEY: u64 = 2_000;

fn change_ended(cluster: &TestCluster) -> bool {
    let ends = |(_, event): &(NodeId, Event)| matches!(event, Event::ChangeEnded { .. });
    cluster.events.iter().any(ends)
}

/// Allows requests to fail. Odd seeds also drop replication messages, so that replicas differ and
/// unacknowledged writes can vanish with a node.
fn setup(seed: u64, nodes: usize) -> Setup {
    Setup {
        loss: if seed.is_multiple_of(2) { RARE_LOSS } else { 3 },
        ..Setup::new(seed, nodes)
    }
}

fn busy_cluster(setup: Setup) -> TestCluster {
    let mut cluster = TestCluster::new(setup);
    cluster.checks.allow_unacknowledged_loss = true;
    // Without read repair, only the change's transfers can bring a replica up to date.
    cluster.filter.drop_read_repairs.set(true);
    cluster.run_requests(150);
    for _ in 0..30 {
        cluster.submit_random();
    }
    cluster
}

/// Kills a node under load and replaces it.
fn replace_dead_node(lost: NodeId, seed: u64, bug: Bug) -> TestCluster {
    let mut cluster = busy_cluster(Setup {
        bug,
        ..setup(seed, FIRST_JOINER as usize)
    });
    for _ in 0..cluster.random_below(300) {
        cluster.step();
    }
    cluster.kill(lost);
    let replacement = cluster.replace(NodeId(4), lost);
    cluster.run_requests(100);
    assert!(change_ended(&cluster), "the change is stuck");
    for node in cluster.nodes().filter(|node| node.id() != lost) {
        let ring = node.layout().unwrap().reads();
        assert!(ring.node(lost).is_none() && ring.node(replacement).is_some());
    }
    assert_eq!(cluster.node(replacement).state(), NodeState::Live);
    cluster.check_final_state();
    cluster
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn replaces_dead_node_under_same_name() {
    for_each_seed(SEEDS, |seed| replace_dead_node(LOST, seed, Bug::None));
}

#[test]
#[ignore = "nightly: long campaign"]
fn replaces_dead_claimant() {
    for_each_seed(SEEDS, |seed| replace_dead_node(NodeId(0), seed, Bug::None));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_transfer_from_single_source() {
    assert_caught(Check::QuorumsCoverWrites, 2 * SEEDS, |seed| {
        replace_dead_node(LOST, seed, Bug::OneSource)
    });
}

/// Kills two nodes at once and removes them, with a write quorum of `w`.
fn lose_two_nodes(w: u32, seed: u64) -> TestCluster {
    let mut cluster = busy_cluster(Setup {
        quorum: (3, 1, w),
        ..setup(seed, 7)
    });
    let first = seed as u32 % 7;
    let lost = [first, (first + 1 + seed as u32 % 5) % 7].map(NodeId);
    lost.iter().for_each(|&node| cluster.kill(node));
    let change = MembershipChange {
        lost: lost.to_vec(),
        ..MembershipChange::default()
    };
    let survivor = (0..7).map(NodeId).find(|node| !lost.contains(node));
    cluster.request_change(survivor.unwrap(), change);
    cluster.run_requests(100);
    assert!(change_ended(&cluster), "the change is stuck");
    cluster.check_final_state();
    cluster
}

/// Acknowledged writes survive the loss of any W - 1 nodes.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn survives_two_losses_with_w_3() {
    for_each_seed(SEEDS, |seed| lose_two_nodes(3, seed));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_lost_write_with_w_2() {
    assert_caught(Invariant::NoLostUpdate, 4 * SEEDS, |seed| {
        lose_two_nodes(2, seed)
    });
}

#[test]
fn reports_lost_ranges() {
    let report = |quorum, lost: &[u32]| {
        let mut cluster = TestCluster::new(Setup {
            quorum,
            ..Setup::new(1, 5)
        });
        let lost: Vec<NodeId> = lost.iter().copied().map(NodeId).collect();
        lost.iter().for_each(|&node| cluster.kill(node));
        let change = MembershipChange {
            lost,
            ..MembershipChange::default()
        };
        cluster.request_change(NodeId(4), change);
        cluster.run_until_idle();
        assert!(change_ended(&cluster));
        cluster.events.iter().find_map(|(_, event)| match event {
            Event::RangesLost {
                ranges,
                millionths,
                in_doubt,
                ..
            } => Some((ranges.len(), *millionths, *in_doubt)),
            _ => None,
        })
    };
    let (ranges, millionths, in_doubt) = report((1, 1, 1), &[2]).unwrap();
    assert!(ranges > 0 && millionths > 50_000 && in_doubt == 0);
    let (ranges, millionths, in_doubt) = report((3, 2, 2), &[1, 2]).unwrap();
    assert!(ranges == 0 && millionths == 0 && in_doubt > 50_000);
    let (ranges, millionths, _) = report((2, 1, 2), &[1, 2]).unwrap();
    assert!(ranges > 0 && millionths > 1_000);
    assert_eq!(report((3, 2, 2), &[3]), None, "no data is at risk");
}

/// Isolates and replaces a node, then reconnects it and lets clients use it.
fn reconnect_lost_node(seed: u64, bug: Bug) -> TestCluster {
    let mut cluster = busy_cluster(Setup {
        bug,
        ..setup(seed, FIRST_JOINER as usize)
    });
    for _ in 0..cluster.random_below(300) {
        cluster.step();
    }
    cluster.isolate(&[LOST]);
    cluster.checks.lost.insert(LOST);
    cluster.replace(NodeId(1), LOST);
    cluster.run_for(SETTLE_TIME);
    assert!(change_ended(&cluster), "the change is stuck");
    cluster.checks.excluded.insert(LOST);
    cluster.heal();
    cluster.run_requests(200);
    cluster.run_for(SETTLE_TIME);
    cluster.run_until_idle();
    cluster.check_final_state();
    cluster
}

#[test]
#[ignore = "nightly: long campaign"]
fn returning_lost_node_is_fenced() {
    for_each_seed(SEEDS, |seed| {
        let cluster = reconnect_lost_node(seed, Bug::None);
        let lost = cluster.node(LOST);
        assert_eq!(lost.state(), NodeState::Removed);
        assert_eq!(lost.load(), Default::default(), "its data is deleted");
        cluster
    });
}

#[test]
fn catches_missing_fence() {
    assert_caught(Check::LostNodeIsFenced, SEEDS, |seed| {
        reconnect_lost_node(seed, Bug::FenceIsOpen)
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn returning_lost_node_delivers_hints() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = TestCluster::new(Setup {
            strictness: Strictness::Sloppy,
            ..Setup::new(seed, 7)
        });
        let key = key(KEY);
        let owners = cluster.owners(&key);
        cluster.isolate(&owners[..2]);
        cluster.run_for(SETTLE_TIME);
        let request = cluster.submit(0, Request::put(key.clone(), value(7)));
        cluster.run_for(SETTLE_TIME);
        assert!(matches!(cluster.outcomes[&request], Outcome::Stored(_)));
        let holder = cluster.nodes().find(|node| node.hints() > 0);
        let holder = holder.unwrap().id();
        // Isolate the holder before it can deliver its hints.
        cluster.isolate(&[holder]);
        cluster.checks.lost.insert(holder);
        let contact = cluster.node_ids().find(|id| *id != holder).unwrap();
        cluster.replace(contact, holder);
        cluster.run_for(SETTLE_TIME);
        assert!(change_ended(&cluster));
        assert!(cluster.node(holder).hints() > 0);
        cluster.heal();
        cluster.run_for(2 * SETTLE_TIME);
        let node = cluster.node(holder);
        assert_eq!((node.state(), node.hints()), (NodeState::Removed, 0));
        for owner in cluster.owners(&key) {
            let record = cluster.node(owner).cell(&key).unwrap();
            assert!(record.values().any(|held| *held == value(7)), "{owner:?}");
        }
        cluster
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn removal_survives_restart() {
    let mut cluster = reconnect_lost_node(3, Bug::None);
    cluster.crash(LOST);
    cluster.restart(LOST);
    cluster.events.clear();
    cluster.run_requests(40);
    let lost = cluster.node(LOST);
    assert_eq!(
        (lost.state(), lost.load()),
        (NodeState::Removed, Default::default())
    );
    let reaches_quorum = |(source, event): &(NodeId, Event)| {
        *source == LOST && matches!(event, Event::QuorumReached { .. })
    };
    assert!(!cluster.events.iter().any(reaches_quorum));
    assert_eq!(cluster.checks.violations, []);
}

/// A wiped node resyncs all its ranges before it takes part in the change.
#[test]
#[ignore = "nightly: long campaign"]
fn wiped_node_resyncs_during_change() {
    for wiped in [NodeId(2), LOST] {
        for_each_seed(SEEDS, |seed| {
            let mut cluster = busy_cluster(Setup {
                loss: RARE_LOSS,
                ..Setup::new(seed, 5)
            });
            cluster.run_until_idle();
            cluster.wipe(wiped);
            cluster.restart(wiped);
            let change = MembershipChange {
                add: cluster.new_nodes(&[1_000]),
                remove: vec![LOST],
                ..MembershipChange::default()
            };
            cluster.request_change(NodeId(1), change);
            cluster.run_requests(200);
            assert!(change_ended(&cluster), "the change is stuck");
            let events = cluster.events.iter().filter(|(source, _)| *source == wiped);
            let resynced = events
                .clone()
                .position(|(_, event)| *event == Event::Resynced);
            let detected = events
                .clone()
                .position(|(_, event)| matches!(event, Event::DataLost { .. }));
            assert!(detected.is_some() && resynced > detected);
            cluster.check_final_state();
            cluster
        });
    }
}
