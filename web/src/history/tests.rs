//! Compares each result, and the columns' differences, with keys that are counted one by one.

use std::collections::BTreeMap;

use ringlab_core::ring::hash::{Token, token};
use ringlab_core::ring::{NodeId, Ring};
use ringlab_sim::engine::protocol::{Command, Fault, NewNode};
use ringlab_sim::lab::protocol::Control;

use super::Change;
use super::outcome::Outcome;
use crate::setup::{first_visit, keep_copies};
use crate::worker::tests::{Page, random};

/// The replicas of each key that still has a copy.
type Placed = BTreeMap<Token, Vec<NodeId>>;

fn open() -> Page {
    let mut link = first_visit().0;
    link.workload.rate = 0;
    Page::open(link)
}

fn add() -> Command {
    Command::Add(vec![NewNode::default()])
}

fn last(page: &Page) -> Change<'_> {
    Change::last(page.state.entries()).expect("an action")
}

fn place(page: &Page, tokens: impl Iterator<Item = Token>) -> Placed {
    let spec = page.lab.spec();
    let ring = Ring::with_nodes(spec.settings.virtual_nodes, spec.nodes.clone()).unwrap();
    tokens
        .map(|it| {
            (
                it,
                ring.preference_list(it, spec.settings.replication())
                    .to_vec(),
            )
        })
        .collect()
}

fn count(placed: &Placed, applies: impl Fn(&[NodeId]) -> bool) -> u64 {
    placed.values().filter(|replicas| applies(replicas)).count() as u64
}

fn check_columns(page: &Page, old: &Placed, new: &Placed) {
    for node in (1..page.lab.spec().next_id).map(NodeId) {
        let both = |applies: &dyn Fn(&[NodeId]) -> bool| {
            (
                count(new, applies),
                count(new, applies) as i64 - count(old, applies) as i64,
            )
        };
        let keys = last(page).keys_of(node);
        assert_eq!((keys.count, keys.gained), both(&|it| it[0] == node));
        assert_eq!(keys.other_copies, both(&|it| it[1..].contains(&node)));
    }
}

/// Breaks a node and heals it. Returns the keys that remain.
fn check_fault(page: &mut Page, old: &Placed, node: NodeId, fault: Fault) -> Placed {
    let mut new = old.clone();
    new.retain(|_, replicas| fault != Fault::Wipe(node) || *replicas != [node]);
    let r = page.lab.spec().settings.quorum_config().r as usize;
    let unreadable = count(&new, |it| it.contains(&node) && it.len() <= r);
    let affected = (unreadable, count(&new, |it| it.contains(&node)));
    page.send(fault, 100);
    match last(page).outcome() {
        Outcome::Outage(it) if new == *old => {
            assert_eq!((it.unreadable, it.under_replicated), affected)
        }
        other => assert_eq!(other, Outcome::Lost((old.len() - new.len()) as u64)),
    }
    check_columns(page, old, &new);
    page.send(Fault::Heal, 20_000);
    let Outcome::Recovery { before, after } = last(page).outcome() else {
        panic!("{:?}", last(page).outcome());
    };
    assert_eq!((before.unreadable, before.under_replicated), affected);
    assert_eq!(after, Default::default());
    check_columns(page, &new, &new);
    new
}

fn check_change(page: &mut Page, old: &Placed, command: Command) -> Placed {
    let spec = page.lab.spec();
    page.send(command.clone(), 2_000);
    let new = place(page, old.keys().copied());
    if page.lab.spec() == spec {
        return new;
    }
    let changed = old.iter().filter(|(key, it)| it[0] != new[key][0]).count() as u64;
    let copies = |placed: &Placed| placed.values().flatten().count() as i64;
    let fullest = |placed| {
        let counts = spec
            .nodes
            .iter()
            .map(|node| count(placed, |it| it[0] == node.id));
        counts.max().unwrap() as f64 * spec.nodes.len() as f64 / new.len() as f64
    };
    match (command, last(page).outcome()) {
        (
            Command::VirtualNodes(_),
            Outcome::Balance {
                before,
                after,
                moved,
            },
        ) => {
            assert!((before - fullest(old)).abs() + (after - fullest(&new)).abs() < 1e-9);
            assert_eq!(moved, changed);
        }
        (Command::Set(_), outcome) => {
            assert_eq!(outcome, Outcome::Copies(copies(&new) - copies(old)))
        }
        (
            Command::Add(_) | Command::Remove(_),
            Outcome::Moved {
                keys,
                node: Some(_),
            },
        ) => assert_eq!(keys, changed),
        other => panic!("{other:?}"),
    }
    check_columns(page, old, &new);
    new
}

#[test]
fn results_and_differences_agree_with_independent_counts_under_random_actions() {
    for seed in 1..=8 {
        println!("seed {seed}");
        let (mut page, mut random) = (open(), random(seed));
        let keys = page.lab.engine().keyspace().clone();
        let mut placed = place(&page, (0..keys.len()).map(|row| token(keys.key(row))));
        for _ in 0..25 {
            let nodes = page.lab.spec().nodes.clone();
            let node = nodes[random(nodes.len())].id;
            let faults = [
                Fault::Wipe(node),
                Fault::Crash(node),
                Fault::Partition(vec![node]),
            ];
            placed = match random(8) {
                kind @ 0..3 => check_fault(&mut page, &placed, node, faults[kind].clone()),
                3 => check_change(&mut page, &placed, Command::VirtualNodes(1 << random(5))),
                4 => check_change(&mut page, &placed, keep_copies(1 + random(4) as u32)),
                5 | 6 if nodes.len() > 3 => {
                    check_change(&mut page, &placed, Command::Remove(vec![node]))
                }
                _ => check_change(&mut page, &placed, add()),
            };
        }
    }
}

#[test]
fn each_kind_of_action_has_its_own_words() {
    let (mut page, node) = (open(), NodeId(1));
    let steps: [(Control, &str, &str); 10] = [
        (
            Fault::Crash(node).into(),
            "cannot be read",
            "until node1 is back",
        ),
        (
            Command::Replace(vec![node]).into(),
            "keys lost",
            "no other node had a copy",
        ),
        (Control::Undo { keep: 0 }, "cannot be read", "Crash node1"),
        (
            Fault::Restart(node).into(),
            "readable again",
            "none had to move",
        ),
        (add().into(), "keys moved", "Adding node5"),
        (
            add().into(),
            "moved",
            "it got less than its fair share. More virtual nodes",
        ),
        (
            Command::VirtualNodes(64).into(),
            "More even",
            "with 64 virtual nodes",
        ),
        (
            keep_copies(3).into(),
            "600 copies made",
            "loss of 2 nodes, and keeps its quorums with 1 down",
        ),
        (
            Fault::Wipe(node).into(),
            "a copy short",
            "until node1 is restarted and refilled",
        ),
        (
            Fault::Restart(node).into(),
            "fully copied again",
            "what other nodes have",
        ),
    ];
    for (control, headline, sentence) in steps {
        page.send(control, 20_000);
        let summary = last(&page).summary(false);
        assert!(
            summary.headline.contains(headline) && summary.sentence.contains(sentence),
            "{summary:?}"
        );
    }
}
