//! Takes actions back by removing them from the log, and takes them again.

use super::Lab;
use super::goal::Goal;
use super::protocol::{Action, Control, Frame};
use super::run::describe;
use super::timeline::Timeline;
use crate::engine::protocol::{Command, UndoAction};

/// How many slices of a replay an undo runs at once, so that a short one shows no earlier state.
const SLICES_AT_ONCE: u32 = 1_500;

/// The timeline on the other side of a load or a fresh start.
#[derive(Debug)]
pub(super) struct Other {
    timeline: Timeline,
    /// Whether undo leads to it, and not redo.
    is_earlier: bool,
    label: &'static str,
}

/// What redo does.
#[derive(Debug)]
pub(super) enum Undone {
    Action(Action),
    /// Returns to the [`Other`] timeline.
    Timeline,
}

impl Lab {
    /// Makes [`Control::Undo`] at the start of this lab return to the `previous` one.
    pub fn start_after(&mut self, mut previous: Self) {
        previous.timeline.drop_checkpoints();
        self.keep_for_undo(previous.timeline, "Start over");
    }

    pub(super) fn keep_for_undo(&mut self, timeline: Timeline, label: &'static str) {
        self.forget_undone();
        self.other = Some(Other {
            timeline,
            is_earlier: true,
            label,
        });
    }

    pub(super) fn forget_undone(&mut self) {
        self.undone.clear();
        self.other.take_if(|other| !other.is_earlier);
    }

    pub(super) fn undo(&mut self, keep: u32) {
        if let Some(action) = self.deferred_if_last() {
            self.deferred = None;
            self.undone.push(Undone::Action(action));
        } else if self.timeline.taken().len() > keep as usize {
            let action = self.retract();
            self.undone.extend(action.map(Undone::Action));
        } else if keep == 0 && self.other.as_ref().is_some_and(|other| other.is_earlier) {
            self.switch_timelines();
            self.undone.push(Undone::Timeline);
        }
    }

    pub(super) fn redo(&mut self) {
        match self.undone.pop() {
            Some(Undone::Action(action)) => drop(self.record(action)),
            Some(Undone::Timeline) => self.switch_timelines(),
            None => {}
        }
    }

    pub(super) fn amend(&mut self, action: Action) {
        if self.amendable.take() == Some(action.kind())
            && self.retract().is_some()
            && self.goal.is_none()
        {
            self.timeline.save_checkpoint();
        }
        self.queue.push_front(Control::Act(action));
    }

    /// Returns whether the engine's own undo or redo leads to the other timeline.
    pub(super) fn crosses_load(&self, command: &Command) -> bool {
        self.other.as_ref().is_some_and(|other| match command {
            Command::Undo => other.is_earlier && !self.engine().can_undo(),
            Command::Redo => !other.is_earlier,
            _ => false,
        })
    }

    pub(super) fn switch_timelines(&mut self) {
        if let Some(other) = self.other.take() {
            self.other = Some(Other {
                timeline: self.replace_timeline(other.timeline),
                is_earlier: !other.is_earlier,
                label: other.label,
            });
        }
    }

    pub(super) fn report_undo(&self, frame: &mut Frame) {
        if self.crosses_load(&Command::Undo) {
            frame.snapshot.undo = Some(UndoAction::Load);
        } else if self.crosses_load(&Command::Redo) {
            frame.snapshot.redo = Some(UndoAction::Load);
        }
        let label = |action: &Action| describe(action, self.engine()).0;
        let other = |is_earlier| {
            let other = self.other.as_ref()?;
            (other.is_earlier == is_earlier).then(|| other.label.to_owned())
        };
        frame.undoable = (self.deferred_if_last().as_ref().map(label))
            .or_else(|| self.timeline.run.last_label.clone())
            .or_else(|| other(true));
        frame.redoable = self.undone.last().and_then(|undone| match undone {
            Undone::Action(action) => Some(label(action)),
            Undone::Timeline => other(false),
        });
    }

    fn deferred_if_last(&self) -> Option<Action> {
        let deferred = self.deferred?;
        let is_last = deferred.after >= self.timeline.taken().len();
        is_last.then(|| Command::VirtualNodes(deferred.virtual_nodes).into())
    }

    fn retract(&mut self) -> Option<Action> {
        let last = self.timeline.retract()?;
        let goal = Goal::seek(self.timeline.now(), last.at);
        let mut slices = 0..SLICES_AT_ONCE;
        let is_reached = goal.pursue(&mut self.timeline, &mut || slices.next().is_some());
        (self.goal, self.amendable) = ((!is_reached).then_some(goal), None);
        Some(last.action.clone())
    }
}
