//! The order in which a node probes its peers.
//!
//! Each round probes every peer once, in a new random order. No peer goes unprobed for more than
//! two rounds, and nodes do not all probe the same peer at once.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::protocol::outbox::Outbox;

/// A shuffled round-robin over the cluster's members.
#[derive(Clone, Debug, Default)]
pub(super) struct ProbeOrder {
    /// The peers, in this round's order.
    order: Vec<NodeId>,
    next: usize,
    /// All members including the local node, sorted by ID. The allocation is shared between nodes.
    nodes: Arc<[NodeId]>,
}

impl ProbeOrder {
    /// Replaces the members with the sorted list `nodes` and returns whether they changed.
    ///
    /// As in memberlist, each new peer takes a random position (one random draw), so it is probed
    /// by the end of the next round.
    pub(super) fn set_members(&mut self, nodes: Arc<[NodeId]>, out: &mut Outbox<'_>) -> bool {
        if Arc::ptr_eq(&self.nodes, &nodes) || self.nodes == nodes {
            return false;
        }
        let previous = std::mem::replace(&mut self.nodes, nodes);
        if difference(&previous, &self.nodes).next().is_some() {
            let probed = &self.order[..self.next];
            self.next = probed.iter().filter(|&&node| self.contains(node)).count();
            let mut order = std::mem::take(&mut self.order);
            order.retain(|&node| self.contains(node));
            self.order = order;
        }
        let local = out.id;
        for node in difference(&self.nodes, &previous).filter(|&node| node != local) {
            let last = self.order.len();
            let position = out.random_below(last as u64 + 1) as usize;
            self.order.push(node);
            self.order.swap(position, last);
        }
        true
    }

    /// Returns the next peer to probe, reshuffling at the end of a round.
    pub(super) fn next(&mut self, out: &mut Outbox<'_>) -> Option<NodeId> {
        if self.next == self.order.len() {
            self.shuffle(out);
        }
        let node = self.order.get(self.next).copied();
        self.next += usize::from(node.is_some());
        node
    }

    /// Iterates over all peers from a random starting position.
    pub(super) fn iter_from_random(&self, out: &mut Outbox<'_>) -> impl Iterator<Item = NodeId> {
        let start = out.random_below(self.order.len().max(1) as u64) as usize;
        let (previous, from) = self.order.split_at(start);
        from.iter().chain(previous).copied()
    }

    /// Returns whether `node` is a member.
    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.nodes.binary_search(&node).is_ok()
    }

    /// Returns the number of members, including the local node.
    pub(super) fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Starts a new round with a Fisher-Yates shuffle.
    fn shuffle(&mut self, out: &mut Outbox<'_>) {
        for last in (1..self.order.len()).rev() {
            let other = out.random_below(last as u64 + 1) as usize;
            self.order.swap(last, other);
        }
        self.next = 0;
    }
}

/// Returns the elements of `nodes` that are not in `others`. Both must be sorted.
fn difference<'a>(nodes: &'a [NodeId], others: &'a [NodeId]) -> impl Iterator<Item = NodeId> + 'a {
    let mut others = others.iter().peekable();
    nodes.iter().copied().filter(move |node| {
        while others.next_if(|&other| other < node).is_some() {}
        others.peek() != Some(&node)
    })
}
