//! What is left of a change that did not come about.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::forgetful::{NODES, OnTheWay, cluster, note, talk, wanted, without};
use super::laggards::{VERSION, says};
use super::*;
use crate::store::protocol::layout::ChangeError;

/// Or whoever plans next would give such an id again, and no node that restarts meanwhile could open: its
/// journal remembers them.
#[test]
fn everyone_remembers_the_ids_of_a_change_that_was_withdrawn() {
    let mut nodes = cluster();
    let addition = MembershipChange {
        add: vec![spec(NODES)],
        ..MembershipChange::default()
    };
    let joins = |_, to: u32, _: &Membership| to == NODES;
    talk(&mut nodes, wanted(Arc::new(addition.clone())), joins);
    let mut way = OnTheWay::new();
    note(0, says(&mut nodes[0], Input::Withdraw([].into())), &mut way);
    talk(&mut nodes, way, joins);
    // Who was to join is out for good, and waits for nothing.
    let refused = Membership::Refused(ChangeError::WasRemoved(NodeId(NODES)));
    talk(&mut nodes, [(NODES, 0, refused)].into(), joins);
    for node in &nodes {
        let layout = node.layout().unwrap();
        assert_eq!(layout.stage().step, Step::Released);
        assert!(addition.applied_to(layout.reads()).is_err());
    }
}

/// The leader of the change by which it was to join is lost, and the others know nothing of it.
#[test]
fn who_waits_for_a_change_that_came_to_nothing_says_that_it_is_out() {
    let mut joiner = Node::joining(NodeId(NODES), SETTINGS);
    let first = node(0, NODES).layout().unwrap().placement().clone();
    let addition = MembershipChange {
        add: vec![spec(NODES)],
        ..MembershipChange::default()
    };
    let plan = |version, by, before, wanted: &MembershipChange| {
        Change::plan(version, NodeId(by), before, wanted).unwrap()
    };
    let without_leader = plan(VERSION, 1, first.clone(), &without(0)).after;
    let lost = plan(VERSION, 0, first, &addition);
    let next = plan(VERSION + 1, 1, without_leader, &addition);
    let mut hears = |by, change| {
        let announce = Membership::Announce(Arc::new(change));
        says(&mut joiner, from(by, Message::Membership(announce)))
    };
    let said = hears(0, lost);
    assert!(
        matches!(said[..], [(0, Membership::TakenUp(_))]),
        "{said:?}"
    );
    let said = hears(1, next);
    let is_out = ChangeError::WasRemoved(NodeId(NODES));
    assert!(
        matches!(&said[..], [(1, Membership::Refused(why))] if *why == is_out),
        "{said:?}"
    );
}
