//! Drives a lab as the page does, and checks what the page would say against the nodes' disks.

use std::rc::Rc;
use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{
    Answer, Command, Condition, DatasetSpec, Fault, KeySource, NewNode, NodeRow, Request, Setting,
    Shape, User,
};
use ringlab_sim::internal::lab::Lab;
use ringlab_sim::internal::lab::protocol::{Control, KeyState, Link, SampledKey, Watch};
use ringlab_workers::worker::testing::{open, random};
use yew::{Callback, Reducible};

use crate::curriculum::address::Place;
use crate::curriculum::chapters;
use crate::engine::nodes::{name_of, present};
use crate::engine::state::{EngineState, EngineUpdate, Throttled};
use crate::format::numbers::count;
use crate::picture::{Card, CardState};
use crate::request::Player;
use crate::request::story::{HopKind, Stop, Story};
use crate::setup::{self, Setup, first_visit, keep_copies};
use crate::state::{Action, ViewState};
use crate::views::cluster::summary::{balance, change};
use crate::views::cluster::{PanelProps, Screen, cards, story};

pub(crate) struct Page {
    pub lab: Lab,
    pub state: Rc<EngineState>,
    pub view: Rc<ViewState>,
}

impl Page {
    /// Opens the first visit.
    fn new() -> Self {
        let mut link = first_visit().0;
        link.workload.rate = 5;
        Self::open(link)
    }

    /// Opens a run. In place of the sample, it gets few enough keys for the picture to draw them all.
    pub(crate) fn open(mut link: Link) -> Self {
        if link.spec.keys == KeySource::small_sample() {
            link.spec.keys = KeySource::Generated(DatasetSpec {
                shape: Shape::Sequential,
                keys: 300,
                seed: 1,
            });
        }
        let mut page = Self {
            lab: open(link),
            state: Rc::default(),
            view: Rc::default(),
        };
        page.wait(0);
        page
    }

    pub(crate) fn wait(&mut self, millis: u64) {
        self.lab.advance(Duration::from_millis(millis));
        let mut watch = Watch::default();
        watch.sample = true;
        watch.actions = true;
        let mut frame = Box::new(self.lab.frame(&watch));
        frame.snapshot.number = 1;
        self.state = Rc::<EngineState>::default().reduce(EngineUpdate::Frame {
            frame,
            refresh: true,
        });
    }

    pub(crate) fn show(&mut self, action: Action) {
        self.view = self.view.clone().reduce(action);
    }

    pub(crate) fn send(&mut self, control: impl Into<Control>, millis: u64) {
        self.lab.control(control);
        self.wait(millis);
    }

    /// Describes each card as the page writes it.
    pub(crate) fn cards(&self) -> Vec<String> {
        let describe = |card: &Card| {
            let versions = card.versions.iter().map(|(_, value, label)| {
                format!("{} {label} ", value.as_deref().unwrap_or("deleted"))
            });
            (versions.collect::<String>() + &card.note)
                .trim()
                .to_owned()
        };
        let nodes = cards::of(&self.state);
        nodes
            .iter()
            .map(|node| node.cards.iter().map(describe).collect())
            .collect()
    }

    fn story(&self) -> Option<Story> {
        story::current(&PanelProps {
            state: Throttled(self.state.clone()),
            view: self.view.clone(),
            screen: Screen::new(self.view.has_details, None),
        })
    }

    /// Returns a player at each step of the latest request, with the state that the step is drawn on.
    pub(crate) fn steps(&self) -> Vec<(Player, Rc<EngineState>)> {
        let story = Rc::new(self.story().expect("a request was sent"));
        let players = (0..story.steps.len()).map(|step| Player {
            story: story.clone(),
            step,
            is_playing: true,
            go: Callback::noop(),
        });
        let with_state = |player: Player| {
            let state = player.state(&self.state).map(Rc::new);
            assert_eq!(state.is_none(), player.is_at_end());
            (player, state.unwrap_or_else(|| self.state.clone()))
        };
        players.map(with_state).collect()
    }

    pub(crate) fn rows(&self) -> Vec<NodeRow> {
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
fn cards_and_the_result_follow_the_story_of_a_put() {
    let mut page = Page::open(
        Setup::new(3, 1, &[])
            .then(setup::put(User::Ada, "city", "Porto"))
            .0,
    );
    page.send(put("city"), 100);
    let steps = page.steps();
    let mut told = |step: usize| {
        let (player, state) = &steps[step];
        page.state = state.clone();
        (page.cards(), player.has_answers(), player.has_replied())
    };
    let [old, stale, new] = ["Porto v1", "Porto v1 stale", "Lisbon v2"].map(str::to_owned);
    assert_eq!(told(3), (vec![old; 3], false, false));
    assert_eq!(
        told(4),
        (vec![new.clone(), stale.clone(), stale], false, false)
    );
    assert_eq!(told(6), (vec![new.clone(); 3], true, false));
    assert_eq!(told(7), (vec![new; 3], true, true));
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
            "The key is read first, to find the value that this write replaces.",
            "It sends the write to node4, to get a version.",
            "It then copies that version to node1 and node3. But node1 is down.",
            "2 of 3 answered, which is a quorum: enough to go on.",
            "The put succeeded: “city” is stored.",
        ]
    );
}

#[test]
fn a_failed_put_says_which_nodes_keep_its_copy() {
    let mut page = Page::new();
    page.send(keep_copies(3), 1_000);
    page.send(Command::Set(vec![(Setting::R, 1), (Setting::W, 3)]), 1_000);
    page.send(crash(1), 0);
    page.send(put("city"), 3_000);
    let outcome = page.story().and_then(|story| story.outcome);
    let outcome = outcome.expect("the request has ended");
    assert!(outcome.starts_with("The put failed"), "{outcome}");
    assert!(outcome.ends_with("The write stays on node4."), "{outcome}");
    assert!(page.cards().contains(&"Lisbon v1".to_owned()));
}

#[test]
fn a_put_beside_a_sibling_spares_it_and_says_why_its_own_previous_one_stays() {
    let step = Place::parse("siblings/2").expect("a step");
    let mut page = Page::open(chapters::start(step).expect("a step").0);
    for (cart, siblings) in [("bread, milk, jam", 2), ("bread, milk, jam, figs", 3)] {
        page.send(setup::put(User::Ada, "cart", cart), 1_000);
        let card = &page.cards()[0];
        assert!(
            card.contains("bread, tea by Ben") && card.ends_with(&format!("{siblings} siblings")),
            "{card}"
        );
        let text = page
            .story()
            .and_then(|mut it| it.steps.pop())
            .expect("a request")
            .text;
        assert_eq!(text.contains("previous put"), siblings == 3, "{text}");
    }
}

#[test]
fn a_get_explains_the_value_of_a_key_that_nobody_has_put() {
    let mut page = Page::new();
    let key = "key-0000001";
    for is_loaded in [true, false] {
        page.send(
            Command::Request(User::Ada, Request::Get { key: key.into() }),
            1_000,
        );
        let steps = page.story().expect("a request was sent").steps;
        assert_eq!(
            steps.iter().any(|it| it.text.contains("request count")),
            is_loaded
        );
        page.send(setup::put(User::Ada, key, "100"), 1_000);
    }
}

#[test]
fn a_node_that_has_left_keeps_its_name() {
    let mut page = Page::new();
    page.send(keep_copies(3), 1_000);
    page.send(crash(2), 0);
    page.send(Command::Replace(vec![NodeId(2)]), 1_000);
    page.send(Command::Remove(vec![NodeId(3)]), 1_000);
    page.send(Command::Remove(vec![NodeId(4)]), 1_000);
    assert_eq!(
        [2, 3, 4, 5].map(|id| name_of(&page.state, NodeId(id))),
        ["the old node2", "node3", "node4", "node2"]
    );
}

#[test]
fn virtual_nodes_do_not_complete_a_blocked_join_that_has_a_queue() {
    let mut page = Page::new();
    for command in [crash(3), add(), add(), Command::VirtualNodes(8)] {
        page.send(command, 500);
    }
    assert!(page.state.transfer.is_some() && page.state.error.is_none());
    assert_eq!(
        page.state.frame.queued,
        ["Add node6", "Use 8 virtual nodes"]
    );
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
        true,
    );
    assert!(
        cost.starts_with("Adding node5 and removing node3 transferred"),
        "{cost}"
    );
}

#[test]
fn sentences_dots_and_cards_agree_with_the_disks_under_random_actions() {
    for seed in 1..=12_u64 {
        let (mut page, mut random) = (Page::new(), random(seed));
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
            check_cards(&mut page, &context);
        }
    }
}

/// Compares the cards with the copies of the followed key, and with the dots that stand for them.
fn check_cards(page: &mut Page, context: &str) {
    let Some(key) = page.state.frame.followed.as_ref().map(|it| it.key.clone()) else {
        return;
    };
    let mut watch = Watch::default();
    watch.key = Some(key.clone());
    let copies = page.lab.frame(&watch).key.expect("a valid key").replicas;
    let (state, nodes) = (&page.state, cards::of(&page.state));
    let on = |node| {
        nodes
            .iter()
            .filter(move |it| it.node == node)
            .flat_map(|it| &it.cards)
    };
    for row in page.rows() {
        let stored = copies.iter().filter(|copy| copy.node == row.id);
        let stored = stored.map(|copy| (copy.versions.len(), copy.is_stale && !copy.is_hint));
        let is_behind = |card: &Card| matches!(card.state, CardState::Stale | CardState::Missing);
        assert!(
            on(row.id)
                .map(|card| (card.versions.len(), is_behind(card)))
                .eq(stored),
            "{context}"
        );
    }
    let sample = state.sample.get().expect("the sample is watched");
    for (sampled, dot) in sample
        .keys
        .iter()
        .zip(&state.frame.key_states)
        .filter(|it| it.0.key == key)
    {
        for (rank, &node) in sampled.replicas.iter().enumerate() {
            let has_value =
                on(node).any(|card| card.state != CardState::Hint && !card.versions.is_empty());
            assert_eq!(!dot.is_missing_at(rank), has_value, "{context}");
        }
    }
}

fn check(page: &Page, context: &str) {
    let (state, rows) = (&page.state, page.rows());
    let table = state.nodes.get().expect("a complete frame");
    let sample = state.sample.get().expect("the sample is watched");
    let keys = || sample.keys.iter().zip(&state.frame.key_states);
    let text = format!(
        "{:?} {:?}",
        state
            .change
            .get()
            .map(|report| change::cost(report, &state.frame.merged, false)),
        balance::fullest(table)
    );
    let context = format!("{context}: {text}");

    let latest = state.entries().last().expect("a history has a start");
    let planned = rows.iter().filter(|row| row.fair > 0.0);
    assert!(
        latest
            .members
            .iter()
            .map(|it| &it.name)
            .eq(planned.clone().map(|row| &row.name)),
        "{context}"
    );
    if latest.total() == table.total.keys && sample.lost.is_empty() {
        assert_eq!(
            latest.ring.after,
            Vec::from_iter(planned.map(|row| row.primary.keys)),
            "{context}"
        );
    }
    for pair in state.entries().windows(2) {
        assert_eq!(
            [pair[1].ring.before.len(), pair[1].modulo.before.len()],
            [pair[0].members.len(); 2],
            "{context}"
        );
    }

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
        if table.effective.0 > 1 && text.contains(&format!("The fullest, {},", row.name)) {
            assert!(
                rows.iter()
                    .all(|it| it.fair == 0.0 || it.held.keys <= row.held.keys),
                "{context}"
            );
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
    let answer = state.trace.get().and_then(|trace| trace.answer.as_ref());
    if let Some((story, answer)) = page.story().zip(answer) {
        let has_succeeded = matches!(answer, Answer::Stored { .. } | Answer::Values(_));
        let outcome = story.outcome.expect("the request has ended");
        assert_eq!(outcome.contains("succeeded"), has_succeeded, "{context}");
        for hop in story.steps.iter().flat_map(|step| &step.hops) {
            if let (Stop::Node(node), HopKind::Reply) = (hop.from, hop.kind) {
                let is_down = format!("{} is down", name_of(state, node));
                assert!(
                    story.steps.iter().all(|step| !step.text.contains(&is_down)),
                    "{context}"
                );
            }
        }
    }
}
