//! Takes actions back by removing them from the log, and takes them again.

use std::rc::Rc;
use std::sync::Arc;

use super::Lab;
use super::goal::Goal;
use super::loads::Shelved;
use super::protocol::{Action, Control, Frame};
use super::run::describe;
use crate::engine::protocol::{Command, UndoAction};

/// How many slices of a replay an undo runs at once, so that a short one shows no earlier state.
const SLICES_AT_ONCE: u32 = 1_500;

/// What redo does.
#[derive(Debug)]
pub(super) enum Undone {
    Action(Action),
    /// Returns to the run after a load or a fresh start.
    Run(Box<Shelved>),
}

impl Lab {
    pub(super) fn undo(&mut self, keep: u32) {
        if self.is_after_load() && keep as usize <= self.origin.actions {
            self.undo_load();
        } else if let Some(action) = self.deferred_if_last() {
            self.deferred = None;
            self.undone.push(Undone::Action(action));
        } else if self.timeline.taken().len() > keep as usize {
            let actions = self.retract(self.timeline.taken().len() - 1);
            self.undone.extend(actions.into_iter().map(Undone::Action));
        }
    }

    pub(super) fn undo_from(&mut self, index: usize) {
        let mut actions = self.retract(index);
        if let Some(deferred) = self
            .deferred
            .take_if(|it| it.after > index && !actions.is_empty())
        {
            let position = actions.len().min(deferred.after - index);
            actions.insert(
                position,
                Command::VirtualNodes(deferred.virtual_nodes).into(),
            );
        }
        self.origin.actions = self.origin.actions.min(index);
        self.undone
            .extend(actions.into_iter().rev().map(Undone::Action));
    }

    pub(super) fn undo_load(&mut self) {
        if let Some(earlier) = self.earlier.pop() {
            let later = self.exchange(earlier);
            self.undone.push(Undone::Run(Box::new(later)));
        }
    }

    pub(super) fn redo(&mut self) {
        match self.undone.pop() {
            Some(Undone::Action(action)) => drop(self.record(action)),
            Some(Undone::Run(later)) => {
                let earlier = self.exchange(*later);
                self.earlier.push(earlier);
            }
            None => {}
        }
    }

    pub(super) fn amend(&mut self, action: Action) {
        if self.amendable.take() == Some(action.kind())
            && let Some(last) = self.timeline.taken().len().checked_sub(1)
            && !self.retract(last).is_empty()
            && self.goal.is_none()
        {
            self.timeline.save_checkpoint();
        }
        self.queue.push_front(Control::Act(action));
    }

    /// Returns whether the last thing that the user did was to load keys, to start over or to clear the history.
    fn is_after_load(&self) -> bool {
        !self.earlier.is_empty() && self.is_at_origin()
    }

    fn is_at_origin(&self) -> bool {
        let has_deferred_since = self.deferred.is_some() && !self.origin.has_deferred;
        self.timeline.taken().len() <= self.origin.actions && !has_deferred_since
    }

    /// Returns whether the engine's own undo or redo leads to another run.
    pub(super) fn crosses_load(&self, command: &Command) -> bool {
        match command {
            Command::Undo => {
                self.is_after_load() || !self.earlier.is_empty() && !self.engine().can_undo()
            }
            Command::Redo => matches!(self.undone.last(), Some(Undone::Run(_))),
            _ => false,
        }
    }

    pub(super) fn report_undo(&self, frame: &mut Frame) {
        if self.crosses_load(&Command::Undo) {
            frame.snapshot.undo = Some(UndoAction::Load);
        }
        if self.crosses_load(&Command::Redo) {
            frame.snapshot.redo = Some(UndoAction::Load);
        }
        let label = |action: &Action| describe(action, self.engine()).0;
        frame.undoable = (self.is_after_load().then(|| self.origin.label.to_owned()))
            .or_else(|| self.deferred_if_last().as_ref().map(label))
            .or_else(|| self.timeline.run.last_label.clone());
        frame.redoable = self.undone.last().map(|undone| match undone {
            Undone::Action(action) => label(action),
            Undone::Run(later) => later.origin.label.to_owned(),
        });
        if !frame.blockers.is_empty() {
            let actions = self.timeline.taken().iter().map(|timed| &timed.action);
            let mut actions = actions.zip(&self.timeline.run.backlogs).enumerate();
            frame.blocked_by = actions
                .rfind(|(_, (action, backlog))| backlog.can_be_blocked_by(action))
                .map(|(index, (action, _))| (index as u32, label(action)));
        }
        if let Some(Undone::Run(later)) = self.undone.last()
            && !Arc::ptr_eq(later.keyspace(), self.engine().keyspace())
        {
            frame.unloaded = later.own_keys().cloned();
        }
        if self.is_at_origin() {
            frame.notices.clone_from(&self.origin.notices);
        }
        frame.notices.extend(self.timeline.notice());
    }

    fn deferred_if_last(&self) -> Option<Action> {
        let deferred = self.deferred?;
        let is_last = deferred.after >= self.timeline.taken().len();
        is_last.then(|| Command::VirtualNodes(deferred.virtual_nodes).into())
    }

    /// Takes back the action at `index` and all later ones, and returns them in order.
    fn retract(&mut self, index: usize) -> Vec<Action> {
        let taken = self.timeline.taken().iter().skip(index);
        let actions = Vec::from_iter(taken.map(|timed| timed.action.clone()));
        if let Some(at) = self.timeline.retract(index) {
            let goal = Goal::seek(self.timeline.now(), at);
            let mut slices = 0..SLICES_AT_ONCE;
            let is_reached = goal.pursue(&mut self.timeline, &mut || slices.next().is_some());
            (self.goal, self.amendable) = ((!is_reached).then_some(goal), None);
            self.origin.lineage = Rc::default();
        }
        actions
    }
}
