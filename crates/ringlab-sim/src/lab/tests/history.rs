//! The history of layouts, checked key by key.

use std::collections::BTreeMap;

use ringlab::placement::{Modulo, Placement, WeightedNode};
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::engine::protocol::{Cause, HISTORY_MAX, HistoryEntry};

fn entries(lab: &mut Lab) -> Vec<Arc<HistoryEntry>> {
    lab.wait(0).history.unwrap().applied_to(&[])
}

/// Returns the name of each key's primary on the ring, and under the planner's `hash mod n`.
fn primaries(lab: &Lab) -> Vec<[String; 2]> {
    let nodes = lab.spec().nodes.clone();
    let modulo = Modulo::new(
        nodes
            .iter()
            .map(|node| WeightedNode::named(node.name.as_str()).unwrap()),
    )
    .unwrap();
    let keys = (0..KEYS)
        .map(|number| format!("key-{number}"))
        .chain(["own".to_owned()]);
    keys.map(|key| {
        [
            lab.engine().name_of(lab.owners(&key)[0]),
            nodes[modulo.primary(key.as_bytes()).unwrap()]
                .name
                .to_string(),
        ]
    })
    .collect()
}

#[test]
fn flows_count_every_key_under_both_placements() {
    let mut lab = lab(0);
    lab.then(put(User::Ada, "own", "value"), 1);
    for command in [
        add_node(),
        Command::Remove(vec![NodeId(3)]),
        Command::VirtualNodes(1),
        Command::Fault(Fault::Crash(NodeId(1))),
    ] {
        let before = primaries(&lab);
        lab.then(command, 2);
        let after = primaries(&lab);
        let [.., old, new] = &entries(&mut lab)[..] else {
            panic!("the change has no entry")
        };
        for (side, moves) in [&new.ring, &new.modulo].into_iter().enumerate() {
            let mut expected = BTreeMap::new();
            for (from, to) in before
                .iter()
                .zip(&after)
                .filter(|(from, to)| from[side] != to[side])
            {
                *expected
                    .entry((from[side].as_str(), to[side].as_str()))
                    .or_default() += 1;
            }
            let flows = moves.flows.iter().map(|flow| {
                (
                    (
                        old.members[flow.from.start].name.as_str(),
                        new.members[flow.to.start].name.as_str(),
                    ),
                    flow.keys,
                )
            });
            assert_eq!(BTreeMap::from_iter(flows), expected, "{:?}", new.cause);
            let counts = new.members.iter().map(|member| {
                after
                    .iter()
                    .filter(|it| it[side] == member.name.as_str())
                    .count() as u64
            });
            assert_eq!(moves.after, Vec::from_iter(counts));
        }
    }
}

#[test]
fn undo_takes_a_change_out_but_leaves_a_crash() {
    let mut lab = lab(0);
    let causes = |lab: &mut Lab| {
        Vec::from_iter(
            entries(lab)[1..]
                .iter()
                .map(|it| (it.cause.clone(), it.members.len())),
        )
    };
    let crash = Cause::Fault("Crash node-2".to_owned());
    lab.then(add_node(), 2);
    let joined = entries(&mut lab);
    lab.then(Fault::Crash(NodeId(2)), 1);
    lab.then(Command::Undo, 1);
    assert_eq!(causes(&mut lab), [(crash.clone(), 8)]);
    for command in [
        Command::Redo,
        Command::Fault(Fault::Restart(NodeId(2))),
        Command::VirtualNodes(16),
        Command::VirtualNodes(32),
        Command::Undo,
    ] {
        lab.then(command, 0);
    }
    assert_eq!(
        causes(&mut lab),
        [
            (crash, 8),
            (joined[1].cause.clone(), 9),
            (Cause::Fault("Restart node-2".to_owned()), 9),
            (Cause::VirtualNodes(16), 9)
        ]
    );
    assert_eq!(entries(&mut open(lab.link())), entries(&mut lab));
    lab.control(Control::Seek(at(1)));
    assert_eq!(entries(&mut lab), joined);
}

#[test]
fn a_takeover_and_the_change_that_it_unblocks_are_one_entry() {
    let mut lab = lab(0);
    lab.then(Fault::Crash(NodeId(3)), 0);
    lab.then(add_node(), 1);
    let report = lab
        .then(Command::Remove(vec![NodeId(3)]), 20)
        .snapshot
        .change
        .unwrap();
    let [_, _, merged] = &entries(&mut lab)[..] else {
        panic!("expected the start, the crash and one change")
    };
    assert!(matches!(&merged.cause, Cause::Actions(actions) if actions.len() == 2));
    assert_eq!(
        (merged.ring.moved(), merged.ideal),
        (report.moved.keys, report.balance.keys)
    );
}

#[test]
fn many_flows_are_grouped_and_still_add_up() {
    let mut lab = lab(0);
    lab.then(Command::Add(vec![NewNode::default(); 24]), 2);
    let report = lab.then(add_node(), 0).snapshot.change.unwrap();
    let modulo = &entries(&mut lab)[2].modulo;
    assert!(modulo.flows.iter().all(|flow| flow.from.len() == 2));
    assert_eq!(modulo.moved(), report.modulo.unwrap().keys);
}

#[test]
fn updates_keep_a_reader_current_past_the_limit() {
    let mut lab = lab(0);
    let mut poll = Poll::default();
    let mut known = Vec::new();
    for fault in [Fault::Pause(NodeId(1)), Fault::Heal]
        .iter()
        .cycle()
        .take(HISTORY_MAX + 5)
    {
        lab.control(fault.clone());
        let frame = lab.poll(poll.clone(), || true);
        poll.seen = frame.snapshot.revisions;
        known = frame.history.unwrap().applied_to(&known);
    }
    assert_eq!(lab.poll(poll, || true).history, None);
    assert_eq!((known.len(), known), (HISTORY_MAX + 1, entries(&mut lab)));
}

#[test]
fn a_drag_is_one_entry_and_the_next_move_another() {
    let mut lab = lab(10);
    lab.then(Command::VirtualNodes(2), 1);
    for stop in [4, 16] {
        lab.then(Control::Amend(Command::VirtualNodes(stop).into()), 1);
    }
    lab.then(Command::VirtualNodes(32), 1);
    let all = entries(&mut lab);
    assert!(all.iter().map(|it| it.virtual_nodes).eq([8, 16, 32]));
    assert_eq!(entries(&mut open(lab.link())), all);
}

#[test]
fn members_keep_distinct_low_slots_while_others_come_and_go() {
    let mut lab = lab(0);
    for id in 4..30 {
        lab.then(add_node(), 1);
        lab.then(Command::Remove(vec![NodeId(id)]), 1);
    }
    let mut slots = BTreeMap::new();
    for entry in entries(&mut lab) {
        for (index, member) in entry.members.iter().enumerate() {
            assert!(
                entry.members[..index]
                    .iter()
                    .all(|it| it.slot != member.slot)
            );
            assert_eq!(*slots.entry(member.id).or_insert(member.slot), member.slot);
        }
    }
    assert_eq!((slots.len(), slots.values().max()), (34, Some(&12)));
}
