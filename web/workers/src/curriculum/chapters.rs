//! The run with which each step starts, each chapter's challenge, and what several chapters share.

mod ring;
mod virtual_nodes;
mod quorums;
pub mod lost_writes;
pub mod siblings;
pub mod repair;
mod zones;
mod replacement;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::{Answer, Command, Fault, Setting, User};
use ringlab_sim::internal::lab::protocol::UserRequest;

use super::address::{Chapter, Place};
use super::attempt::Attempt;
use super::judge::{Task, clockwise};
use crate::setup::{Setup, put};

pub const CITY: &str = "city";

/// The background writes that must succeed after the last action.
const WRITES_MIN: u64 = 100;

/// Long enough for gossip to detect a crash.
const DETECTION_MS: u64 = 15_000;

/// Returns the run with which a step starts, or `None` if the chapter has no such step.
pub fn start(place: Place) -> Option<Setup> {
    let starts: &[fn() -> Setup] = match place.chapter {
        Chapter::Ring => &ring::STARTS,
        Chapter::VirtualNodes => &virtual_nodes::STARTS,
        Chapter::Quorums => &quorums::STARTS,
        Chapter::LostWrites => &lost_writes::STARTS,
        Chapter::Siblings => &siblings::STARTS,
        Chapter::Repair => &repair::STARTS,
        Chapter::Zones => &zones::STARTS,
        Chapter::Replacement => &replacement::STARTS,
    };
    starts.get(place.step).map(|start| start())
}

pub(super) fn challenge(attempt: &Attempt) -> Task {
    match attempt.chapter {
        Chapter::Ring => ring::challenge(attempt),
        Chapter::VirtualNodes => virtual_nodes::challenge(attempt),
        Chapter::Quorums => quorums::challenge(attempt),
        Chapter::LostWrites => lost_writes::challenge(attempt),
        Chapter::Siblings => siblings::challenge(attempt),
        Chapter::Repair => repair::challenge(attempt),
        Chapter::Zones => zones::challenge(attempt),
        Chapter::Replacement => replacement::challenge(attempt),
    }
}

pub fn lisbon() -> Command {
    put(User::Ada, CITY, "Lisbon")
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

/// Returns the key's replicas with the variant's node last. That is never the primary, which a put
/// cannot do without until its failure is known.
fn replicas(attempt: &Attempt, setup: &Setup) -> [NodeId; 3] {
    let all = clockwise(&setup.0.spec, attempt.key(), 3);
    let rank = attempt.pick(1, &[1, 2]);
    [all[0], all[3 - rank], all[rank]]
}

fn values(request: &UserRequest) -> &[Vec<u8>] {
    match &request.answer {
        Some(Answer::Values(values)) => values,
        _ => &[],
    }
}

const fn is_stored(request: &UserRequest) -> bool {
    matches!(request.answer, Some(Answer::Stored { .. }))
}
