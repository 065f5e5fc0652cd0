#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::ring::{NodeSpec, Ring, Weight, Zone};
use crate::store::model::settings::Setting;
use crate::store::protocol::layout::{Change, MembershipChange};

fn spec(id: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Zone::default(),
    }
}

fn settled(nodes: u32) -> Layout {
    let ring = Ring::with_nodes(4, (0..nodes).map(spec)).unwrap();
    Layout::settled(1, ring.into(), Settings::default().quorum_config())
}

fn changing(nodes: u32, request: &MembershipChange) -> Layout {
    let before = settled(nodes).placement().clone();
    Layout::announced(Change::plan(2, NodeId(0), before, request).unwrap().into())
}

/// Assesses a cluster in which the `faulty` nodes have `fault`.
fn assess(layout: &Layout, faulty: &[u32], fault: &NodeHealth) -> Health {
    Health::assess(layout, &Settings::default(), |id| {
        if faulty.contains(&id.0) {
            fault.clone()
        } else {
            NodeHealth::up()
        }
    })
}

fn everything() -> RangeSet {
    RangeSet::default().complement()
}

#[test]
fn a_small_cluster_has_fewer_copies_than_n() {
    let health = assess(&settled(1), &[], &NodeHealth::default());
    assert!(health.has_quorums());
    assert_eq!((health.copies, health.quorum.w), (1, 1));
}

#[test]
fn a_node_that_knows_no_members_has_no_quorum() {
    let health = assess(&settled(0), &[], &NodeHealth::default());
    assert_eq!((health.copies, health.unreadable), (0, everything()));
}

#[test]
fn a_dead_joiner_blocks_writes_until_the_join_is_aborted() {
    let join = MembershipChange {
        add: vec![spec(1)],
        ..MembershipChange::default()
    };
    let mut layout = changing(1, &join);
    let health = assess(&layout, &[1], &NodeHealth::default());
    assert!(health.unreadable.is_empty() && !health.has_quorums());
    assert_eq!(health.unwritable, everything());

    let starting = NodeHealth {
        has_layout: false,
        ..NodeHealth::up()
    };
    assert!(assess(&layout, &[1], &starting).has_quorums());
    layout.take(Step::Withdrawn);
    assert!(assess(&layout, &[1], &NodeHealth::default()).has_quorums());
}

#[test]
fn resyncing_replicas_store_writes_but_serve_no_reads() {
    let (after, to) = (Token(10), Token(20));
    let resyncing = NodeHealth {
        missing: TokenRange { after, to }.into(),
        ..NodeHealth::up()
    };
    let health = assess(&settled(3), &[0, 1], &resyncing);
    assert_eq!(health.unreadable, resyncing.missing);
    assert_eq!(health.possibly_lost, resyncing.missing);
    assert!(health.unwritable.is_empty());
    let health = assess(&settled(3), &[0, 1, 2], &resyncing);
    assert_eq!(health.unwritable, resyncing.missing);
}

#[test]
fn data_on_stopped_nodes_is_at_risk_until_they_are_declared_lost() {
    let health = assess(&settled(3), &[1, 2], &NodeHealth::default());
    assert!(health.at_risk == everything() && health.possibly_lost.is_empty());
    let loss = MembershipChange {
        lost: vec![NodeId(1), NodeId(2)],
        ..MembershipChange::default()
    };
    let health = assess(&changing(3, &loss), &[], &NodeHealth::default());
    assert_eq!((health.copies, health.possibly_lost), (1, everything()));
}

#[test]
fn a_full_disk_stops_all_writes_and_a_nearly_full_one_only_puts() {
    let mut fault = NodeHealth::up();
    fault.is_low_on_space = true;
    let health = assess(&settled(3), &[0, 1], &fault);
    assert!(health.has_quorums() && health.low_on_space == everything());
    fault.is_full = true;
    let health = assess(&settled(3), &[0, 1], &fault);
    assert!(health.unreadable.is_empty() && health.unwritable == everything());
}

#[test]
fn fallbacks_help_only_if_there_are_nodes_to_spare() {
    let sloppy = Settings::default()
        .with(&[(Setting::Strictness, 1)])
        .unwrap();
    for (nodes, is_served) in [(3, false), (5, true)] {
        let health = Health::assess(&settled(nodes), &sloppy, |id| match id.0 {
            0 | 1 => NodeHealth::default(),
            _ => NodeHealth::up(),
        });
        assert!(!health.has_quorums());
        assert_eq!(health.unreadable.is_empty(), is_served);
        assert_eq!(health.unwritable.is_empty(), is_served);
    }
}

#[test]
fn one_of_two_nodes_has_every_write_unless_the_layout_has_changed() {
    let wiped = NodeHealth {
        missing: everything(),
        ..NodeHealth::up()
    };
    let first = settled(2);
    assert!(assess(&first, &[0], &wiped).possibly_lost.is_empty());
    assert_eq!(assess(&first, &[0, 1], &wiped).possibly_lost, everything());
    let later = Layout::settled(2, first.reads().clone(), first.placement().sizes);
    assert_eq!(assess(&later, &[0], &wiped).possibly_lost, everything());
}
