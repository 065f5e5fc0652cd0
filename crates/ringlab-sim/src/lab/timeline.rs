//! Branching logs of actions, and the position within them.
//!
//! Time never runs backwards in a [`Run`]. Rewinding restores a copy of an earlier one and replays
//! the log from there.

mod branch;
mod checkpoints;
mod saved;

use std::rc::Rc;
use std::sync::Arc;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::time::Instant;

pub(super) use self::branch::Branch;
use self::branch::Position;
use self::checkpoints::Checkpoints;
pub use self::saved::SavedTimeline;
use super::protocol::{Action, BranchId, BranchInfo, LabError, Link, TIME_MAX, TimedAction};
use super::run::{Rejection, Run, describe};
use crate::engine::protocol::{Command, CommandError};
use crate::engine::{Engine, Hidden};

const BRANCHES_MAX: usize = 8;
/// Number of events between checks of the caller's time budget.
const EVENTS_PER_TIME_CHECK: u32 = 32;

#[derive(Clone, Debug)]
pub(super) struct Timeline {
    /// The state at the current time.
    pub(super) run: Run,
    /// The number of the branch's actions that `run` has taken.
    applied: usize,
    branch: Branch,
    /// The other branches, least recently visited first.
    others: Vec<Branch>,
    last_id: BranchId,
    /// The branch that made room for the current one, and the number of actions taken by then.
    dropped: Option<(BranchInfo, usize)>,
    /// The cluster and workload at time zero, without actions.
    start: Link,
    /// The state before any action, from which every position can be reached.
    origin: Run,
    checkpoints: Checkpoints,
    saves_checkpoints: bool,
}

impl Timeline {
    /// Creates a timeline at time zero, with the link's actions ahead of it.
    pub(super) fn new(mut link: Link, keyspace: Arc<Keyspace>) -> Result<Self, CommandError> {
        let engine = Engine::new(link.spec.clone(), keyspace)?;
        let run = Run::new(engine, link.workload, link.spec.seed);
        let branch = Branch::original(std::mem::take(&mut link.actions), link.at);
        Ok(Self {
            origin: run.clone(),
            run,
            applied: 0,
            last_id: branch.info.id,
            branch,
            others: Vec::new(),
            dropped: None,
            start: Link {
                view: String::new(),
                paused: false,
                keys: None,
                key_identity: None,
                ..link
            },
            checkpoints: Checkpoints::default(),
            saves_checkpoints: true,
        })
    }

    /// Saves time and memory for a caller that never rewinds.
    pub(super) const fn without_checkpoints(mut self) -> Self {
        self.saves_checkpoints = false;
        self
    }

    pub(super) const fn now(&self) -> Instant {
        self.run.now()
    }

    pub(super) const fn branch(&self) -> &Branch {
        &self.branch
    }

    pub(super) fn branches(&self) -> impl Iterator<Item = &Branch> {
        self.others.iter().chain([&self.branch])
    }

    pub(super) fn is_in_past(&self) -> bool {
        self.now() < self.branch.info.end || self.next_action().is_some()
    }

    pub(super) fn link(&self) -> Link {
        let actions = self.branch.actions()[..self.applied].iter();
        Link {
            actions: actions.map(|action| TimedAction::clone(action)).collect(),
            at: self.now(),
            ..self.start.clone()
        }
    }

    /// Returns a link that replays the branch up to `at`, which may be in the future.
    pub(super) fn link_to(&self, at: Instant) -> Link {
        let actions = self.branch.actions().iter().take_while(|it| it.at <= at);
        Link {
            actions: actions.map(|action| TimedAction::clone(action)).collect(),
            at: at.min(TIME_MAX),
            ..self.start.clone()
        }
    }

    /// Takes an action and records it, on a new branch if the current one continues past now.
    pub(super) fn act(&mut self, mut action: Action) -> Result<(), Rejection> {
        action.check()?;
        if let Action::Command(command) = &mut action {
            self.prepare(command)?;
        }
        self.branch.check_room(self.applied, &action)?;
        let (label, _) = describe(&action, &self.run.engine);
        let timed = TimedAction {
            at: self.now(),
            reserves_key: self.reserves_key(&action),
            action,
        };
        let result = self.run.apply(&timed);
        if result.as_ref().is_err_and(Rejection::had_no_effect) {
            self.run.backlogs.pop();
            return result;
        }
        if self.is_in_past() {
            self.last_id += 1;
            self.enter(self.branch.fork(self.last_id, label, &self.position()));
        }
        self.append(timed);
        result
    }

    /// Takes an action of another run now, at the end of the branch. It is recorded even if it is
    /// rejected, because it may be accepted again on other keys.
    pub(super) fn repeat(&mut self, mut timed: TimedAction) -> Result<(), Rejection> {
        timed.at = self.now();
        let result = self.run.apply(&timed);
        self.append(timed);
        result
    }

    fn append(&mut self, timed: TimedAction) {
        self.branch.push(timed);
        self.applied += 1;
        self.branch.extend_to(&self.run, self.applied);
    }

    /// Puts the part of `link` that continues past now ahead of the timeline, which must be at its end.
    pub(super) fn schedule(&mut self, link: Link) {
        for timed in link.actions.into_iter().skip(self.applied) {
            self.branch.push(timed);
        }
        self.branch.info.end = link.at;
    }

    /// Returns whether `action` is a request for a loaded key.
    pub(super) fn reserves_key(&self, action: &Action) -> bool {
        let keyspace = self.run.engine.keyspace();
        (action.requested_key()).is_some_and(|key| keyspace.find(key).is_some())
    }

    /// Returns the actions that the run has taken.
    pub(super) fn taken(&self) -> &[Rc<TimedAction>] {
        &self.branch.actions()[..self.applied]
    }

    /// Removes the actions taken from `index` on, and moves to a saved state before them. Returns the time
    /// of the first, which the caller then seeks to. If the branch continues past now, it is kept beside
    /// the new one.
    pub(super) fn retract(&mut self, index: usize) -> Option<Instant> {
        let at = self.taken().get(index)?.at;
        let position = self.branch.position(at, index);
        if self.is_in_past() {
            self.last_id += 1;
            self.enter(self.branch.fork(self.last_id, "Undo".to_owned(), &position));
        } else {
            let BranchInfo {
                id, label, start, ..
            } = self.branch.info.clone();
            self.branch = self.branch.fork(id, label, &position);
            self.branch.info.start = start.min(at);
        }
        self.restore(at);
        Some(at)
    }

    /// Makes it quick to return to this moment.
    pub(super) fn save_checkpoint(&mut self) {
        self.checkpoints
            .save(self.position(), &self.run, &self.branch, &self.others);
    }

    fn prepare(&self, command: &mut Command) -> Result<(), LabError> {
        let engine = &self.run.engine;
        if let Command::Add(nodes) = command {
            engine.continue_names(nodes);
        }
        match engine.hidden_by(command) {
            Some(Hidden::Change) => Err(LabError::RebuildDuringChange),
            Some(Hidden::WipedDisk(name)) => Err(LabError::RebuildOntoWipedDisk(name)),
            Some(Hidden::Unreachable(name)) => Err(LabError::RebuildWithoutNode(name)),
            None => Ok(()),
        }
    }

    /// Runs until `until`, but no further than the branch has been while a message is held.
    pub(super) fn play(&mut self, until: Instant, has_time: &mut dyn FnMut() -> bool) {
        if self.advance(until.min(self.branch.info.end), has_time, |_| false) {
            self.advance(until, has_time, Run::has_held_messages);
        }
    }

    /// Runs until `until` or until `is_done` holds, replaying the recorded actions on the way.
    /// Returns `false` if `has_time` stopped it first. Every call makes some progress.
    pub(super) fn advance(
        &mut self,
        until: Instant,
        has_time: &mut dyn FnMut() -> bool,
        is_done: impl Fn(&Run) -> bool,
    ) -> bool {
        let until = until.min(TIME_MAX);
        let mut may_continue = true;
        let is_reached = loop {
            let due = self
                .next_action()
                .filter(|next| next.at <= self.now())
                .cloned();
            if due.is_none() && (self.now() >= until || is_done(&self.run)) {
                break true;
            }
            if !may_continue {
                break false;
            }
            if let Some(due) = due {
                // A rejection was reported when the action was first taken.
                let _ = self.run.apply(&due);
                self.applied += 1;
            } else {
                self.run_slice(until, &is_done);
            }
            may_continue = has_time();
        };
        self.branch.extend_to(&self.run, self.applied);
        is_reached
    }

    /// Processes a few events, without passing the next action or checkpoint.
    fn run_slice(&mut self, until: Instant, is_done: impl Fn(&Run) -> bool) {
        let checkpoint_at = checkpoints::next_after(self.now());
        let action_at = self.next_action().map_or(until, |next| next.at);
        let limit = until.min(checkpoint_at).min(action_at);
        for _ in 0..EVENTS_PER_TIME_CHECK {
            if !self.run.step(limit) || is_done(&self.run) {
                break;
            }
        }
        self.run.finish_instant();
        if self.saves_checkpoints && self.now() == checkpoint_at {
            self.save_checkpoint();
        }
    }

    /// Moves to the saved state from which `target` is quickest to reach, if that is not here.
    pub(super) fn jump_towards(&mut self, target: Instant) {
        let saved = self.checkpoints.latest(&self.branch, target);
        if self.now() > target || saved.is_some_and(|(run, _)| run.now() > self.now()) {
            self.restore(target);
        }
    }

    /// Moves to a saved state on another branch, and returns the end of that branch.
    pub(super) fn switch(&mut self, id: BranchId) -> Result<Instant, LabError> {
        if id != self.branch.info.id {
            let index = self.others.iter().position(|branch| branch.info.id == id);
            let branch = self.others.remove(index.ok_or(LabError::NoSuchBranch(id))?);
            self.enter(branch);
        }
        self.restore(self.branch.info.end);
        Ok(self.branch.info.end)
    }

    /// Frees memory at the cost of slower seeks.
    pub(super) fn drop_checkpoints(&mut self) {
        self.checkpoints = Checkpoints::default();
    }

    fn restore(&mut self, target: Instant) {
        let saved = self.checkpoints.latest(&self.branch, target);
        let (run, applied) = saved.unwrap_or((&self.origin, 0));
        let mut run = run.clone();
        run.engine.continue_snapshots_of(&self.run.engine);
        (self.run, self.applied) = (run, applied);
    }

    fn enter(&mut self, branch: Branch) {
        self.others
            .push(std::mem::replace(&mut self.branch, branch));
        self.dropped =
            (self.others.len() == BRANCHES_MAX).then(|| (self.others.remove(0).info, self.applied));
    }

    /// Says that a branch was dropped, until the action after the one that started the current branch.
    pub(super) fn notice(&self) -> Option<String> {
        let (BranchInfo { id, label, .. }, applied) = self.dropped.as_ref()?;
        (self.applied <= applied + 1).then(|| {
            format!("A run keeps {BRANCHES_MAX} branches, so branch {id} ({label}) was dropped.")
        })
    }

    fn next_action(&self) -> Option<&Rc<TimedAction>> {
        self.branch.actions().get(self.applied)
    }

    fn position(&self) -> Position {
        self.branch.position(self.now(), self.applied)
    }
}
