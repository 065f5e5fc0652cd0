//! Steady packet loss, fixed delays and one-way cuts between nodes.

use std::time::Duration;

use ringlab_core::internal::sorted::{SortedMap, SortedSet};
use ringlab_core::ring::NodeId;

use crate::world::random::SimRng;

/// How much worse than normal the links between nodes are. The default changes nothing.
#[derive(Clone, Debug, Default)]
pub struct Degradation {
    pub(crate) loss_percent: u32,
    pub(crate) delay_ms: u32,
    /// A further delay in milliseconds for messages to or from these nodes.
    pub(crate) slow: SortedMap<NodeId, u32>,
    /// The pairs of a sender and a receiver whose messages are all lost.
    pub(crate) cuts: SortedSet<(NodeId, NodeId)>,
}

impl Degradation {
    /// Forgets what concerns the nodes that no longer exist.
    pub(crate) fn retain_nodes(&mut self, exists: impl Fn(NodeId) -> bool) {
        self.slow.retain(|&node, _| exists(node));
        self.cuts.retain(|&(from, to)| exists(from) && exists(to));
    }

    /// Returns the additional delay of a message, or `None` if it is lost.
    pub(super) fn sample(&self, from: NodeId, to: NodeId, rng: &mut SimRng) -> Option<Duration> {
        let is_cut = self.cuts.contains(&(from, to));
        if is_cut || self.loss_percent > 0 && rng.up_to(99) < self.loss_percent {
            return None;
        }
        let slow = |node| self.slow.get(&node).copied().unwrap_or(0);
        Some(Duration::from_millis(
            (self.delay_ms + slow(from) + slow(to)).into(),
        ))
    }
}
