//! Partitions have their shapes, every kind of fault comes up, and each ends without a trace.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::BTreeSet;

use ringlab::ring::NodeId;
use ringlab::store::model::settings::Settings;
use ringlab::store::protocol::layout::MembershipChange;

use super::*;
use crate::world::cluster::{Cluster, Sight};
use crate::world::origin::{BEGINNING, ring_of, steady};
use crate::world::random::Chance;

fn nodes(many: u32) -> Vec<NodeId> {
    (0..many).map(NodeId).collect()
}

/// Whom each node reaches, itself too.
fn reached(shape: Shape, many: u32) -> Vec<BTreeSet<NodeId>> {
    let cuts = shape.cuts(&nodes(many));
    let nodes = nodes(many);
    let of = |from: NodeId| {
        let reached = nodes.iter().filter(|&&to| !cuts.contains(&(from, to)));
        reached.copied().collect()
    };
    nodes.iter().map(|&from| of(from)).collect()
}

#[test]
fn what_is_cut_one_way_is_cut_the_other_way() {
    for shape in Shape::ALL {
        for many in 1..9 {
            let cuts = shape.cuts(&nodes(many));
            assert!(cuts.iter().all(|&(from, to)| cuts.contains(&(to, from))));
        }
    }
}

#[test]
fn in_a_ring_of_majorities_each_has_its_own() {
    for many in 5..10 {
        let reached = reached(Shape::MajoritiesRing, many);
        let majority = many as usize / 2 + 1;
        assert!(
            reached.iter().all(|nodes| nodes.len() >= majority),
            "{many}"
        );
        let different: BTreeSet<_> = reached.iter().collect();
        assert_eq!(different.len(), many as usize, "{many}");
    }
}

#[test]
fn halves_do_not_meet_but_over_a_bridge() {
    for many in 3..9 {
        let halves = reached(Shape::Halves, many);
        assert!(halves[0].is_disjoint(halves.last().unwrap()));
        let bridge = reached(Shape::Bridge, many);
        assert_eq!(bridge[0].len(), many as usize);
        let (first, last) = (&bridge[1], bridge.last().unwrap());
        let both: BTreeSet<_> = first.intersection(last).collect();
        assert_eq!(both, BTreeSet::from([&NodeId(0)]));
        let alone = reached(Shape::OneIsolated, many);
        assert_eq!((alone[0].len(), alone[1].len()), (1, many as usize - 1));
    }
}

#[test]
fn swarms_have_every_kind_and_never_all_alike() {
    let mut kinds = BTreeSet::new();
    let mut sizes = BTreeSet::new();
    for seed in 0..100 {
        let swarm = Swarm::draw(&mut Chance::new(seed));
        kinds.extend(swarm.kinds().iter().copied());
        sizes.insert(swarm.kinds().len());
    }
    assert_eq!(kinds, BTreeSet::from(Kind::ALL));
    assert!(sizes.len() > 5, "{sizes:?}");
    assert_eq!(Swarm::calm().fault(&mut Chance::new(1)), None);
}

fn cluster() -> Cluster {
    steady(ring_of(3, 8), Settings::DEFAULT)
}

#[test]
fn a_reset_connection_loses_what_is_on_its_way() {
    let mut cluster = cluster();
    let wanted = MembershipChange {
        remove: vec![NodeId(2)],
        ..MembershipChange::default()
    };
    cluster.admin(NodeId(0), wanted);
    while !cluster.is_message_on_its_way() {
        assert!(cluster.step(BEGINNING + Duration::from_secs(1)));
    }
    let reset = Fault::Reset(Place(0), Place(1));
    assert_eq!(reset.begin(&mut cluster, 1, Duration::ZERO), None);
    assert_eq!(
        cluster.network().seen().lost,
        1,
        "to node 1 and not to node 2"
    );
}

#[test]
fn a_node_in_a_loop_of_restarts_has_many_lives_and_is_up_in_the_end() {
    let mut cluster = cluster();
    let lasts = Duration::from_secs(2);
    let restarts = Fault::RestartLoop(Place(1), 1_000);
    let (mut next, ongoing) = restarts.begin(&mut cluster, 1, lasts).unwrap();
    let mut turns = 1;
    loop {
        while cluster.step(next) {}
        match ongoing.turn(&mut cluster) {
            Some(later) => next = later,
            None => break,
        }
        turns += 1;
    }
    assert_eq!(cluster.now(), BEGINNING + lasts);
    ongoing.end(&mut cluster);
    let is_end = |sight: &Sight| matches!(sight, Sight::Crashed(NodeId(1)));
    let lives = cluster.take_sights().into_iter().filter(is_end).count();
    assert!(turns > 5 && lives == turns + 1, "{lives} in {turns} turns");
    assert!(cluster.is_up(NodeId(1)));
}
