//! The timers of all of a driver's nodes.

use std::collections::BTreeSet;

use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::Timer;
use crate::store::protocol::TimerId;
use crate::time::Instant;

/// Maximum length of [`Timers::recent`], which is searched linearly.
const RECENT_MAX: usize = 8;

#[derive(Clone, Debug, Default)]
pub(super) struct Timers {
    deadlines: SortedMap<(NodeId, Timer), Instant>,
    queue: BTreeSet<(Instant, NodeId, Timer)>,
    /// The deadlines of new requests. Each is set only once, and most are cancelled before any timer
    /// can fire, so they enter the queue only then.
    recent: Vec<(NodeId, Timer, Instant)>,
}

impl Timers {
    pub(super) fn iter(&self) -> impl Iterator<Item = (NodeId, Timer)> {
        let recent = self.recent.iter().map(|&(node, timer, _)| (node, timer));
        self.deadlines.keys().copied().chain(recent)
    }

    pub(super) fn set(&mut self, node: NodeId, timer: Timer, at: Instant) {
        if matches!(timer.0, TimerId::Request(_)) && self.recent.len() < RECENT_MAX {
            self.recent.push((node, timer, at));
        } else {
            self.enqueue(node, timer, at);
        }
    }

    pub(super) fn cancel(&mut self, node: NodeId, timer: Timer) {
        let mut recent = self.recent.iter();
        if let Some(index) = recent.position(|&(owner, id, _)| owner == node && id == timer) {
            self.recent.swap_remove(index);
        } else if let Some(at) = self.deadlines.remove(&(node, timer)) {
            self.queue.remove(&(at, node, timer));
        }
    }

    pub(super) fn cancel_all(&mut self, node: NodeId) {
        self.recent.retain(|&(owner, ..)| owner != node);
        self.deadlines.retain(|&(owner, _), _| owner != node);
        self.queue.retain(|&(_, owner, _)| owner != node);
    }

    pub(super) fn pop_due(&mut self, end: Instant) -> Option<(Instant, NodeId, Timer)> {
        self.enqueue_recent();
        let &(at, node, timer) = self.queue.first().filter(|(at, ..)| *at <= end)?;
        self.cancel(node, timer);
        Some((at, node, timer))
    }

    /// Removes the earliest timer that belongs to a request.
    pub(super) fn pop_of_request(&mut self) -> Option<(Instant, NodeId, Timer)> {
        self.enqueue_recent();
        let &(at, node, timer) = self.queue.iter().find(|(.., timer)| {
            matches!(
                timer.0,
                TimerId::Request(_) | TimerId::Fallback(_) | TimerId::Hedge(_)
            )
        })?;
        self.cancel(node, timer);
        Some((at, node, timer))
    }

    fn enqueue_recent(&mut self) {
        while let Some((node, timer, at)) = self.recent.pop() {
            self.enqueue(node, timer, at);
        }
    }

    fn enqueue(&mut self, node: NodeId, timer: Timer, at: Instant) {
        if let Some(earlier) = self.deadlines.insert((node, timer), at) {
            self.queue.remove(&(earlier, node, timer));
        }
        self.queue.insert((at, node, timer));
    }
}
