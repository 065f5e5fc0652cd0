//! A node's pending timers.

use std::collections::{BTreeSet, HashMap};

use ringlab::store::protocol::message::TimerId;
use ringlab::time::Instant;

#[derive(Default)]
pub(super) struct Timers {
    deadlines: HashMap<TimerId, Instant>,
    queue: BTreeSet<(Instant, TimerId)>,
}

impl Timers {
    pub(super) fn set(&mut self, id: TimerId, at: Instant) {
        if let Some(previous) = self.deadlines.insert(id, at) {
            self.queue.remove(&(previous, id));
        }
        self.queue.insert((at, id));
    }

    /// Moves a pending timer to `at` if it would fire earlier.
    pub(super) fn postpone(&mut self, id: TimerId, at: Instant) {
        if let Some(&deadline) = self.deadlines.get(&id) {
            self.set(id, deadline.max(at));
        }
    }

    pub(super) fn cancel(&mut self, id: TimerId) {
        if let Some(at) = self.deadlines.remove(&id) {
            self.queue.remove(&(at, id));
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.queue.first().map(|&(at, _)| at)
    }

    /// Removes the earliest timer if its deadline is strictly before `now`.
    pub(super) fn pop_before(&mut self, now: Instant) -> Option<TimerId> {
        let &(_, id) = self.queue.first().filter(|(at, _)| *at < now)?;
        self.cancel(id);
        Some(id)
    }
}
