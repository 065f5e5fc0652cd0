//! Tests of gossip under message loss, partitions and restarts.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::cluster::GossipCluster;
use super::*;
use crate::property::holds;
use crate::store::model::health::Status;

const CASES: u32 = 12;
const UP: Status = Status {
    incarnation: 0,
    health: Health::Up,
};

/// Returns whether every running node sees all nodes as up.
fn all_up(cluster: &GossipCluster) -> bool {
    let mut views = cluster.alive().map(|(_, gossip)| gossip);
    views.all(|gossip| cluster.nodes.keys().all(|&node| gossip.is_up(node)))
}

/// Counts the peers that `observer` marked down on its own, without hearing it from gossip.
fn down_verdicts(cluster: &GossipCluster, observer: u32) -> usize {
    let observer = NodeId(observer);
    let is_own_verdict = |(at, event): &&(NodeId, Event)| {
        *at == observer && matches!(event, Event::Down { by, .. } if *by == observer)
    };
    cluster.events.iter().filter(is_own_verdict).count()
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn refutes_suspicions_caused_by_message_loss() {
    let test = "refutes_suspicions_caused_by_message_loss";
    holds(test, CASES, any::<u64>(), |seed| {
        let mut cluster = GossipCluster::new(30, seed);
        cluster.should_drop = |random, _, _| random.below(10) == 0;
        cluster.run(100);
        prop_assert!(
            !suspected(&cluster).is_empty(),
            "expected at least one failed probe"
        );
        for (at, event) in &cluster.events {
            prop_assert!(!matches!(event, Event::Down { .. }), "{at:?}: {event:?}");
        }
        cluster.should_drop = |_, _, _| false;
        prop_assert!(cluster.periods_until(12, all_up).is_some());
        let suspected = suspected(&cluster);
        for (&node, gossip) in &cluster.nodes {
            let own = gossip.states.status(node);
            prop_assert_eq!(own.incarnation > 0, suspected.contains(&node));
        }
        Ok(())
    });
}

fn suspected(cluster: &GossipCluster) -> BTreeSet<NodeId> {
    let suspected = cluster.events.iter().filter_map(|(_, event)| match event {
        Event::Suspected { node, .. } => Some(*node),
        _ => None,
    });
    suspected.collect()
}

#[test]
fn isolated_node_marks_no_peer_down_and_recovers() {
    type DropFilter = fn(&mut HashRng, NodeId, NodeId) -> bool;
    let filters: [DropFilter; 3] = [
        |_, from, to| from == NodeId(3) || to == NodeId(3),
        |_, _, to| to == NodeId(3),
        |_, from, _| from == NodeId(3),
    ];
    let test = "isolated_node_marks_no_peer_down_and_recovers";
    holds(test, CASES, (any::<u64>(), 0..3_usize), |(seed, index)| {
        let mut cluster = GossipCluster::new(10, seed);
        cluster.run(3);
        cluster.should_drop = filters[index];
        cluster.run(60);
        prop_assert_eq!(down_verdicts(&cluster, 3), 0);
        for (&id, gossip) in &cluster.nodes {
            for &other in cluster.nodes.keys() {
                let expected = id != NodeId(3) && other == NodeId(3);
                prop_assert_eq!(gossip.health(other) == Health::Down, expected);
            }
        }
        cluster.should_drop = |_, _, _| false;
        prop_assert!(cluster.periods_until(12, all_up).is_some());
        Ok(())
    });
}

#[test]
fn indirect_probes_bypass_broken_link() {
    holds("indirect_probes_bypass", CASES, any::<u64>(), |seed| {
        let mut cluster = GossipCluster::new(10, seed);
        cluster.should_drop = |_, from, to| (from, to) == (NodeId(3), NodeId(4));
        cluster.run(60);
        prop_assert_eq!(cluster.events, []);
        Ok(())
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn recovers_from_partition() {
    holds("recovers_from_partition", CASES, any::<u64>(), |seed| {
        let mut cluster = GossipCluster::new(40, seed);
        cluster.should_drop = |_, from, to| (from.0 < 20) != (to.0 < 20);
        cluster.run(100);
        for (id, gossip) in cluster.alive() {
            for &other in cluster.nodes.keys() {
                let same = (id.0 < 20) == (other.0 < 20);
                prop_assert_eq!(gossip.health(other) == Health::Down, !same);
            }
        }
        cluster.should_drop = |_, _, _| false;
        let periods = cluster.periods_until(40, all_up);
        println!("two halves of 40 nodes: {periods:?} periods");
        prop_assert!(periods.is_some());
        Ok(())
    });
}

#[test]
fn restarted_node_refutes_and_learns_peer_states() {
    holds("restarted_node_refutes", CASES, any::<u64>(), |seed| {
        let mut cluster = GossipCluster::new(10, seed);
        cluster.crash(7);
        for _ in 0..3 {
            cluster.crash(2);
            let is_down = |cluster: &GossipCluster| cluster.all_see_health(2, Health::Down);
            prop_assert!(cluster.periods_until(60, is_down).is_some());
            let before_restart = cluster.status(0, 2);
            cluster.restart(2);
            // The node may need several refutations if it hears an older incarnation first.
            let recovered = |cluster: &GossipCluster| {
                cluster.all_see_health(2, Health::Up) && cluster.all_see_health(7, Health::Down)
            };
            prop_assert!(cluster.periods_until(12, recovered).is_some());
            prop_assert!(cluster.status(0, 2).incarnation > before_restart.incarnation);
        }
        Ok(())
    });
}

#[test]
fn new_settings_apply_from_next_period() {
    let mut cluster = GossipCluster::new(10, 5);
    cluster.run(3);
    cluster.crash(4);
    let tenth = Duration::from_millis(100);
    cluster.settings = GossipSettings {
        interval: tenth,
        probe_timeout: tenth / 2,
        indirect_probes: 0,
        suspicion_multiplier: 2,
    };
    // The current period keeps its old length, which equals ten new periods.
    let is_down = |cluster: &GossipCluster| cluster.all_see_status(4, UP.with_health(Health::Down));
    let periods = cluster.periods_until(10 + 15, is_down);
    assert!(periods.is_some());
}
