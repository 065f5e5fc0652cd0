//! Tests of adding, removing and reweighting nodes under load.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::{NodeId, Weight};
use ringlab_core::store::Event;
use ringlab_core::store::protocol::layout::MembershipChange;

use crate::harness::{Setup, TestCluster, for_each_seed};

const SEEDS: u64 = 8;

/// Runs a change under load with each seed and asserts that all invariants hold.
fn check(weights: &[u32], change: impl Fn(&mut TestCluster) -> MembershipChange) {
    // Odd seeds drop replication messages. Replicas then differ, so it matters which old owner each
    // new owner copies from.
    for_each_seed(SEEDS, |seed| {
        let mut setup = Setup::new(seed, 0);
        setup.weights = weights.to_vec();
        setup.loss = if seed % 2 == 0 { 0 } else { 6 };
        run(setup, &change)
    });
}

fn run(setup: Setup, change: impl Fn(&mut TestCluster) -> MembershipChange) -> TestCluster {
    let is_lossy = setup.loss > 0;
    let mut cluster = TestCluster::new(setup);
    // A write that fails may have reached only a replica that then gives up its range.
    cluster.checks.allow_unacknowledged_loss = is_lossy;
    let nodes = cluster.nodes().count() as u64;
    for _ in 0..40 {
        cluster.submit_random();
    }
    for _ in 0..100 {
        cluster.step();
    }
    let change = change(&mut cluster);
    let contact = NodeId(cluster.random_below(nodes) as u32);
    cluster.request_change(contact, change);
    cluster.run_requests(400);
    cluster.check_final_state();
    let ended = |(_, event): &(NodeId, Event)| matches!(event, Event::ChangeEnded { .. });
    assert!(cluster.events.iter().any(ended), "the change is stuck");
    cluster
}

fn removing(ids: &[u32]) -> MembershipChange {
    MembershipChange {
        remove: ids.iter().copied().map(NodeId).collect(),
        ..MembershipChange::default()
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn adds_node() {
    check(&[1_000; 5], |cluster| MembershipChange {
        add: cluster.new_nodes(&[1_000]),
        ..MembershipChange::default()
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn removes_node() {
    check(&[1_000; 5], |_| removing(&[3]));
}

#[test]
#[ignore = "nightly: long campaign"]
fn removes_leader() {
    check(&[1_000; 5], |_| removing(&[0]));
}

#[test]
#[ignore = "nightly: long campaign"]
fn reweights_node() {
    for weight in [200, 3_000, 0] {
        check(&[1_000; 5], |_| {
            let weight = Weight::from_thousandths(weight).unwrap();
            MembershipChange {
                reweight: vec![(NodeId(2), weight)],
                ..MembershipChange::default()
            }
        });
    }
}

#[test]
#[ignore = "nightly: long campaign"]
fn applies_combined_change() {
    check(&[1_000; 6], |cluster| MembershipChange {
        add: cluster.new_nodes(&[1_000, 500, 2_000]),
        remove: vec![NodeId(1), NodeId(4)],
        reweight: vec![(NodeId(2), Weight::from_thousandths(2_500).unwrap())],
        ..MembershipChange::default()
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn grows_from_one_node() {
    check(&[1_000], |cluster| MembershipChange {
        add: cluster.new_nodes(&[1_000]),
        ..MembershipChange::default()
    });
}

#[test]
#[ignore = "nightly: long campaign"]
fn grows_from_two_to_five_nodes() {
    check(&[1_000; 2], |cluster| MembershipChange {
        add: cluster.new_nodes(&[1_000; 3]),
        ..MembershipChange::default()
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn shrinks_below_n() {
    check(&[1_000; 4], |_| removing(&[0, 3]));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn shrinks_to_one_node() {
    check(&[1_000; 3], |_| removing(&[0, 2]));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn replaces_all_nodes() {
    check(&[1_000; 3], |cluster| MembershipChange {
        add: cluster.new_nodes(&[1_000; 3]),
        ..removing(&[0, 1, 2])
    });
}

#[test]
#[ignore = "nightly: long campaign"]
fn adds_and_removes_zero_weight_nodes() {
    check(&[1_000, 0, 1_000, 1_000], |cluster| MembershipChange {
        add: cluster.new_nodes(&[0]),
        ..removing(&[1])
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn removed_node_ends_empty() {
    let cluster = run(Setup::new(7, 5), |_| removing(&[3]));
    let removed = cluster.node(NodeId(3));
    assert_eq!(removed.state(), NodeState::Removed);
    assert_eq!(removed.load(), Default::default());
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn reuses_name_of_removed_node() {
    let mut cluster = run(Setup::new(8, 4), |_| removing(&[2]));
    let mut specs = cluster.new_nodes(&[1_000]);
    specs[0].name = "node-2".parse().unwrap();
    cluster.request_change(
        NodeId(1),
        MembershipChange {
            add: specs,
            ..MembershipChange::default()
        },
    );
    cluster.run_requests(200);
    cluster.check_final_state();
    assert_eq!(cluster.checks.violations, []);
    assert_eq!(cluster.node(NodeId(4)).state(), NodeState::Live);
}

/// Nodes lose ranges and regain them. Dots from an earlier period of ownership must not hide writes
/// that the node has since deleted.
#[test]
#[ignore = "nightly: long campaign"]
fn applies_successive_changes() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, 4));
        let weights = [4_000, 500, 3_000, 1_000, 5_000, 700];
        for (round, thousandths) in weights.into_iter().enumerate() {
            let weight = Weight::from_thousandths(thousandths).unwrap();
            cluster.request_change(
                NodeId(3),
                MembershipChange {
                    reweight: vec![(NodeId(round as u32 % 3), weight)],
                    ..MembershipChange::default()
                },
            );
            cluster.run_requests(80);
        }
        cluster.check_final_state();
        let stage = cluster.node(NodeId(0)).layout().unwrap().stage();
        assert_eq!(stage.version, 1 + weights.len() as u64);
        cluster
    });
}
