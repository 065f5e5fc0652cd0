//! The pending timers of all nodes.
//!
//! Most timers are request deadlines, which are cancelled long before they are due. They are kept
//! out of the event queue, where cancelled entries would linger until they expired.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Timer;
use ringlab_core::time::Instant;

use crate::world::schedule::Slot;

/// Timers indexed by node and by due time.
#[derive(Clone, Debug, Default)]
pub(super) struct Timers {
    by_node: SortedMap<NodeId, SortedMap<Timer, Deadline>>,
    due: BTreeMap<Slot, (NodeId, Timer)>,
}

#[derive(Clone, Copy, Debug)]
struct Deadline {
    /// The deadline in simulated time.
    due: Slot,
    /// The deadline on the node's own clock.
    at: Instant,
}

impl Timers {
    /// Sets or moves a timer. If the due time is unchanged, the timer keeps its order among
    /// simultaneous events. O(log timers + timers of the node).
    pub(super) fn set(&mut self, node: NodeId, id: Timer, due: Slot, at: Instant) {
        let timers = self.by_node.entry_near(node, node.index()).or_default();
        let timer = timers.entry(id).or_insert(Deadline { due, at });
        timer.at = at;
        if timer.due.at != due.at {
            self.due.remove(&timer.due);
            timer.due = due;
        }
        self.due.insert(timer.due, (node, id));
    }

    /// Cancels a timer if it is set. O(log timers + timers of the node).
    pub(super) fn cancel(&mut self, node: NodeId, id: Timer) {
        let timers = self.by_node.get_mut_near(&node, node.index());
        if let Some(timer) = timers.and_then(|timers| timers.remove(&id)) {
            self.due.remove(&timer.due);
        }
    }

    /// Returns when the earliest timer is due. O(log timers).
    pub(super) fn next(&self) -> Option<Slot> {
        self.due.first_key_value().map(|(&due, _)| due)
    }

    /// Removes and returns the earliest timer. O(log timers + timers of the node).
    pub(super) fn pop(&mut self) -> Option<(Slot, NodeId, Timer)> {
        let (due, (node, id)) = self.due.pop_first()?;
        if let Some(timers) = self.by_node.get_mut_near(&node, node.index()) {
            timers.remove(&id);
        }
        Some((due, node, id))
    }

    /// Returns a node's timers with their deadlines on its own clock.
    pub(super) fn for_node(&self, node: NodeId) -> Vec<(Timer, Instant)> {
        let timers = self.by_node.get(&node).into_iter().flatten();
        timers.map(|(&id, timer)| (id, timer.at)).collect()
    }

    /// Returns the simulated time at which the last matching timer is due. O(timers).
    pub(super) fn last(&self, predicate: impl Fn(Timer) -> bool) -> Option<Instant> {
        let due = self.due.iter().filter(|(_, (_, id))| predicate(*id));
        due.map(|(due, _)| due.at).next_back()
    }

    /// Cancels the timers of every node for which `keep` returns `false`. O(timers).
    pub(super) fn retain(&mut self, keep: impl Fn(NodeId) -> bool) {
        self.by_node.retain(|&node, _| keep(node));
        self.due.retain(|_, (node, _)| keep(*node));
    }

    pub(super) fn len(&self) -> usize {
        self.due.len()
    }
}
