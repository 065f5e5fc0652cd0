//! Tests how a new leader resumes a change after a takeover.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::ring::Ring;
use crate::store::model::settings::Settings;
use crate::store::protocol::Effect;
use crate::store::protocol::layout::{MembershipChange, Placement};
use crate::time::Instant;

const LEADER: NodeId = NodeId(0);

fn change() -> Arc<Change> {
    let spec = |id: u32| NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Default::default(),
        zone: Default::default(),
    };
    let ring = Ring::with_nodes(8, (0..4).map(spec)).unwrap().into();
    let sizes = Settings::DEFAULT.quorum_config();
    let request = MembershipChange {
        remove: vec![NodeId(3)],
        ..MembershipChange::default()
    };
    Change::plan(2, LEADER, Placement { ring, sizes }, &request)
        .unwrap()
        .into()
}

/// Returns the leader after a takeover in which the nodes report `steps`.
fn leader_after(steps: [Step; 4]) -> Leader {
    let (change, mut effects, mut rng) = (change(), Vec::new(), || 0);
    let out = &mut Outbox::new(LEADER, Instant::ZERO, &mut rng, &mut effects);
    let lead = Lead {
        term: 1,
        leader: LEADER,
        lost: SortedSet::new(),
    };
    let mut leader = Leader::take_over(change.clone(), &lead, out);
    for (node, step) in (0..).map(NodeId).zip(steps) {
        leader.handle_follower(node, &change, 1, Some(step), out);
    }
    leader
}

fn state_after(steps: [Step; 4]) -> State {
    leader_after(steps).state
}

#[test]
fn takeover_is_repeated_to_the_nodes_that_hold_up_a_later_step() {
    let (mut effects, mut rng) = (Vec::new(), || 0);
    let out = &mut Outbox::new(LEADER, Instant::ZERO, &mut rng, &mut effects);
    let (mut leader, step) = (leader_after([Step::Retired; 4]), Step::Retired);
    for node in [0, 1, 3].map(NodeId) {
        leader.handle_ack(node, Stage { version: 2, step }, out);
    }
    leader.remind_followers(out);
    let [
        Effect::Send {
            to: NodeId(2),
            message,
        },
    ] = &effects[..]
    else {
        panic!("{effects:?}");
    };
    assert!(matches!(
        message.contents(),
        Message::Membership(MembershipMessage::Takeover(_, Lead { term: 1, .. }))
    ));
}

/// The nodes that aborted did so after declaring lost the ones that had committed.
#[test]
fn takeover_prefers_abort_to_commit() {
    use Step::{Announced, Committed, Withdrawn};
    assert_eq!(state_after([Announced; 4]), State::Abort);
    assert_eq!(
        state_after([Announced, Committed, Announced, Announced]),
        State::Commit
    );
    assert_eq!(
        state_after([Announced, Withdrawn, Committed, Withdrawn]),
        State::Abort
    );
}

#[test]
fn a_source_whose_first_reply_was_lost_is_still_awaited() {
    let (mut effects, mut rng) = (Vec::new(), || 0);
    let out = &mut Outbox::new(LEADER, Instant::ZERO, &mut rng, &mut effects);
    let mut leader = Leader::new(State::Transfer, change());
    leader.start_round(out);
    let sources = Vec::from_iter(leader.awaited());
    for &source in &sources[1..] {
        leader.handle_stream_started(source, 2, out);
    }
    for &source in &sources {
        leader.handle_stream_finished(source, 2, out);
    }
    assert_eq!(leader.state, State::Transfer);
    assert_eq!(Vec::from_iter(leader.awaited()), sources[..1]);
}
