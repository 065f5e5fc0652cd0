//! Keeps the writes that cannot be sent yet in the order of their arrival.
//!
//! A line forms when a write is held back or has to try again, and later writes join it. Only the first
//! in line tries. Once it has succeeded, the line is *open*: each write goes as soon as the one before
//! it is on its way, so that they share round trips again, and the line ends.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use tokio::sync::Notify;

use super::pool::lock;
use super::wait::Copies;

/// Identifies the writes that are held for the same reasons: those that need the same copies and, in a
/// cluster, go to the same slot.
pub(super) type LineId = (Copies, Option<u16>);

#[derive(Default)]
pub(super) struct Lines {
    next_ticket: AtomicU64,
    lines: Mutex<BTreeMap<LineId, Line>>,
}

#[derive(Default)]
struct Line {
    /// By ticket. Each is notified when it becomes the first.
    waiting: BTreeMap<u64, Arc<Notify>>,
    is_open: bool,
}

/// A write's place in the order of arrival. Dropping it takes the write out of its line.
pub(super) struct Ticket<'a> {
    lines: &'a Lines,
    id: LineId,
    number: u64,
    /// Present while the write is in line.
    turn: Option<Arc<Notify>>,
}

impl Lines {
    /// Gives a write its ticket, and puts it in line if there is one.
    pub(super) fn arrive(&self, id: LineId) -> Ticket<'_> {
        let mut lines = lock(&self.lines);
        let number = self.next_ticket.fetch_add(1, Relaxed);
        let line = lines.get_mut(&id);
        Ticket {
            lines: self,
            id,
            number,
            turn: line.map(|line| line.waiting.entry(number).or_default().clone()),
        }
    }
}

impl Ticket<'_> {
    /// Records that the write cannot go now, so that no later one goes before it.
    pub(super) fn hold(&mut self) {
        let mut lines = lock(&self.lines.lines);
        let line = lines.entry(self.id).or_default();
        line.is_open = false;
        self.turn = Some(line.waiting.entry(self.number).or_default().clone());
    }

    /// Waits until no earlier write is in line.
    pub(super) async fn wait_for_turn(&self) {
        while let Some(turn) = self.turn.as_ref().filter(|_| !self.is_first()) {
            turn.notified().await;
        }
    }

    pub(super) const fn is_in_line(&self) -> bool {
        self.turn.is_some()
    }

    /// Records that the write is on its way.
    pub(super) fn note_sent(&mut self) {
        self.leave_if(|line| line.is_open);
    }

    /// Records that the write has run.
    pub(super) fn note_success(&mut self) {
        self.leave_if(|line| {
            line.is_open = true;
            true
        });
    }

    fn is_first(&self) -> bool {
        let lines = lock(&self.lines.lines);
        lines[&self.id].waiting.keys().next() == Some(&self.number)
    }

    fn leave_if(&mut self, decide: impl FnOnce(&mut Line) -> bool) {
        if !self.is_in_line() {
            return;
        }
        let mut lines = lock(&self.lines.lines);
        if let Entry::Occupied(mut line) = lines.entry(self.id)
            && decide(line.get_mut())
        {
            self.turn = None;
            line.get_mut().waiting.remove(&self.number);
            match line.get().waiting.values().next() {
                Some(next) => next.notify_one(),
                None => drop(line.remove()),
            }
        }
    }
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        self.leave_if(|_| true);
    }
}

#[cfg(test)]
mod tests;
