//! Checks that the columns, their counts, the result and a request's steps agree with each other and with
//! the disks, while requests fail and changes stop halfway.

use std::collections::BTreeSet;

use ringlab_sim::internal::engine::protocol::{Request, User};

use super::requests::columns;
use super::*;
use crate::history::result::summarize;
use crate::history::wording::Summary;
use crate::views::cluster::history::{context, recounted};
use crate::views::cluster::nodes::current::{has_names, has_switched};

/// The keys that requests are for. The first two are among the twelve words.
const KEYS: [&str; 6] = ["guava", "apple", "city", "river", "lake", "hill"];
/// N, R and W.
const QUORUMS: [[u64; 3]; 6] = [
    [1, 1, 1],
    [2, 1, 2],
    [2, 2, 1],
    [3, 2, 2],
    [3, 1, 3],
    [3, 1, 1],
];

fn open_with([n, r, w]: [u64; 3], is_sloppy: bool) -> Page {
    let mut page = open_words();
    let quorum = vec![(Setting::N, n), (Setting::R, r), (Setting::W, w)];
    page.send(Command::Set(quorum), 1_000);
    let strictness = vec![(Setting::Strictness, is_sloppy.into())];
    page.send(Command::Set(strictness), 1_000);
    page
}

fn put(key: &str) -> Request {
    Request::Put {
        key: key.into(),
        value: "v".into(),
    }
}

/// Sends a request on a paused page, and returns its outcome.
fn request(page: &mut Page, request: Request) -> String {
    page.send(Command::Request(User::Ada, request), 0);
    page.send(Control::RunToReply, 0);
    let (player, _) = page.steps().remove(0);
    player.story.outcome.clone().expect("the request has ended")
}

fn result_of(state: &EngineState) -> Summary {
    let entries = recounted(state);
    summarize(latest(&entries, state).expect("an action"), &context(state))
}

fn holders(page: &Page, key: &str) -> Vec<NodeId> {
    let mut nodes = columns(&page.state)
        .0
        .remove(key.as_bytes())
        .unwrap_or_default();
    nodes.sort();
    nodes
}

fn check_counts(state: &EngineState, context: &str) {
    assert!(has_names(state) && scene_of(state).has_names(), "{context}");
    let (keys, counts) = columns(state);
    for (node, &count) in &counts {
        let names = keys.values().filter(|nodes| nodes.contains(node));
        assert_eq!(names.count() as u64, count, "{node:?}: {context}");
    }
}

/// Checks that each key is drawn on exactly the nodes whose disks hold it.
fn check_disks(page: &mut Page) {
    for key in KEYS {
        let mut watch = Watch::default();
        (watch.key, watch.sample) = (Some(key.into()), true);
        let mut copies = page.lab.frame(&watch).key.unwrap().replicas;
        copies.retain(|copy| !copy.is_hint && copy.has_value());
        let mut on_disks = Vec::from_iter(copies.iter().map(|copy| copy.node));
        on_disks.sort();
        assert_eq!(holders(page, key), on_disks, "{key}");
    }
}

/// Checks that the result of a running change names the keys that the columns move, in the same tense.
fn check_moves(state: &EngineState, context: &str) {
    let Some(change) = Change::last_of_layout(state.entries()).filter(|_| state.transfer.is_some())
    else {
        return;
    };
    let dots = scene_of(state).dots;
    let summary = change.summary(change.progress(pending(state)));
    let moving = Vec::from_iter(dots.replicas.iter().filter(|copy| copy.moves()));
    let name = |copy: &&Replica| String::from_utf8_lossy(&dots.all[copy.dot].key).into_owned();
    let is_pending = moving.iter().any(|copy| copy.is_pending);
    if !moving.is_empty() {
        let is_future = summary.headline.contains(" to ");
        assert_eq!(is_future, is_pending, "{}: {context}", summary.headline);
    }
    if matches!(change.outcome(), Outcome::Moved { .. }) {
        let named = BTreeSet::from_iter(summary.named.iter().flat_map(|it| it.keys.clone()));
        let drawn = BTreeSet::from_iter(moving.iter().map(name));
        if has_switched(state) {
            // A key that has moved can have been deleted since.
            assert!(drawn.is_subset(&named), "{drawn:?} {named:?}: {context}");
        } else {
            assert_eq!(drawn, named, "{context}");
        }
    }
}

fn check_request(page: &mut Page, sent: Request) {
    let before = page.state.clone();
    let is_write = !matches!(sent, Request::Get { .. });
    let outcome = request(page, sent);
    println!("{outcome}");
    for (player, state) in page.steps() {
        let text = &player.story.steps[player.step].text;
        check_counts(&state, text);
        check_moves(&state, text);
        if text.contains("so the old owner") {
            let progress = pending(&state).map(|it| it.progress);
            assert!(
                matches!(progress, Some(Progress::Running | Progress::Blocked)),
                "{text}"
            );
        }
    }
    let result = result_of(&before).sentence;
    let promises_writes = result.contains("serve their reads and writes");
    if is_write && outcome.contains("failed") && promises_writes && before.transfer.is_none() {
        assert!(outcome.contains("gossip had not yet detected"), "{outcome}");
        assert!(result.contains("gossip has yet to detect"), "{result}");
    }
}

fn run(seed: u64, actions: u32) {
    let (quorum, is_sloppy) = (QUORUMS[seed as usize % QUORUMS.len()], seed % 5 == 4);
    println!("seed {seed}: {quorum:?}, sloppy: {is_sloppy}");
    let (page, mut random) = (&mut open_with(quorum, is_sloppy), random(seed));
    page.send(add(), 1_000);
    for _ in 0..actions {
        let nodes = page.lab.spec().nodes.clone();
        let node = nodes[random(nodes.len())].id;
        let key = KEYS[random(KEYS.len())];
        let is_settled = page.state.transfer.is_none();
        let action = random(19);
        println!("action {action}, {node:?}, {key}");
        match action {
            0..4 => check_request(page, put(key)),
            4 => check_request(page, Request::Get { key: key.into() }),
            5 | 6 => check_request(page, Request::Delete { key: key.into() }),
            7 => page.send(Fault::Crash(node), 0),
            8 => page.send(Fault::Partition(vec![node]), 0),
            9 | 10 => page.send(Fault::Heal, 8_000),
            11 if is_settled && nodes.len() < 7 => page.send(add(), 0),
            12 if is_settled && nodes.len() > 3 => page.send(Command::Remove(vec![node]), 0),
            13 if is_settled => page.send(Command::VirtualNodes(1 << random(3)), 0),
            14 if is_settled => page.send(keep_copies(1 + random(3) as u32), 0),
            15 if is_settled && random(3) == 0 => page.send(Fault::Wipe(node), 0),
            _ => {
                for _ in 0..random(40) {
                    page.send(Control::Step, 0);
                    check_moves(&page.state, "after a step");
                }
            }
        }
        check_counts(&page.state, "after the action");
        check_moves(&page.state, "after the action");
        if page.state.transfer.is_none() {
            check_disks(page);
        }
    }
}

#[test]
fn the_picture_agrees_with_the_disks_and_the_words() {
    for seed in 0..6 {
        run(seed, 30);
    }
}

#[test]
#[ignore = "slow: takes 3,600 actions"]
fn the_picture_agrees_with_the_disks_and_the_words_for_many_seeds() {
    for seed in 6..66 {
        run(seed, 60);
    }
}

#[test]
fn a_failed_put_is_drawn_where_it_stays_and_moves_like_any_key() {
    let page = &mut open_with([2, 1, 2], false);
    page.send(Fault::Crash(NODE), 0);
    let outcome = request(page, put("city"));
    assert!(outcome.ends_with("The write stays on node4."), "{outcome}");
    assert_eq!(holders(page, "city"), [NodeId(4)]);
    page.send(Fault::Heal, 8_000);
    page.send(add(), 8_000);
    let named = result_of(&page.state).named;
    assert!(
        named.iter().any(|it| it.keys.contains(&"city".to_owned())),
        "{named:?}"
    );
    check_disks(page);
}

#[test]
fn a_put_that_meets_an_undetected_crash_says_so_until_gossip_detects_it() {
    let page = &mut open_with([3, 2, 2], false);
    request(page, put("city"));
    page.send(Fault::Crash(NodeId(4)), 0);
    assert!(
        result_of(&page.state)
            .sentence
            .contains("gossip has yet to detect")
    );
    let outcome = (0..4)
        .map(|_| request(page, put("city")))
        .find(|it| it.contains("failed"));
    let outcome = outcome.expect("a put tries node4 first");
    assert!(
        outcome.contains("gossip had not yet detected that node4 is down"),
        "{outcome}"
    );
    page.wait(8_000);
    assert!(!result_of(&page.state).sentence.contains("gossip"));
    for _ in 0..4 {
        assert!(request(page, put("city")).contains("succeeded"));
    }
}

#[test]
fn a_key_that_is_put_after_a_change_is_not_drawn_as_moved() {
    let moved = |page: &Page| {
        let keys = page.state.sample.get().unwrap().keys.iter();
        BTreeSet::from_iter(keys.filter(|it| it.from != it.to).map(|it| it.key.clone()))
    };
    // The result names the keys, only the picture does, and neither does.
    for keys in [12, NAMED_KEYS_MAX as u32, 100] {
        let page = &mut open(keys);
        request(page, put("city"));
        page.send(add(), 8_000);
        let before = moved(page);
        let new_keys = (0..).map(|number| format!("new{number}"));
        let truth = Truth::of(page);
        let mut on_new_node = new_keys.filter(|key| {
            let token = ringlab_core::ring::hash::token(key.as_bytes());
            truth.replicas(token) == [NodeId(5)]
        });
        let key = on_new_node.next().unwrap();
        request(page, put(&key));
        assert_eq!(holders(page, &key), [NodeId(5)]);
        assert_eq!(moved(page), before, "with {keys} keys");
    }
}

#[test]
fn an_outage_counts_the_keys_that_are_put_during_it_and_its_end_says_that_they_arrived() {
    let page = &mut open_with([3, 2, 2], false);
    page.send(Command::Set(vec![(Setting::AntiEntropy, 0)]), 100);
    page.send(Fault::Crash(NODE), 8_000);
    let at_first = page.state.frame.health.under_replicated;
    for key in &KEYS[2..] {
        request(page, put(key));
        for (_, state) in page.steps() {
            let short = state.frame.health.under_replicated;
            assert_eq!(
                result_of(&state).headline,
                format!("{short} keys short of copies")
            );
        }
    }
    let short = page.state.frame.health.under_replicated;
    assert!(short > at_first);
    assert_eq!(result_of(&page.state).bars[2].text, "16");

    page.send(Fault::Restart(NODE), 8_000);
    let result = result_of(&page.state);
    assert_eq!(result.headline, format!("{short} keys fully copied again"));
    assert!(result.sentence.contains("needs only those"), "{result:?}");
    let crash = &recounted(&page.state)[page.state.entries().len() - 2];
    assert_eq!(crash.impact[1].under_replicated, short);

    page.send(Command::Set(vec![(Setting::AntiEntropy, 1)]), 60_000);
    let sentence = result_of(&page.state).sentence;
    assert!(sentence.contains("has caught up"), "{sentence}");
}
