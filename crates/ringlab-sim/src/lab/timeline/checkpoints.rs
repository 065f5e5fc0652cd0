//! Saved copies of a run, thinned out to stay within a memory budget.
//!
//! Copies share the dataset, the rings, the records and every file that has not changed.

use ringlab_core::time::Instant;

use super::branch::{Branch, Position};
use crate::lab::run::Run;

/// Simulated microseconds between checkpoints, before thinning.
const INTERVAL: u64 = 10_000_000;
/// The least number of copies that the budget allows. Memory grows this many times as fast as the run.
const CHECKPOINTS_MIN: u64 = 3;
const CHECKPOINTS_MAX: usize = 64;
/// The budget for the estimated size of all checkpoints, per node. A larger cluster needs more,
/// because it is slower to replay and each copy is larger.
const BYTES_PER_NODE: u64 = 4 << 20;
const BYTES_MIN: u64 = 32 << 20;
const BYTES_MAX: u64 = 384 << 20;
/// How much more densely the current branch keeps checkpoints than the others.
const CURRENT_BRANCH_WEIGHT: u64 = 4;

/// The checkpoints of all branches, in time order.
#[derive(Clone, Debug, Default)]
pub(super) struct Checkpoints(Vec<(Position, Run)>);

/// Returns the first time after `now` at which a checkpoint is due.
pub(super) const fn next_after(now: Instant) -> Instant {
    Instant((now.0 / INTERVAL + 1) * INTERVAL)
}

impl Checkpoints {
    /// Returns the last state on `branch` up to `target`, and the number of actions it has taken.
    pub(super) fn latest(&self, branch: &Branch, target: Instant) -> Option<(&Run, usize)> {
        let is_usable =
            |position: &Position| position.at <= target && branch.passes_through(position);
        let (position, run) = self.0.iter().rfind(|(position, _)| is_usable(position))?;
        Some((run, position.applied))
    }

    /// Saves a copy of `run`, which is at `position` on `current`, after making room for it.
    pub(super) fn save(
        &mut self,
        position: Position,
        run: &Run,
        current: &Branch,
        others: &[Branch],
    ) {
        if self
            .latest(current, position.at)
            .is_some_and(|(saved, _)| saved.now() == position.at)
        {
            return;
        }
        let nodes = run.engine.nodes().count() as u64;
        let budget = (nodes * BYTES_PER_NODE).clamp(BYTES_MIN, BYTES_MAX);
        // A small cluster with much data still gets a few checkpoints.
        let budget = (run.memory_bytes() * CHECKPOINTS_MIN).clamp(budget, BYTES_MAX);
        let Some(room) = budget.checked_sub(run.memory_bytes()) else {
            return;
        };
        while (self.0.len() >= CHECKPOINTS_MAX || self.memory_bytes() > room)
            && let Some(index) = self.least_useful(position.at, current, others)
        {
            self.0.remove(index);
        }
        let index = self.0.partition_point(|(saved, _)| saved.at <= position.at);
        self.0.insert(index, (position, run.clone()));
    }

    fn memory_bytes(&self) -> u64 {
        self.0.iter().map(|(_, run)| run.memory_bytes()).sum()
    }

    /// Returns the checkpoint whose removal leaves the shortest stretch to replay.
    fn least_useful(&self, now: Instant, current: &Branch, others: &[Branch]) -> Option<usize> {
        let cost = |&index: &usize| {
            let gaps = others
                .iter()
                .map(|branch| self.gap_without(index, branch, branch.info.end));
            let gap = self.gap_without(index, current, current.info.end.max(now));
            gaps.fold(gap * CURRENT_BRANCH_WEIGHT, u64::max)
        };
        (0..self.0.len()).min_by_key(cost)
    }

    /// Returns the time between a checkpoint's neighbours on `branch`, or 0 if it is not on it.
    fn gap_without(&self, index: usize, branch: &Branch, end: Instant) -> u64 {
        let time = |(position, _): &(Position, Run)| {
            branch.passes_through(position).then_some(position.at.0)
        };
        time(&self.0[index]).map_or(0, |_| {
            let before = self.0[..index].iter().rev().find_map(time).unwrap_or(0);
            let after = self.0[index + 1..].iter().find_map(time).unwrap_or(end.0);
            after.saturating_sub(before)
        })
    }
}
