//! Runs the lessons, each on a small cluster of its own.
//!
//! A lesson is a function that returns at the first question the user has not answered. Runs are
//! short and deterministic, so each request replays its lesson and the service keeps no state.

mod experiments;
mod gossip;
mod placement;
mod repair;
mod replication;
mod sandbox;
mod script;
#[cfg(test)]
mod tests;

use std::rc::Rc;

use web_sys::File;

pub(super) use self::experiments::Experiments;
use self::script::Script;
use super::service::Service;
use super::state::WorkerState;
use crate::wire::learn::{Attempt, LearnChannel, Lesson, Step};

#[derive(Default)]
pub(super) struct Lessons;

impl Service for Lessons {
    type Channel = LearnChannel;

    fn handle(self: Rc<Self>, _: &Rc<WorkerState>, attempt: Attempt, _: Option<File>) {
        Self::reply(&replay(attempt));
    }
}

fn replay(attempt: Attempt) -> Step {
    let lesson = match attempt.lesson {
        Lesson::Ring => placement::modulo_and_ring,
        Lesson::VirtualNodes => placement::virtual_nodes,
        Lesson::Quorums => replication::quorums,
        Lesson::Siblings => replication::siblings,
        Lesson::Hints => repair::hinted_handoff,
        Lesson::Gossip => gossip::failure_detection,
        Lesson::Merkle => repair::merkle_repair,
        Lesson::HotKey => placement::hot_key,
    };
    Script::run(attempt, lesson)
}
