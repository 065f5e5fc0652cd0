//! A node's pending timers.
//!
//! Nearly all timers are the deadlines of requests, and are cancelled long before they expire. So a
//! cancelled or replaced timer stays in the heap until it reaches the top or the heap is rebuilt.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use foldhash::HashMap;
use ringlab_core::store::Timer;
use ringlab_core::time::Instant;

/// The heap is rebuilt once its stale entries outnumber the pending timers by more than this.
const SPARE_ENTRIES_MAX: usize = 1024;

#[derive(Default)]
pub(super) struct Timers {
    deadlines: HashMap<Timer, Instant>,
    /// An entry is stale unless it matches `deadlines`.
    heap: BinaryHeap<Reverse<(Instant, Timer)>>,
}

impl Timers {
    pub(super) fn set(&mut self, id: Timer, at: Instant) {
        self.deadlines.insert(id, at);
        self.heap.push(Reverse((at, id)));
        if self.heap.len() > 2 * self.deadlines.len() + SPARE_ENTRIES_MAX {
            self.heap.clear();
            let entries = self.deadlines.iter().map(|(&id, &at)| Reverse((at, id)));
            self.heap.extend(entries);
        }
    }

    /// Moves a pending timer to `at` if it would fire earlier.
    pub(super) fn postpone(&mut self, id: Timer, at: Instant) {
        if let Some(&deadline) = self.deadlines.get(&id) {
            self.set(id, deadline.max(at));
        }
    }

    pub(super) fn cancel(&mut self, id: Timer) {
        self.deadlines.remove(&id);
    }

    pub(super) fn next_deadline(&mut self) -> Option<Instant> {
        self.first().map(|(at, _)| at)
    }

    /// Removes the earliest timer if its deadline is strictly before `now`.
    pub(super) fn pop_before(&mut self, now: Instant) -> Option<Timer> {
        let (_, id) = self.first().filter(|(at, _)| *at < now)?;
        self.cancel(id);
        Some(id)
    }

    /// Returns the earliest timer, after dropping the stale entries before it.
    fn first(&mut self) -> Option<(Instant, Timer)> {
        loop {
            let &Reverse((at, id)) = self.heap.peek()?;
            if self.deadlines.get(&id) == Some(&at) {
                return Some((at, id));
            }
            self.heap.pop();
        }
    }
}
