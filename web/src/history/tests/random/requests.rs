//! Checks that each step of a request is drawn on a state that agrees with its sentence and with the disks.

use ringlab_sim::internal::engine::protocol::{Answer, Request, User};

use super::*;
use crate::request::story::{HASH_STEP, Stop};
use crate::views::cluster::nodes::current::has_names;

/// The nodes in whose columns each key is drawn, and the count above each column.
type Columns = (BTreeMap<Vec<u8>, Vec<NodeId>>, BTreeMap<NodeId, u64>);

pub(super) fn columns(state: &EngineState) -> Columns {
    let (scene, mut keys) = (scene_of(state), BTreeMap::<_, Vec<_>>::new());
    for replica in scene.dots.replicas.iter().filter(|it| !it.is_missing) {
        let key = &scene.dots.all[replica.dot].key;
        keys.entry(key.clone()).or_default().extend(replica.node());
    }
    let counts = scene.nodes.iter().map(|node| (node.id, node.keys.count));
    (keys, counts.collect())
}

/// Sends a few requests on a paused page, perhaps during a change or a fault, and takes it all back.
pub(super) fn check(page: &mut Page, random: &mut impl FnMut(usize) -> usize) {
    let (actions, nodes) = (page.state.frame.actions, page.lab.spec().nodes.clone());
    let node = nodes[random(nodes.len())].id;
    let preparation = match random(7) {
        0 => vec![],
        1 => vec![Command::Fault(Fault::Crash(node))],
        2 if nodes.len() > 1 => vec![Command::Remove(vec![node])],
        3 => vec![keep_copies(1 + random(3) as u32)],
        4 => vec![add(), add()],
        _ => vec![add()],
    };
    println!("requests after {preparation:?}");
    for command in preparation {
        page.send(command, 0);
    }
    for _ in 0..5 {
        let mut stored = Vec::from_iter(&page.state.sample.get().unwrap().keys);
        // Two thirds of the stored keys that are picked move, if any does.
        if random(3) > 0 && stored.iter().any(|key| !key.former.is_empty()) {
            stored.retain(|key| !key.former.is_empty());
        }
        let key = match stored.get(random(1 + stored.len() * 3 / 2)) {
            Some(stored) => stored.key.clone(),
            None => format!("new{}", random(1_000)).into_bytes(),
        };
        let request = match random(5) {
            0 => Request::Delete { key },
            1 | 2 => Request::Get { key },
            _ => Request::Put {
                key,
                value: "v".into(),
            },
        };
        println!("{request:?}");
        check_request(page, request, [0, 0, 0, 500][random(4)]);
    }
    while page.state.frame.actions > actions {
        page.send(Control::Undo { keep: 0 }, 0);
    }
}

/// `millis` pass after the reply, in which a change can end.
fn check_request(page: &mut Page, request: Request, millis: u64) {
    let (key, before) = (request.key().to_vec(), page.state.clone());
    page.send(Command::Request(User::Ada, request.clone()), 0);
    page.send(Control::RunToReply, 0);
    let answered = page.state.clone();
    page.wait(millis);
    let steps = page.steps();
    let answer = &answered.trace.get().unwrap().answer;
    let mut written = Vec::new();
    for (player, state) in &steps {
        let step = &player.story.steps[player.step];
        let (text, (keys, counts)) = (&step.text, columns(state));
        let holders = keys.get(&key).cloned().unwrap_or_default();
        written.extend(&step.written);

        let is_still = before.transfer.is_none() && state.frame.blockers.is_empty();
        if written.is_empty() && is_still {
            assert_eq!(
                (&keys, &counts),
                (&columns(&before).0, &columns(&before).1),
                "{text}"
            );
        }
        if player.has_replied() && is_still && millis == 0 {
            assert_eq!(counts, columns(&answered).1, "{text}");
        }
        if written.is_empty() && !player.is_at_end() {
            assert_eq!(state.frame.health.keys, before.frame.health.keys, "{text}");
        }
        if !has_names(state) {
            continue;
        }
        for (node, &count) in &counts {
            let names = keys.values().filter(|nodes| nodes.contains(node));
            assert_eq!(names.count() as u64, count, "{node:?}: {text}");
        }
        let Some(round) = player.walked_round() else {
            continue;
        };
        assert!(
            holders.iter().all(|it| round.replicas.contains(it)),
            "{holders:?}: {text}"
        );
        let was_drawn = columns(&before).0.contains_key(&key);
        for node in round
            .replicas
            .iter()
            .filter(|_| state.frame.health.down.is_empty())
        {
            // A node that has moved on to the next stage of a change declines the write.
            let stored = state.frame.stored.iter().find(|copy| copy.node == *node);
            let has_key = match stored {
                Some(copy) if written.contains(node) => copy.has_value(),
                _ => was_drawn,
            };
            assert_eq!(holders.contains(node), has_key, "{node:?}: {text}");
        }
        if player.step == HASH_STEP + 1 {
            let scene = scene_of(state);
            let planned = scene.dots.all.iter().find(|dot| dot.key == key);
            if let Some(planned) = planned {
                let is_old = planned.replicas != round.replicas;
                assert_eq!(text.contains("so the old owner"), is_old, "{text}");
            }
        }
        for hop in &step.hops {
            if let (Stop::Node(node), Request::Get { .. }) = (hop.to, &request) {
                assert!(round.replicas.contains(&node), "{text}");
            }
        }
    }
    // A write can fail while its copies are still on their way. They would arrive before the next
    // request's first round, whose state would then differ from the page's before it.
    if matches!(answer, Some(Answer::QuorumUnreachable { .. })) {
        page.wait(100);
    }
}

#[test]
fn a_get_during_a_paused_join_says_why_it_goes_to_the_old_owner() {
    let page = &mut open_words();
    page.send(add(), 0);
    check_request(
        page,
        Request::Get {
            key: "guava".into(),
        },
        500,
    );
    let story = page.steps().remove(0).0.story;
    assert_eq!(
        story.steps[HASH_STEP + 1].text,
        "It walks clockwise to node4. node5 is still joining, so the old owner serves the key until the transfer is complete."
    );
    let last = &story.steps.last().unwrap().text;
    assert!(
        last.ends_with("Since then, the change has put the key on node5."),
        "{last}"
    );
}

#[test]
fn a_put_leaves_a_full_set_of_keys_their_names() {
    let (page, value) = (&mut open(NAMED_KEYS_MAX as u32), "Lisbon".into());
    check_request(
        page,
        Request::Put {
            key: "city".into(),
            value,
        },
        0,
    );
    assert!(page.steps().iter().all(|(_, state)| has_names(state)));
    assert_eq!(page.state.frame.health.keys, NAMED_KEYS_MAX + 1);
}
