//! One line of history: its actions and the metrics they led to.

use std::rc::Rc;

use ringlab_core::time::Instant;

use super::saved::SavedBranch;
use crate::lab::protocol::{ACTIONS_MAX, Action, BranchId, BranchInfo, LabError, TimedAction};
use crate::lab::run::{Recording, Run};

/// Maximum encoded size of a branch's actions. One put can have a megabyte.
const LOG_BYTES_MAX: usize = 32 << 20;

#[derive(Clone, Debug, Default)]
pub(crate) struct Branch {
    pub(crate) info: BranchInfo,
    /// The metrics at the furthest position reached, so that charts keep showing the future.
    pub(crate) recording: Recording,
    /// That position's time and number of actions.
    recorded_to: (Instant, usize),
    /// All actions since time zero. Branches share the allocations of their common prefix.
    actions: Vec<Rc<TimedAction>>,
    /// The size of the log up to and including each action.
    sizes: Vec<usize>,
}

/// A point in history, which several branches may pass through.
#[derive(Clone, Debug)]
pub(super) struct Position {
    pub(super) at: Instant,
    pub(super) applied: usize,
    /// The latest action. Its address identifies all the actions before it too.
    last: Option<Rc<TimedAction>>,
}

impl Branch {
    pub(super) fn original(actions: Vec<TimedAction>, end: Instant) -> Self {
        let info = BranchInfo {
            id: 1,
            label: "Original".to_owned(),
            start: Instant::ZERO,
            end,
        };
        let mut branch = Self {
            info,
            ..Self::default()
        };
        for action in actions {
            branch.push(action);
        }
        branch
    }

    /// Returns a branch that shares this one's history up to `position` and ends there.
    pub(super) fn fork(&self, id: BranchId, label: String, position: &Position) -> Self {
        Self {
            info: BranchInfo {
                id,
                label,
                start: position.at,
                end: position.at,
            },
            actions: self.actions[..position.applied].to_vec(),
            sizes: self.sizes[..position.applied].to_vec(),
            ..Self::default()
        }
    }

    pub(super) fn save(&self) -> SavedBranch {
        SavedBranch {
            info: self.info.clone(),
            actions: self
                .actions
                .iter()
                .map(|it| TimedAction::clone(it))
                .collect(),
            metrics: Some((self.recording.to_series(self.info.id), self.recorded_to)),
        }
    }

    pub(super) fn restore(saved: SavedBranch) -> Self {
        let mut branch = Self::original(saved.actions, saved.info.end);
        branch.info = saved.info;
        if let Some((series, recorded_to)) = saved.metrics {
            (branch.recording, branch.recorded_to) = (Recording::for_display(series), recorded_to);
        }
        branch
    }

    pub(crate) fn actions(&self) -> &[Rc<TimedAction>] {
        &self.actions
    }

    /// Checks that `action` can follow the first `applied` actions.
    pub(super) fn check_room(&self, applied: usize, action: &Action) -> Result<(), LabError> {
        let has_room = applied < ACTIONS_MAX && self.size_with(applied, action) <= LOG_BYTES_MAX;
        has_room.then_some(()).ok_or(LabError::LogFull)
    }

    pub(super) fn push(&mut self, action: TimedAction) {
        self.sizes
            .push(self.size_with(self.actions.len(), &action.action));
        self.actions.push(Rc::new(action));
    }

    /// Notes that `run` has got this far along the branch.
    pub(super) fn extend_to(&mut self, run: &Run, applied: usize) {
        self.info.end = self.info.end.max(run.now());
        if (run.now(), applied) > self.recorded_to {
            self.recorded_to = (run.now(), applied);
            self.recording = run.metrics.recording().clone();
        }
    }

    pub(super) fn position(&self, at: Instant, applied: usize) -> Position {
        Position {
            at,
            applied,
            last: self.actions[..applied].last().cloned(),
        }
    }

    pub(super) fn passes_through(&self, position: &Position) -> bool {
        let Some((past, future)) = self.actions.split_at_checked(position.applied) else {
            return false;
        };
        past.last().map(Rc::as_ptr) == position.last.as_ref().map(Rc::as_ptr)
            && future.first().is_none_or(|next| next.at >= position.at)
    }

    fn size_with(&self, applied: usize, action: &Action) -> usize {
        let size = postcard::serialized_size(action).unwrap_or(0);
        self.sizes[..applied].last().unwrap_or(&0) + size
    }
}
