//! Tests restarted nodes whose disks lost a change that their peers still know.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use std::collections::VecDeque;

use super::catch_up::{Sent, VERSION, drive};
use super::*;
use crate::ring::hash::Token;
use crate::sorted::SortedSet;
use crate::store::model::quorum::QuorumConfig;
use crate::store::model::settings::Setting;
use crate::store::protocol::layout::{ChangeError, Lead};

pub(super) const NODES: u32 = 3;
/// An upper bound on the messages in a three-node change.
const MESSAGES_MAX: usize = 1_000;

/// Messages as `(sender, recipient, message)`, in delivery order.
pub(super) type MessageQueue = VecDeque<(u32, u32, MembershipMessage)>;

/// Returns a cluster in which node 0 has restarted.
pub(super) fn cluster() -> Vec<Node> {
    let mut nodes: Vec<_> = (0..NODES).map(|id| node(id, NODES)).collect();
    nodes[0].membership.reset_poll();
    nodes
}

fn set_r(r: u32) -> Arc<MembershipChange> {
    let sizes = QuorumConfig {
        r,
        ..SETTINGS.quorum_config()
    };
    Arc::new(MembershipChange {
        sizes: Some(sizes),
        ..MembershipChange::default()
    })
}

pub(super) fn without(node: u32) -> Arc<MembershipChange> {
    Arc::new(MembershipChange {
        remove: vec![NodeId(node)],
        ..MembershipChange::default()
    })
}

/// Returns a queue in which node 1 forwards `request` to node 0.
pub(super) fn forwarded(request: Arc<MembershipChange>) -> MessageQueue {
    MessageQueue::from([(1, 0, MembershipMessage::ChangeRequest(request))])
}

/// Delivers messages until none remain, except those that `should_drop` selects. Returns every
/// message sent, in order.
pub(super) fn deliver_all(
    nodes: &mut [Node],
    mut queue: MessageQueue,
    should_drop: impl Fn(u32, u32, &MembershipMessage) -> bool,
) -> MessageQueue {
    let mut all = MessageQueue::new();
    for _ in 0..MESSAGES_MAX {
        let Some((sender, to, message)) = queue.pop_front() else {
            return all;
        };
        all.push_back((sender, to, message.clone()));
        if !should_drop(sender, to, &message) {
            let input = from(sender, Message::Membership(message));
            enqueue(to, drive(&mut nodes[to as usize], input), &mut queue);
        }
    }
    panic!("the cluster did not quiesce: {queue:?}");
}

pub(super) fn enqueue(sender: u32, sent: Sent, queue: &mut MessageQueue) {
    queue.extend(sent.into_iter().map(|(to, message)| (sender, to, message)));
}

/// Returns a cluster in which node 0 announced a change of R to node 1 only, and then lost it.
fn cluster_with_lost_change() -> Vec<Node> {
    let mut nodes = cluster();
    let should_drop = |sender, to, sent: &MembershipMessage| {
        sender != 0 && to == 0 && matches!(sent, MembershipMessage::AnnounceAck(_))
            || to == 2 && !is_poll(sent)
    };
    deliver_all(&mut nodes, forwarded(set_r(3)), should_drop);
    assert!(nodes[1].layout().and_then(Layout::change).is_some());
    nodes[0] = cluster().swap_remove(0);
    nodes
}

const fn is_poll(sent: &MembershipMessage) -> bool {
    matches!(
        sent,
        MembershipMessage::Poll { .. } | MembershipMessage::PollReply { .. }
    )
}

fn refusals(sent: &MessageQueue) -> Vec<ChangeError> {
    let refused = sent.iter().filter_map(|sent| match sent {
        (0, 1, MembershipMessage::Refused(reason)) => Some(reason.clone()),
        _ => None,
    });
    refused.collect()
}

fn version_and_r(node: &Node) -> (u64, u32) {
    let layout = node.layout().unwrap();
    (layout.stage().version, layout.placement().sizes.r)
}

#[test]
fn polls_peers_once_before_planning() {
    let mut nodes = cluster();
    let sent = deliver_all(&mut nodes, forwarded(set_r(3)), |_, _, _| false);
    let position = |predicate: fn(&MembershipMessage) -> bool| {
        sent.iter().position(|(_, _, sent)| predicate(sent))
    };
    let announced = position(|sent| matches!(sent, MembershipMessage::Announce(_))).unwrap();
    let earlier = sent.range(..announced);
    let replies =
        earlier.filter(|(_, _, sent)| matches!(sent, MembershipMessage::PollReply { .. }));
    assert_eq!(replies.count(), 2, "{sent:?}");
    assert!(nodes.iter().all(|node| version_and_r(node) == (VERSION, 3)));
    let sent = deliver_all(&mut nodes, forwarded(set_r(1)), |_, _, _| false);
    assert!(!sent.iter().any(|(_, _, sent)| is_poll(sent)));
    assert!(
        nodes
            .iter()
            .all(|node| version_and_r(node) == (VERSION + 1, 1))
    );
}

#[test]
fn refuses_to_plan_over_lost_change() {
    let mut nodes = cluster_with_lost_change();
    let sent = deliver_all(&mut nodes, forwarded(without(2)), |_, _, _| false);
    let (version, known_by) = (VERSION, NodeId(1));
    assert_eq!(refusals(&sent), [ChangeError::Behind { version, known_by }]);
    assert_eq!(version_and_r(&nodes[0]), (VERSION - 1, SETTINGS.r));
    // A takeover by the node that knows the change resolves this.
    let mut queue = MessageQueue::new();
    let take_over = admin(AdminCommand::TakeOver([].into()));
    enqueue(1, drive(&mut nodes[1], take_over), &mut queue);
    deliver_all(&mut nodes, queue, |_, _, _| false);
    assert!(
        nodes
            .iter()
            .all(|node| version_and_r(node) == (VERSION, SETTINGS.r))
    );
}

#[test]
fn poll_recovers_lost_layout() {
    let mut nodes = cluster();
    deliver_all(&mut nodes, forwarded(set_r(3)), |_, _, _| false);
    nodes[0] = cluster().swap_remove(0);
    let sent = deliver_all(&mut nodes, forwarded(without(2)), |_, _, _| false);
    assert!(
        nodes[..2]
            .iter()
            .all(|node| version_and_r(node) == (VERSION + 1, 3))
    );
    let mut announced = sent.iter().filter_map(|(_, _, sent)| match sent {
        MembershipMessage::Announce(change) => Some(change.version),
        _ => None,
    });
    assert!(announced.all(|version| version == VERSION + 1), "{sent:?}");
}

#[test]
fn settings_request_applies_to_recovered_quorum() {
    let mut nodes = cluster();
    deliver_all(&mut nodes, forwarded(set_r(3)), |_, _, _| false);
    nodes[0] = cluster().swap_remove(0);
    let before = nodes[0].settings().request_deadline;
    let deadline = before.as_millis() as u64 + 1;
    let request = [(Setting::W, 3), (Setting::RequestDeadline, deadline)];
    let mut queue = MessageQueue::new();
    enqueue(
        0,
        drive(
            &mut nodes[0],
            admin(AdminCommand::Configure(request.into())),
        ),
        &mut queue,
    );
    assert_eq!(
        nodes[0].settings().request_deadline,
        before,
        "the whole request is deferred"
    );
    let sent = deliver_all(&mut nodes, queue, |_, _, _| false);
    let planned = sent.iter().filter_map(|(_, _, sent)| match sent {
        MembershipMessage::Announce(change) => Some((change.version, change.after.sizes)),
        _ => None,
    });
    let sizes = QuorumConfig {
        r: 3,
        w: 3,
        ..SETTINGS.quorum_config()
    };
    let planned: Vec<_> = planned.collect();
    assert!(!planned.is_empty(), "{:?}", nodes[0].membership);
    assert!(
        planned
            .iter()
            .all(|planned| *planned == (VERSION + 1, sizes)),
        "{planned:?}"
    );
    assert!(nodes[0].settings().request_deadline > before);
}

#[test]
fn abort_cancels_deferred_request() {
    let mut nodes = cluster();
    deliver_all(&mut nodes, forwarded(set_r(3)), |_, to, _| to == 2);
    assert_eq!(nodes[0].deferred_change(), Some(&*set_r(3)));
    let mut queue = MessageQueue::new();
    enqueue(
        0,
        drive(&mut nodes[0], admin(AdminCommand::Abort([].into()))),
        &mut queue,
    );
    assert_eq!(refusals(&queue), [ChangeError::TakenBack]);
    assert!(drive(&mut nodes[0], Input::Timer(Timer(TimerId::Poll))).is_empty());
}

#[test]
fn poll_retries_then_refuses_request() {
    let mut nodes = cluster();
    let is_to_node_2 = |_, to: u32, _: &MembershipMessage| to == 2;
    deliver_all(&mut nodes, forwarded(set_r(3)), is_to_node_2);
    let sent = deliver_all(&mut nodes, forwarded(set_r(1)), is_to_node_2);
    assert_eq!(refusals(&sent), [ChangeError::AnotherWaits]);
    let lost = Arc::new(MembershipChange {
        lost: vec![NodeId(2)],
        ..MembershipChange::default()
    });
    let sent = deliver_all(&mut nodes.clone(), forwarded(lost), is_to_node_2);
    assert_eq!(refusals(&sent), [ChangeError::TakenBack]);
    assert!(
        sent.iter()
            .any(|(_, _, sent)| matches!(sent, MembershipMessage::Announce(_)))
    );
    let sent = drive(&mut nodes[0], Input::Timer(Timer(TimerId::Poll)));
    assert!(matches!(sent[..], [(2, MembershipMessage::Poll { .. })]));
    let mut queue = MessageQueue::new();
    enqueue(
        0,
        drive(&mut nodes[0], Input::Timer(Timer(TimerId::Poll))),
        &mut queue,
    );
    assert_eq!(refusals(&queue), [ChangeError::Unheard(NodeId(2))]);
    deliver_all(&mut nodes, forwarded(set_r(3)), |_, _, _| false);
    assert!(nodes.iter().all(|node| version_and_r(node) == (VERSION, 3)));
}

#[test]
fn poll_skips_lost_nodes_and_stale_replies() {
    let mut nodes = cluster();
    let lost = Arc::new(MembershipChange {
        lost: vec![NodeId(2)],
        ..MembershipChange::default()
    });
    let sent = drive(&mut nodes[0], admin(AdminCommand::Change(lost)));
    let [(1, MembershipMessage::Poll { generation, .. })] = sent[..] else {
        panic!("expected a poll of the surviving peer: {sent:?}");
    };
    let stage = nodes[1].layout().map(Layout::stage);
    let known = |generation| {
        from(
            1,
            Message::Membership(MembershipMessage::PollReply { generation, stage }),
        )
    };
    assert!(drive(&mut nodes[0], known(generation + 1)).is_empty());
    let sent = drive(&mut nodes[0], known(generation));
    assert!(
        matches!(sent[..], [(1, MembershipMessage::Announce(_))]),
        "{sent:?}"
    );
}

#[test]
fn followers_remind_leader_of_lost_term() {
    let mut nodes = cluster();
    let is_lost = |sender, to, sent: &MembershipMessage| {
        sender != 0 && to == 0 && matches!(sent, MembershipMessage::AnnounceAck(_))
    };
    deliver_all(&mut nodes, forwarded(set_r(3)), is_lost);
    let mut queue = MessageQueue::new();
    let take_over = admin(AdminCommand::TakeOver([].into()));
    enqueue(1, drive(&mut nodes[1], take_over), &mut queue);
    deliver_all(&mut nodes, queue, |_, to, _| to == 0);
    let lead = nodes[2].layout().and_then(Layout::lead).unwrap();
    assert_eq!((lead.term, lead.leader), (1, NodeId(1)));
    nodes[1] = cluster().swap_remove(1);
    let mut queue = MessageQueue::new();
    let timeout = Input::Timer(Timer(TimerId::Step));
    enqueue(0, drive(&mut nodes[0], timeout), &mut queue);
    deliver_all(&mut nodes, queue, |_, _, _| false);
    assert!(
        nodes
            .iter()
            .all(|node| version_and_r(node) == (VERSION, SETTINGS.r))
    );
}

#[test]
fn ignores_second_change_to_same_version() {
    let mut nodes = cluster_with_lost_change();
    let before = nodes[0].layout().unwrap().placement().clone();
    let other = Change::plan(VERSION, NodeId(0), before, &without(2)).unwrap();
    let announce = MembershipMessage::Announce(Arc::new(other));
    let sent = deliver_all(&mut nodes, [(0, 1, announce)].into(), |_, _, _| false);
    assert_eq!(sent.len(), 1, "expected no reply: {sent:?}");
}

/// The first announcement was delayed, and no other node accepted it.
#[test]
fn abandons_change_of_lost_leader() {
    for is_withdrawn in [false, true] {
        let mut nodes = cluster_with_lost_change();
        let before = nodes[2].layout().unwrap().placement().clone();
        if is_withdrawn {
            let abandoned = nodes[1].layout().unwrap();
            let lead = abandoned.lead().unwrap().clone();
            let withdrawn = MembershipMessage::Abort(abandoned.change().unwrap().clone(), lead);
            drive(&mut nodes[1], from(0, Message::Membership(withdrawn)));
            let step = nodes[1].layout().unwrap().stage().step;
            assert_eq!(step, Step::Withdrawn);
        }
        let lost = MembershipChange {
            lost: vec![NodeId(0)],
            ..MembershipChange::default()
        };
        let next = Arc::new(Change::plan(VERSION, NodeId(2), before, &lost).unwrap());
        let lead = Lead {
            term: 1,
            leader: NodeId(2),
            lost: SortedSet::new(),
        };
        let receive = |sent| {
            let sent = drive(&mut nodes[1].clone(), from(2, Message::Membership(sent)));
            sent.into_iter().map(|(_, sent)| sent).collect::<Vec<_>>()
        };
        let sent = receive(MembershipMessage::Announce(next.clone()));
        let [MembershipMessage::AnnounceAck(taken_up)] = &sent[..] else {
            panic!("expected an ack of the new change: {sent:?}");
        };
        assert!(taken_up.is_same(&next));
        // If the announcement is dropped, the first message may be an abort or a takeover.
        let sent = receive(MembershipMessage::Abort(next.clone(), lead.clone()));
        let withdrawn = |sent: &MembershipMessage| matches!(sent, MembershipMessage::AdvanceAck(stage) if stage.step == Step::Withdrawn);
        assert!(sent.iter().any(withdrawn), "{sent:?}");
        let sent = receive(MembershipMessage::Takeover(next.clone(), lead));
        assert!(
            matches!(
                sent[..],
                [MembershipMessage::TakeoverAck { step: None, .. }]
            ),
            "{sent:?}"
        );
    }
}

#[test]
fn ignores_takeover_of_conflicting_change() {
    let mut nodes = cluster_with_lost_change();
    let before = nodes[0].layout().unwrap().placement().clone();
    let next = Arc::new(Change::plan(VERSION, NodeId(0), before, &set_r(1)).unwrap());
    drive(
        &mut nodes[2],
        from(0, Message::Membership(MembershipMessage::Announce(next))),
    );
    let mut queue = MessageQueue::new();
    let take_over = admin(AdminCommand::TakeOver([].into()));
    enqueue(1, drive(&mut nodes[1], take_over), &mut queue);
    let sent = deliver_all(&mut nodes, queue, |_, to, _| to == 0);
    let follows = |(sender, _, sent): &(u32, u32, MembershipMessage)| {
        *sender == 2 && matches!(sent, MembershipMessage::TakeoverAck { .. })
    };
    assert!(!sent.iter().any(follows), "{sent:?}");
    let lead = nodes[2].layout().and_then(Layout::lead).unwrap();
    assert_eq!((lead.term, lead.leader), (0, NodeId(0)));
}

#[test]
fn ack_of_conflicting_change_does_not_count() {
    let mut nodes = cluster();
    let is_announced = |_, to: u32, sent: &MembershipMessage| {
        to != 0 && matches!(sent, MembershipMessage::Announce(_))
    };
    let mut delayed = deliver_all(&mut nodes, forwarded(set_r(3)), is_announced);
    delayed.retain(|(sender, to, sent)| *to == 2 && is_announced(*sender, *to, sent));
    assert_eq!(delayed.len(), 1, "{delayed:?}");
    nodes[0] = cluster().swap_remove(0);
    // The announcement from before the restart arrives first.
    let is_third = |sender, to, sent: &MembershipMessage| to == 2 && is_announced(sender, to, sent);
    deliver_all(&mut nodes, forwarded(set_r(1)), is_third);
    deliver_all(&mut nodes, delayed, |_, _, _| false);
    let mut queue = MessageQueue::new();
    let timeout = Input::Timer(Timer(TimerId::Step));
    enqueue(0, drive(&mut nodes[0], timeout), &mut queue);
    deliver_all(&mut nodes, queue, |_, _, _| false);
    let step_of = |node: &Node| node.layout().unwrap().stage().step;
    assert!(nodes.iter().all(|node| step_of(node) == Step::Announced));
    // To resolve this, abort without node 2 and then send it the outcome.
    let mut queue = MessageQueue::new();
    let withdraw = admin(AdminCommand::Abort([NodeId(2)].into()));
    enqueue(0, drive(&mut nodes[0], withdraw), &mut queue);
    deliver_all(&mut nodes, queue, |_, _, _| false);
    let settled = nodes[1].layout().unwrap();
    let layout = MembershipMessage::Layout {
        version: settled.stage().version,
        placement: settled.placement().clone(),
        led_by: settled.ended_by(),
    };
    deliver_all(&mut nodes, [(1, 2, layout)].into(), |_, _, _| false);
    assert!(nodes.iter().all(|node| step_of(node) == Step::Released));
    assert!(
        nodes
            .iter()
            .all(|node| version_and_r(node) == (VERSION, SETTINGS.r))
    );
}

/// Corruption gives a node a new actor, but its hints keep their previous one. Issuing a dot twice
/// there would give two writes the same identity.
#[test]
fn hint_dots_stay_unique_after_corruption() {
    let mut node = node(1, 5);
    let key = key_of(1, 5, false);
    let write_hint = |node: &mut Node, number, read: &Siblings| {
        let mut message = write(key.clone(), 1);
        let Message::Write {
            request,
            write,
            intended,
            generation,
            ..
        } = &mut message
        else {
            unreachable!("expected a write");
        };
        (request.number, *intended) = (number, Some(NodeId(0)));
        *generation = node.replica.generation();
        Arc::make_mut(write).context = read.context();
        handle(node, from(2, message));
        let sent = handle(node, Input::Sync);
        let [(_, Message::Written { siblings, .. })] = sends(&sent)[..] else {
            panic!("{sent:?}");
        };
        siblings.clone()
    };
    let first = write_hint(&mut node, 1, &Siblings::default());
    let first = write_hint(&mut node, 2, &first);
    let mut effects = Vec::new();
    let mut rng = || 0;
    let mut out = Outbox::new(NodeId(1), Instant::ZERO, &mut rng, &mut effects);
    let everything = RangeSet::from(TokenRange::whole(Token(0)));
    node.replica.mark_transfer_lost(&everything, &mut out);
    let second = write_hint(&mut node, 3, &first);
    assert_ne!(first.versions()[0].dot, second.versions()[0].dot);
    let mut bytes = Vec::new();
    second.encode(&mut bytes);
    assert_eq!(Siblings::decode(&bytes), Ok(second));
}

/// The leader lost the outcome of a change and announces it again. It needs the settled layout,
/// since an acknowledgement would leave it repeating the change alone.
#[test]
fn answers_finished_announcement_with_layout() {
    let mut node = node(1, 3);
    let layout = node.layout().unwrap();
    let (version, before) = (layout.stage().version, layout.placement().clone());
    let request = MembershipChange {
        remove: vec![NodeId(2)],
        ..MembershipChange::default()
    };
    let change = Change::plan(version, NodeId(0), before, &request).unwrap();
    let announce = MembershipMessage::Announce(Arc::new(change));
    let effects = handle(&mut node, from(0, Message::Membership(announce)));
    assert!(matches!(
        sends(&effects)[..],
        [(
            &NodeId(0),
            Message::Membership(MembershipMessage::Layout { .. })
        )]
    ));
}

/// A wiped node deletes writes that it accepted early once the announcement arrives. The writer may
/// be relying on that copy, so the range has to be resynced.
#[test]
fn wiped_node_resyncs_writes_accepted_early() {
    let before = node(1, 5).layout().unwrap().placement().clone();
    let change = Arc::new(Change::plan(VERSION, NodeId(0), before, &without(4)).unwrap());
    let gains = &change.gains[&NodeId(1)];
    let gained = (0..).map(key).find(|key| gains.contains(key.token()));
    let gained = gained.unwrap();
    for accepted in [false, true] {
        let mut node = testing::empty(NodeId(1), SETTINGS);
        if accepted {
            let step = Step::Announced;
            let version = VERSION;
            let copy = Message::Replicate {
                request: RequestId::default(),
                stage: Stage { version, step },
                key: gained.clone(),
                siblings: Siblings::preloaded(Value::new(b"1").unwrap()),
                intended: None,
            };
            let sent = drive(&mut node, from(2, copy));
            assert!(sent.is_empty(), "the write must not be declined: {sent:?}");
        }
        let announce = MembershipMessage::Announce(change.clone());
        drive(&mut node, from(0, Message::Membership(announce)));
        assert_eq!(
            !node.replica.damage().is_intact_at(gained.token()),
            accepted
        );
    }
}
