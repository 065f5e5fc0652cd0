//! Drives a lab as the page does, and checks what the page would say against the nodes' disks.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use ringlab::keyspace::KeyspaceBuilder;
use ringlab::ring::NodeId;
use ringlab_sim::dataset::loading::Loader;
use ringlab_sim::engine::protocol::{
    Answer, Command, Condition, DatasetSpec, Fault, KeySource, NewNode, NodeRow, Request, Shape,
    User,
};
use ringlab_sim::lab::Lab;
use ringlab_sim::lab::protocol::{KeyState, Link, SampledKey, Watch};
use yew::Reducible;

use super::start::first_visit;
use crate::engine::state::{EngineState, EngineUpdate};
use crate::ownership::story::{HopKind, Stop, Story};
use crate::ui::numbers::count;
use crate::ui::state::{Action, ViewState};
use crate::views::cluster::guide::recap::recap;
use crate::views::cluster::guide::steps::{self, Deed, keep_copies};
use crate::views::cluster::nodes::model::{name_of, present};
use crate::views::cluster::story;
use crate::views::cluster::summary::{balance, change};

pub(super) fn open(link: Link) -> Lab {
    let keyspace = match link.spec.keys {
        KeySource::Generated(dataset) => {
            Loader::generate(dataset)
                .expect("a valid dataset")
                .finish()
                .keyspace
        }
        _ => Arc::new(KeyspaceBuilder::new(0).finish()),
    };
    Lab::open(link, keyspace).expect("a valid link")
}

/// The first visit, with few enough keys for the sample to hold them all.
struct Page {
    lab: Lab,
    state: Rc<EngineState>,
    view: Rc<ViewState>,
}

impl Page {
    fn new() -> Self {
        let mut link = first_visit();
        link.spec.keys = KeySource::Generated(DatasetSpec {
            shape: Shape::Sequential,
            keys: 300,
            seed: 1,
        });
        link.workload.rate = 5;
        let mut page = Self {
            lab: open(link),
            state: Rc::default(),
            view: Rc::default(),
        };
        page.wait(0);
        page
    }

    fn wait(&mut self, millis: u64) {
        self.lab.advance(Duration::from_millis(millis));
        let mut watch = Watch::default();
        watch.sample = true;
        let mut frame = Box::new(self.lab.frame(&watch));
        frame.snapshot.number = 1;
        self.state = Rc::<EngineState>::default().reduce(EngineUpdate::Frame {
            frame,
            refresh: true,
        });
        self.show(Action::Seen(steps::seen(&self.state, &self.view)));
    }

    fn show(&mut self, action: Action) {
        self.view = self.view.clone().reduce(action);
    }

    fn send(&mut self, command: Command, millis: u64) {
        self.show(Action::Compare(false));
        self.lab.control(command);
        self.wait(millis);
    }

    fn story(&self) -> Option<Story> {
        story::current(&self.state, &self.view)
    }

    fn rows(&self) -> Vec<NodeRow> {
        present(self.state.nodes.get().expect("a complete frame"))
            .cloned()
            .collect()
    }
}

fn put(key: &str) -> Command {
    let (key, value) = (key.into(), "Lisbon".into());
    Command::Request(User::Ada, Request::Put { key, value })
}

fn add() -> Command {
    Command::Add(vec![NewNode::default()])
}

const fn crash(node: u32) -> Command {
    Command::Fault(Fault::Crash(NodeId(node)))
}

#[test]
fn the_guide_stores_a_value_loses_it_and_keeps_it_with_copies() {
    let mut page = Page::new();
    page.send(put("city"), 100);
    for (said, button) in [
        ("wrote it to node4", "Add a node"),
        (
            "All other keys stayed where they were. The primary of “city” was node4, and is now node5.",
            "Compare with hash mod n",
        ),
        ("the remainder picks its node", "Use 64 virtual nodes"),
        ("cancel out", "Back to 1 point per node"),
        ("“city” is on node5.", "Crash node5, then get “city”"),
        (
            "The get failed: the key has only one replica, and node5 is down.",
            "Restart node5",
        ),
        ("spares its disk", "Keep 3 copies"),
        (
            "“city” is on node5, node4 and node1.",
            "Crash node5, then get “city”",
        ),
        ("“city” is “Lisbon”. It did without node5", "Restart node5"),
        ("Every node is running", "Try a challenge"),
    ] {
        let recap = recap(&page.state, &page.view);
        assert!(recap.contains(said), "no {said:?} in {recap:?}");
        let step = steps::next(&page.state, &page.view).and_then(|step| step.button);
        let (label, deeds) = step.expect("the guide has a button");
        assert_eq!(label, button);
        for deed in deeds {
            match deed {
                Deed::Command(command) | Deed::Request(command) => page.send(command, 0),
                Deed::Show(action) => page.show(action),
            }
        }
        page.wait(10_000);
    }
}

#[test]
fn a_put_folds_its_read_into_one_step_and_counts_the_answers() {
    let mut page = Page::new();
    page.send(keep_copies(3), 1_000);
    page.send(crash(1), 0);
    page.send(put("city"), 3_000);
    let steps = page.story().expect("a request was sent").steps;
    assert_eq!(
        Vec::from_iter(steps[3..].iter().map(|step| &*step.text)),
        [
            "It walks clockwise to 3 nodes, the key’s replicas: node4, node1 and node3.",
            "The key is read first, so that this write replaces any value already there.",
            "It sends the write to node4, to get a version.",
            "It then copies that version to node1 and node3. But node1 is down.",
            "2 of 3 answered, which is a quorum: enough to go on.",
            "The put succeeded: “city” is stored.",
        ]
    );
}

#[test]
fn virtual_nodes_do_not_complete_a_blocked_join_that_has_a_queue() {
    let mut page = Page::new();
    for command in [crash(3), add(), add(), Command::VirtualNodes(8)] {
        page.send(command, 500);
    }
    assert!(page.state.transfer.is_some() && page.state.error.is_some());
    assert_eq!(page.state.frame.queued, ["Add node6"]);
}

#[test]
fn a_takeover_reports_the_join_that_it_includes() {
    let mut page = Page::new();
    page.send(keep_copies(3), 1_000);
    page.send(crash(3), 0);
    page.send(add(), 500);
    page.send(Command::Remove(vec![NodeId(3)]), 0);
    check(&page, "during the takeover");
    page.wait(20_000);
    let cost = change::cost(
        page.state.change.get().expect("a change"),
        &page.state.frame.merged,
    );
    assert!(
        cost.starts_with("Adding node5 and removing node3 changed"),
        "{cost}"
    );
}

#[test]
fn sentences_and_dots_agree_with_the_disks_under_random_actions() {
    for seed in 1..=12_u64 {
        let (mut page, mut state) = (Page::new(), seed);
        let mut random = |bound: usize| {
            state = state * 48_271 % 2_147_483_647;
            (state >> 4) as usize % bound
        };
        for step in 0..40 {
            let rows = page.rows();
            let node = rows[random(rows.len())].id;
            let key = format!("key{}", random(3));
            let command = match random(13) {
                0 | 1 if rows.len() < 7 => add(),
                2 => Command::Remove(vec![node]),
                3 => crash(node.0),
                4 => Command::Fault(Fault::Partition(vec![node])),
                5 => Command::Replace(vec![node]),
                6 => keep_copies(1 + random(3) as u32),
                7 => Command::VirtualNodes(1 << random(4)),
                8 => Command::Undo,
                9 => put(&key),
                10 => Command::Request(User::Ben, Request::Get { key: key.into() }),
                _ => Command::Fault(Fault::Heal),
            };
            let context = format!("seed {seed}, step {step}, {command:?}");
            page.send(command, [0, 2, 200, 3_000][random(4)]);
            check(&page, &context);
        }
    }
}

fn check(page: &Page, context: &str) {
    let (state, rows) = (&page.state, page.rows());
    let table = state.nodes.get().expect("a complete frame");
    let sample = state.sample.get().expect("the sample is watched");
    let keys = || sample.keys.iter().zip(&state.frame.key_states);
    let text = format!(
        "{} {:?}",
        recap(state, &page.view),
        balance::most_copies(table)
    );
    let context = format!("{context}: {text}");

    for row in &rows {
        let is_primary = |&(key, state): &(&SampledKey, &KeyState)| {
            row.id == if state.is_pending { key.from } else { key.to }
        };
        let primaries = keys().filter(is_primary).count() as u64;
        assert!(
            primaries <= row.held.keys,
            "{} is drawn too full: {context}",
            row.name
        );
        if state.transfer.is_none() && row.condition == Condition::Well {
            assert_eq!(primaries, row.primary.keys, "{context}");
        }
        if text.contains(&format!(
            "{} holds the most copies, {}",
            row.name,
            count(row.held.keys)
        )) {
            let rivals = rows.iter().filter(|other| other.held.keys >= row.held.keys);
            assert_eq!(rivals.count(), 1, "{context}");
        }
    }
    if let Some(report) = state
        .change
        .get()
        .filter(|_| text.contains("changed the primary of"))
    {
        let moved = keys().filter(|(key, _)| key.from != key.to).count() as u64;
        // Keys that are put or lost later are in the sample but not in the report, or the reverse.
        if sample.total_keys == report.total.keys {
            assert!(
                text.contains(&format!("primary of {} key", count(moved))),
                "{moved}: {context}"
            );
        }
    }
    if text.contains("All other keys stayed") {
        assert!(
            sample.keys.iter().all(|key| key.replicas.len() == 1),
            "{context}"
        );
    }
    if text.contains("Every node is running") {
        let is_stopped =
            |row: &NodeRow| matches!(row.condition, Condition::Crashed | Condition::Wiped);
        assert!(!rows.iter().any(is_stopped), "{context}");
    }
    let answer = state.trace.get().and_then(|trace| trace.answer.as_ref());
    if let Some((story, answer)) = page.story().zip(answer) {
        let has_succeeded = matches!(answer, Answer::Stored { .. } | Answer::Values(_));
        let outcome = story.outcome.expect("the request has ended");
        assert_eq!(outcome.contains("succeeded"), has_succeeded, "{context}");
        for hop in story.steps.iter().flat_map(|step| &step.hops) {
            if let (Stop::Node(node), HopKind::Reply) = (hop.from, hop.kind) {
                let is_down = format!("{} is down", name_of(table, node));
                assert!(
                    story.steps.iter().all(|step| !step.text.contains(&is_down)),
                    "{context}"
                );
            }
        }
    }
}
