//! Tests of aborting a membership change at any point.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::cell::Cell;
use std::time::Duration;

use ringlab_core::internal::protocol::{ChangeError, NodeState};
use ringlab_core::ring::{NodeId, RingError, Weight};
use ringlab_core::store::Event;
use ringlab_core::store::protocol::layout::{Layout, MembershipChange};

use crate::harness::{
    Bug, Check, RARE_LOSS, Setup, TestCluster, assert_caught, for_each_seed, replayed_seed,
};

const SEEDS: u64 = 24;

fn refusals(cluster: &TestCluster) -> Vec<ChangeError> {
    let reasons = cluster.events.iter().filter_map(|(_, event)| match event {
        Event::ChangeRefused { reason } => Some(reason.clone()),
        _ => None,
    });
    reasons.collect()
}

fn is_aborted(cluster: &TestCluster) -> bool {
    let aborted = |(_, event): &(NodeId, Event)| matches!(event, Event::ChangeAborted { .. });
    cluster.events.iter().any(aborted)
}

fn changes_ended(cluster: &TestCluster) -> usize {
    let ends = |(_, event): &&(NodeId, Event)| matches!(event, Event::ChangeEnded { .. });
    cluster.events.iter().filter(ends).count()
}

/// Returns the ids on the committed ring, as seen by a live node.
fn member_ids(cluster: &TestCluster) -> Vec<u32> {
    let live = cluster.nodes().find(|node| node.state() == NodeState::Live);
    let layout = live.unwrap().layout().unwrap();
    layout.reads().nodes().map(|node| node.id.0).collect()
}

/// Starts a change that adds, removes and reweights nodes, and calls `interrupt` at a random point.
fn interrupt_change(seed: u64, bug: Bug, interrupt: impl FnOnce(&mut TestCluster)) -> TestCluster {
    let mut cluster = TestCluster::new(Setup {
        loss: if seed.is_multiple_of(2) { 0 } else { 6 },
        bug,
        ..Setup::new(seed, 5)
    });
    for _ in 0..40 {
        cluster.submit_random();
    }
    let change = MembershipChange {
        add: cluster.new_nodes(&[1_000, 3_000]),
        remove: vec![NodeId(3)],
        reweight: vec![(NodeId(2), Weight::from_thousandths(4_000).unwrap())],
        ..MembershipChange::default()
    };
    cluster.request_change(NodeId(0), change);
    let begins = |(_, event): &(NodeId, Event)| matches!(event, Event::ChangeBegan { .. });
    while !cluster.events.iter().any(begins) {
        cluster.step();
    }
    for step in 0..cluster.random_below(1_500) {
        if step.is_multiple_of(25) {
            cluster.submit_random();
        }
        cluster.step();
    }
    interrupt(&mut cluster);
    cluster.run_requests(200);
    cluster.check_final_state();
    cluster
}

/// Returns whether the change was rolled back. Otherwise the abort must have been refused.
fn was_rolled_back(cluster: &TestCluster) -> bool {
    assert_eq!(changes_ended(cluster), 1);
    if !is_aborted(cluster) {
        let version = 2;
        let late = [
            ChangeError::Committed { version },
            ChangeError::NothingUnderWay,
        ];
        let refused = refusals(cluster);
        assert!(
            refused.len() == 1 && late.contains(&refused[0]),
            "{refused:?}"
        );
        assert_eq!(member_ids(cluster), [0, 1, 2, 4, 5, 6]);
        return false;
    }
    assert_eq!(member_ids(cluster), [0, 1, 2, 3, 4]);
    for joined in [5, 6] {
        let node = cluster.node(NodeId(joined));
        assert_eq!(
            node.load(),
            Default::default(),
            "transferred data is deleted"
        );
        assert!(!matches!(
            node.state(),
            NodeState::Live | NodeState::Leaving
        ));
    }
    true
}

#[test]
#[ignore = "nightly: long campaign"]
fn abort_rolls_back_or_is_refused() {
    let outcomes = Cell::new([0, 0]);
    for_each_seed(SEEDS, |seed| {
        let cluster = interrupt_change(seed, Bug::None, |cluster| cluster.abort(NodeId(4), &[]));
        let mut counts = outcomes.get();
        counts[usize::from(was_rolled_back(&cluster))] += 1;
        outcomes.set(counts);
        cluster
    });
    let both = outcomes.get();
    assert!(
        replayed_seed().is_some() || both.iter().all(|&times| times > 0),
        "{both:?}"
    );
}

#[test]
#[ignore = "nightly: long campaign"]
fn abort_survives_crash() {
    for node in [0, 2, 5] {
        for_each_seed(SEEDS / 2, |seed| {
            // Requests may fail while the node is down, and its unsynced writes may vanish.
            let cluster = interrupt_change(seed | 1, Bug::None, |cluster| {
                cluster.checks.allow_unacknowledged_loss = true;
                cluster.abort(NodeId(4), &[]);
                for _ in 0..cluster.random_below(200) {
                    cluster.step();
                }
                cluster.crash(NodeId(node));
                cluster.restart(NodeId(node));
            });
            // A crashed leader may have lost its plan.
            let layout = cluster.node(NodeId(1)).layout().unwrap();
            let version = layout.stage().version;
            assert!(version == 2 || node == 0, "version {version}");
            assert!(layout.change().is_none());
            cluster
        });
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn abort_skips_lost_joiner() {
    for_each_seed(SEEDS / 2, |seed| {
        let mut cluster = TestCluster::new(Setup {
            loss: RARE_LOSS,
            ..Setup::new(seed, 5)
        });
        cluster.checks.allow_unacknowledged_loss = true;
        let add = cluster.new_nodes(&[1_000]);
        cluster.kill(NodeId(5));
        let change = MembershipChange {
            add,
            ..MembershipChange::default()
        };
        cluster.request_change(NodeId(2), change);
        for _ in 0..40 {
            cluster.submit_random();
        }
        cluster.run_for(Duration::from_secs(40));
        let stuck = |(_, event): &(NodeId, Event)| matches!(event, Event::ChangeStuck { .. });
        assert!(cluster.events.iter().any(stuck));
        cluster.abort(NodeId(2), &[]);
        cluster.run_for(Duration::from_secs(10));
        assert_eq!(
            changes_ended(&cluster),
            0,
            "the joiner is not declared lost yet"
        );
        cluster.abort(NodeId(2), &[NodeId(5)]);
        cluster.run_requests(100);
        assert_eq!(
            (changes_ended(&cluster), member_ids(&cluster)),
            (1, vec![0, 1, 2, 3, 4])
        );
        cluster.check_final_state();
        cluster
    });
}

#[test]
fn aborted_ids_are_not_reused() {
    let mut cluster = TestCluster::new(Setup::new(5, 4));
    let add = cluster.new_nodes(&[1_000]);
    let change = MembershipChange {
        add,
        ..MembershipChange::default()
    };
    cluster.request_change(NodeId(0), change.clone());
    cluster.step();
    cluster.abort(NodeId(0), &[]);
    cluster.run_until_idle();
    assert!(is_aborted(&cluster));
    cluster.request_change(NodeId(0), change);
    cluster.run_until_idle();
    let taken = ChangeError::Ring(RingError::IdTaken(NodeId(4)));
    assert_eq!(refusals(&cluster), [taken]);
    let another = MembershipChange {
        add: cluster.new_nodes(&[1_000]),
        ..MembershipChange::default()
    };
    cluster.request_change(NodeId(3), another);
    cluster.run_requests(100);
    assert_eq!(member_ids(&cluster), [0, 1, 2, 3, 5]);
    let stage = cluster.node(NodeId(5)).layout().map(Layout::stage);
    assert_eq!(stage.map(|stage| stage.version), Some(3));
    cluster.check_final_state();
    assert_eq!(cluster.checks.violations, []);
}

#[test]
fn rejects_abort_without_change() {
    let mut cluster = TestCluster::new(Setup::new(6, 3));
    cluster.abort(NodeId(1), &[]);
    cluster.run_until_idle();
    assert_eq!(refusals(&cluster), [ChangeError::NothingUnderWay]);
}

/// A leader announces its plan only once it is durable.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn plan_lost_in_crash_has_no_effect() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, 4));
        let change = |add| MembershipChange {
            add,
            ..MembershipChange::default()
        };
        let first = change(cluster.new_nodes(&[1_000]));
        cluster.request_change(NodeId(0), first);
        cluster.crash(NodeId(0));
        cluster.restart(NodeId(0));
        cluster.run_until_idle();
        if changes_ended(&cluster) == 0 {
            let second = change(cluster.new_nodes(&[2_000]));
            cluster.request_change(NodeId(0), second);
            cluster.run_until_idle();
        }
        let known = member_ids(&cluster);
        assert!(known == [0, 1, 2, 3, 4] || known == [0, 1, 2, 3, 5]);
        if !known.contains(&4) {
            cluster.destroy(NodeId(4));
        }
        cluster.check_final_state();
        cluster
    });
}

#[test]
fn catches_early_deletion_on_abort() {
    assert_caught(Check::DeletedLast, SEEDS, |seed| {
        interrupt_change(seed, Bug::UndoneEarly, |cluster| {
            cluster.abort(NodeId(4), &[])
        })
    });
}

/// A node leads its own removal but misses the end of the change. The next change is aborted, so
/// the node eventually hears of a later version with the same members.
#[test]
#[ignore = "nightly: long campaign"]
fn leaver_learns_of_removal_from_later_version() {
    let leaver = NodeId(0);
    for_each_seed(SEEDS, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, 5));
        for _ in 0..40 {
            cluster.submit_random();
        }
        cluster.checks.allow_unacknowledged_loss = true;
        let change = MembershipChange {
            remove: vec![leaver],
            ..MembershipChange::default()
        };
        cluster.request_change(leaver, change);
        let has_ended = |cluster: &TestCluster, id: &NodeId| {
            let layout = cluster.node(*id).layout().unwrap();
            layout.stage().version == 2 && layout.change().is_none()
        };
        let stay: Vec<NodeId> = (1..5).map(NodeId).collect();
        while !stay.iter().all(|id| has_ended(&cluster, id)) {
            cluster.step();
        }
        assert_eq!(cluster.node(leaver).state(), NodeState::Leaving);
        cluster.isolate(&[leaver]);
        // Its data has already been transferred.
        cluster.checks.lost.insert(leaver);
        let add = cluster.new_nodes(&[1_000]);
        let change = MembershipChange {
            add,
            ..MembershipChange::default()
        };
        cluster.request_change(NodeId(1), change);
        while cluster.node(NodeId(2)).layout().unwrap().change().is_none() {
            cluster.step();
        }
        cluster.abort(NodeId(1), &[]);
        cluster.run_for(Duration::from_secs(60));
        let abort_ended = (NodeId(1), Event::ChangeEnded { version: 3 });
        assert!(cluster.events.contains(&abort_ended));
        cluster.heal();
        cluster.checks.lost.clear();
        cluster.run_requests(60);
        assert_eq!(cluster.node(leaver).state(), NodeState::Removed);
        cluster.check_final_state();
        cluster
    });
}
