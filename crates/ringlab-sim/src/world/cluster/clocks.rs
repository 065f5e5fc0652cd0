//! The nodes' monotonic clocks, by which they set their timers.

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;

use crate::world::clock::Clock;

/// Converts between simulated time and each node's own. They agree unless a fault has changed a clock.
#[derive(Clone, Debug, Default)]
pub(super) struct Clocks {
    modified: SortedMap<NodeId, Clock>,
}

impl Clocks {
    /// Returns what a node's clock shows at the simulated time `now`.
    pub(super) fn read(&self, node: NodeId, now: Instant) -> Instant {
        self.modified
            .get(&node)
            .map_or(now, |clock| clock.read(now))
    }

    /// Returns the simulated time at which a node's clock shows `at`, or `now` if a fast clock is
    /// already past it. Simulated time must not go backwards.
    pub(super) fn due(&self, node: NodeId, at: Instant, now: Instant) -> Instant {
        let clock = self.modified.get(&node);
        clock
            .map_or(at, |clock| clock.to_simulated_time(at))
            .max(now)
    }

    pub(super) fn is_accurate(&self, node: NodeId) -> bool {
        !self.modified.contains_key(&node)
    }

    pub(super) fn modify(&mut self, node: NodeId, change: impl FnOnce(&mut Clock)) {
        change(self.modified.entry(node).or_default());
    }

    /// Makes a node's clock accurate, and returns whether it had been modified.
    pub(super) fn reset(&mut self, node: NodeId) -> bool {
        self.modified.remove(&node).is_some()
    }
}
