//! Paused nodes, and the inputs that wait for them to resume.

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Input;
use ringlab_core::time::Instant;

/// The most inputs queued for a paused node. Further ones are dropped, as by a full socket buffer.
const INPUTS_MAX: usize = 65_536;

#[derive(Clone, Debug, Default)]
pub(super) struct Pauses {
    /// When each node was paused, and the inputs queued for it since.
    nodes: SortedMap<NodeId, (Instant, Vec<Input>)>,
}

impl Pauses {
    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.nodes.contains_key(&node)
    }

    /// Pauses a node, unless it is paused already.
    pub(super) fn begin(&mut self, node: NodeId, now: Instant) {
        self.nodes.entry(node).or_insert((now, Vec::new()));
    }

    /// Ends a node's pause. Returns when it began, and the queued inputs in order.
    pub(super) fn end(&mut self, node: NodeId) -> Option<(Instant, Vec<Input>)> {
        self.nodes.remove(&node)
    }

    /// Queues an input for a paused node, unless its queue is full.
    pub(super) fn queue(&mut self, node: NodeId, input: Input) {
        if let Some((_, queued)) = self.nodes.get_mut(&node)
            && queued.len() < INPUTS_MAX
        {
            queued.push(input);
        }
    }

    /// Iterates over the queued inputs of all nodes.
    pub(super) fn inputs(&self) -> impl Iterator<Item = &Input> {
        self.nodes.values().flat_map(|(_, inputs)| inputs)
    }
}
