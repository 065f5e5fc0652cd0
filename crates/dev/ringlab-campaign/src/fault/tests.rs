//! Tests for partition topologies, swarm selection and applying faults.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeSet;

use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::MembershipChange;

use super::*;
use ringlab_sim::internal::world::cluster::{Cluster, Observed};
use ringlab_sim::internal::world::origin::{START_TIME, steady_cluster, uniform_ring};
use ringlab_sim::internal::world::random::SimRng;
use ringlab_sim::internal::world::settings::BASE_SETTINGS;

fn nodes(count: u32) -> Vec<NodeId> {
    (0..count).map(NodeId).collect()
}

/// Returns the nodes reachable from each node, including itself.
fn reached(shape: Shape, count: u32) -> Vec<BTreeSet<NodeId>> {
    let cuts = shape.cuts(&nodes(count));
    let nodes = nodes(count);
    let reachable_from = |from: NodeId| {
        let reached = nodes.iter().filter(|&&to| !cuts.contains(&(from, to)));
        reached.copied().collect()
    };
    nodes.iter().map(|&from| reachable_from(from)).collect()
}

#[test]
fn partitions_are_symmetric() {
    for shape in Shape::ALL {
        for count in 1..9 {
            let cuts = shape.cuts(&nodes(count));
            assert!(cuts.iter().all(|&(from, to)| cuts.contains(&(to, from))));
        }
    }
}

#[test]
fn majorities_ring_has_distinct_majorities() {
    for count in 5..10 {
        let reached = reached(Shape::MajoritiesRing, count);
        let majority = count as usize / 2 + 1;
        assert!(
            reached.iter().all(|nodes| nodes.len() >= majority),
            "{count}"
        );
        let distinct: BTreeSet<_> = reached.iter().collect();
        assert_eq!(distinct.len(), count as usize, "{count}");
    }
}

#[test]
fn halves_connect_only_through_bridge() {
    for count in 3..9 {
        let halves = reached(Shape::Halves, count);
        assert!(halves[0].is_disjoint(halves.last().unwrap()));
        let bridge = reached(Shape::Bridge, count);
        assert_eq!(bridge[0].len(), count as usize);
        let (first, last) = (&bridge[1], bridge.last().unwrap());
        let both: BTreeSet<_> = first.intersection(last).collect();
        assert_eq!(both, BTreeSet::from([&NodeId(0)]));
        let alone = reached(Shape::OneIsolated, count);
        assert_eq!((alone[0].len(), alone[1].len()), (1, count as usize - 1));
    }
}

#[test]
fn swarms_vary_and_cover_all_kinds() {
    let mut kinds = BTreeSet::new();
    let mut sizes = BTreeSet::new();
    for seed in 0..100 {
        let swarm = Swarm::draw(&mut SimRng::new(seed));
        kinds.extend(swarm.kinds().iter().copied());
        sizes.insert(swarm.kinds().len());
    }
    assert_eq!(kinds, BTreeSet::from(Kind::ALL));
    assert!(sizes.len() > 5, "{sizes:?}");
    assert_eq!(Swarm::empty().fault(&mut SimRng::new(1)), None);
}

fn cluster() -> Cluster {
    steady_cluster(uniform_ring(3, 8), BASE_SETTINGS)
}

#[test]
fn reset_drops_messages_in_flight() {
    let mut cluster = cluster();
    // Nodes that have just started exchange checkpoints.
    cluster.run(Duration::from_millis(500));
    let change = MembershipChange {
        remove: vec![NodeId(2)],
        ..MembershipChange::default()
    };
    cluster.admin(NodeId(0), change);
    while !cluster.has_messages_in_flight() {
        assert!(cluster.step(START_TIME + Duration::from_secs(1)));
    }
    let reset = ScriptedFault::Reset(NodeIndex(0), NodeIndex(1));
    assert_eq!(reset.begin(&mut cluster, 1, Duration::ZERO), None);
    assert_eq!(
        cluster.network().fault_counts().lost,
        1,
        "only the message to node 1 is lost"
    );
}

#[test]
fn restart_loop_ends_with_node_running() {
    let mut cluster = cluster();
    let duration = Duration::from_secs(2);
    let restarts = ScriptedFault::RestartLoop(NodeIndex(1), 1_000);
    let (mut next, ongoing) = restarts.begin(&mut cluster, 1, duration).unwrap();
    let mut cycles = 1;
    loop {
        while cluster.step(next) {}
        match ongoing.next_cycle(&mut cluster) {
            Some(later) => next = later,
            None => break,
        }
        cycles += 1;
    }
    assert_eq!(cluster.now(), START_TIME + duration);
    ongoing.end(&mut cluster);
    let is_crash = |observation: &Observed| matches!(observation, Observed::Crashed(NodeId(1)));
    let crashes = cluster
        .take_observations()
        .into_iter()
        .filter(is_crash)
        .count();
    assert!(
        cycles > 5 && crashes == cycles + 1,
        "{crashes} in {cycles} turns"
    );
    assert!(cluster.is_up(NodeId(1)));
}
