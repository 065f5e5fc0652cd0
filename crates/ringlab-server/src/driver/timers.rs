//! A node's pending timers.

use std::collections::{BTreeSet, HashMap};

use ringlab::store::Timer;
use ringlab::time::Instant;

#[derive(Default)]
pub(super) struct Timers {
    deadlines: HashMap<Timer, Instant>,
    queue: BTreeSet<(Instant, Timer)>,
}

impl Timers {
    pub(super) fn set(&mut self, id: Timer, at: Instant) {
        if let Some(previous) = self.deadlines.insert(id, at) {
            self.queue.remove(&(previous, id));
        }
        self.queue.insert((at, id));
    }

    /// Moves a pending timer to `at` if it would fire earlier.
    pub(super) fn postpone(&mut self, id: Timer, at: Instant) {
        if let Some(&deadline) = self.deadlines.get(&id) {
            self.set(id, deadline.max(at));
        }
    }

    pub(super) fn cancel(&mut self, id: Timer) {
        if let Some(at) = self.deadlines.remove(&id) {
            self.queue.remove(&(at, id));
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.queue.first().map(|&(at, _)| at)
    }

    /// Removes the earliest timer if its deadline is strictly before `now`.
    pub(super) fn pop_before(&mut self, now: Instant) -> Option<Timer> {
        let &(_, id) = self.queue.first().filter(|(at, _)| *at < now)?;
        self.cancel(id);
        Some(id)
    }
}
