//! Judges a run as an attempt at a challenge.
//!
//! A verdict depends only on the run: its start, its actions and what the engine made of them. A link
//! therefore cannot claim one.

mod budget;
mod released;

use ringlab_core::ring::hash::token;
use ringlab_core::ring::{NodeId, Replication, Ring};
use ringlab_sim::internal::engine::protocol::ClusterSpec;
use ringlab_sim::internal::lab::protocol::{Link, RunSummary, TimedAction, USER_REQUESTS_MAX};

pub(super) use self::budget::Faults;
use super::attempt::{Attempt, Brief, Status, Verdict};
use super::chapters;
use crate::setup::Setup;

/// One student's variant of a challenge. Changing one voids the solutions that users hold.
pub(super) struct Task {
    start: Link,
    brief: Brief,
    standing: Box<dyn Fn(&Run<'_>) -> Standing>,
}

/// The state of a run, as a challenge judges it.
pub(super) struct Run<'a> {
    pub summary: RunSummary,
    pub spec: &'a ClusterSpec,
    pub start: &'a ClusterSpec,
    /// The student's own actions, without those that set the challenge up.
    pub actions: &'a [TimedAction],
    pub is_settled: bool,
}

/// A status, and the reason for it.
pub(super) type Standing = (Status, String);

impl Task {
    fn of(attempt: &Attempt) -> Self {
        let chapter = attempt.chapter;
        if attempt.is_released {
            return Self {
                start: released::start(chapter),
                brief: released::brief(chapter),
                standing: Box::new(move |run| released::standing(chapter, run)),
            };
        }
        let mut task = chapters::challenge(attempt);
        task.start.spec.seed = attempt.seed();
        task
    }

    pub(super) fn new(
        setup: Setup,
        brief: Brief,
        standing: impl Fn(&Run<'_>) -> Standing + 'static,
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
pub fn start(attempt: &Attempt) -> Link {
    Task::of(attempt).start
}

#[cfg(test)]
pub fn goal(attempt: &Attempt) -> String {
    Task::of(attempt).brief.goal
}

/// Returns the verdict on a run that fails whatever a replay would show.
pub(crate) fn disqualify(attempt: &Attempt, run: &Link) -> Option<Verdict> {
    Task::of(attempt)
        .check(attempt, run)
        .err()
        .map(|verdict| *verdict)
}

/// Judges the run that `link` records, by the state that it has led to.
pub fn judge(
    attempt: &Attempt,
    link: &Link,
    summary: RunSummary,
    spec: &ClusterSpec,
    is_settled: bool,
) -> Verdict {
    let task = Task::of(attempt);
    let used = match task.check(attempt, link) {
        Ok(used) => used,
        Err(verdict) => return *verdict,
    };
    let run = Run {
        summary,
        spec,
        start: &task.start.spec,
        actions: &link.actions[task.start.actions.len()..],
        is_settled,
    };
    let requests = run.summary.requests.last().map_or(0, |last| last.id);
    let standing = if attempt.is_released {
        (task.standing)(&run)
    } else if run.summary.actions as usize != link.actions.len() {
        failed("The run has an action that the cluster refused.")
    } else if requests > USER_REQUESTS_MAX as u64 {
        failed(format!(
            "The run has more than {USER_REQUESTS_MAX} requests."
        ))
    } else {
        (task.standing)(&run)
    };
    task.verdict(attempt, used, standing)
}

/// Returns the first `n` nodes clockwise from `key`.
pub fn clockwise(spec: &ClusterSpec, key: &str, n: u32) -> Vec<NodeId> {
    let ring = Ring::with_nodes(spec.settings.virtual_nodes, spec.nodes.iter().cloned());
    let replication = Replication {
        n,
        ..spec.settings.replication()
    };
    let ring = ring.expect("a cluster's nodes form a ring");
    ring.preference_list(token(key.as_bytes()), replication)
        .to_vec()
}

pub(super) fn open(reason: impl Into<String>) -> Standing {
    (Status::Open, reason.into())
}

pub(super) fn solved(reason: impl Into<String>) -> Standing {
    (Status::Solved, reason.into())
}

pub(super) fn failed(reason: impl Into<String>) -> Standing {
    (Status::Failed, reason.into())
}

pub(super) const fn solved_if(is_solved: bool) -> Status {
    if is_solved {
        Status::Solved
    } else {
        Status::Open
    }
}
