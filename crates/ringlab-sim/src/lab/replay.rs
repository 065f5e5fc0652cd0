//! Takes the actions of a run again, on other keys.
//!
//! A transfer takes longer with more keys, so the original times are not enough: a crash that followed
//! a join could interrupt it. Each action therefore also waits for the work that had ended before it.

use std::collections::VecDeque;
use std::time::Duration;

use ringlab_core::time::Instant;

use super::goal::{SETTLE_TIMEOUT, is_settled_or_blocked};
use super::protocol::{Action, Link, TIME_MAX, TimedAction};
use super::run::{Backlog, Rejection, Run, describe};
use super::timeline::Timeline;
use crate::engine::protocol::{Command, KeySource};

/// The longest pause that is replayed. It is enough to detect a failure and for a few rounds of repair.
const PAUSE_MAX: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(super) struct Replay {
    /// What is still to do. The last step has no action.
    steps: VecDeque<Step>,
    /// When the previous step was taken.
    since: Instant,
}

#[derive(Clone, Debug)]
struct Step {
    /// The time since the previous step.
    pause: Duration,
    /// The work in progress when the step was first taken, or `None` to keep its time exactly.
    backlog: Option<Backlog>,
    action: Option<TimedAction>,
}

impl Replay {
    /// Plans to take the actions of `link` at their own times.
    pub(super) fn exact(link: &Link) -> Self {
        Self::new(link, &[])
    }

    /// Plans to take the actions that `timeline` has taken, and then the rest of an `unfinished` replay.
    pub(super) fn paced(timeline: &Timeline, unfinished: Option<&Self>) -> Self {
        let (link, run) = (timeline.link(), &timeline.run);
        // An application's calls depend on the clock, for example through the lifetimes of its keys.
        if (link.actions.iter()).any(|timed| matches!(timed.action, Action::Call(_))) {
            let mut link = link;
            if let Some(replay) = unfinished {
                replay.extend(&mut link);
            }
            return Self::exact(&link);
        }
        let mut replay = Self::new(&link, &[&run.backlogs[..], &[run.backlog()]].concat());
        if let Some(unfinished) = unfinished {
            replay.steps.pop_back();
            replay.steps.extend(unfinished.steps.iter().cloned());
        }
        replay
    }

    fn new(link: &Link, backlogs: &[Backlog]) -> Self {
        let actions = link.actions.iter().map(|it| (it.at, Some(it.clone())));
        let mut previous = Instant::ZERO;
        let steps = actions.chain([(link.at, None)]).enumerate();
        let steps = steps.map(|(index, (at, action))| {
            let pause = at.since(std::mem::replace(&mut previous, at));
            let backlog = backlogs.get(index).copied();
            Step {
                pause: backlog.map_or(pause, |_| pause.min(PAUSE_MAX)),
                backlog,
                action,
            }
        });
        Self {
            steps: steps.collect(),
            since: Instant::ZERO,
        }
    }

    /// Makes each cluster that an action opens name `keys`.
    pub(super) fn set_keys(&mut self, keys: &KeySource) {
        for timed in self.steps.iter_mut().filter_map(|it| it.action.as_mut()) {
            timed.set_keys(keys);
        }
    }

    /// Takes the steps that `has_time` allows, and returns whether the replay is over. A sentence is added
    /// to `notices` for each action that is refused.
    pub(super) fn pursue(
        &mut self,
        timeline: &mut Timeline,
        notices: &mut Vec<String>,
        has_time: &mut dyn FnMut() -> bool,
    ) -> bool {
        while let Some(mut step) = self.steps.pop_front() {
            if !step.reach(self.since, timeline, has_time) {
                self.steps.push_front(step);
                return false;
            }
            self.since = timeline.now();
            if let Some(timed) = &mut step.action {
                timed.reserves_key |=
                    step.backlog.is_some() && timeline.reserves_key(&timed.action);
                let (label, _) = describe(&timed.action, &timeline.run.engine);
                if let Err(rejection) = timeline.repeat(timed.clone()) {
                    notices.push(not_replayed(timeline.taken().len(), &label, &rejection));
                }
                if !has_time() {
                    return false;
                }
            }
        }
        true
    }

    /// Appends the remaining actions to a `link` that ends now, at the times that they are due.
    pub(super) fn extend(&self, link: &mut Link) {
        let mut at = self.since;
        for step in &self.steps {
            at = (at + step.pause).clamp(link.at, TIME_MAX);
            link.at = at;
            let action = step.action.clone();
            link.actions
                .extend(action.map(|timed| TimedAction { at, ..timed }));
        }
    }

    /// Estimates the time of the last action and that of the end.
    pub(super) fn remaining(&self, now: Instant) -> [Instant; 2] {
        let start = [self.since; 2];
        self.steps.iter().fold(start, |[_, at], step| {
            [at, (at + step.pause).clamp(now, TIME_MAX)]
        })
    }
}

impl Step {
    /// Runs until the step is due. Returns `false` if `has_time` stopped it first.
    fn reach(
        &self,
        since: Instant,
        timeline: &mut Timeline,
        has_time: &mut dyn FnMut() -> bool,
    ) -> bool {
        let due = since + self.pause;
        let Some(backlog) = self.backlog else {
            return timeline.advance(due, has_time, |_| false);
        };
        // With fewer keys, the change could be over before the fault that interrupted it.
        let action = self.action.as_ref().map(|timed| &timed.action);
        let is_fault = matches!(action, Some(Action::Command(Command::Fault(_))));
        let interrupts = |run: &Run| is_fault && backlog.is_running_in(run);
        let has_caught_up = |run: &Run| !backlog.is_ahead_of(run) || is_settled_or_blocked(run);
        timeline.advance(due, has_time, interrupts)
            && timeline.advance(due + SETTLE_TIMEOUT, has_time, has_caught_up)
    }
}

fn not_replayed(number: usize, label: &str, rejection: &Rejection) -> String {
    let reason = match rejection {
        Rejection::Engine(refusal) => refusal.reason.to_string(),
        Rejection::Lab(error) => error.to_string(),
    };
    // What follows the colon is advice for someone who has just tried the action.
    let cause = reason.split(": ").next().unwrap_or_default();
    format!("Action {number} ({label}) could not be replayed on these keys: {cause}.")
}
