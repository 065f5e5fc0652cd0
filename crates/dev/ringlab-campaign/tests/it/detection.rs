//! Tests that the failure detector tracks crashed, paused and isolated nodes without changing
//! ownership.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_core::internal::model::Health;
use ringlab_core::internal::protocol::{Stage, TimerId};
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_core::store::storage::RangeSet;

use crate::harness::{Bug, InjectedBug, Invariant, Setup, TestCluster, for_each_seed};

const SEEDS: u64 = 8;
/// The node that fails.
const VICTIM: NodeId = NodeId(3);
/// Enough for five nodes to agree: up to two rounds of four periods until the node is probed, six
/// periods of suspicion, and a few to spread the update.
const DETECTION_TIME: Duration = Duration::from_secs(20);

/// Returns each node's layout stage and owned ranges.
fn ownership(cluster: &TestCluster) -> BTreeMap<NodeId, (Stage, RangeSet)> {
    let nodes = cluster.nodes().map(|node| {
        let stage = node.layout().unwrap().stage();
        (node.id(), (stage, node.storage().held().clone()))
    });
    nodes.collect()
}

/// Asserts that the other nodes see the victim as `health` and each other as up.
fn assert_victim_health(cluster: &TestCluster, health: Health) {
    for node in cluster.nodes().filter(|node| node.id() != VICTIM) {
        let id = node.id();
        for other in cluster.node_ids() {
            let expected = if other == VICTIM { health } else { Health::Up };
            assert_eq!(node.health(other), expected, "{id:?} of {other:?}");
        }
    }
}

/// Returns the suspect and down events that `accuser` originated.
fn accusations(cluster: &TestCluster, accuser: NodeId) -> Vec<&Event> {
    let events = cluster.events.iter().filter(|(at, _)| *at == accuser);
    let events = events.map(|(_, event)| event);
    let is_accusation = |event: &&Event| match event {
        Event::Suspected { by, .. } | Event::Down { by, .. } => *by == accuser,
        _ => false,
    };
    events.filter(is_accusation).collect()
}

/// Applies a long fault to one of five nodes, inspects the cluster, and ends the fault.
fn check_outage(
    begin: impl Fn(&mut TestCluster),
    inspect: impl Fn(&TestCluster),
    end: impl Fn(&mut TestCluster),
) {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, 5));
        cluster.run_for(DETECTION_TIME / 4);
        let owned = ownership(&cluster);
        begin(&mut cluster);
        cluster.run_for(DETECTION_TIME);
        assert_victim_health(&cluster, Health::Down);
        inspect(&cluster);
        end(&mut cluster);
        cluster.run_for(DETECTION_TIME);
        assert_victim_health(&cluster, Health::Up);
        for id in cluster.node_ids() {
            assert_eq!(cluster.node(VICTIM).health(id), Health::Up);
        }
        assert!(
            owned == ownership(&cluster),
            "detection changes no ownership"
        );
        cluster
    });
}

#[test]
fn detects_crash_and_recovery() {
    check_outage(
        |cluster| cluster.crash(VICTIM),
        |cluster| {
            let to_update = |(_, event): &(NodeId, Event)| match event {
                Event::Suspected { node, .. } => Some((*node, Health::Suspect)),
                Event::Down { node, .. } => Some((*node, Health::Down)),
                _ => None,
            };
            let updates: Vec<_> = cluster.events.iter().filter_map(to_update).collect();
            assert_eq!(updates[0], (VICTIM, Health::Suspect));
            assert!(updates.iter().all(|(node, _)| *node == VICTIM));
        },
        |cluster| {
            cluster.restart(VICTIM);
        },
    );
}

#[test]
fn resumed_node_suspects_no_peer() {
    check_outage(
        |cluster| cluster.pause(VICTIM),
        |_| {},
        |cluster| {
            cluster.resume(VICTIM);
            cluster.run_for(DETECTION_TIME);
            assert!(accusations(cluster, VICTIM).is_empty());
        },
    );
}

#[test]
fn isolated_node_declares_no_peer_down() {
    check_outage(
        |cluster| {
            for from in 0..5 {
                cluster.cut(NodeId(from), VICTIM);
            }
        },
        |cluster| {
            let events = accusations(cluster, VICTIM);
            assert!(!events.is_empty(), "its probes go unanswered");
            assert!(
                events
                    .iter()
                    .all(|event| matches!(event, Event::Suspected { .. }))
            );
        },
        TestCluster::heal,
    );
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn tolerates_gossip_loss() {
    for_each_seed(SEEDS, |seed| {
        let mut setup = Setup::new(seed, 8);
        setup.loss = 10;
        let mut cluster = TestCluster::new(setup);
        cluster.run_for(DETECTION_TIME * 3);
        cluster.run_requests(50);
        let down = |(_, event): &(NodeId, Event)| matches!(event, Event::Down { .. });
        assert!(!cluster.events.iter().any(down));
        cluster
    });
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn monitoring_follows_membership() {
    for_each_seed(SEEDS, |seed| {
        let mut cluster = TestCluster::new(Setup::new(seed, 4));
        let change = MembershipChange {
            add: cluster.new_nodes(&[1_000]),
            remove: vec![VICTIM],
            ..MembershipChange::default()
        };
        let new = NodeId(4);
        assert!(!cluster.has_timer(new, TimerId::Gossip));
        cluster.request_change(NodeId(1), change);
        cluster.run_requests(50);
        cluster.run_for(DETECTION_TIME);
        assert!(
            !cluster.has_timer(VICTIM, TimerId::Gossip) && cluster.has_timer(new, TimerId::Gossip)
        );
        cluster.crash(new);
        cluster.run_for(DETECTION_TIME);
        for id in [0, 1, 2].map(NodeId) {
            assert_eq!(cluster.node(id).health(new), Health::Down);
            assert_eq!(
                cluster.node(id).health(VICTIM),
                Health::Up,
                "a removed node is not monitored"
            );
        }
        cluster
    });
}

#[test]
fn no_gossip_when_alone_or_disabled() {
    let gossips = |setup| {
        let cluster = TestCluster::new(setup);
        let mut nodes = cluster.node_ids();
        nodes.any(|node| cluster.has_timer(node, TimerId::Gossip))
    };
    assert!(!gossips(Setup::new(1, 1)));
    let mut setup = Setup::new(1, 5);
    assert!(gossips(Setup::new(1, 5)));
    setup.gossip = None;
    assert!(!gossips(setup), "gossip is disabled");
}

#[test]
fn catches_removal_of_down_node() {
    let caught = |bug| {
        let mut setup = Setup::new(1, 5);
        setup.bug = bug;
        let mut cluster = TestCluster::new(setup);
        cluster.crash(VICTIM);
        cluster.run_for(DETECTION_TIME);
        cluster.has_violation(Invariant::BeliefsChangeNothing)
    };
    assert!(!caught(Bug::None));
    assert!(caught(Bug::Campaign(InjectedBug::DownIsRemoved)));
}
