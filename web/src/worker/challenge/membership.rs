//! The challenges about where keys belong, and about nodes that come and go.

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Command, Fault, User};
use ringlab_sim::lab::protocol::{Action, Workload};

use super::{Facts, Task, brief, clockwise, failed, open, solved_if};
use crate::ui::numbers::{count, percent};
use crate::ui::text::plural;
use crate::wire::challenge::Attempt;
use crate::worker::course::{DETECTION_MS, busy};
use crate::worker::start::{BY_HAND, ONE_COPY, Setup, node_name, put};

/// The background writes that must succeed after the last action.
const WRITES_MIN: u64 = 100;

pub(super) fn next_node(attempt: &Attempt) -> Task {
    const REMOVALS: u32 = 3;
    let key = attempt.key();
    let setup = Setup::new(6, 1, &[&[BY_HAND], ONE_COPY].concat()).with_keys(600, 0);
    let target = clockwise(&setup.0.spec, key, REMOVALS + 1)[REMOVALS as usize];
    let brief = brief(
        format!(
            "Make {} the primary of “{key}”, by removing no more than {REMOVALS} nodes.",
            node_name(target)
        ),
        "Select a node to remove it, which is an action.",
        "A key belongs to the next node clockwise. Which nodes stand between the key and its goal?",
        REMOVALS,
    );
    Task::new(
        setup.then(put(User::Ada, key, "Lisbon")),
        brief,
        move |facts| {
            let primary = clockwise(facts.spec, key, 1)[0];
            if facts.spec.nodes.iter().all(|node| node.id != target) {
                failed(format!("{} has been removed.", node_name(target)))
            } else if !facts.is_settled {
                open("The cluster has yet to settle.")
            } else {
                (
                    solved_if(primary == target),
                    format!("The primary of “{key}” is {}.", node_name(primary)),
                )
            }
        },
    )
}

pub(super) fn balance(attempt: &Attempt) -> Task {
    const TOLERANCE: f64 = 0.03;
    const PEAK_MAX: f64 = 1.2;
    const POINTS_MAX: u64 = 1_300;
    let big = NodeId(attempt.pick(1, &[2, 3, 4, 5, 1]));
    let wanted: u32 = attempt.pick(2, &[50, 43, 56, 33]);
    let brief = brief(
        format!(
            "{} is a bigger machine. Give it {}% to {}% of the keys. No node may hold {PEAK_MAX}× its fair share, and the ring may have {} points.",
            node_name(big),
            wanted - 3,
            wanted + 3,
            count(POINTS_MAX),
        ),
        "Select a node to change its weight, which is an action. The slider is free.",
        "A node’s points are its weight times the slider. With enough of them, its share of the keys nears its share of the points.",
        2,
    );
    Task::new(
        Setup::new(5, 1, ONE_COPY).with_keys(5_000, 0),
        brief,
        move |facts| {
            let Facts { summary, spec, .. } = facts;
            let share = summary
                .shares
                .iter()
                .find(|it| it.0 == big)
                .map_or(0.0, |it| it.1);
            let weights = spec
                .nodes
                .iter()
                .map(|node| u64::from(node.weight.thousandths()));
            let points = weights.sum::<u64>() * u64::from(spec.settings.virtual_nodes) / 1_000;
            let is_met =
                (share - f64::from(wanted) / 100.0).abs() <= TOLERANCE && summary.peak < PEAK_MAX;
            (
                solved_if(is_met && points <= POINTS_MAX && facts.is_settled),
                format!(
                    "{} gets {} of the keys. The peak is {:.2}× a fair share, with {} points.",
                    node_name(big),
                    percent(share),
                    summary.peak,
                    count(points),
                ),
            )
        },
    )
}

pub(super) fn zone(attempt: &Attempt) -> Task {
    let mut setup = Setup::new(6, 16, &[]).with_keys(600, 50);
    let zones = attempt.pick(1, &["aaabbb", "ababab", "abbaab", "baabba", "bbabaa"]);
    for (node, zone) in setup.0.spec.nodes.iter_mut().zip(zones.chars()) {
        node.zone = zone.to_string().parse().expect("a letter names a zone");
    }
    let doomed = attempt.pick(2, &["a", "b"]);
    let brief = brief(
        format!(
            "Zone {doomed} is about to lose power. Prepare, then crash all its nodes, at least two. Every key must keep its quorums through {WRITES_MIN} more writes."
        ),
        "Select a node to crash it or change its zone. Each is an action, and so is the switch.",
        "A key can spare one of its three copies. Two zones cannot keep three copies apart.",
        5,
    );
    Task::new(setup, brief, move |Facts { summary, spec, .. }| {
        let members = spec
            .nodes
            .iter()
            .filter(|node| node.zone.as_str() == doomed);
        let is_down = |id| summary.health.down.iter().any(|&(node, _)| node == id);
        let running = members.clone().filter(|node| !is_down(node.id)).count() as u64;
        if members.count() < 2 {
            open(format!("Zone {doomed} has fewer than two nodes."))
        } else if running > 0 {
            open(format!(
                "Zone {doomed} still has {}.",
                plural(running, "running node", "running nodes")
            ))
        } else if summary.health.unavailable > 0 {
            let keys = plural(summary.health.unavailable, "key has", "keys have");
            open(format!("Zone {doomed} is down, and {keys} no quorum."))
        } else {
            let writes = summary.recent_writes.min(WRITES_MIN);
            (
                solved_if(writes == WRITES_MIN),
                format!("Zone {doomed} is down, and {writes} of the {WRITES_MIN} writes are done."),
            )
        }
    })
}

pub(super) fn replacement(attempt: &Attempt) -> Task {
    const NODES: u32 = 3;
    let dead = NodeId(attempt.pick(1, &[2, 3, 1]));
    // The traffic starts once the failure is known, so that only the student can make it fail.
    let mut setup = busy(NODES);
    let traffic = std::mem::replace(&mut setup.0.workload, Workload::OFF);
    let setup = setup
        .then(Fault::Wipe(dead))
        .wait(DETECTION_MS)
        .then(traffic)
        .wait(1_000);
    let brief = brief(
        format!(
            "The disk of {} is dead, and the other two are old. End with three new nodes and {WRITES_MIN} more writes, without ever having fewer than three or failing a request.",
            node_name(dead)
        ),
        "Each node added, removed, replaced, crashed or restarted is an action.",
        "Every change waits for a dead node, until it is replaced. A running node should hand over its keys instead.",
        5,
    );
    Task::new(setup, brief, |facts| {
        let Facts { summary, spec, .. } = facts;
        let mut nodes = i64::from(NODES);
        let has_shrunk = facts.actions.iter().any(|timed| {
            nodes += match &timed.action {
                Action::Command(Command::Add(new)) => new.len() as i64,
                Action::Command(Command::Remove(old)) => -(old.len() as i64),
                _ => 0,
            };
            nodes < NODES.into()
        });
        let originals = spec.nodes.iter().filter(|node| node.id.0 <= NODES).count() as u64;
        if has_shrunk {
            failed("The cluster went below three nodes.")
        } else if summary.failed_requests > 0 {
            failed(format!(
                "{} failed.",
                plural(summary.failed_requests, "request has", "requests have")
            ))
        } else if summary.health.lost_keys + summary.health.lost_writes > 0 {
            failed("Data was lost.")
        } else if originals > 0 {
            open(format!(
                "{} left. No request has failed.",
                plural(originals, "old node is", "old nodes are")
            ))
        } else if !facts.is_settled || !summary.health.down.is_empty() {
            open("No request has failed, but the cluster has yet to settle.")
        } else {
            let writes = summary.recent_writes.min(WRITES_MIN);
            (
                solved_if(writes == WRITES_MIN),
                format!("Every node is new, and {writes} of the {WRITES_MIN} writes are done."),
            )
        }
    })
}
