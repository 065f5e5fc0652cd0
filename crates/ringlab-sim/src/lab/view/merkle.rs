//! Compares a node's Merkle trees with its peers', as an exchange would if it ran now.

use std::cmp::Reverse;

use ringlab_core::internal::sorted;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;

use crate::engine::Engine;
use crate::engine::protocol::Condition;
use crate::lab::protocol::{MerkleComparison, MerkleDifference};
use crate::lab::run::{Run, compare_trees, trees};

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
    /// The last comparison, with its node, its second and the number of actions before it.
    comparison: Option<((NodeId, u64, u32), Option<MerkleComparison>)>,
}

impl MerkleCache {
    /// Returns the node's last repair. Without one, or while it cannot be repaired, compares it with the
    /// peer that differs most, at most once per simulated second.
    pub(super) fn comparison(&mut self, run: &Run, node: NodeId) -> Option<MerkleComparison> {
        let engine = &run.engine;
        if let Some(repair) = run
            .repairs
            .latest(node)
            .filter(|_| engine.is_reachable(node))
        {
            return Some(repair.clone());
        }
        let moment = (
            node,
            engine.now().since(Instant::ZERO).as_secs(),
            run.actions,
        );
        self.comparison.take_if(|(cached, _)| *cached != moment);
        let (_, comparison) = self.comparison.get_or_insert_with(|| {
            let all = closest_peers(engine, node)
                .into_iter()
                .rev()
                .filter_map(|peer| compare_trees(engine, node, peer));
            (
                moment,
                all.max_by_key(|it| it.levels.last().map(|level| level.differing)),
            )
        });
        comparison.clone()
    }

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
    let [one, other] = trees(engine, [node, peer])?;
    Some(MerkleDifference {
        peer,
        buckets: one.scope().buckets.get(),
        differing: one.differing(&other).ok()?,
    })
}
