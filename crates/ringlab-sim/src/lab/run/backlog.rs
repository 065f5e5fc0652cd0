//! Records the work that a cluster had yet to finish when an action was taken.
//!
//! A replay with other keys works at another speed. It compares itself with each action's backlog, so
//! that the action meets the same unfinished work as in the original run.

use super::Run;
use crate::lab::protocol::{Action, ActionKind};

/// The unfinished work of a run at one moment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Backlog {
    /// The number of layout changes so far, including the one in progress.
    changes: u32,
    is_changing: bool,
    /// Whether that change waits for an unreachable node.
    is_blocked: bool,
    is_refilling: bool,
    has_requests: bool,
}

impl Run {
    pub(crate) fn backlog(&self) -> Backlog {
        let engine = &self.engine;
        Backlog {
            changes: engine.changes_begun(),
            is_changing: engine.is_changing(),
            is_blocked: !engine.blocking_nodes().is_empty(),
            is_refilling: engine.is_refilling(),
            has_requests: engine.has_pending_requests(),
        }
    }
}

impl Backlog {
    /// Returns whether `action`, taken with this backlog, can be why a change is now blocked: a fault
    /// while nothing was blocked yet, or a change that began at once.
    pub(crate) fn can_be_blocked_by(self, action: &Action) -> bool {
        match action.kind() {
            ActionKind::Fault => !self.is_blocked,
            ActionKind::Layout => !self.is_changing,
            _ => false,
        }
    }

    /// Returns whether `run` has yet to finish a change, refill or request that this backlog no longer has.
    pub(crate) fn is_ahead_of(self, run: &Run) -> bool {
        let engine = &run.engine;
        let has_begun_fewer = engine.changes_begun() < self.changes;
        let is_in_same_change = engine.changes_begun() == self.changes && engine.is_changing();
        has_begun_fewer
            || is_in_same_change && !self.is_changing
            || engine.is_refilling() && !self.is_refilling
            || engine.has_pending_requests() && !self.has_requests
    }

    /// Returns whether this backlog has a change that is not blocked, and `run` is in the middle of it.
    pub(crate) const fn is_running_in(self, run: &Run) -> bool {
        self.is_changing
            && !self.is_blocked
            && run.engine.is_changing()
            && run.engine.changes_begun() == self.changes
    }
}
