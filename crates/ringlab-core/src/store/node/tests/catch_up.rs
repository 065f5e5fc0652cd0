//! Tests that a change converges when nodes lose steps or miss the leader's messages.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::keyspace::KeyspaceBuilder;
use crate::store::model::version::Siblings;
use crate::store::protocol::AntiEntropyMessage;
use crate::store::protocol::layout::Lead;
use crate::store::storage::disk::MemoryDisk;

pub(super) const VERSION: u64 = 2;

/// Membership messages with their recipients.
pub(super) type Sent = Vec<(u32, MembershipMessage)>;

/// Handles `input` and the syncs that follow, and returns the membership messages sent.
pub(super) fn drive(node: &mut Node, input: Input) -> Sent {
    let mut effects = handle(node, input);
    for _ in 0..3 {
        effects.extend(handle(node, Input::Sync));
    }
    let sent = sends(&effects).into_iter();
    sent.filter_map(|(to, message)| match message {
        Message::Membership(membership) => Some((to.0, membership.clone())),
        _ => None,
    })
    .collect()
}

const fn at(step: Step) -> Stage {
    Stage {
        version: VERSION,
        step,
    }
}

fn ack(node: u32, stage: Stage) -> Input {
    from(
        node,
        Message::Membership(MembershipMessage::AdvanceAck(stage)),
    )
}

fn requested_steps(sent: &Sent) -> Vec<(u32, Step)> {
    let requested = sent.iter().filter_map(|(to, message)| match message {
        MembershipMessage::Advance(stage) => Some((*to, stage.step)),
        _ => None,
    });
    requested.collect()
}

/// Returns node 0 as the leader of a removal in which every node has acknowledged `step`.
fn leader_at(step: Step, removed: u32) -> Node {
    let mut leader = node(0, 3);
    let request = Arc::new(MembershipChange {
        remove: vec![NodeId(removed)],
        ..MembershipChange::default()
    });
    drive(&mut leader, admin(AdminCommand::Change(request)));
    for id in 0..3 {
        drive(&mut leader, ack(id, at(Step::Announced)));
    }
    for id in 0..3 {
        let version = VERSION;
        let streamed = Message::Membership(MembershipMessage::Streamed { version });
        drive(&mut leader, from(id, streamed));
        let streaming = Message::Membership(MembershipMessage::Streaming { version });
        drive(&mut leader, from(id, streaming));
    }
    for reached in [Step::Committed, Step::Retired] {
        if reached <= step {
            let take = Message::Membership(MembershipMessage::Advance(at(reached)));
            drive(&mut leader, from(0, take));
            for id in 0..3 {
                drive(&mut leader, ack(id, at(reached)));
            }
        }
    }
    leader
}

fn settled_layout(leader: &Node, led_by: Option<NodeId>) -> Input {
    let change = leader.layout().and_then(Layout::change);
    let placement = change.map(|change| change.after.clone()).unwrap();
    let version = VERSION;
    let report = MembershipMessage::Layout {
        version,
        placement,
        led_by,
    };
    from(1, Message::Membership(report))
}

#[test]
fn leader_repeats_lost_step() {
    let mut leader = leader_at(Step::Announced, 2);
    drive(&mut leader, ack(1, at(Step::Committed)));
    let take = Message::Membership(MembershipMessage::Advance(at(Step::Committed)));
    drive(&mut leader, from(0, take));
    // Advance to the next step, so that the leader waits for node 1 again.
    for id in [0, 2] {
        drive(&mut leader, ack(id, at(Step::Committed)));
    }
    let sent = drive(&mut leader, ack(1, at(Step::Announced)));
    assert_eq!(requested_steps(&sent), [(1, Step::Committed)]);
    let sent = drive(&mut leader, ack(1, at(Step::Committed)));
    assert_eq!(requested_steps(&sent), [(1, Step::Retired)]);
    let before = Stage {
        version: VERSION - 1,
        step: Step::Released,
    };
    let sent = drive(&mut leader, ack(1, before));
    assert!(
        matches!(sent[..], [(1, MembershipMessage::Announce(_))]),
        "expected a repeated announcement: {sent:?}"
    );
}

#[test]
fn source_repeats_announcement_to_target() {
    let request = MembershipChange {
        remove: vec![NodeId(3)],
        ..MembershipChange::default()
    };
    let mut source = node(3, 4);
    let before = source.layout().unwrap().placement().clone();
    let change = Change::plan(VERSION, NodeId(0), before, &request).unwrap();
    let announce = Message::Membership(MembershipMessage::Announce(Arc::new(change)));
    drive(&mut source, from(0, announce));
    let stream = Message::Membership(MembershipMessage::Stream { version: VERSION });
    let sent = drive(&mut source, from(0, stream));
    let is_batch =
        |(_, sent): &(u32, MembershipMessage)| matches!(sent, MembershipMessage::Batch(_));
    let (target, batch) = sent.into_iter().find(is_batch).unwrap();
    let mut target_node = node(target, 4);
    let sent = drive(&mut target_node, from(3, Message::Membership(batch)));
    let [(3, MembershipMessage::AdvanceAck(known))] = sent[..] else {
        panic!("expected a report of the current stage: {sent:?}");
    };
    assert!(known < at(Step::Announced));
    let mut sent = drive(&mut source, ack(target, known));
    let (to, announce) = sent.pop().unwrap();
    assert_eq!((to, sent.len()), (target, 0));
    drive(&mut target_node, from(3, Message::Membership(announce)));
    assert_eq!(target_node.layout().unwrap().stage(), at(Step::Announced));
}

#[test]
fn stale_ack_is_answered_with_layout() {
    let mut settled = node(0, 3);
    let before = Stage {
        version: 1,
        step: Step::Retired,
    };
    let sent = drive(&mut settled, ack(1, before));
    let is_layout = |sent: &Sent| {
        matches!(
            sent[..],
            [(1, MembershipMessage::Layout { version: 1, .. })]
        )
    };
    assert!(is_layout(&sent), "{sent:?}");
    let same = Stage {
        version: 1,
        step: Step::Released,
    };
    assert_eq!(drive(&mut settled, ack(1, same)).len(), 0);
}

#[test]
fn leader_of_settled_change_releases_last() {
    for led_by in [None, Some(NodeId(0))] {
        let mut leader = leader_at(Step::Committed, 0);
        let take = Message::Membership(MembershipMessage::Advance(at(Step::Retired)));
        drive(&mut leader, from(0, take));
        let report = settled_layout(&leader, led_by);
        let sent = drive(&mut leader, report);
        let requested = [(1, Step::Released), (2, Step::Released)];
        assert_eq!(requested_steps(&sent), requested);
        assert_eq!(leader.layout().unwrap().stage(), at(Step::Retired));
        for id in 1..3 {
            drive(&mut leader, ack(id, at(Step::Released)));
        }
        let take = Message::Membership(MembershipMessage::Advance(at(Step::Released)));
        drive(&mut leader, from(0, take));
        assert_eq!(leader.layout().unwrap().stage(), at(Step::Released));
        assert_eq!(leader.state(), NodeState::Removed);
    }
}

/// A leaving node may miss the last step, and it is not sent the next announcement.
#[test]
fn superseded_leader_sends_outcome_to_followers() {
    let mut leader = leader_at(Step::Retired, 2);
    let change = leader.layout().and_then(Layout::change);
    let before = change.map(|change| change.after.clone()).unwrap();
    let request = MembershipChange {
        reweight: vec![(NodeId(1), Weight::from_thousandths(2_000).unwrap())],
        ..MembershipChange::default()
    };
    let next = Change::plan(VERSION + 1, NodeId(1), before, &request).unwrap();
    let announce = Message::Membership(MembershipMessage::Announce(Arc::new(next)));
    let sent = drive(&mut leader, from(1, announce));
    let is_layout = |(to, sent): &(u32, MembershipMessage)| {
        *to == 2 && matches!(sent, MembershipMessage::Layout { version, .. } if *version == VERSION)
    };
    assert!(sent.iter().any(is_layout), "{sent:?}");
}

#[test]
fn leader_stops_when_another_ended_change() {
    let mut leader = leader_at(Step::Committed, 2);
    let take = Message::Membership(MembershipMessage::Advance(at(Step::Retired)));
    drive(&mut leader, from(0, take));
    let report = settled_layout(&leader, Some(NodeId(1)));
    let sent = drive(&mut leader, report);
    assert_eq!(requested_steps(&sent), []);
    assert_eq!(leader.layout().unwrap().stage(), at(Step::Released));
}

/// The leader was waiting for a lost node, and takes over to continue without it.
#[test]
fn takeover_completes_partly_released_change() {
    let mut leader = leader_at(Step::Retired, 2);
    let take = Message::Membership(MembershipMessage::Advance(at(Step::Retired)));
    drive(&mut leader, from(0, take));
    drive(&mut leader, admin(AdminCommand::TakeOver([].into())));
    let change = leader.layout().and_then(Layout::change).cloned().unwrap();
    let follows = |node, step| {
        let (change, term, step) = (change.clone(), 1, Some(step));
        let follows = MembershipMessage::TakeoverAck { change, term, step };
        from(node, Message::Membership(follows))
    };
    drive(&mut leader, follows(0, Step::Retired));
    let report = settled_layout(&leader, Some(NodeId(0)));
    let sent = drive(&mut leader, report);
    assert_eq!(requested_steps(&sent), [], "node 2 must follow first");
    let sent = drive(&mut leader, follows(2, Step::Retired));
    let requested = [(1, Step::Released), (2, Step::Released)];
    assert_eq!(requested_steps(&sent), requested);
    drive(&mut leader, ack(1, at(Step::Released)));
    let mut effects = handle(&mut leader, ack(2, at(Step::Released)));
    effects.extend(handle(&mut leader, Input::Sync));
    let ended = Event::ChangeEnded { version: VERSION };
    let is_ended = |effect: &Effect| matches!(effect, Effect::Observe(event) if *event == ended);
    assert!(effects.iter().any(is_ended), "{effects:?}");
}

/// The leader's disk has lost its progress.
#[test]
fn lagging_leader_finishes_only_its_own_change() {
    for (led_by, keeps_leading) in [(Some(0), true), (Some(1), false), (None, false)] {
        let mut leader = leader_at(Step::Announced, 2);
        let report = settled_layout(&leader, led_by.map(NodeId));
        let sent = drive(&mut leader, report);
        let requested = match keeps_leading {
            true => vec![(1, Step::Released), (2, Step::Released)],
            false => Vec::new(),
        };
        assert_eq!(requested_steps(&sent), requested, "{led_by:?}");
        let is_over = leader.layout().unwrap().stage() == at(Step::Released);
        assert_eq!(is_over, !keeps_leading, "{led_by:?}");
    }
}

/// The old leader requests streaming because it missed another leader's abort.
#[test]
fn source_sends_layout_to_stale_leader() {
    let mut source = node(1, 3);
    let before = source.layout().unwrap().placement().clone();
    let remove = MembershipChange {
        remove: vec![NodeId(2)],
        ..MembershipChange::default()
    };
    let change = Arc::new(Change::plan(VERSION, NodeId(0), before, &remove).unwrap());
    let lead = Lead {
        term: 1,
        leader: NodeId(2),
        lost: [NodeId(0)].into(),
    };
    let withdraw = MembershipMessage::Abort(change, lead);
    drive(&mut source, from(2, Message::Membership(withdraw)));
    let take = MembershipMessage::Advance(at(Step::Released));
    drive(&mut source, from(2, Message::Membership(take)));
    let stream = MembershipMessage::Stream { version: VERSION };
    let sent = drive(&mut source, from(0, Message::Membership(stream)));
    assert!(
        matches!(sent[..], [(0, MembershipMessage::Layout { .. })]),
        "{sent:?}"
    );
}

#[test]
fn resyncs_lost_batches() {
    let request = MembershipChange {
        add: vec![spec(3)],
        ..MembershipChange::default()
    };
    let before = node(0, 3).layout().unwrap().placement().clone();
    let change = Change::plan(VERSION, NodeId(0), before, &request).unwrap();
    let copied = change.copied_to(NodeId(3));
    let mut machine = NodeResources::new(MemoryDisk::default());
    machine.keyspace = Some(Arc::new(KeyspaceBuilder::new(0).finish()));
    let mut joining = testing::recovered(NodeId(3), SETTINGS, machine);
    let announce = Message::Membership(MembershipMessage::Announce(Arc::new(change)));
    drive(&mut joining, from(0, announce));
    // Sending no batches simulates a disk that lost them after the sync.
    for step in [Step::Committed, Step::Retired, Step::Released] {
        assert!(joining.storage().held().is_empty());
        let take = Message::Membership(MembershipMessage::Advance(at(step)));
        drive(&mut joining, from(0, take));
    }
    assert_eq!(joining.storage().held(), &copied);
    assert_eq!(joining.replica.damage().ranges(), &copied);
    let effects = handle(&mut joining, Input::Timer(Timer(TimerId::Resync)));
    let fetches = sends(&effects).into_iter().any(|(_, message)| {
        let Message::AntiEntropy(AntiEntropyMessage::Fetch { tokens, .. }) = message else {
            return false;
        };
        !tokens.is_empty()
    });
    assert!(fetches, "{effects:?}");
}

/// Returns a leader that has taken `Withdrawn` but not yet synced it.
fn aborting_leader() -> Node {
    let mut leader = node(0, 3);
    let request = Arc::new(MembershipChange {
        remove: vec![NodeId(2)],
        ..MembershipChange::default()
    });
    drive(&mut leader, admin(AdminCommand::Change(request)));
    for id in 0..2 {
        drive(&mut leader, ack(id, at(Step::Announced)));
    }
    handle(&mut leader, admin(AdminCommand::Abort([].into())));
    let change = leader.layout().and_then(Layout::change).cloned().unwrap();
    let lead = leader.layout().and_then(Layout::lead).cloned().unwrap();
    let withdraw = Message::Membership(MembershipMessage::Abort(change, lead));
    handle(&mut leader, from(0, withdraw));
    assert_eq!(leader.layout().unwrap().stage(), at(Step::Withdrawn));
    leader
}

#[test]
fn leader_sends_abort_only_after_sync() {
    let mut leader = aborting_leader();
    let effects = handle(&mut leader, ack(2, at(Step::Announced)));
    assert!(sends(&effects).is_empty(), "{effects:?}");
    let notified: Vec<u32> = drive(&mut leader, Input::Sync)
        .into_iter()
        .filter(|(_, message)| matches!(message, MembershipMessage::Abort(..)))
        .map(|(to, _)| to)
        .collect();
    assert_eq!(notified, [1, 2]);
    let sent = drive(&mut leader, ack(2, at(Step::Announced)));
    assert!(
        matches!(sent[..], [(2, MembershipMessage::Abort(..))]),
        "{sent:?}"
    );
}

/// If a crash undid the abort, the new owners would miss writes sent only to the old ones.
#[test]
fn requests_use_abort_only_after_sync() {
    let mut leader = aborting_leader();
    let mut stage_of_next = |number| {
        let id = RequestId { number, leg: 0 };
        let effects = handle(
            &mut leader,
            client_request(id, Command::Get { key: key(7) }),
        );
        let sent = sends(&effects).into_iter();
        let mut stages = sent.filter_map(|(_, message)| match message {
            Message::Read { stage, .. } => Some(*stage),
            _ => None,
        });
        let stage = stages.next().expect("the read is sent to peers");
        handle(&mut leader, Input::Sync);
        stage
    };
    assert_eq!(stage_of_next(1), at(Step::Announced));
    assert_eq!(stage_of_next(2), at(Step::Withdrawn));
}

/// The announcement that removes the node also triggers its last step of the previous change.
#[test]
fn previous_release_does_not_remove_leaving_node() {
    let remove = |id| MembershipChange {
        remove: vec![NodeId(id)],
        ..MembershipChange::default()
    };
    let before = Layout::settled(1, ring(4), SETTINGS.quorum_config());
    let before = before.placement().clone();
    let first = Change::plan(VERSION, NodeId(0), before, &remove(1)).unwrap();
    let next = Change::plan(VERSION + 1, NodeId(0), first.after.clone(), &remove(2)).unwrap();
    let mut leaving = node(2, 4);
    let announce = |change| {
        from(
            0,
            Message::Membership(MembershipMessage::Announce(Arc::new(change))),
        )
    };
    drive(&mut leaving, announce(first));
    for step in [Step::Committed, Step::Retired] {
        let take = MembershipMessage::Advance(at(step));
        drive(&mut leaving, from(0, Message::Membership(take)));
    }
    drive(&mut leaving, announce(next));
    assert_eq!(leaving.state(), NodeState::Leaving);
    let version = VERSION + 1;
    let stream = Message::Membership(MembershipMessage::Stream { version });
    let sent = drive(&mut leaving, from(0, stream));
    let streams = |(to, message): &(u32, MembershipMessage)| {
        let streaming = matches!(message, MembershipMessage::Streaming { .. });
        *to == 0 && streaming
    };
    assert!(sent.iter().any(streams), "{sent:?}");
}

/// The disk has no layout but still holds records, only some of which the node owns.
#[test]
fn wiped_node_deletes_unowned_records() {
    let mut wiped = testing::empty(NodeId(2), SETTINGS);
    let record = Siblings::preloaded(Value::new(b"1").unwrap());
    let [own, foreign] = [true, false].map(|owned| key_of(2, 5, owned));
    for key in [&own, &foreign] {
        let storage = wiped.replica.storage_mut();
        storage.try_join(key, &record).unwrap();
    }
    let before = Layout::settled(1, ring(5), SETTINGS.quorum_config());
    let before = before.placement().clone();
    let remove = MembershipChange {
        remove: vec![NodeId(4)],
        ..MembershipChange::default()
    };
    let change = Arc::new(Change::plan(VERSION, NodeId(0), before, &remove).unwrap());
    let announce = Message::Membership(MembershipMessage::Announce(change));
    drive(&mut wiped, from(0, announce));
    assert_eq!(wiped.state(), NodeState::Live);
    assert_eq!(wiped.cell(&own), Some(record));
    assert_eq!(wiped.cell(&foreign), Some(Siblings::default()));
}

/// Returns node 1 of five, a change that adds a node, and a key that node 1 owns in neither ring
/// but has accepted from a sender at `version`.
fn with_unowned_record(version: u64) -> (Node, Arc<Change>, Key) {
    let add = MembershipChange {
        add: vec![spec(5)],
        ..MembershipChange::default()
    };
    let mut node = node(1, 5);
    let before = node.layout().unwrap().placement().clone();
    let change = Change::plan(VERSION, NodeId(0), before, &add).unwrap();
    let owns = |key: &Key| {
        let placements = [&change.before, &change.after];
        let lists = placements.map(|placement| placement.replicas(key.token()));
        lists.iter().any(|list| list.contains(&NodeId(1)))
    };
    let unowned = (0..).map(key).find(|key| !owns(key)).unwrap();
    drive(&mut node, from(2, replicate(unowned.clone(), version)));
    assert!(
        !node.cell(&unowned).unwrap().is_empty(),
        "the sender is trusted"
    );
    (node, change.into(), unowned)
}

fn complete_change(node: &mut Node, change: &Arc<Change>) {
    let announce = MembershipMessage::Announce(change.clone());
    drive(node, from(0, Message::Membership(announce)));
    for step in [Step::Committed, Step::Retired, Step::Released] {
        let take = MembershipMessage::Advance(at(step));
        drive(node, from(0, Message::Membership(take)));
    }
    assert_eq!(node.layout().unwrap().stage(), at(Step::Released));
}

#[test]
fn deletes_unowned_record_when_change_ends() {
    let (mut node, change, unowned) = with_unowned_record(VERSION);
    complete_change(&mut node, &change);
    assert!(node.cell(&unowned).unwrap().is_empty());
}

#[test]
fn keeps_unowned_record_for_later_change() {
    let (mut node, change, unowned) = with_unowned_record(VERSION + 1);
    complete_change(&mut node, &change);
    assert!(!node.cell(&unowned).unwrap().is_empty());
}

#[test]
fn keeps_unowned_record_across_restart() {
    let (node, _, unowned) = with_unowned_record(VERSION);
    assert!(!reopened(node).cell(&unowned).unwrap().is_empty());
}
