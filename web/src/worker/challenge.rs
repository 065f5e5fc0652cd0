//! Judges a run as an attempt at a challenge.
//!
//! A verdict depends only on the run: its start, its actions and what the engine made of them. A link
//! therefore cannot claim one.

mod budget;
mod membership;
mod released;
mod replication;
#[cfg(test)]
mod tests;

use std::rc::Rc;

use ringlab::ring::hash::token;
use ringlab::ring::{NodeId, Replication, Ring};
use ringlab_sim::engine::protocol::ClusterSpec;
use ringlab_sim::lab::Lab;
use ringlab_sim::lab::protocol::{Link, RunSummary, TimedAction, USER_REQUESTS_MAX};
use web_sys::File;

use super::service::Service;
use super::start::Setup;
use super::state::WorkerState;
use crate::wire::challenge::{Attempt, Brief, ChallengeChannel, Status, Verdict};
use crate::wire::course::Chapter;

#[derive(Default)]
pub(super) struct Challenges;

impl Service for Challenges {
    type Channel = ChallengeChannel;

    fn handle(
        self: Rc<Self>,
        worker: &Rc<WorkerState>,
        (run, attempt): (u32, Attempt),
        _: Option<File>,
    ) {
        if let Some(verdict) = worker.with_lab(|lab| judge(&attempt, lab)) {
            Self::reply(&(run, verdict));
        }
    }
}

/// One student's variant of a challenge. Changing one voids the solutions that users hold.
struct Task {
    start: Link,
    brief: Brief,
    standing: Box<dyn Fn(&Facts<'_>) -> Standing>,
}

/// The state of a run, as a challenge judges it.
struct Facts<'a> {
    summary: RunSummary,
    spec: &'a ClusterSpec,
    start: &'a ClusterSpec,
    /// The student's own actions, without those that set the challenge up.
    actions: &'a [TimedAction],
    is_settled: bool,
}

/// A status, and the reason for it.
type Standing = (Status, String);

impl Task {
    fn of(attempt: &Attempt) -> Self {
        let chapter = attempt.chapter;
        if attempt.is_released {
            return Self {
                start: released::start(chapter),
                brief: released::brief(chapter),
                standing: Box::new(move |facts| released::standing(chapter, facts)),
            };
        }
        let mut task = match chapter {
            Chapter::Ring => membership::next_node(attempt),
            Chapter::VirtualNodes => membership::balance(attempt),
            Chapter::Quorums => replication::stale_read(attempt),
            Chapter::LostWrites => replication::lost_write(attempt),
            Chapter::Siblings => replication::siblings(attempt),
            Chapter::Repair => replication::hint(attempt),
            Chapter::Zones => membership::zone(attempt),
            Chapter::Replacement => membership::replacement(attempt),
        };
        task.start.spec.seed = attempt.seed();
        task
    }

    fn new(
        setup: Setup,
        brief: Brief,
        standing: impl Fn(&Facts<'_>) -> Standing + 'static,
    ) -> Self {
        Self {
            start: setup.0,
            brief,
            standing: Box::new(standing),
        }
    }

    fn verdict(&self, attempt: &Attempt, used: u32, (status, reason): Standing) -> Verdict {
        Verdict {
            attempt: attempt.clone(),
            brief: self.brief.clone(),
            status,
            used,
            reason,
        }
    }

    /// Returns the part of the budget that `run` has spent, or the verdict if it broke the rules.
    fn check(&self, attempt: &Attempt, run: &Link) -> Result<u32, Box<Verdict>> {
        let fail = |used, reason| Err(Box::new(self.verdict(attempt, used, failed(reason))));
        let (prepared, own) = run
            .actions
            .split_at(self.start.actions.len().min(run.actions.len()));
        let mut start = run.clone();
        (start.view, start.paused) = Default::default();
        (start.actions, start.at) = (prepared.to_vec(), self.start.at);
        if start != self.start || own.iter().any(|action| action.at < self.start.at) {
            return fail(
                0,
                "This run did not begin with the cluster that is set for this name.",
            );
        }
        match budget::spent(attempt, prepared, own) {
            None => fail(0, "The run has an action that the rules do not allow."),
            Some(used) if used > self.brief.budget => {
                fail(used, "The run is over its budget of actions.")
            }
            Some(used) => Ok(used),
        }
    }
}

/// Returns the run with which an attempt starts.
pub(super) fn start(attempt: &Attempt) -> Link {
    Task::of(attempt).start
}

/// Returns the verdict on a run that fails whatever a replay would show.
pub(super) fn disqualify(attempt: &Attempt, run: &Link) -> Option<Verdict> {
    Task::of(attempt)
        .check(attempt, run)
        .err()
        .map(|verdict| *verdict)
}

pub(super) fn judge(attempt: &Attempt, lab: &Lab) -> Verdict {
    let (task, run) = (Task::of(attempt), lab.link());
    let used = match task.check(attempt, &run) {
        Ok(used) => used,
        Err(verdict) => return *verdict,
    };
    let facts = Facts {
        summary: lab.summary(),
        spec: &lab.spec(),
        start: &task.start.spec,
        actions: &run.actions[task.start.actions.len()..],
        is_settled: lab.engine().is_settled(),
    };
    let requests = facts.summary.requests.last().map_or(0, |last| last.id);
    let standing = if attempt.is_released {
        (task.standing)(&facts)
    } else if facts.summary.actions as usize != run.actions.len() {
        failed("The run has an action that the cluster refused.")
    } else if requests > USER_REQUESTS_MAX as u64 {
        failed(format!(
            "The run has more than {USER_REQUESTS_MAX} requests."
        ))
    } else {
        (task.standing)(&facts)
    };
    task.verdict(attempt, used, standing)
}

fn brief(goal: String, rules: &str, hint: &str, budget: u32) -> Brief {
    Brief {
        goal,
        rules: rules.to_owned(),
        hint: hint.to_owned(),
        budget,
    }
}

/// Returns the first `n` nodes clockwise from `key`.
fn clockwise(spec: &ClusterSpec, key: &str, n: u32) -> Vec<NodeId> {
    let ring = Ring::with_nodes(spec.settings.virtual_nodes, spec.nodes.iter().cloned());
    let replication = Replication {
        n,
        ..spec.settings.replication()
    };
    let ring = ring.expect("a cluster's nodes form a ring");
    ring.preference_list(token(key.as_bytes()), replication)
        .to_vec()
}

fn open(reason: impl Into<String>) -> Standing {
    (Status::Open, reason.into())
}

fn solved(reason: impl Into<String>) -> Standing {
    (Status::Solved, reason.into())
}

fn failed(reason: impl Into<String>) -> Standing {
    (Status::Failed, reason.into())
}

const fn solved_if(is_solved: bool) -> Status {
    if is_solved {
        Status::Solved
    } else {
        Status::Open
    }
}
