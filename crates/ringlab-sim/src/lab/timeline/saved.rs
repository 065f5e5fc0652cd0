//! The part of a timeline that a link leaves out: the other branches, and what follows the current time.

use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::Branch;
use crate::engine::protocol::KeySource;
use crate::lab::Lab;
use crate::lab::protocol::{BranchInfo, Series, TimedAction};

/// Every branch of a run, to its end.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SavedTimeline {
    current: SavedBranch,
    /// The least recently visited is first.
    others: Vec<SavedBranch>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct SavedBranch {
    pub(super) info: BranchInfo,
    pub(super) actions: Vec<TimedAction>,
    /// The metrics, with the time and the number of actions that they reach.
    pub(super) metrics: Option<(Series, (Instant, usize))>,
}

impl SavedTimeline {
    /// Makes the branches name other keys. This drops their metrics, until they are visited again.
    pub fn set_keys(&mut self, keys: &KeySource) {
        for branch in self.others.iter_mut().chain([&mut self.current]) {
            branch.metrics = None;
            for timed in &mut branch.actions {
                timed.set_keys(keys);
            }
        }
    }
}

impl Lab {
    /// Returns the whole timeline, unless [`destination`](Self::destination) holds all of it.
    #[must_use]
    pub fn saved_timeline(&self) -> Option<SavedTimeline> {
        let (timeline, link) = (&self.timeline, self.destination());
        let is_linked = timeline.others.is_empty()
            && link.at >= timeline.branch.info.end
            && link.actions.len() >= timeline.branch.actions().len();
        (!is_linked).then(|| SavedTimeline {
            current: timeline.branch.save(),
            others: timeline.others.iter().map(Branch::save).collect(),
        })
    }

    /// Gives a lab that has just opened a link the timeline that was saved with it. The timeline of
    /// another link is ignored.
    pub fn restore_timeline(&mut self, SavedTimeline { current, others }: SavedTimeline) {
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
    }
}
