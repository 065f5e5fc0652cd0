//! Tests of changing N, R, W and the zone spread under load. Reads under the new configuration must
//! see writes acknowledged under the old one.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use ringlab_core::internal::model::QuorumConfig;
use ringlab_core::ring::{NodeId, Replication, Spread};
use ringlab_core::store::Event;
use ringlab_core::store::protocol::layout::MembershipChange;

use crate::harness::{Bug, Check, Setup, TestCluster, assert_caught, for_each_seed};

const SEEDS: u64 = 6;

fn sizes(n: u32, r: u32, w: u32) -> QuorumConfig {
    let spread = Spread::Any;
    let replication = Replication { n, spread };
    QuorumConfig { replication, r, w }
}

fn change_to(sizes: QuorumConfig) -> MembershipChange {
    MembershipChange {
        sizes: Some(sizes),
        ..MembershipChange::default()
    }
}

/// Applies `changes` in sequence under load. Odd seeds drop replication messages, so that replicas
/// differ.
fn run(seed: u64, nodes: usize, bug: Bug, changes: &[QuorumConfig]) -> TestCluster {
    let mut setup = Setup::new(seed, nodes);
    setup.loss = if seed.is_multiple_of(2) { 0 } else { 6 };
    setup.bug = bug;
    let mut cluster = TestCluster::new(setup);
    // When N shrinks, an unacknowledged write may exist only on the replicas that are dropped.
    cluster.checks.allow_unacknowledged_loss = !seed.is_multiple_of(2);
    for _ in 0..40 {
        cluster.submit_random();
    }
    for &sizes in changes {
        let contact = NodeId(cluster.random_below(nodes as u64) as u32);
        cluster.request_change(contact, change_to(sizes));
        cluster.run_requests(80);
    }
    cluster.check_final_state();
    cluster
}

fn ended(cluster: &TestCluster) -> usize {
    let ended = |(_, event): &&(NodeId, Event)| matches!(event, Event::ChangeEnded { .. });
    cluster.events.iter().filter(ended).count()
}

#[test]
#[ignore = "long campaign"]
fn quorums_overlap_across_changes() {
    let changes = [
        sizes(5, 3, 3),
        sizes(3, 1, 3),
        sizes(3, 3, 1),
        sizes(1, 1, 1),
        sizes(4, 2, 3),
        sizes(6, 1, 6),
        sizes(2, 2, 1),
        sizes(3, 2, 2),
    ];
    for_each_seed(SEEDS, |seed| {
        let cluster = run(seed, 6, Bug::None, &changes);
        assert_eq!(ended(&cluster), changes.len());
        let layout = cluster.node(NodeId(0)).layout().unwrap();
        assert_eq!(layout.placement().sizes, sizes(3, 2, 2));
        cluster
    });
}

/// Raising W before lowering R is not enough, because earlier writes still have fewer copies.
#[test]
#[ignore = "long campaign"]
fn old_writes_stay_visible_after_lowering_r() {
    let changes = [sizes(3, 2, 3), sizes(3, 1, 3), sizes(3, 2, 2)];
    for_each_seed(4 * SEEDS, |seed| {
        let cluster = run(seed, 5, Bug::None, &changes);
        assert_eq!(ended(&cluster), changes.len());
        cluster
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn toggles_zone_spread() {
    for_each_seed(SEEDS, |seed| {
        let mut setup = Setup::new(seed, 6);
        setup.loss = if seed.is_multiple_of(2) { 0 } else { 6 };
        let mut cluster = TestCluster::new(setup);
        let zoned = MembershipChange {
            rezone: (0..6)
                .map(|id| (NodeId(id), (id / 2).to_string().parse().unwrap()))
                .collect(),
            ..MembershipChange::default()
        };
        let mut spread = sizes(3, 2, 2);
        spread.replication.spread = Spread::Zones;
        for change in [zoned, change_to(spread), change_to(sizes(3, 2, 2))] {
            cluster.request_change(NodeId(1), change);
            cluster.run_requests(80);
        }
        cluster.check_final_state();
        assert_eq!(ended(&cluster), 3);
        cluster
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn n_may_exceed_node_count() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = run(seed, 2, Bug::None, &[sizes(5, 3, 3)]);
        let change = MembershipChange {
            add: cluster.new_nodes(&[1_000; 4]),
            ..MembershipChange::default()
        };
        cluster.request_change(NodeId(0), change);
        cluster.run_requests(80);
        cluster.check_final_state();
        assert_eq!(ended(&cluster), 2);
        cluster
    });
}

/// R = 1 sees a write made with W = 2 only after every replica has received it.
#[test]
fn catches_lowering_r_without_exchange() {
    assert_caught(Check::QuorumsCoverWrites, 30, |seed| {
        run(seed, 5, Bug::NothingExchanged, &[sizes(3, 1, 3)])
    });
}

#[test]
fn rejects_invalid_config() {
    let mut cluster = TestCluster::new(Setup::new(1, 3));
    for invalid in [
        sizes(0, 1, 1),
        sizes(9, 2, 2),
        sizes(3, 0, 2),
        sizes(3, 2, 4),
    ] {
        cluster.request_change(NodeId(2), change_to(invalid));
        cluster.run_requests(10);
        let refused = |(_, event): &&(NodeId, Event)| matches!(event, Event::ChangeRefused { .. });
        let refusal = cluster.events.iter().rev().find(refused).cloned();
        let Some((_, Event::ChangeRefused { reason })) = refusal else {
            panic!("{invalid:?} was accepted");
        };
        assert_eq!(reason.to_string(), invalid.check().unwrap_err().to_string());
        cluster.events.clear();
    }
    cluster.check_final_state();
    assert_eq!(cluster.checks.violations, []);
}
