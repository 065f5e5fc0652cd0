//! The runs with which the steps of chapter 1 start, and its challenge.

use ringlab_sim::internal::engine::protocol::{Command, KeySource, NewNode, User};

use super::lisbon;
use crate::curriculum::attempt::{Attempt, Brief};
use crate::curriculum::judge::{Task, clockwise, failed, open, solved};
use crate::setup::{BY_HAND, ONE_COPY, Setup, first_visit, node_name, put};

pub(super) const STARTS: [fn() -> Setup; 3] = [
    with_words,
    || with_words().then(lisbon()),
    || {
        let node = NewNode {
            name: "node5".parse().ok(),
            ..NewNode::default()
        };
        first_visit()
            .then(lisbon())
            .then(Command::Add(vec![node]))
            .wait(1_000)
    },
];

fn with_words() -> Setup {
    let mut setup = first_visit();
    setup.0.spec.keys = KeySource::words();
    setup
}

pub(super) fn challenge(attempt: &Attempt) -> Task {
    const REMOVALS: u32 = 3;
    let key = attempt.key();
    let setup = Setup::new(6, 1, &[&[BY_HAND], ONE_COPY].concat()).with_keys(600, 0);
    let target = clockwise(&setup.0.spec, key, REMOVALS + 1)[REMOVALS as usize];
    let brief = Brief::new(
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
        move |run| {
            let primary = clockwise(run.spec, key, 1)[0];
            if run.spec.nodes.iter().all(|node| node.id != target) {
                failed(format!("{} has been removed.", node_name(target)))
            } else if !run.is_settled {
                open("The cluster has yet to settle.")
            } else if primary == target {
                solved(format!("The primary of “{key}” is {}.", node_name(target)))
            } else {
                // Naming the primary would give away the node to remove.
                open(format!(
                    "The primary of “{key}” is not {} yet.",
                    node_name(target)
                ))
            }
        },
    )
}
