//! Tests that anti-entropy makes replicas converge after lost replication messages.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::cell::RefCell;
use std::time::Duration;

use ringlab_core::internal::merkle::FAN_OUT;
use ringlab_core::internal::protocol::{ExchangeEnd, ExchangeRefusal, ExchangeStats};
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::store::model::settings::AntiEntropy;
use ringlab_core::store::protocol::layout::MembershipChange;

use crate::harness::{Bug, Invariant, Setup, TestCluster, assert_caught, for_each_seed};

/// Enough for all pairs of five nodes to meet, except in one run out of many thousands.
const EXCHANGES: u32 = 40;
const BUCKETS: u32 = 64;
/// The height of a tree with `BUCKETS` leaves: the root, two inner nodes and the leaves.
const LEVELS: u64 = 3;
/// Messages per exchange after the tree walk: a key list, a push, and a reply to each. The data in
/// these tests fits into single messages.
const KEYS_AND_PUSH: u64 = 4;

fn every_second(buckets: u32) -> AntiEntropy {
    AntiEntropy::new(Duration::from_secs(1), buckets).unwrap()
}

/// Returns a five-node cluster that has dropped a third of its replication messages.
fn diverged(seed: u64, bug: Bug) -> TestCluster {
    diverged_among(5, seed, bug)
}

fn diverged_among(nodes: usize, seed: u64, bug: Bug) -> TestCluster {
    let mut setup = Setup::new(seed, nodes);
    setup.loss = 3;
    setup.bug = bug;
    let mut cluster = TestCluster::new(setup);
    cluster.run_requests(300);
    cluster.stop_loss();
    cluster
}

/// Checks that every replica is complete.
fn check_converged(cluster: &mut TestCluster) {
    cluster.checks.repaired = true;
    cluster.check_final_state();
}

/// Returns the finished exchanges, except those refused because anti-entropy was off.
fn exchanges(cluster: &TestCluster) -> Vec<(ExchangeEnd, ExchangeStats)> {
    let ended = cluster.events.iter().filter_map(|(_, event)| match event {
        Event::ExchangeEnded { end, stats, .. } => Some((*end, *stats)),
        _ => None,
    });
    let off = ExchangeEnd::Refused(ExchangeRefusal::Off);
    ended.filter(|(end, _)| *end != off).collect()
}

#[test]
#[ignore = "nightly: long campaign"]
fn converges_with_bounded_traffic() {
    for_each_seed(10, |seed| {
        let mut cluster = diverged(seed, Bug::None);
        cluster.repair(every_second(BUCKETS), EXCHANGES);
        check_converged(&mut cluster);
        let repaired = exchanges(&cluster);
        assert!(
            repaired
                .iter()
                .any(|(_, tally)| tally.sent > 0 && tally.received > 0)
        );
        for (end, tally) in repaired {
            assert_eq!(end, ExchangeEnd::Done);
            // A concurrent exchange may have repaired the difference in the meantime.
            let differing = tally.differing.max(1);
            assert!(
                2 * tally.asked <= 2 * LEVELS * differing + KEYS_AND_PUSH,
                "{tally:?}"
            );
            assert!(
                tally.digests <= 1 + u64::from(FAN_OUT) * LEVELS * differing,
                "{tally:?}"
            );
        }
        cluster.events.clear();
        cluster.repair(every_second(BUCKETS), EXCHANGES);
        let quiet = exchanges(&cluster);
        assert!(quiet.len() > EXCHANGES as usize);
        for (_, tally) in quiet {
            assert_eq!((tally.asked, tally.digests, tally.differing), (1, 1, 0));
        }
        cluster
    });
}

#[test]
fn replicas_stay_stale_when_disabled() {
    let mut cluster = diverged(1, Bug::None);
    check_converged(&mut cluster);
    assert!(cluster.has_violation(Invariant::NoLostUpdate));
}

/// Repairs three replicas through the exchanges of one, so that the others depend on its pushes.
fn repaired_by_one_node(seed: u64, bug: Bug) -> TestCluster {
    let mut cluster = diverged_among(3, seed, bug);
    cluster.filter.only_initiator.set(Some(NodeId(0)));
    cluster.repair(every_second(BUCKETS), EXCHANGES);
    check_converged(&mut cluster);
    cluster
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn catches_peers_that_do_not_repair() {
    for_each_seed(3, |seed| repaired_by_one_node(seed, Bug::None));
    for bug in [Bug::AllIsEqual, Bug::PushNotStored] {
        assert_caught(Invariant::NoLostUpdate, 3, |seed| {
            repaired_by_one_node(seed, bug)
        });
    }
}

#[test]
#[ignore = "nightly: long campaign"]
fn converges_despite_loss_and_writes() {
    let ends = RefCell::new(Vec::new());
    for_each_seed(10, |seed| {
        let mut setup = Setup::new(seed, 4);
        setup.loss = 4;
        let mut cluster = TestCluster::new(setup);
        let often = AntiEntropy::new(Duration::from_millis(100), BUCKETS).unwrap();
        for node in 0..4 {
            cluster.set_anti_entropy(NodeId(node), Some(often));
        }
        for _ in 0..300 {
            cluster.submit_random();
            cluster.run_for(Duration::from_millis(100));
        }
        let ended = exchanges(&cluster).into_iter().map(|ended| ended.0);
        ends.borrow_mut().extend(ended);
        cluster.stop_loss();
        cluster.repair(every_second(BUCKETS), EXCHANGES);
        check_converged(&mut cluster);
        cluster
    });
    let ends = ends.into_inner();
    assert!(ends.contains(&ExchangeEnd::Late) && ends.contains(&ExchangeEnd::Done));
}

/// Nodes adopt a new bucket count one at a time while clients write.
#[test]
#[ignore = "nightly: long campaign"]
fn converges_after_bucket_count_change() {
    for (before, after) in [(256, 8), (8, 256), (64, 1), (1, 1 << 14)] {
        for_each_seed(3, |seed| {
            let mut setup = Setup::new(seed, 4);
            setup.loss = 8;
            // Gossip would spread the new count immediately.
            setup.gossip = None;
            let mut cluster = TestCluster::new(setup);
            let often = |buckets| AntiEntropy::new(Duration::from_millis(100), buckets).unwrap();
            for buckets in [before, after] {
                for node in 0..4 {
                    cluster.set_anti_entropy(NodeId(node), Some(often(buckets)));
                    for _ in 0..20 {
                        cluster.submit_random();
                        cluster.run_for(Duration::from_millis(400));
                    }
                }
            }
            let refused = exchanges(&cluster).into_iter().any(|(end, _)| {
                let buckets = ringlab_core::internal::merkle::ScopeMismatch::Buckets;
                end == ExchangeEnd::Refused(ExchangeRefusal::Trees(buckets))
            });
            assert!(refused, "mismatched trees should be refused");
            cluster.stop_loss();
            cluster.events.clear();
            cluster.repair(every_second(after), EXCHANGES);
            let refused = |(end, _): &(ExchangeEnd, _)| {
                matches!(end, ExchangeEnd::Refused(ExchangeRefusal::Trees(_)))
            };
            assert!(!exchanges(&cluster).iter().any(refused));
            check_converged(&mut cluster);
            cluster
        });
    }
}

/// No exchange starts while data moves. Writes missed in that time are repaired afterwards.
#[test]
#[ignore = "nightly: long campaign"]
fn pauses_during_membership_change() {
    for_each_seed(10, |seed| {
        let mut setup = Setup::new(seed, 5);
        setup.loss = 5;
        let mut cluster = TestCluster::new(setup);
        let often = AntiEntropy::new(Duration::from_millis(100), BUCKETS).unwrap();
        // A failed write may have reached only an old owner, which then releases the range.
        cluster.checks.allow_unacknowledged_loss = true;
        let joining = cluster.new_nodes(&[1_000, 2_000]);
        for node in 0..7 {
            cluster.set_anti_entropy(NodeId(node), Some(often));
        }
        cluster.run_for(Duration::from_secs(1));
        let change = MembershipChange {
            add: joining,
            remove: vec![NodeId(1)],
            ..MembershipChange::default()
        };
        cluster.request_change(NodeId(3), change);
        for _ in 0..200 {
            cluster.submit_random();
            cluster.run_for(Duration::from_millis(50));
        }
        let begins = |event: &Event| matches!(event, Event::ExchangeBegan { .. });
        let moving = cluster
            .events
            .iter()
            .skip_while(|(_, event)| !matches!(event, Event::StepTaken { .. }));
        let took = |node: NodeId, (source, event): &(NodeId, Event)| {
            *source == node && matches!(event, Event::StepTaken { .. })
        };
        for node in cluster.node_ids() {
            let own = moving.clone().filter(|(source, _)| source == &node);
            let mut steps = 0;
            for event in own {
                steps += u32::from(took(node, event));
                let settled = steps == 0 || steps == 4;
                assert!(
                    settled || !begins(&event.1),
                    "{node:?} began after {steps} steps"
                );
            }
        }
        cluster.stop_loss();
        cluster.repair(every_second(BUCKETS), EXCHANGES);
        check_converged(&mut cluster);
        cluster
    });
}
