//! The simulator's event queue.
//!
//! Simultaneous events are delivered in insertion order, which keeps runs deterministic.

use std::cmp::Ordering;
use std::collections::BinaryHeap;

use ringlab_core::time::Instant;

#[cfg(test)]
mod tests;

/// A priority queue of events ordered by time.
#[derive(Clone, Debug)]
pub(crate) struct Schedule<E> {
    heap: BinaryHeap<Entry>,
    /// Payloads are large, so they are stored outside the heap, which moves its entries.
    events: Vec<Option<E>>,
    free: Vec<usize>,
    pushed: u64,
}

/// A position in the schedule, ordered by time and then by insertion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Slot {
    /// The scheduled time.
    pub at: Instant,
    /// The insertion sequence number, which breaks ties.
    pub order: u64,
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    slot: Slot,
    /// An index into `events`.
    event: usize,
}

impl<E> Schedule<E> {
    /// Reserves a position for an event that is stored elsewhere, such as a timer.
    pub(crate) const fn reserve_slot(&mut self, at: Instant) -> Slot {
        let order = self.pushed;
        self.pushed += 1;
        Slot { at, order }
    }

    /// Schedules an event. O(log events).
    pub(crate) fn push(&mut self, at: Instant, event: E) {
        let slot = self.reserve_slot(at);
        let index = self.free.pop().unwrap_or_else(|| {
            self.events.push(None);
            self.events.len() - 1
        });
        self.events[index] = Some(event);
        self.heap.push(Entry { slot, event: index });
    }

    /// Removes and returns the next event if it is due by `until`. O(log events).
    pub(crate) fn pop_until(&mut self, until: Instant) -> Option<(Instant, E)> {
        if self.next()?.at > until {
            return None;
        }
        let entry = self.heap.pop()?;
        self.free.push(entry.event);
        let event = self.events[entry.event].take()?;
        Some((entry.slot.at, event))
    }

    /// Removes all matching events and returns their number. O(events).
    pub(crate) fn remove_matching(&mut self, matches: impl Fn(&E) -> bool) -> usize {
        let before = self.heap.len();
        let (events, free) = (&mut self.events, &mut self.free);
        self.heap.retain(|entry| {
            let removed = events[entry.event].take_if(|event| matches(event));
            if removed.is_some() {
                free.push(entry.event);
            }
            removed.is_none()
        });
        before - self.heap.len()
    }

    /// Returns the position of the next event.
    #[must_use]
    pub(crate) fn next(&self) -> Option<Slot> {
        self.heap.peek().map(|entry| entry.slot)
    }

    /// Iterates over the pending events and their times in arbitrary order.
    pub(crate) fn events(&self) -> impl Iterator<Item = (Instant, &E)> {
        let entries = self.heap.iter();
        entries.filter_map(|entry| Some((entry.slot.at, self.events[entry.event].as_ref()?)))
    }

    /// Returns the number of pending events.
    #[must_use]
    pub(crate) fn len(&self) -> usize {
        self.heap.len()
    }
}

impl<E> Default for Schedule<E> {
    fn default() -> Self {
        Self {
            heap: BinaryHeap::new(),
            events: Vec::new(),
            free: Vec::new(),
            pushed: 0,
        }
    }
}

impl Slot {
    /// Packs both fields into one integer for a branchless comparison.
    const fn sort_key(self) -> u128 {
        (self.at.0 as u128) << 64 | self.order as u128
    }
}

impl Ord for Slot {
    fn cmp(&self, other: &Self) -> Ordering {
        self.sort_key().cmp(&other.sort_key())
    }
}

impl PartialOrd for Slot {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Entry {
    /// Reverses the order, because `BinaryHeap` is a max-heap.
    fn cmp(&self, other: &Self) -> Ordering {
        other.slot.cmp(&self.slot)
    }
}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for Entry {}
