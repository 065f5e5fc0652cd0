//! Tests of nodes that start from an older copy of their disk, another node's disk or an empty one.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::{AntiEntropy, Setting};
use ringlab_core::store::node::StartError;
use ringlab_core::store::protocol::layout::{MembershipChange, Step};

use crate::harness::{Invariant, RARE_LOSS, Setup, TestCluster, assert_caught, for_each_seed};

const SEEDS: u64 = 6;
const LEADER: NodeId = NodeId(0);
/// Long enough for a poll or a change to end.
const SETTLE_TIME: Duration = Duration::from_secs(60);

fn loaded_cluster(seed: u64) -> TestCluster {
    let mut cluster = TestCluster::new(Setup {
        loss: RARE_LOSS,
        ..Setup::new(seed, 4)
    });
    cluster.run_requests(40);
    cluster
}

/// Starts a node from the same copy of its disk three times, with requests in between.
fn with_rollbacks(seed: u64, start: fn(&mut TestCluster, NodeId)) -> TestCluster {
    let mut cluster = loaded_cluster(seed);
    let node = NodeId(cluster.random_below(4) as u32);
    let copy = cluster.disk(node).clone();
    for _ in 0..3 {
        cluster.roll_back(node, copy.clone());
        start(&mut cluster, node);
        cluster.run_requests(60);
    }
    cluster.repair(
        AntiEntropy::new(Duration::from_millis(500), 16).unwrap(),
        40,
    );
    cluster.check_final_state();
    cluster
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn older_copy_loses_no_write() {
    for_each_seed(SEEDS, |seed| {
        with_rollbacks(seed, |cluster, node| cluster.recover(node).unwrap())
    });
}

#[test]
fn catches_older_copy_without_entropy() {
    assert_caught(Invariant::DotsAreUnique, 10 * SEEDS, |seed| {
        with_rollbacks(seed, TestCluster::restart_without_entropy)
    });
}

#[test]
fn disk_of_another_node_is_refused() {
    let mut cluster = loaded_cluster(1);
    let (expected, found) = (NodeId(0), NodeId(1));
    let copy = cluster.disk(found).clone();
    cluster.roll_back(expected, copy);
    assert_eq!(
        cluster.recover(expected),
        Err(StartError::WrongNode { expected, found })
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn every_node_is_wiped_and_refilled_under_load() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = loaded_cluster(seed);
        for node in (0..4).map(NodeId) {
            cluster.wipe(node);
            cluster.recover(node).unwrap();
            cluster.run_requests(40);
            assert!(cluster.has_converged() && cluster.node(node).is_storage_healthy());
        }
        let add = cluster.new_nodes(&[1_000]);
        cluster.request_change(
            NodeId(0),
            MembershipChange {
                add,
                ..MembershipChange::default()
            },
        );
        cluster.run_requests(40);
        assert!(cluster.has_converged());
        cluster.check_final_state();
        cluster
    });
}

/// Returns a cluster whose leader has been restored to before a join, and the joining node, which alone knows
/// of that change.
fn with_forgotten_join(seed: u64) -> (TestCluster, NodeId) {
    let mut cluster = TestCluster::new(Setup::new(seed, 3));
    cluster.run_for(Duration::from_secs(1));
    let copy = cluster.disk(LEADER).clone();
    let add = cluster.new_nodes(&[1_000]);
    let joiner = add[0].id;
    cluster.cut(LEADER, NodeId(1));
    cluster.cut(LEADER, NodeId(2));
    let join = MembershipChange {
        add,
        ..MembershipChange::default()
    };
    cluster.request_change(LEADER, join);
    cluster.run_for(Duration::from_secs(1));
    cluster.roll_back(LEADER, copy);
    cluster.heal();
    cluster.recover(LEADER).unwrap();
    cluster.run_for(SETTLE_TIME);
    (cluster, joiner)
}

/// Asks for a write quorum of 3, and returns the version of the leader's layout if it then has that quorum.
fn change_quorum(cluster: &mut TestCluster) -> Option<u64> {
    cluster.request_settings(LEADER, &[(Setting::W, 3)]);
    cluster.run_for(SETTLE_TIME);
    let layout = cluster.node(LEADER).layout().unwrap();
    (layout.placement().sizes.w == 3).then_some(layout.stage().version)
}

#[test]
fn the_version_of_a_forgotten_join_is_not_used_again() {
    for_each_seed(SEEDS, |seed| {
        let (mut cluster, joiner) = with_forgotten_join(seed);
        assert_eq!(change_quorum(&mut cluster), None);
        cluster.take_over(joiner, &[]);
        cluster.run_for(SETTLE_TIME);
        assert_eq!(change_quorum(&mut cluster), Some(3));
        cluster
    });
}

#[test]
fn a_forgotten_join_whose_node_has_gone_delays_only_one_request() {
    for_each_seed(SEEDS, |seed| {
        let (mut cluster, joiner) = with_forgotten_join(seed);
        cluster.kill(joiner);
        assert_eq!(change_quorum(&mut cluster), None);
        assert_eq!(change_quorum(&mut cluster), Some(2));
        cluster
    });
}

#[test]
fn a_restored_only_replica_fetches_the_ranges_that_it_had_gained() {
    // The usual invariants are not checked, because restoring the only replica breaks them.
    for seed in 0..SEEDS {
        let mut cluster = TestCluster::new(Setup {
            quorum: (1, 1, 1),
            ..Setup::new(seed, 4)
        });
        cluster.run_requests(40);
        let heir = NodeId(1);
        let keys = |cluster: &TestCluster| cluster.node(heir).storage().load().keys;
        let (copy, keys_before) = (cluster.disk(heir).clone(), keys(&cluster));
        let leave = MembershipChange {
            remove: vec![NodeId(3)],
            ..MembershipChange::default()
        };
        cluster.request_change(LEADER, leave);
        while cluster.node(heir).layout().unwrap().stage().step != Step::Committed {
            cluster.step();
        }
        let keys_after = keys(&cluster);
        assert!(keys_after > keys_before);

        cluster.pause(LEADER);
        cluster.leave_losses();
        cluster.roll_back(heir, copy);
        cluster.recover(heir).unwrap();
        while !cluster.node(heir).needs_resync() {
            cluster.step();
        }
        // It thus resyncs under its old layout, and ends up waiting for an operator.
        cluster.isolate(&[heir]);
        cluster.run_for(SETTLE_TIME);
        assert!(!cluster.node(heir).unrecoverable_ranges().is_empty());
        assert_eq!(keys(&cluster), keys_before);
        cluster.heal();
        cluster.take_over(NodeId(2), &[]);
        cluster.run_for(SETTLE_TIME);
        assert_eq!(keys(&cluster), keys_after, "seed {seed}");
    }
}
