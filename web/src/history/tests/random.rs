//! Compares the results, the columns, the dots, Details, a key's explanation and the steps of a request with
//! the nodes' disks, under random actions.

mod agreement;
mod requests;

use std::collections::BTreeMap;
use std::rc::Rc;

use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{Replication, Ring, TokenRange};
use ringlab_sim::internal::engine::protocol::{
    Cause, Condition, HistoryEntry, Inspect, NAMED_KEYS_MAX,
};
use ringlab_sim::internal::lab::protocol::{ReplicaVersions, Watch};

use super::*;
use crate::engine::state::EngineState;
use crate::history::outcome::Outcome;
use crate::picture::dots::{Dots, Replica};
use crate::picture::key_state;
use crate::picture::scene::{self, Scene};
use crate::ui::tags::Tags;
use crate::views::cluster::nodes::current::{as_it_stands, shows_old_owners};
use crate::views::cluster::ring::nodes;
use ringlab_workers::worker::testing::random;

/// What the disks hold, and where the keys should be.
struct Truth {
    disks: BTreeMap<NodeId, u64>,
    ring: Ring,
    replication: Replication,
}

impl Truth {
    fn of(page: &Page) -> Self {
        let spec = page.lab.spec();
        Self {
            disks: page
                .rows()
                .iter()
                .map(|row| (row.id, row.held.keys))
                .collect(),
            ring: Ring::with_nodes(spec.settings.virtual_nodes, spec.nodes.clone()).unwrap(),
            replication: spec.settings.replication(),
        }
    }

    fn on(&self, node: NodeId) -> u64 {
        self.disks.get(&node).copied().unwrap_or(0)
    }

    fn total(&self) -> u64 {
        self.disks.values().sum()
    }

    fn replicas(&self, token: Token) -> Vec<NodeId> {
        self.ring.preference_list(token, self.replication).to_vec()
    }

    fn by_modulo(&self, token: Token) -> Vec<NodeId> {
        let mut nodes = Vec::from_iter(self.disks.keys().copied());
        nodes.rotate_left((token.0 % self.disks.len() as u64) as usize);
        nodes.truncate(self.replication.n as usize);
        nodes
    }

    fn share_of(&self, node: NodeId) -> f64 {
        let share = |range: TokenRange| {
            let replicas = self.replicas(range.to);
            f64::from(replicas.contains(&node)) * range.share() / replicas.len() as f64
        };
        self.ring.ranges().map(|(range, _)| share(range)).sum()
    }

    fn largest_share(&self) -> f64 {
        let shares = self.disks.keys().map(|&node| self.share_of(node));
        shares.fold(0.0, f64::max) * self.disks.len() as f64
    }

    fn fullest(&self) -> f64 {
        (self.disks.values().max().unwrap() * self.disks.len() as u64) as f64 / self.total() as f64
    }
}

/// Breaks one node or two, and heals them.
fn check_faults(
    page: &mut Page,
    tokens: &mut Vec<Token>,
    node: NodeId,
    fault: Fault,
    other: NodeId,
) {
    let (truth, keys) = (Truth::of(page), tokens.len());
    let (n, r, w) = page.state.nodes.get().unwrap().effective;
    let is_wipe = fault == Fault::Wipe(node);
    tokens.retain(|&it| !is_wipe || truth.replicas(it) != [node]);
    let below = |down: &[NodeId]| {
        [r, w, n].map(|needed| {
            let up = |token| {
                truth
                    .replicas(token)
                    .iter()
                    .filter(|it| !down.contains(it))
                    .count()
            };
            tokens
                .iter()
                .filter(|&&it| up(it) < needed as usize)
                .count() as u64
        })
    };
    let reported = |page: &Page| match last(page).outcome() {
        Outcome::Outage(it) => [it.unreadable, it.unwritable, it.under_replicated],
        other => panic!("{other:?}"),
    };
    page.send(fault, 100);
    check_explanations(page);
    if tokens.len() < keys {
        assert_eq!(last(page).outcome(), Outcome::Lost(truth.on(node)));
        assert_eq!(last(page).keys_of(node).gained, -(truth.on(node) as i64));
    } else {
        assert_eq!(reported(page), below(&[node]));
        assert_eq!(reported(page)[2], truth.on(node));
    }
    if other != node && !is_wipe {
        page.send(Fault::Crash(other), 100);
        check_explanations(page);
        assert_eq!(reported(page), below(&[node, other]));
    }
    page.send(Fault::Heal, if is_wipe { 20_000 } else { 3_000 });
    let outcome = last(page).outcome();
    assert!(
        matches!(outcome, Outcome::Recovery { after, .. } if after == Default::default()),
        "{outcome:?}"
    );
}

fn check_change(page: &mut Page, tokens: &[Token], fault: Option<Fault>, command: Command) {
    let (old, spec) = (Truth::of(page), page.lab.spec());
    if let Some(fault) = fault {
        page.send(fault, 0);
    }
    page.send(command.clone(), 0);
    if !page.state.frame.blockers.is_empty() {
        assert_eq!(last(page).progress(pending(&page.state)), Progress::Blocked);
        check_dots(page, &Truth::of(page), scene::Change::Shown);
        check_explanations(page);
        page.send(Fault::Heal, 0);
    }
    page.send(Command::Settle, 0);
    if page.lab.spec() == spec {
        return;
    }
    let (new, change) = (
        Truth::of(page),
        Change::last_of_layout(page.state.entries()).unwrap(),
    );
    let arrivals = |place: fn(&Truth, Token) -> Vec<NodeId>| {
        let gained = |&token: &Token| {
            let before = place(&old, token);
            place(&new, token)
                .iter()
                .filter(|it| !before.contains(it))
                .count() as u64
        };
        tokens.iter().map(gained).sum::<u64>()
    };
    let (held, received) = (&change.after.held, arrivals(Truth::replicas));
    match change.outcome() {
        Outcome::Balance {
            before,
            after,
            moved,
        } => {
            let [old, new] = [&old, &new].map(|it| {
                if change.after.has_few_keys() {
                    it.largest_share()
                } else {
                    it.fullest()
                }
            });
            assert!((before - old).abs() + (after - new).abs() < 1e-9);
            assert_eq!(moved, received);
        }
        Outcome::Copies(made) => assert_eq!(made, new.total() as i64 - old.total() as i64),
        Outcome::Moved { copies, .. } => {
            let grown = new
                .disks
                .iter()
                .map(|(&node, keys)| keys.saturating_sub(old.on(node)));
            assert_eq!((copies, copies), (grown.sum(), received));
            check_dots(page, &new, scene::Change::Shown);
        }
        other => panic!("{other:?}"),
    }
    assert_eq!(held.modulo.received(), arrivals(Truth::by_modulo));
    assert_eq!(
        change.after.ring.moved(),
        arrivals(|truth, it| truth.replicas(it)[..1].to_vec())
    );
    if matches!(command, Command::Add(_)) {
        assert!(held.ideal.abs_diff(new.total() / new.disks.len() as u64) <= 1);
    }
    if tokens.len() as u64 <= NAMED_KEYS_MAX {
        assert_eq!(held.named.len() as u64, received);
    }
    for node in nodes(&page.state, &Tags::default(), false) {
        assert_eq!(node.keys.count, new.on(node.id));
        assert_eq!(
            change.keys_of(node.id).gained,
            new.on(node.id) as i64 - old.on(node.id) as i64
        );
    }
    check_dots(page, &new, scene::Change::Hidden);
    for (node, share) in change.after.members.iter().zip(&change.after.ring_shares) {
        assert!((share - new.share_of(node.id)).abs() < 1e-9);
    }

    let layouts = [&old, &new].map(|it| (&it.ring, it.replication));
    let live = HistoryEntry::observed_with_copies(
        Some(change.before),
        Cause::Start,
        layouts,
        tokens,
        tokens.len() as u64,
        &[],
    );
    assert_eq!((&live.held.ring, live.held.ideal), (&held.ring, held.ideal));
    check_explanations(page);
}

/// Checks that each copy on a disk is one dot, unless the dots are a sample.
fn check_dots(page: &Page, truth: &Truth, change: scene::Change) {
    let dots = Dots::new(
        page.state.sample.get().unwrap(),
        &page.state.frame.key_states,
        change,
    );
    if dots.total_keys == Some(dots.all.len() as u64) {
        for (&node, &copies) in &truth.disks {
            assert_eq!(
                dots.count(|it| it.node() == Some(node) && !it.is_missing),
                copies
            );
        }
    }
}

/// Returns the picture that the page draws.
fn scene_of(state: &EngineState) -> Scene {
    let (sample, states) = (state.sample.get().unwrap(), &state.frame.key_states);
    let dots = Dots::of_cluster(
        sample,
        states,
        scene::Change::Shown,
        shows_old_owners(state),
    );
    Scene {
        nodes: Rc::new(nodes(state, &Tags::default(), false)),
        dots: Rc::new(dots),
        ..Scene::default()
    }
}

/// Checks that Details counts what the picture does, and what the page says about some keys against
/// their copies on the disks. No transfer may be under way.
fn check_explanations(page: &mut Page) {
    let (scene, state) = (scene_of(&page.state), page.state.clone());
    let table = as_it_stands(state.nodes.get().unwrap(), &state);
    for row in &table.rows {
        let drawn = |it: &Replica| it.node() == Some(row.id) && !it.is_missing;
        if scene.has_replicas() {
            assert_eq!(scene.node(row.id).unwrap().keys.count, row.held.keys);
        }
        if scene.dots.total_keys == Some(scene.dots.all.len() as u64) {
            assert_eq!(scene.dots.count(drawn), row.held.keys, "{}", row.name);
        }
    }
    for (index, dot) in scene.dots.all.iter().enumerate().take(6) {
        let mut watch = Watch::default();
        (watch.key, watch.sample) = (Some(dot.key.clone()), true);
        page.lab
            .control(Command::Inspect(Inspect::Token(dot.token)));
        let frame = page.lab.frame(&watch);
        let (key, inspected) = frame.inspected.unwrap();
        assert_eq!(
            (&key.key, inspected),
            (&dot.key, state.frame.key_states[index])
        );

        let text = key_state::describe(&scene, &scene.dots, index);
        let mut copies = frame.key.unwrap().replicas;
        copies.retain(|it| !it.is_hint && !it.is_moving);
        let serving = copies.len();
        copies.retain(|it| !it.versions.is_empty());
        let up = copies
            .iter()
            .filter(|it| it.condition == Condition::Well)
            .count();
        let (_, r, _) = table.effective;
        if state.transfer.is_none() {
            assert_eq!(text.starts_with("is unreadable"), up < r as usize, "{text}");
        }
        assert!(up == serving || text.contains(": it is on"), "{text}");
        for node in scene.nodes.iter().filter(|_| copies.len() <= 3) {
            let is_named = text.split([' ', ',']).any(|word| word == node.name);
            let holds = |it: &ReplicaVersions| scene.node(it.node).unwrap().name == node.name;
            assert_eq!(is_named, copies.iter().any(holds), "{}: {text}", node.name);
        }
    }
}

/// Removes or replaces a node that is down, and compares the senders with the engine's plan.
fn check_dead(page: &mut Page, fault: Fault, node: NodeId, command: Command) {
    page.send(fault, 0);
    page.send(command, 0);
    check_explanations(page);
    page.send(Command::Settle, 0);
    let (scene, change) = (scene_of(&page.state), last(page));
    assert_eq!(change.after.held.dead, [node]);
    let planned = &page.state.change.get().unwrap().links;
    let sends = |from, to, keys| {
        planned
            .iter()
            .any(|it| (it.0, it.1) == (from, to) && it.2.keys >= keys)
    };
    for &(from, to, keys) in &change.after.held.supplied {
        assert!(sends(from, to, keys), "{from:?} to {to:?}");
    }
    let replicas = &scene.dots.replicas;
    for (index, replica) in replicas.iter().enumerate().filter(|it| it.1.moves()) {
        let source = scene.dots.source(index, &|_| true).unwrap();
        assert!(sends(
            replicas[source].from.unwrap(),
            replica.to.unwrap(),
            1
        ));
    }
}

fn run(keys: u32, copies: u32, actions: u32) {
    println!("{keys} keys and {copies} copies, which are also the seed");
    let (page, mut random) = (&mut open(keys), random((keys * 5 + copies).into()));
    let mut tokens = Vec::from_iter((0..keys).map(|row| page.lab.engine().keyspace().token(row)));
    check_change(page, &tokens, None, keep_copies(copies));
    for _ in 0..actions {
        let nodes = page.lab.spec().nodes.clone();
        let [node, other] = [(); 2].map(|()| nodes[random(nodes.len())].id);
        let faults = [
            Fault::Wipe(node),
            Fault::Crash(node),
            Fault::Partition(vec![node]),
        ];
        let has_copies = page.state.nodes.get().unwrap().effective.0 > 1;
        let command = match random(11) {
            kind @ 9.. if has_copies && nodes.len() > 2 => {
                let command = [Command::Remove, Command::Replace][kind - 9](vec![node]);
                println!("{command:?} while it is down");
                check_dead(page, faults[random(2)].clone(), node, command);
                continue;
            }
            kind @ 0..3 => {
                check_faults(page, &mut tokens, node, faults[kind].clone(), other);
                continue;
            }
            3 => Command::VirtualNodes(1 << random(5)),
            4 => keep_copies(1 + random(5) as u32),
            5 | 6 if nodes.len() > 2 => Command::Remove(vec![node]),
            _ => add(),
        };
        let can_wipe =
            has_copies && !matches!(command, Command::Remove(_) | Command::VirtualNodes(_));
        let fault = faults[usize::from(!can_wipe || random(2) == 0)].clone();
        let fault = (random(3) == 0).then_some(fault);
        println!("{command:?}, after {fault:?}");
        check_change(page, &tokens, fault, command);
        page.send(Fault::Heal, 2_000);
        page.send(Command::Settle, 0);
        requests::check(page, &mut random);
    }
}

#[test]
fn figures_agree_with_the_disks() {
    run(12, 3, 20);
}

#[test]
#[ignore = "slow: takes 300 actions on up to 5,000 keys"]
fn figures_agree_with_the_disks_at_every_size() {
    for keys in [0, 1, 24, 300, 5_000] {
        for copies in 1..=5 {
            run(keys, copies, 12);
        }
    }
}
