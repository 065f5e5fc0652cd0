//! Tests that drive a single node: durability, request admission, timeouts and retries.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

mod abort;
mod background_sync;
mod catch_up;
mod corruption;
mod fencing;
mod hints;
mod slices;
mod state_loss;

use std::sync::Arc;

use super::testing::admin;
use super::*;
use crate::ring::{NodeSpec, Ring, TokenRange, Weight};
use crate::store::membership::leader::STEP_RETRIES_MAX;
use crate::store::model::pair::{Key, Value};
use crate::store::model::settings::{Merge, REQUEST_DEADLINE, Settings};
use crate::store::model::version::{Siblings, VersionVector};
use crate::store::protocol::layout::{Change, MembershipChange, Stage, Step};
use crate::store::protocol::{
    AdminCommand, Command, Effect, Event, Input, MembershipMessage, Message, NewVersion, NodeState,
    Outcome, OutcomeSummary, Refusal, RequestId, Timer, TimerId,
};
use crate::store::replica::journal::Entry;
use crate::store::storage::RangeSet;

const SETTINGS: Settings = Settings::DEFAULT.without_gossip_and_anti_entropy();

fn spec(id: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Default::default(),
    }
}

fn ring(nodes: u32) -> Arc<Ring> {
    Arc::new(Ring::with_nodes(16, (0..nodes).map(spec)).unwrap())
}

fn node(id: u32, nodes: u32) -> Node {
    let layout = Layout::settled(1, ring(nodes), SETTINGS.quorum_config());
    testing::founder(NodeId(id), SETTINGS, layout)
}

/// Restarts `node` from its disk.
fn reopened(mut node: Node) -> Node {
    let disk = std::mem::take(node.replica.storage_mut().engine_mut().disk_mut());
    testing::recovered(node.id, SETTINGS, NodeResources::new(disk))
}

fn handle(node: &mut Node, input: Input) -> Vec<Effect> {
    testing::step(node, Instant::ZERO, input)
}

fn client_request(id: RequestId, command: Command) -> Input {
    let request = command.into();
    Input::Request { id, request }
}

fn from(from: u32, message: Message) -> Input {
    let from = NodeId(from);
    Input::Message {
        from,
        message: message.into(),
    }
}

fn key(number: u64) -> Key {
    Key::new(&number.to_le_bytes()).unwrap()
}

/// Returns a key that node `id` owns, or one that it does not.
fn key_of(id: u32, nodes: u32, owned: bool) -> Key {
    let ring = ring(nodes);
    let owns = |key: &Key| {
        let list = ring.preference_list(key.token(), SETTINGS.replication);
        list.contains(&NodeId(id))
    };
    (0..).map(key).find(|key| owns(key) == owned).unwrap()
}

fn write(key: Key, version: u64) -> Message {
    let step = Step::Released;
    Message::Write {
        request: RequestId::default(),
        stage: Stage { version, step },
        key,
        write: Arc::new(NewVersion {
            context: VersionVector::default(),
            value: Some(Value::new(b"1").unwrap()),
            merge: Merge::Siblings,
            clock_pairs: 50,
            siblings_max: 100,
        }),
        intended: None,
        generation: 0,
    }
}

fn replicate(key: Key, version: u64) -> Message {
    let step = Step::Released;
    Message::Replicate {
        request: RequestId::default(),
        stage: Stage { version, step },
        key,
        siblings: Siblings::preloaded(Value::new(b"1").unwrap()),
        intended: None,
    }
}

fn sends(effects: &[Effect]) -> Vec<(&NodeId, &Message)> {
    let sends = effects.iter().filter_map(|effect| match effect {
        Effect::Send { to, message } => Some((to, &message.0)),
        _ => None,
    });
    sends.collect()
}

#[test]
fn failed_sync_marks_storage_unhealthy() {
    let mut node = testing::empty(NodeId(7), SETTINGS);
    assert!(node.is_storage_healthy());
    let (mut effects, mut rng) = (Vec::new(), || 0);
    let out = &mut Outbox::new(node.id, Instant::ZERO, &mut rng, &mut effects);
    node.replica.write_journal(&Entry::Generation(1), out);
    *node.replica.storage_mut().engine_mut().disk_mut() = MemoryDisk::default();
    handle(&mut node, Input::Sync);
    assert!(!node.is_storage_healthy());
}

#[test]
fn acknowledges_write_once_after_sync() {
    let mut node = node(1, 5);
    let effects = handle(&mut node, from(2, write(key_of(1, 5, true), 1)));
    assert!(sends(&effects).is_empty(), "no reply before the sync");
    let is_sync = |effect: &&Effect| matches!(effect, Effect::Sync);
    assert_eq!(effects.iter().filter(is_sync).count(), 1);
    let effects = handle(&mut node, Input::Sync);
    assert!(matches!(
        sends(&effects)[..],
        [(&NodeId(2), Message::Written { .. })]
    ));
    assert!(handle(&mut node, Input::Sync).is_empty());
}

#[test]
fn duplicate_write_gets_one_dot() {
    let mut node = node(1, 5);
    let dots_issued = |effects: &[Effect]| {
        let is_dot =
            |effect: &&Effect| matches!(effect, Effect::Observe(Event::DotAssigned { .. }));
        effects.iter().filter(is_dot).count()
    };
    let key = key_of(1, 5, true);
    assert_eq!(
        dots_issued(&handle(&mut node, from(2, write(key.clone(), 1)))),
        1
    );
    assert_eq!(
        dots_issued(&handle(&mut node, from(2, write(key.clone(), 1)))),
        0
    );
    // Request ids are scoped to their coordinator.
    assert_eq!(dots_issued(&handle(&mut node, from(3, write(key, 1)))), 1);
}

/// Another replica may have assigned a dot to the declined write in the meantime.
#[test]
fn ignores_duplicate_of_declined_write() {
    let mut node = node(1, 5);
    let foreign = key_of(1, 5, false);
    handle(&mut node, from(2, write(foreign.clone(), 1)));
    let again = handle(&mut node, from(2, write(foreign, 2)));
    assert!(sends(&again).is_empty());
    assert_eq!(node.storage().try_records().unwrap().len(), 0);
}

/// A node does not know which writes an earlier generation accepted.
#[test]
fn rejects_write_for_other_generation() {
    let mut node = node(1, 5);
    let mut write = write(key_of(1, 5, true), 1);
    if let Message::Write { generation, .. } = &mut write {
        *generation = 7;
    }
    let effects = handle(&mut node, from(2, write));
    assert!(matches!(
        sends(&effects)[..],
        [(&NodeId(2), Message::WrongGeneration { generation: 0, .. })]
    ));
    assert_eq!(node.storage().try_records().unwrap().len(), 0);
}

/// A context from a wiped cluster can cover dots that have not been issued yet. A write with such a
/// context must not supersede later writes.
#[test]
fn future_context_does_not_cover_later_writes() {
    let mut node = node(0, 1);
    handle(&mut node, Input::Start);
    let mut put = |number, context: VersionVector| {
        let (key, value) = (key(1), Value::new(&[number]).unwrap());
        let id = RequestId {
            number: number.into(),
            leg: 0,
        };
        let command = Command::Put {
            key: key.clone(),
            context,
            value,
        };
        handle(&mut node, client_request(id, command));
        handle(&mut node, Input::Sync);
        node.cell(&key).unwrap()
    };
    let mut dot = put(1, VersionVector::default()).versions()[0].dot;
    dot.counter += 5_000;
    let mut future = VersionVector::default();
    future.include(dot);
    let behind = put(2, future);
    let after = put(3, behind.context());
    assert_eq!(after.versions().len(), 1);
    let mut joined = after.clone();
    joined.join(&behind);
    assert_eq!(joined, after);
}

/// A crash could undo an unsynced write, so readers must not see it.
#[test]
fn read_waits_for_pending_sync() {
    let mut node = node(1, 5);
    let key = key_of(1, 5, true);
    handle(&mut node, from(2, write(key.clone(), 1)));
    let (step, request) = (Step::Released, RequestId::default());
    let read = Message::Read {
        request,
        stage: Stage { version: 1, step },
        key,
        intended: None,
    };
    assert!(sends(&handle(&mut node, from(3, read))).is_empty());
    let stored = handle(&mut node, Input::Sync);
    let read = |(to, message): &(&NodeId, &Message)| {
        **to == NodeId(3)
            && matches!(message, Message::ReadReply { siblings, .. } if !siblings.is_empty())
    };
    assert!(sends(&stored).iter().any(read));
}

#[test]
fn declines_unowned_key_unless_sender_is_ahead() {
    let mut node = node(1, 5);
    let foreign = key_of(1, 5, false);
    let declined = handle(&mut node, from(2, write(foreign.clone(), 1)));
    assert!(matches!(
        sends(&declined)[..],
        [(_, Message::Declined { .. })]
    ));
    assert_eq!(node.storage().try_records().unwrap().len(), 0);
    // The node lacks the key's earlier versions, so it takes a copy but assigns no dot.
    handle(&mut node, from(3, write(foreign.clone(), 2)));
    assert_eq!(node.storage().try_records().unwrap().len(), 0);
    handle(&mut node, from(3, replicate(foreign, 2)));
    let records = node.storage().try_records().unwrap();
    assert_eq!(records.len(), 1, "a sender with a later layout is trusted");
}

/// The sender may have lost the change that removed this node and moved the key elsewhere.
#[test]
fn empty_node_accepts_writes_only_at_announced() {
    let mut node = testing::empty(NodeId(1), SETTINGS);
    for (step, accepts) in [
        (Step::Released, false),
        (Step::Announced, true),
        (Step::Committed, false),
    ] {
        let message = Message::Replicate {
            request: RequestId::default(),
            stage: Stage { version: 2, step },
            key: key_of(1, 5, true),
            siblings: Siblings::preloaded(Value::new(b"1").unwrap()),
            intended: None,
        };
        let effects = handle(&mut node, from(2, message));
        let declined = matches!(sends(&effects)[..], [(_, Message::Declined { .. })]);
        assert_eq!(declined, !accepts, "{step:?}: {effects:?}");
    }
}

#[test]
fn non_member_refuses_requests() {
    let mut node = testing::empty(NodeId(8), SETTINGS);
    let command = Command::Get { key: key(1) };
    let id = RequestId::default();
    let effects = handle(&mut node, client_request(id, command));
    let refused = Outcome::Refused(Refusal::NotInCluster);
    let reply =
        |effect: &Effect| matches!(effect, Effect::Reply { outcome, .. } if *outcome == refused);
    assert!(effects.iter().any(reply));
}

#[test]
fn unanswered_request_fails_at_deadline() {
    let mut node = node(1, 5);
    let command = Command::Get {
        key: key_of(1, 5, false),
    };
    let id = RequestId::default();
    let effects = handle(&mut node, client_request(id, command));
    let timer = |effect: &Effect| match effect {
        Effect::SetTimer { id, at } => Some((*id, *at)),
        _ => None,
    };
    let (timer, at) = effects.iter().find_map(timer).unwrap();
    assert_eq!(at, Instant::ZERO + REQUEST_DEADLINE);
    let effects = handle(&mut node, Input::Timer(timer));
    let (needed, answered) = (2, 0);
    let answer = OutcomeSummary::QuorumUnreachable { needed, answered };
    let is_answer = |effect: &Effect| matches!(effect, Effect::Observe(Event::Answered { outcome: a, .. }) if *a == answer);
    assert!(effects.iter().any(is_answer));
    assert_eq!(node.requests_in_flight(), 0);
}

#[test]
fn request_fails_early_when_quorum_declines() {
    let mut node = node(1, 5);
    let key = key_of(1, 5, false);
    let owners = ring(5).preference_list(key.token(), SETTINGS.replication);
    let id = RequestId::default();
    let command = Command::Get { key };
    handle(&mut node, client_request(id, command));
    let declined = |owner: NodeId| from(owner.0, Message::Declined { request: id });
    assert!(handle(&mut node, declined(owners[0])).is_empty());
    let effects = handle(&mut node, declined(owners[1]));
    assert!(
        matches!(effects[1], Effect::Reply { .. }),
        "the quorum is unreachable: {effects:?}"
    );
}

#[test]
fn rejects_duplicate_request_id() {
    let mut node = node(1, 5);
    let command = Command::Get {
        key: key_of(1, 5, false),
    };
    let id = RequestId::default();
    let request = client_request(id, command);
    handle(&mut node, request.clone());
    let effects = handle(&mut node, request);
    let refused = Outcome::Refused(Refusal::RepeatedId);
    let reply =
        |effect: &Effect| matches!(effect, Effect::Reply { outcome, .. } if *outcome == refused);
    assert!(effects.iter().any(reply));
    assert_eq!(node.requests_in_flight(), 1);
}

#[test]
fn stuck_leader_reports_once_and_backs_off() {
    let announcements = |effects: &[Effect]| {
        let mut sent = sends(effects);
        sent.retain(|(_, message)| {
            matches!(message, Message::Membership(MembershipMessage::Announce(_)))
        });
        sent.len()
    };
    let mut leader = node(0, 3);
    let request = Arc::new(MembershipChange {
        add: vec![spec(3)],
        ..MembershipChange::default()
    });
    let planned = handle(&mut leader, admin(AdminCommand::Change(request)));
    assert!(
        announcements(&planned) == 0,
        "the announcement is not durable yet"
    );
    let announced = handle(&mut leader, Input::Sync);
    assert_eq!(
        announcements(&announced),
        3,
        "all peers, including the new one"
    );
    for _ in 0..STEP_RETRIES_MAX {
        let again = handle(&mut leader, Input::Timer(Timer(TimerId::Step)));
        assert_eq!(announcements(&again), 3);
    }
    let effects = handle(&mut leader, Input::Timer(Timer(TimerId::Step)));
    let stuck = Event::ChangeStuck {
        version: 2,
        waiting: vec![NodeId(1), NodeId(2), NodeId(3)],
    };
    let is_stuck = |effect: &Effect| matches!(effect, Effect::Observe(event) if *event == stuck);
    assert!(effects.iter().any(is_stuck));
    assert_eq!(announcements(&effects), 3);
    let mut waits = vec![retry_deadline(&effects)];
    for _ in 0..9 {
        let again = handle(&mut leader, Input::Timer(Timer(TimerId::Step)));
        assert!(!again.iter().any(is_stuck), "reported only once");
        assert_eq!(announcements(&again), 3);
        waits.push(retry_deadline(&again));
    }
    let seconds: Vec<u64> = waits.iter().map(|wait| wait.0 / 1_000_000).collect();
    assert_eq!(seconds, [10, 20, 40, 80, 160, 320, 320, 320, 320, 320]);
    // Late acknowledgements still count.
    let stage = Stage {
        version: 2,
        step: Step::Announced,
    };
    let taken = |node| {
        from(
            node,
            Message::Membership(MembershipMessage::AdvanceAck(stage)),
        )
    };
    for node in 1..=3 {
        handle(&mut leader, taken(node));
    }
    let streams = handle(&mut leader, Input::Timer(Timer(TimerId::Step)));
    let stream = |message: &Message| {
        matches!(
            message,
            Message::Membership(MembershipMessage::Stream { .. })
        )
    };
    assert!(sends(&streams).iter().all(|(_, message)| stream(message)));
}

/// Returns the deadline of the leader's retry timer.
fn retry_deadline(effects: &[Effect]) -> Instant {
    let step = effects.iter().find_map(|effect| match effect {
        Effect::SetTimer {
            id: Timer(TimerId::Step),
            at,
        } => Some(*at),
        _ => None,
    });
    step.unwrap()
}

#[test]
fn leader_polls_streaming_sources() {
    let mut leader = node(0, 3);
    let request = Arc::new(MembershipChange {
        add: vec![spec(3)],
        ..MembershipChange::default()
    });
    handle(&mut leader, admin(AdminCommand::Change(request)));
    handle(&mut leader, Input::Sync);
    let (version, step) = (2, Step::Announced);
    for id in 1..=3 {
        let taken = MembershipMessage::AdvanceAck(Stage { version, step });
        handle(&mut leader, from(id, Message::Membership(taken)));
    }
    for id in 1..3 {
        let streaming = MembershipMessage::Streaming { version };
        handle(&mut leader, from(id, Message::Membership(streaming)));
    }
    let stream_requests = |effects: &[Effect]| {
        let stream = |sent: &&(&NodeId, &Message)| {
            matches!(
                sent.1,
                Message::Membership(MembershipMessage::Stream { .. })
            )
        };
        sends(effects).iter().filter(stream).count()
    };
    let time_out = |leader: &mut Node, responsive: &[u32]| {
        let mut reported = Vec::new();
        for _ in 0..2 * STEP_RETRIES_MAX {
            let effects = handle(leader, Input::Timer(Timer(TimerId::Step)));
            assert_eq!(stream_requests(&effects), 2, "{effects:?}");
            reported.extend(effects.iter().filter_map(|effect| match effect {
                Effect::Observe(Event::ChangeStuck { waiting, .. }) => Some(waiting.clone()),
                _ => None,
            }));
            for &id in responsive {
                let streaming = MembershipMessage::Streaming { version };
                handle(leader, from(id, Message::Membership(streaming)));
            }
        }
        reported
    };
    assert!(
        time_out(&mut leader, &[1, 2]).is_empty(),
        "both sources reply"
    );
    let one = vec![NodeId(2)];
    assert_eq!(
        time_out(&mut leader, &[1]),
        [one],
        "only the silent source is reported"
    );
}

#[test]
fn repeats_ack_and_never_skips_steps() {
    let request = MembershipChange {
        remove: vec![NodeId(2)],
        ..MembershipChange::default()
    };
    let change = Change::plan(
        2,
        NodeId(0),
        node(0, 3).layout().unwrap().placement().clone(),
        &request,
    )
    .unwrap();
    let announce = || Message::Membership(MembershipMessage::Announce(Arc::new(change.clone())));
    let mut node = node(1, 3);
    for _ in 0..2 {
        let mut effects = handle(&mut node, from(0, announce()));
        effects.extend(handle(&mut node, Input::Sync));
        let taken = |message: &Message| {
            matches!(
                message,
                Message::Membership(MembershipMessage::AnnounceAck(_))
            )
        };
        assert!(matches!(sends(&effects)[..], [(_, message)] if taken(message)));
    }
    let stage = Stage {
        version: 2,
        step: Step::Released,
    };
    let skip = Message::Membership(MembershipMessage::Advance(stage));
    let effects = handle(&mut node, from(0, skip));
    let sent = sends(&effects);
    assert!(
        matches!(
            sent[..],
            [(_, Message::Membership(MembershipMessage::AnnounceAck(_)))]
        ),
        "expected a report of the current stage: {sent:?}"
    );
    assert_eq!(node.layout().unwrap().stage().step, Step::Announced);
}

#[test]
fn held_ranges_match_preference_lists() {
    let ring = ring(7);
    let held = held_ranges(&ring, SETTINGS.replication);
    for number in 0..2_000 {
        let token = key(number).token();
        let list = ring.preference_list(token, SETTINGS.replication);
        for spec in ring.nodes() {
            let owns = list.contains(&spec.id);
            assert_eq!(held[&spec.id].contains(token), owns);
        }
    }
}

/// Its peers would decline the request, whereas a refusal lets the client try another node.
#[test]
fn departing_node_refuses_requests_before_its_release_is_synced() {
    let mut nodes = [node(0, 2), node(1, 2)];
    let removal = MembershipChange {
        remove: vec![NodeId(1)],
        ..MembershipChange::default()
    };
    let mut inputs =
        std::collections::VecDeque::from([(0, admin(AdminCommand::Change(removal.into())))]);
    while nodes[1].layout().unwrap().has(NodeId(1)) {
        let (id, input) = inputs.pop_front().unwrap();
        for effect in handle(&mut nodes[id as usize], input) {
            match effect {
                Effect::Send { to, message } => inputs.push_back((to.0, from(id, message.0))),
                Effect::Sync => inputs.push_back((id, Input::Sync)),
                _ => {}
            }
        }
    }
    assert_eq!(nodes[1].state(), NodeState::Leaving);
    let request = client_request(RequestId::default(), Command::Get { key: key(1) });
    let refused = Outcome::Refused(Refusal::NotInCluster);
    let is_refusal =
        |effect: &Effect| matches!(effect, Effect::Reply { outcome, .. } if *outcome == refused);
    assert!(handle(&mut nodes[1], request).iter().any(is_refusal));
}
