//! Tests of taking over a membership change whose leader or another participant is lost.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::cell::Cell;
use std::time::Duration;

use ringlab_core::internal::protocol::{ChangeError, NodeState, Stage};
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::store::protocol::layout::{Layout, MembershipChange, Step};

use crate::harness::{Node, RARE_LOSS, Setup, TestCluster, for_each_seed, replayed_seed};

const SEEDS: u64 = 24;
/// The initial leader.
const LEADER: NodeId = NodeId(0);
/// Long enough for requests to time out and for leaders to retry.
const SETTLE_TIME: Duration = Duration::from_secs(60);

/// Returns a cluster at a random point of a change.
fn start_change(seed: u64) -> TestCluster {
    let mut cluster = TestCluster::new(Setup {
        // Requests may fail while a node is gone.
        loss: if seed.is_multiple_of(2) { RARE_LOSS } else { 6 },
        ..Setup::new(seed, 6)
    });
    cluster.checks.allow_unacknowledged_loss = true;
    for _ in 0..40 {
        cluster.submit_random();
    }
    let change = MembershipChange {
        add: cluster.new_nodes(&[1_000]),
        remove: vec![NodeId(3)],
        ..MembershipChange::default()
    };
    cluster.request_change(LEADER, change);
    // Wait until a node other than the leader knows the plan.
    while stages(&cluster)
        .iter()
        .filter(|stage| stage.version == 2)
        .count()
        < 2
    {
        cluster.step();
    }
    for step in 0..cluster.random_below(2_400) {
        if step.is_multiple_of(25) {
            cluster.submit_random();
        }
        cluster.step();
    }
    cluster
}

fn stages(cluster: &TestCluster) -> Vec<Stage> {
    let layouts = cluster.nodes().filter_map(|node| node.layout());
    layouts.map(Layout::stage).collect()
}

/// Finds a node, other than `except`, that is still in the change.
fn find_participant(cluster: &TestCluster, except: &[NodeId]) -> Option<NodeId> {
    let is_in_change = |node: &&Node| {
        let changes = |layout: &Layout| layout.change().is_some();
        !except.contains(&node.id()) && node.layout().is_some_and(changes)
    };
    cluster.nodes().find(is_in_change).map(|node| node.id())
}

/// Asserts that the remaining nodes agree, and returns 1 if they committed or 0 if they aborted.
fn agreed_outcome(cluster: &TestCluster, lost: &[NodeId]) -> usize {
    let remain = cluster.nodes().filter(|node| {
        !lost.contains(&node.id()) && matches!(node.state(), NodeState::Live | NodeState::Leaving)
    });
    let mut outcomes = Vec::new();
    for node in remain {
        let layout = node.layout().unwrap();
        assert!(
            layout.change().is_none(),
            "{:?} is still in the change",
            node.id()
        );
        assert_eq!(layout.stage().version, 2);
        outcomes.push(usize::from(layout.reads().node(NodeId(3)).is_none()));
    }
    outcomes.dedup();
    assert_eq!(outcomes.len(), 1, "some nodes committed and some aborted");
    outcomes[0]
}

fn count(outcomes: &Cell<[u32; 2]>, outcome: usize) {
    let mut counts = outcomes.get();
    counts[outcome] += 1;
    outcomes.set(counts);
}

fn assert_both_outcomes(outcomes: &Cell<[u32; 2]>) {
    let replays = replayed_seed().is_some();
    let both = outcomes.get().iter().all(|&times| times > 0);
    assert!(replays || both, "{outcomes:?}");
}

#[test]
#[ignore = "nightly: long campaign"]
fn takes_over_from_dead_leader() {
    let outcomes = Cell::new([0, 0]);
    for_each_seed(SEEDS, |seed| {
        let mut cluster = start_change(seed);
        cluster.kill(LEADER);
        cluster.run_for(SETTLE_TIME);
        if let Some(contact) = find_participant(&cluster, &[LEADER]) {
            cluster.take_over(contact, &[LEADER]);
        }
        cluster.run_requests(100);
        count(&outcomes, agreed_outcome(&cluster, &[LEADER]));
        cluster.replace(NodeId(2), LEADER);
        cluster.run_requests(100);
        assert!(stages(&cluster).iter().any(|stage| stage.version == 3));
        cluster.check_final_state();
        cluster
    });
    assert_both_outcomes(&outcomes);
}

#[test]
#[ignore = "nightly: long campaign"]
fn returning_leader_adopts_outcome() {
    let outcomes = Cell::new([0, 0]);
    for_each_seed(SEEDS, |seed| {
        let mut cluster = start_change(seed);
        cluster.isolate(&[LEADER]);
        cluster.run_for(SETTLE_TIME);
        if let Some(contact) = find_participant(&cluster, &[LEADER]) {
            cluster.checks.lost.insert(LEADER);
            cluster.take_over(contact, &[LEADER]);
            cluster.run_for(SETTLE_TIME);
            count(&outcomes, agreed_outcome(&cluster, &[LEADER]));
        }
        if cluster.random_below(2) == 0 {
            cluster.crash(LEADER);
            cluster.restart(LEADER);
        }
        cluster.heal();
        cluster.run_requests(60);
        cluster.run_for(10 * SETTLE_TIME);
        cluster.checks.lost.clear();
        cluster.run_requests(60);
        agreed_outcome(&cluster, &[]);
        cluster.check_final_state();
        cluster
    });
    assert_both_outcomes(&outcomes);
}

#[test]
#[ignore = "nightly: long campaign"]
fn takeover_skips_dead_participant() {
    let outcomes = Cell::new([0, 0]);
    for_each_seed(SEEDS, |seed| {
        let mut cluster = start_change(seed);
        let lost = NodeId(2 + 2 * cluster.random_below(3) as u32);
        cluster.kill(lost);
        cluster.run_for(SETTLE_TIME);
        if find_participant(&cluster, &[lost]).is_some() {
            cluster.take_over(LEADER, &[lost]);
        }
        cluster.run_requests(100);
        count(&outcomes, agreed_outcome(&cluster, &[lost]));
        if lost < NodeId(6) {
            cluster.replace(NodeId(1), lost);
            cluster.run_requests(100);
        }
        cluster.check_final_state();
        cluster
    });
    assert_both_outcomes(&outcomes);
}

/// Two operators request takeovers independently.
#[test]
#[ignore = "nightly: long campaign"]
fn concurrent_takeovers_converge() {
    for_each_seed(SEEDS / 2, |seed| {
        let mut cluster = start_change(seed);
        cluster.kill(LEADER);
        cluster.run_for(SETTLE_TIME);
        for contact in [NodeId(1), NodeId(4), NodeId(1)] {
            let in_progress = find_participant(&cluster, &[LEADER]).is_some();
            let knows = cluster.node(contact).layout().unwrap().change().is_some();
            if in_progress && knows {
                cluster.take_over(contact, &[LEADER]);
            }
            for _ in 0..cluster.random_below(60) {
                cluster.step();
            }
        }
        cluster.run_for(10 * SETTLE_TIME);
        agreed_outcome(&cluster, &[LEADER]);
        cluster.replace(NodeId(2), LEADER);
        cluster.run_requests(60);
        cluster.check_final_state();
        cluster
    });
}

/// A node misses a takeover. When that leader is lost too, the node first tries a term that the
/// others have already seen.
#[test]
#[ignore = "nightly: long campaign"]
fn takeover_bumps_used_term() {
    let times = Cell::new([0, 0]);
    let (first, late) = (NodeId(4), NodeId(1));
    for_each_seed(SEEDS, |seed| {
        let mut cluster = start_change(seed);
        cluster.isolate(&[late]);
        let is_in_change = |cluster: &TestCluster, id| {
            let layout = cluster.node(id).layout().unwrap();
            layout.change().is_some()
        };
        if is_in_change(&cluster, first) && is_in_change(&cluster, late) {
            cluster.take_over(first, &[]);
            cluster.run_for(SETTLE_TIME);
            cluster.kill(first);
            cluster.heal();
            cluster.take_over(late, &[first]);
            let second_term = Event::TookOver {
                version: 2,
                term: 2,
            };
            cluster.run_for(10 * SETTLE_TIME);
            count(
                &times,
                usize::from(cluster.events.contains(&(late, second_term))),
            );
        } else {
            cluster.heal();
            cluster.kill(first);
            cluster.run_for(SETTLE_TIME);
            if let Some(contact) = find_participant(&cluster, &[first]) {
                cluster.take_over(contact, &[first]);
            }
            cluster.run_for(10 * SETTLE_TIME);
        }
        agreed_outcome(&cluster, &[first]);
        cluster.replace(NodeId(2), first);
        cluster.run_requests(60);
        cluster.check_final_state();
        cluster
    });
    let replays = replayed_seed().is_some();
    assert!(replays || times.get()[1] > 0, "{times:?}");
}

/// A new leader learns that the change is over, completes it, and forgets its followers in a crash.
/// They must learn the outcome by gossip.
#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn followers_finish_after_leader_restart() {
    for_each_seed(SEEDS / 2, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, 6));
        let (successor, isolated) = (NodeId(3), NodeId(4));
        let change = MembershipChange {
            add: cluster.new_nodes(&[1_000]),
            ..MembershipChange::default()
        };
        cluster.request_change(LEADER, change);
        let at = |step| Stage { version: 2, step };
        let stage = |cluster: &TestCluster, id| cluster.node(id).layout().unwrap().stage();
        while stage(&cluster, LEADER) < at(Step::Retired) {
            cluster.step();
        }
        for node in [successor, isolated] {
            cluster.cut(LEADER, node);
        }
        while stage(&cluster, NodeId(1)) < at(Step::Released) {
            cluster.step();
        }
        assert!(stage(&cluster, successor) < at(Step::Released));
        for node in (0..7).map(NodeId) {
            cluster.cut(node, isolated);
        }
        cluster.take_over(successor, &[]);
        while stage(&cluster, successor) < at(Step::Released) {
            cluster.step();
        }
        cluster.run_for(Duration::from_millis(500));
        cluster.crash(successor);
        cluster.restart(successor);
        cluster.heal();
        cluster.run_for(SETTLE_TIME);
        assert!(
            stages(&cluster)
                .iter()
                .all(|&stage| stage == at(Step::Released))
        );
        cluster.check_final_state();
        cluster
    });
}

#[test]
fn rejects_takeover_without_change() {
    let mut cluster = TestCluster::new(Setup::new(1, 3));
    cluster.take_over(NodeId(1), &[NodeId(2)]);
    cluster.run_until_idle();
    let reason = ChangeError::NothingUnderWay;
    let refused = (NodeId(1), Event::ChangeRefused { reason });
    assert!(cluster.events.contains(&refused));
}
