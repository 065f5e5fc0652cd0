//! Tests the state left by an aborted or abandoned change.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::catch_up::{VERSION, drive};
use super::state_loss::{MessageQueue, NODES, cluster, deliver_all, enqueue, forwarded, without};
use super::*;
use crate::store::protocol::layout::ChangeError;

/// If a later change reused such an id, a node restarting during it would fail to open, because its
/// journal still reserves the id.
#[test]
fn aborted_change_reserves_node_ids() {
    let mut nodes = cluster();
    let addition = MembershipChange {
        add: vec![spec(NODES)],
        ..MembershipChange::default()
    };
    let is_to_joiner = |_, to: u32, _: &MembershipMessage| to == NODES;
    deliver_all(
        &mut nodes,
        forwarded(Arc::new(addition.clone())),
        is_to_joiner,
    );
    let mut queue = MessageQueue::new();
    enqueue(
        0,
        drive(&mut nodes[0], admin(AdminCommand::Abort([].into()))),
        &mut queue,
    );
    deliver_all(&mut nodes, queue, is_to_joiner);
    // The joining node reports that it was removed, so the leader stops waiting for it.
    let refused = MembershipMessage::Refused(ChangeError::WasRemoved(NodeId(NODES)));
    deliver_all(&mut nodes, [(NODES, 0, refused)].into(), is_to_joiner);
    for node in &nodes {
        let layout = node.layout().unwrap();
        assert_eq!(layout.stage().step, Step::Released);
        assert!(addition.applied_to(layout.reads()).is_err());
    }
}

/// The leader of the join is lost, and no other node knows about that change.
#[test]
fn joiner_of_abandoned_change_refuses_next_one() {
    let mut joiner = testing::empty(NodeId(NODES), SETTINGS);
    let first = node(0, NODES).layout().unwrap().placement().clone();
    let addition = MembershipChange {
        add: vec![spec(NODES)],
        ..MembershipChange::default()
    };
    let plan = |version, leader, before, request: &MembershipChange| {
        Change::plan(version, NodeId(leader), before, request).unwrap()
    };
    let without_leader = plan(VERSION, 1, first.clone(), &without(0)).after;
    let lost = plan(VERSION, 0, first, &addition);
    let next = plan(VERSION + 1, 1, without_leader, &addition);
    let mut receive = |leader, change| {
        let announce = MembershipMessage::Announce(Arc::new(change));
        drive(&mut joiner, from(leader, Message::Membership(announce)))
    };
    let sent = receive(0, lost);
    assert!(
        matches!(sent[..], [(0, MembershipMessage::AnnounceAck(_))]),
        "{sent:?}"
    );
    let sent = receive(1, next);
    let removed = ChangeError::WasRemoved(NodeId(NODES));
    assert!(
        matches!(&sent[..], [(1, MembershipMessage::Refused(reason))] if *reason == removed),
        "{sent:?}"
    );
}
