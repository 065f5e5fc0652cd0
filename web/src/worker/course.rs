//! The run with which each step of the course starts. The steps themselves are in `views/course`.

#[cfg(test)]
mod tests;

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Command, Fault, NewNode, Request, Setting, User};
use ringlab_sim::lab::protocol::{Action, Fate, Skew, Workload};

use super::start::{BY_HAND, ONE_COPY, Setup, first_visit, put};
use crate::wire::course::{Chapter, Place};

/// Long enough for gossip to detect a crash.
pub(super) const DETECTION_MS: u64 = 15_000;

/// Returns `None` if the chapter has no such step.
pub(super) fn start(Place { chapter, step }: Place) -> Option<Setup> {
    let lisbon = || put(User::Ada, "city", "Lisbon");
    Some(match (chapter, step) {
        (Chapter::Ring | Chapter::VirtualNodes, 0) => first_visit(),
        (Chapter::Ring, 1) => first_visit().then(lisbon()),
        (Chapter::Ring, 2) => {
            let node = NewNode {
                name: "node5".parse().ok(),
                ..NewNode::default()
            };
            first_visit()
                .then(lisbon())
                .then(Command::Add(vec![node]))
                .wait(1_000)
        }
        (Chapter::VirtualNodes, 1) => first_visit()
            .then(Command::VirtualNodes(64))
            .then(Workload::new(200, 0, Skew::HotKey(50))),

        (Chapter::Quorums, 0) => porto(3, &[&[BY_HAND], ONE_COPY].concat()),
        (Chapter::Quorums, 1) | (Chapter::LostWrites, 0) => porto(3, &[BY_HAND]),
        (Chapter::Quorums, 2) => missed_by(2, porto(3, &[BY_HAND])).then(Fault::Crash(NodeId(1))),
        (Chapter::Quorums, 3) => missed_by(2, porto(3, &[BY_HAND, (Setting::R, 1)])),

        (Chapter::LostWrites, 1) => {
            let (key, value) = ("city".into(), "Lisbon".into());
            porto(3, &[BY_HAND])
                .then(Action::Hold(User::Ada, Request::Put { key, value }))
                .then(Action::Decide(1, Fate::Deliver))
                .then(Action::Decide(2, Fate::Drop))
                .then(Action::Release)
                .wait(1_000)
        }
        (Chapter::LostWrites, 2) => missed_by(2, porto(3, &[BY_HAND])),

        (Chapter::Siblings, 0) => shared_cart(),
        (Chapter::Siblings, 1 | 2) => shared_cart()
            .then(put(User::Ada, "cart", "bread, milk"))
            .then(put(User::Ben, "cart", "bread, tea")),

        (Chapter::Repair, 0..=2) => {
            let mut setup = porto(4, &[(Setting::Strictness, 1)]);
            if step > 0 {
                setup = setup.then(Fault::Crash(NodeId(3))).wait(DETECTION_MS);
            }
            if step > 1 {
                setup.then(lisbon()).wait(1_000)
            } else {
                setup
            }
        }
        (Chapter::Repair, 3) => {
            let settings = [BY_HAND, (Setting::AntiEntropyInterval, 2_000)];
            missed_by(3, porto(4, &settings))
        }

        (Chapter::Zones, 0 | 1) => {
            Setup::new(6, 4, &[(Setting::Spread, step as u64)]).with_keys(600, 50)
        }

        (Chapter::Replacement, 0) => busy(4),
        (Chapter::Replacement, 1 | 2) => busy(4).then(Fault::Wipe(NodeId(2))).wait(DETECTION_MS),
        _ => return None,
    })
}

/// Returns a cluster whose only key is `city`. It comes to node4, node1, node3 and node2 in turn.
fn porto(nodes: u32, settings: &[(Setting, u64)]) -> Setup {
    Setup::new(nodes, 1, settings).then(put(User::Ada, "city", "Porto"))
}

/// Overwrites `city` while a node is cut off.
fn missed_by(node: u32, setup: Setup) -> Setup {
    setup
        .then(Fault::Partition(vec![NodeId(node)]))
        .then(put(User::Ada, "city", "Lisbon"))
        .then(Fault::Partition(Vec::new()))
}

fn shared_cart() -> Setup {
    Setup::new(3, 1, &[BY_HAND])
        .then(put(User::Ada, "cart", "bread"))
        .then(Command::Request(
            User::Ben,
            Request::Get { key: "cart".into() },
        ))
}

/// Returns a cluster whose network is slow enough for requests to overlap each stage of a change.
pub(super) fn busy(nodes: u32) -> Setup {
    Setup::new(nodes, 4, &[])
        .with_keys(600, 100)
        .then(Action::Delay(40))
}
