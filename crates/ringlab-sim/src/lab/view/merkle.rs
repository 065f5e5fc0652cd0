//! Compares a node's Merkle trees with its peers', as an exchange would if it ran now.

use std::cmp::Reverse;

use ringlab::ring::NodeId;
use ringlab::sorted::{self, SortedMap};
use ringlab::store::protocol::merkle::Tree;
use ringlab::time::Instant;

use crate::engine::Engine;
use crate::engine::protocol::Condition;
use crate::lab::protocol::MerkleDifference;

const PEERS_MAX: usize = 12;
/// Number of frames for which a comparison is reused while time runs.
const REUSE_FRAMES: u32 = 30;

#[derive(Debug, Default)]
pub(super) struct MerkleCache {
    differences: Vec<MerkleDifference>,
    subject: Option<(NodeId, Condition)>,
    /// The time and history digest at the comparison.
    compared_at: (Instant, u64),
    previous_frame: Instant,
    age: u32,
}

impl MerkleCache {
    pub(super) fn differences(&mut self, engine: &Engine, node: NodeId) -> Vec<MerkleDifference> {
        let subject = Some((node, engine.condition(node)));
        let state = (engine.now(), engine.history().digest());
        let is_running = engine.now() > std::mem::replace(&mut self.previous_frame, engine.now());
        self.age = self.age.saturating_add(1);
        let is_usable = state == self.compared_at || (is_running && self.age < REUSE_FRAMES);
        if subject != self.subject || !is_usable {
            let peers = closest_peers(engine, node).into_iter();
            self.differences = peers
                .filter_map(|peer| compare(engine, node, peer))
                .collect();
            (self.subject, self.compared_at, self.age) = (subject, state, 0);
        }
        self.differences.clone()
    }
}

/// Returns the peers that most often share a range next to one of the node's points, in id order.
fn closest_peers(engine: &Engine, node: NodeId) -> Vec<NodeId> {
    let placement = engine.layout().placement();
    let ranges = placement
        .ring
        .tokens_of(node)
        .into_iter()
        .filter_map(|token| placement.ring.range_at(token));
    let lists = ranges
        .flat_map(|(range, _)| [range.after, range.to])
        .map(|token| placement.replicas(token));
    let mut shared = SortedMap::<NodeId, u32>::new();
    for replicas in lists.filter(|replicas| replicas.contains(&node)) {
        for &peer in replicas.iter().filter(|&&peer| peer != node) {
            *shared.entry(peer).or_default() += 1;
        }
    }
    let mut peers: Vec<_> = shared.keys().copied().collect();
    sorted::sort_by_key(&mut peers, |peer| Reverse(shared.get(peer)));
    peers.truncate(PEERS_MAX);
    sorted::sort(&mut peers);
    peers
}

/// Returns `None` if the nodes disagree on the layout or the tree size.
fn compare(engine: &Engine, node: NodeId, peer: NodeId) -> Option<MerkleDifference> {
    let tree = |of, with| engine.intact_node(of)?.merkle_tree(with);
    let (one, other) = match (tree(node, peer), tree(peer, node)) {
        (Some(one), Some(other)) => (one, other),
        // A wiped node differs wherever the other has a record.
        (Some(tree), None) | (None, Some(tree)) => {
            let scope = tree.scope();
            (
                Tree::empty(scope.version, tree.ranges().clone(), scope.buckets),
                tree,
            )
        }
        (None, None) => return None,
    };
    Some(MerkleDifference {
        peer,
        buckets: one.scope().buckets.get(),
        differing: one.differing(&other).ok()?,
    })
}
