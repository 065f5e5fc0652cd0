//! The queue of recent status changes to piggyback on probes.

use crate::ring::NodeId;
use crate::sorted::{self, SortedMap};

/// Counts how often each node's latest status change has been sent. The statuses themselves are
/// looked up at send time.
#[derive(Clone, Debug, Default)]
pub(super) struct BroadcastQueue {
    transmits: SortedMap<NodeId, u32>,
}

impl BroadcastQueue {
    /// Queues an update about `node`, replacing any older one.
    pub(super) fn add(&mut self, node: NodeId) {
        self.transmits.insert(node, 0);
    }

    /// Returns up to `limit` nodes to gossip about, least sent first. An update leaves the queue
    /// after `transmit_limit` transmissions.
    pub(super) fn next_batch(&mut self, limit: usize, transmit_limit: u32) -> Vec<NodeId> {
        let transmits = self.transmits.iter();
        let mut next: Vec<_> = transmits
            .map(|(&node, &transmits)| (transmits, node))
            .collect();
        sorted::sort(&mut next);
        next.truncate(limit);
        for &(transmits, node) in &next {
            if transmits + 1 < transmit_limit {
                self.transmits.insert(node, transmits + 1);
            } else {
                self.transmits.remove(&node);
            }
        }
        next.into_iter().map(|(_, node)| node).collect()
    }

    pub(super) fn retain(&mut self, keep: impl Fn(NodeId) -> bool) {
        self.transmits.retain(|node, _| keep(*node));
    }
}
