//! Tests the fencing of lost, removed and stale nodes, and the choice between competing leaders.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::store::protocol::layout::{ChangeError, Lead, Placement};
use crate::store::protocol::{AntiEntropyMessage, HintId};

const LOST: u32 = 4;

const fn stage(version: u64, step: Step) -> Stage {
    Stage { version, step }
}

fn loss_change() -> Arc<Change> {
    let request = MembershipChange {
        lost: vec![NodeId(LOST)],
        ..MembershipChange::default()
    };
    let layout = Layout::settled(1, ring(5), SETTINGS.quorum_config());
    let before = layout.placement().clone();
    Arc::new(Change::plan(2, NodeId(0), before, &request).unwrap())
}

fn announce(change: &Arc<Change>) -> Message {
    Message::Membership(MembershipMessage::Announce(change.clone()))
}

fn take(version: u64, step: Step) -> Message {
    Message::Membership(MembershipMessage::Advance(stage(version, step)))
}

/// Handles `input`, syncs, and returns the messages sent.
pub(super) fn drive(node: &mut Node, input: Input) -> Vec<(NodeId, Message)> {
    let mut effects = handle(node, input);
    effects.extend(handle(node, Input::Sync));
    let sent = sends(&effects);
    sent.into_iter()
        .map(|(to, message)| (*to, message.clone()))
        .collect()
}

fn is_ack(message: &Message) -> bool {
    use MembershipMessage::{AdvanceAck, AnnounceAck};
    matches!(message, Message::Membership(AdvanceAck(_) | AnnounceAck(_)))
}

fn is_layout(message: &Message) -> bool {
    matches!(
        message,
        Message::Membership(MembershipMessage::Layout { .. })
    )
}

fn is_declined(message: &Message) -> bool {
    matches!(message, Message::Declined { .. })
}

/// Returns a node that has taken `steps` after the announcement.
fn node_after(steps: &[Step]) -> Node {
    let mut node = node(1, 5);
    drive(&mut node, from(0, announce(&loss_change())));
    for &step in steps {
        drive(&mut node, from(0, take(2, step)));
    }
    node
}

#[test]
fn fences_lost_node_after_announcement() {
    let key = || key_of(1, 5, true);
    let mut node = node_after(&[]);
    let effects = handle(&mut node, from(LOST, write(key(), 1)));
    let sent = sends(&effects);
    assert!(matches!(sent[..], [(&NodeId(LOST), message)] if is_declined(message)));
    let fenced = Event::Fenced { node: NodeId(LOST) };
    let is_fenced = |effect: &Effect| matches!(effect, Effect::Observe(event) if *event == fenced);
    assert!(effects.iter().any(is_fenced));
    let again = drive(&mut node, from(LOST, write(key(), 1)));
    assert!(again.is_empty(), "a duplicate write gets no reply");
    let sent = drive(&mut node, from(2, write(key(), 1)));
    assert!(
        !sent.iter().any(|(_, message)| is_declined(message)),
        "{sent:?}"
    );
}

/// The lost node started a change to the same version that no peer accepted, and resumes it later.
#[test]
fn fences_lost_node_with_conflicting_change() {
    for step in [Step::Announced, Step::Committed] {
        let mut request = write(key_of(1, 5, true), 2);
        if let Message::Write { stage: field, .. } = &mut request {
            field.step = step;
        }
        let sent = drive(&mut node_after(&[]), from(LOST, request));
        assert!(
            matches!(&sent[..], [(NodeId(LOST), message)] if is_declined(message)),
            "{sent:?}"
        );
    }
}

fn hand_over(key: Key, stage: Stage) -> Message {
    Message::Hint {
        hint: HintId(7),
        stage,
        key,
        siblings: Default::default(),
        intended: None,
        age: Default::default(),
    }
}

fn is_handed_over(message: &Message) -> bool {
    matches!(message, Message::HintStored { hint: HintId(7) })
}

#[test]
fn accepts_hints_from_lost_node_and_sends_layout() {
    let hand_over = || hand_over(key_of(1, 5, true), stage(1, Step::Released));
    let mut node = node_after(&[Step::Committed, Step::Retired]);
    let sent = drive(&mut node, from(LOST, hand_over()));
    assert!(
        !sent.iter().any(|(_, message)| is_layout(message)),
        "the change has not settled"
    );
    drive(&mut node, from(0, take(2, Step::Released)));
    let sent = drive(&mut node, from(LOST, hand_over()));
    let has_sent =
        |predicate: fn(&Message) -> bool| sent.iter().any(|(_, message)| predicate(message));
    assert!(has_sent(is_handed_over) && has_sent(is_layout), "{sent:?}");
}

/// A hint may be the last copy of a write, so it must not go to a node that may delete the range.
#[test]
fn accepts_hint_only_if_ownership_is_certain() {
    let change = loss_change();
    let owned =
        |placement: &Placement, key: &Key| placement.replicas(key.token()).contains(&NodeId(1));
    let is_gained = |key: &Key| !owned(&change.before, key) && owned(&change.after, key);
    let gained = (0..).map(key).find(is_gained).unwrap();
    for (steps, accepts) in [
        (&[][..], false),
        (&[Step::Withdrawn], false),
        (&[Step::Committed], true),
    ] {
        for (key, accepts) in [(gained.clone(), accepts), (key_of(1, 5, true), true)] {
            let mut node = node_after(steps);
            let local = node.layout().unwrap().stage();
            let sent = drive(&mut node, from(2, hand_over(key, local)));
            let taken = sent.iter().any(|(_, message)| is_handed_over(message));
            assert_eq!(taken, accepts, "{steps:?}: {sent:?}");
        }
    }
}

#[test]
fn excluded_node_deletes_data_and_stays_removed() {
    let mut lost = node(LOST, 5);
    let placement = loss_change().after.clone();
    let version = 2;
    let layout = MembershipMessage::Layout {
        version,
        placement,
        led_by: Some(NodeId(0)),
    };
    drive(&mut lost, from(1, Message::Membership(layout)));
    assert_eq!(lost.state(), NodeState::Removed);
    assert!(lost.storage().held().is_empty());
    let sent = drive(&mut lost, from(1, write(key_of(LOST, 5, true), 3)));
    assert!(
        sent.iter().all(|(_, message)| is_declined(message)),
        "{sent:?}"
    );
    let before = loss_change().after.clone();
    let request = MembershipChange {
        sizes: Some(crate::store::model::quorum::QuorumConfig {
            w: 3,
            ..SETTINGS.quorum_config()
        }),
        ..MembershipChange::default()
    };
    let next = Arc::new(Change::plan(3, NodeId(0), before, &request).unwrap());
    let sent = drive(&mut lost, from(0, announce(&next)));
    let removed = ChangeError::WasRemoved(NodeId(LOST));
    let refuses = |message: &Message| matches!(message, Message::Membership(MembershipMessage::Refused(reason)) if *reason == removed);
    assert!(sent.iter().any(|(_, message)| refuses(message)), "{sent:?}");
}

/// The next announcement arrives before the node's removal is durable.
#[test]
fn just_removed_node_does_not_rejoin() {
    const JOINED: u32 = 5;
    let joins = |version| {
        let request = MembershipChange {
            add: vec![spec(JOINED)],
            ..MembershipChange::default()
        };
        let layout = Layout::settled(1, ring(5), SETTINGS.quorum_config());
        let before = layout.placement().clone();
        Arc::new(Change::plan(version, NodeId(0), before, &request).unwrap())
    };
    let mut node = testing::empty(NodeId(JOINED), SETTINGS);
    drive(&mut node, from(0, announce(&joins(2))));
    drive(&mut node, from(0, take(2, Step::Withdrawn)));
    handle(&mut node, from(0, take(2, Step::Released)));
    let sent = drive(&mut node, from(0, announce(&joins(3))));
    let removed = ChangeError::WasRemoved(NodeId(JOINED));
    let refuses = |message: &Message| matches!(message, Message::Membership(MembershipMessage::Refused(reason)) if *reason == removed);
    assert!(sent.iter().any(|(_, message)| refuses(message)), "{sent:?}");
    assert_eq!(node.state(), NodeState::Removed);
}

/// The leader would otherwise wait forever for the removed node. A delayed refusal from another
/// change must not cause an abort.
#[test]
fn aborts_change_that_adds_removed_node() {
    const REMOVED: u32 = 5;
    for (joins, expected) in [(REMOVED, vec![1, 2, 3, 4]), (REMOVED + 1, vec![])] {
        let request = Arc::new(MembershipChange {
            add: vec![spec(joins)],
            ..MembershipChange::default()
        });
        let mut leader = node(0, 5);
        drive(&mut leader, admin(AdminCommand::Change(request)));
        let refused = MembershipMessage::Refused(ChangeError::WasRemoved(NodeId(REMOVED)));
        let sent = drive(&mut leader, from(REMOVED, Message::Membership(refused)));
        let notified = sent.iter().filter_map(|(to, message)| match message {
            Message::Membership(MembershipMessage::Abort(..)) => Some(to.0),
            _ => None,
        });
        assert_eq!(notified.collect::<Vec<_>>(), expected, "{sent:?}");
    }
}

/// The hint's intended replica leaves too, so it cannot redirect the holder to the new owners.
#[test]
fn removed_node_polls_for_hint_owners() {
    let owner = NodeId(0);
    let key = key_of(0, 5, true);
    let hint = Message::Replicate {
        request: RequestId::default(),
        stage: stage(1, Step::Released),
        key: key.clone(),
        siblings: Siblings::preloaded(Value::new(b"1").unwrap()),
        intended: Some(owner),
    };
    let mut lost = node(LOST, 5);
    drive(&mut lost, from(1, hint));
    let layout_message = |version, ring| {
        let placement = Layout::settled(version, ring, SETTINGS.quorum_config());
        let placement = placement.placement().clone();
        let led_by = Some(owner);
        Message::Membership(MembershipMessage::Layout {
            version,
            placement,
            led_by,
        })
    };
    let without = |gone: &[NodeId]| {
        let remaining = (0..5).map(spec).filter(|spec| !gone.contains(&spec.id));
        Arc::new(Ring::with_nodes(16, remaining).unwrap())
    };
    drive(
        &mut lost,
        from(1, layout_message(2, without(&[NodeId(LOST)]))),
    );
    assert_eq!((lost.state(), lost.hints()), (NodeState::Removed, 1));
    let is_poll = |(_, message): &(NodeId, Message)| {
        matches!(message, Message::Membership(MembershipMessage::Poll { .. }))
    };
    let sent = drive(&mut lost, Input::Timer(Timer(TimerId::Hints)));
    let (_, poll) = sent.into_iter().find(is_poll).unwrap();
    let last = without(&[NodeId(LOST), owner]);
    let layout = Layout::settled(3, last, SETTINGS.quorum_config());
    let mut peer = testing::founder(NodeId(1), SETTINGS, layout);
    for (_, answer) in drive(&mut peer, from(LOST, poll)) {
        drive(&mut lost, from(1, answer));
    }
    let sent = drive(&mut lost, Input::Timer(Timer(TimerId::Hints)));
    let hands_over =
        |to: &NodeId, message: &Message| *to != owner && matches!(message, Message::Hint { .. });
    assert!(
        sent.iter().any(|(to, message)| hands_over(to, message)),
        "{sent:?}"
    );
}

#[test]
fn declines_request_two_steps_behind() {
    let refuses = |steps: &[Step], stage: Stage| {
        let mut node = node_after(steps);
        let mut request = write(key_of(1, 5, true), 1);
        if let Message::Write { stage: field, .. } = &mut request {
            *field = stage;
        }
        let sent = drive(&mut node, from(2, request));
        sent.iter().any(|(_, message)| is_declined(message))
    };
    let committed = [Step::Committed];
    let retired = [Step::Committed, Step::Retired];
    let released = [Step::Committed, Step::Retired, Step::Released];
    for (steps, stale, recent) in [
        (&[][..], stage(1, Step::Committed), stage(1, Step::Retired)),
        // The version before the last settled one.
        (&[], stage(0, Step::Released), stage(1, Step::Released)),
        (
            &committed,
            stage(1, Step::Released),
            stage(2, Step::Announced),
        ),
        (
            &retired,
            stage(2, Step::Announced),
            stage(2, Step::Committed),
        ),
        (
            &released,
            stage(2, Step::Committed),
            stage(2, Step::Retired),
        ),
        (
            &[Step::Withdrawn],
            stage(1, Step::Announced),
            stage(2, Step::Announced),
        ),
    ] {
        assert!(refuses(steps, stale), "{stale:?} at {steps:?}");
        assert!(!refuses(steps, recent), "{recent:?} at {steps:?}");
    }
}

#[test]
fn ignores_conflicting_change_and_abort_after_commit() {
    let mut node = node_after(&[]);
    let mut other = Change::clone(&loss_change());
    other.leader = NodeId(3);
    let sent = drive(&mut node, from(3, announce(&Arc::new(other))));
    assert!(!sent.iter().any(|(_, message)| is_ack(message)), "{sent:?}");
    // The first change does not wait for the lost node, so it may already have been committed.
    let mut other = Change::clone(&loss_change());
    (other.leader, other.lost) = (NodeId(LOST), [NodeId(0)].into());
    let sent = drive(&mut node, from(LOST, announce(&Arc::new(other))));
    assert!(!sent.iter().any(|(_, message)| is_ack(message)), "{sent:?}");
    let mut node = node_after(&[Step::Committed]);
    let lead = Lead {
        term: 0,
        leader: NodeId(0),
        lost: Default::default(),
    };
    let withdraw = Message::Membership(MembershipMessage::Abort(loss_change(), lead));
    let sent = drive(&mut node, from(0, withdraw));
    assert!(!sent.iter().any(|(_, message)| is_ack(message)), "{sent:?}");
    assert_eq!(node.layout().unwrap().stage(), stage(2, Step::Committed));
}

#[test]
fn follows_highest_ranked_leader() {
    let mut node = node_after(&[]);
    let lead = |term, leader| {
        let lost = [NodeId(0)].into();
        let leader = NodeId(leader);
        let lead = Lead { term, leader, lost };
        Message::Membership(MembershipMessage::Takeover(loss_change(), lead))
    };
    let follows = |sent: &[(NodeId, Message)]| {
        let follows = |message: &Message| {
            matches!(
                message,
                Message::Membership(MembershipMessage::TakeoverAck {
                    step: Some(Step::Announced),
                    ..
                })
            )
        };
        sent.iter().any(|(_, message)| follows(message))
    };
    assert!(follows(&drive(&mut node, from(3, lead(1, 3)))));
    assert!(
        follows(&drive(&mut node, from(3, lead(1, 3)))),
        "a repeated claim is acknowledged"
    );
    assert!(
        !follows(&drive(&mut node, from(2, lead(1, 2)))),
        "the higher id wins within a term"
    );
    assert!(follows(&drive(&mut node, from(2, lead(2, 2)))));
    drive(&mut node, from(0, take(2, Step::Committed)));
    drive(&mut node, from(3, take(2, Step::Committed)));
    assert_eq!(node.layout().unwrap().stage().step, Step::Announced);
    let sent = drive(&mut node, from(2, take(2, Step::Committed)));
    assert!(
        sent.iter()
            .any(|(to, message)| *to == NodeId(2) && is_ack(message))
    );
    assert!(node.layout().unwrap().has_lost(NodeId(0)));
}

/// The other replicas are alive, so the wiped node can fetch all of its ranges from them.
#[test]
fn wiped_node_acknowledges_after_resync() {
    let mut wiped = testing::empty(NodeId(1), SETTINGS);
    let sent = drive(&mut wiped, from(0, announce(&loss_change())));
    assert!(!sent.iter().any(|(_, message)| is_ack(message)), "{sent:?}");
    assert_eq!(wiped.state(), NodeState::Live);
    let sent = drive(&mut wiped, from(2, write(key_of(1, 5, true), 2)));
    let [(_, Message::WrongGeneration { generation, .. })] = sent[..] else {
        panic!("expected a new generation: {sent:?}");
    };
    let mut again = write(key_of(1, 5, true), 2);
    if let Message::Write {
        generation: field, ..
    } = &mut again
    {
        *field = generation;
    }
    let sent = drive(&mut wiped, from(2, again));
    assert!(
        sent.iter().any(|(_, message)| is_declined(message)),
        "writes are declined until the resync ends: {sent:?}"
    );
    let mut queue = drive(&mut wiped, Input::Timer(Timer(TimerId::Resync)));
    let mut replies = Vec::new();
    while let Some((to, message)) = queue.pop() {
        if let Message::AntiEntropy(AntiEntropyMessage::Fetch { number, .. }) = message {
            assert_ne!(to, NodeId(LOST), "lost nodes are not contacted");
            let (records, until) = (Vec::new().into(), None);
            let fetched = AntiEntropyMessage::Fetched {
                number,
                records,
                until,
            };
            replies = drive(&mut wiped, from(to.0, Message::AntiEntropy(fetched)));
            queue.extend(replies.clone());
        }
    }
    assert!(
        replies.iter().any(|(_, message)| is_ack(message)),
        "{replies:?}"
    );
}

/// Streaming starts after every node has acknowledged the change. If a coordinator's disk then
/// loses the announcement, its writes to the old owners would never be copied.
#[test]
fn source_fences_coordinator_that_lost_announcement() {
    let mut source = node(1, 5);
    let request = MembershipChange {
        remove: vec![NodeId(1)],
        ..MembershipChange::default()
    };
    let before = source.layout().unwrap().placement().clone();
    let change = Arc::new(Change::plan(2, NodeId(0), before, &request).unwrap());
    drive(&mut source, from(0, announce(&change)));
    let key = || key_of(1, 5, true);
    let declines =
        |sent: &[(NodeId, Message)]| sent.iter().any(|(_, message)| is_declined(message));
    let sent = drive(&mut source, from(2, write(key(), 1)));
    assert!(
        !declines(&sent),
        "the announcement may still be in transit: {sent:?}"
    );
    let stream = MembershipMessage::Stream { version: 2 };
    drive(&mut source, from(0, Message::Membership(stream)));
    let sent = drive(&mut source, from(3, write(key(), 1)));
    assert!(declines(&sent), "{sent:?}");
    // A restarted source must assume that it has already streamed.
    let sent = drive(&mut reopened(source), from(3, write(key(), 1)));
    assert!(declines(&sent), "{sent:?}");
}
