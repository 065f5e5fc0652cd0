//! The part of a timeline that a link leaves out: the other branches, what follows the current time,
//! and the actions that were undone.

use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::{Branch, Timeline};
use crate::engine::protocol::KeySource;
use crate::lab::protocol::{BranchInfo, Series, TimedAction};
use crate::lab::undo::Undone;
use crate::lab::{Deferred, Lab};

/// Every branch of a run, to its end.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SavedTimeline {
    current: SavedBranch,
    /// The least recently visited is first.
    others: Vec<SavedBranch>,
    /// What Redo takes again, in that order. The times mean nothing.
    undone: Vec<TimedAction>,
    deferred: Option<Deferred>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct SavedBranch {
    pub(super) info: BranchInfo,
    pub(super) actions: Vec<TimedAction>,
    /// The metrics, with the time and the number of actions that they reach.
    pub(super) metrics: Option<(Series, (Instant, usize))>,
}

impl SavedBranch {
    fn set_keys(&mut self, keys: &KeySource) {
        self.metrics = None;
        for timed in &mut self.actions {
            timed.set_keys(keys);
        }
    }
}

impl SavedTimeline {
    /// Makes the branches name other keys. This drops their metrics, until they are visited again.
    pub fn set_keys(&mut self, keys: &KeySource) {
        for branch in self.others.iter_mut().chain([&mut self.current]) {
            branch.set_keys(keys);
        }
        for timed in &mut self.undone {
            timed.set_keys(keys);
        }
    }
}

impl Timeline {
    /// Takes over the branches of the `previous` timeline, whose first `repeated` actions this one takes
    /// again on other keys. If that branch has more, they stay in a branch too.
    pub(crate) fn inherit_branches(&mut self, previous: &Self, repeated: usize) {
        let keys = self.run.engine.key_source().clone();
        let on_keys = |branch: &Branch| {
            let mut saved = branch.save();
            saved.set_keys(&keys);
            Branch::restore(saved)
        };
        self.others = previous.others.iter().map(on_keys).collect();
        self.last_id = previous.last_id;
        let BranchInfo { id, label, .. } = previous.branch.info.clone();
        (self.branch.info.id, self.branch.info.label) = (id, label);
        if previous.branch.actions().len() > repeated {
            let mut shorter = std::mem::replace(&mut self.branch, on_keys(&previous.branch));
            self.last_id += 1;
            (shorter.info.id, shorter.info.label) = (self.last_id, "Load keys".to_owned());
            self.enter(shorter);
        }
    }
}

impl Lab {
    /// Returns the whole timeline, unless [`destination`](Self::destination) holds all of it.
    #[must_use]
    pub fn saved_timeline(&self) -> Option<SavedTimeline> {
        let (timeline, link) = (&self.timeline, self.destination());
        let undone = self.undone.iter().rev().map_while(|undone| match undone {
            Undone::Action(action) => Some(TimedAction::new(Instant::ZERO, action.clone())),
            Undone::Run(_) => None,
        });
        let undone = Vec::from_iter(undone);
        let is_linked = timeline.others.is_empty()
            && undone.is_empty()
            && self.deferred.is_none()
            && link.at >= timeline.branch.info.end
            && link.actions.len() >= timeline.branch.actions().len();
        (!is_linked).then(|| SavedTimeline {
            current: timeline.branch.save(),
            others: timeline.others.iter().map(Branch::save).collect(),
            undone,
            deferred: self.deferred,
        })
    }

    /// Gives a lab that has just opened a link the timeline that was saved with it. The timeline of
    /// another link is ignored.
    pub fn restore_timeline(&mut self, saved: SavedTimeline) {
        let SavedTimeline {
            current,
            others,
            undone,
            deferred,
        } = saved;
        let timeline = &mut self.timeline;
        let linked = timeline.branch.actions().iter().map(|timed| &**timed);
        if !current.actions.iter().take(linked.len()).eq(linked) {
            return;
        }
        let end = timeline.branch.info.end.max(current.info.end);
        timeline.branch = Branch::restore(current);
        timeline.branch.info.end = end;
        timeline.others = others.into_iter().map(Branch::restore).collect();
        let ids = timeline.branches().map(|branch| branch.info.id);
        timeline.last_id = ids.fold(0, Ord::max);
        self.undone = Vec::from_iter(undone.into_iter().rev().map(|it| Undone::Action(it.action)));
        self.deferred = deferred;
    }
}
