//! Keeps each node's latest Merkle repair: the two trees as they were, and what the exchange sent.

use std::rc::Rc;

use ringlab_core::internal::merkle::{FAN_OUT, Tree};
use ringlab_core::internal::protocol::{AntiEntropyMessage, ExchangeEnd, Message};
use ringlab_core::internal::sorted;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::store::model::pair::Key;
use ringlab_core::time::Instant;

use crate::engine::Engine;
use crate::lab::protocol::{MerkleComparison, MerkleLevel, MerkleRepair};

/// How many keys of a leaf are looked at, and how many are reported.
const LEAF_KEYS_READ: usize = 64;
const LEAF_KEYS_SHOWN: usize = 4;

#[derive(Clone, Debug, Default)]
pub(crate) struct Repairs {
    /// The exchanges that have found a difference, by their initiators.
    running: SortedMap<NodeId, Rc<MerkleComparison>>,
    latest: SortedMap<NodeId, Rc<MerkleComparison>>,
}

impl Repairs {
    pub(crate) fn latest(&self, node: NodeId) -> Option<&MerkleComparison> {
        self.latest.get(&node).map(Rc::as_ref)
    }

    pub(super) fn record_message(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &Message,
        engine: &Engine,
    ) {
        if let Message::AntiEntropy(AntiEntropyMessage::Differing { nodes, .. }) = message
            && !nodes.is_empty()
            && !self.running.contains_key(&to)
            && let Some(comparison) = compare_trees(engine, from, to)
        {
            self.running.insert(to, Rc::new(comparison));
        }
    }

    pub(super) fn record_event(
        &mut self,
        node: NodeId,
        at: Instant,
        event: &Event,
        engine: &Engine,
    ) {
        if !matches!(
            event,
            Event::ExchangeBegan { .. } | Event::ExchangeEnded { .. }
        ) {
            return;
        }
        if let Some(mut comparison) = self.running.remove(&node)
            && let Event::ExchangeEnded {
                end: ExchangeEnd::Done,
                with,
                stats,
                ..
            } = event
            && comparison.nodes.contains(with)
            && comparison.levels[0].differing > 0
            && stats.sent + stats.received > 0
        {
            Rc::make_mut(&mut comparison).repair = Some(MerkleRepair {
                at,
                hashes: stats.digests + stats.keys,
                records: stats.sent + stats.received,
            });
            if let Some(trees) = trees(engine, comparison.nodes) {
                let heights = (0..=trees[0].height()).rev();
                for (level, height) in Rc::make_mut(&mut comparison).levels.iter_mut().zip(heights)
                {
                    let digests = |index| {
                        trees
                            .each_ref()
                            .map(|it| it.digest(height, index).unwrap_or(0))
                    };
                    level.repaired = (level.first..)
                        .take(level.digests.len())
                        .map(digests)
                        .collect();
                }
            }
            for node in comparison.nodes {
                self.latest.insert(node, comparison.clone());
            }
        }
    }
}

/// Builds the trees that two nodes would compare, unless they disagree on the layout or the size.
pub(crate) fn trees(engine: &Engine, [node, peer]: [NodeId; 2]) -> Option<[Tree; 2]> {
    let tree = |of, with| engine.intact_node(of)?.merkle_tree(with);
    let trees = [tree(node, peer), tree(peer, node)];
    // A wiped node differs wherever the other has a record.
    let intact = trees.iter().flatten().next()?;
    let empty = Tree::empty(
        intact.scope().version,
        intact.ranges().clone(),
        intact.scope().buckets,
    );
    let [one, other] = trees.map(|tree| tree.unwrap_or_else(|| empty.clone()));
    (one.scope() == other.scope()).then_some([one, other])
}

/// Descends two nodes' current trees as an exchange would.
pub(crate) fn compare_trees(
    engine: &Engine,
    node: NodeId,
    peer: NodeId,
) -> Option<MerkleComparison> {
    let nodes = [node.min(peer), node.max(peer)];
    let trees = trees(engine, nodes)?;
    let tree = &trees[0];
    let mut levels = Vec::new();
    let mut indices = vec![0];
    for height in (0..=tree.height()).rev() {
        let digests = |&index: &u32| {
            trees
                .each_ref()
                .map(|tree| tree.digest(height, index).unwrap_or(0))
        };
        let compared = indices.clone();
        indices.retain(|index| digests(index)[0] != digests(index)[1]);
        levels.push(MerkleLevel {
            hashes: tree
                .scope()
                .buckets
                .get()
                .div_ceil(FAN_OUT.pow(height.into())),
            first: compared[0],
            repaired: Vec::new(),
            compared: compared.len() as u32,
            differing: indices.len() as u32,
            digests: compared
                .iter()
                .take(FAN_OUT as usize)
                .map(digests)
                .collect(),
        });
        if indices.is_empty() || height == 0 {
            break;
        }
        indices = indices
            .iter()
            .flat_map(|&index| tree.children(height, index))
            .collect();
    }
    indices.truncate(1);
    let tokens = tree.tokens(&indices);
    let keys = tokens
        .ranges()
        .flat_map(|range| engine.keys_in(range, LEAF_KEYS_READ))
        .take(LEAF_KEYS_READ);
    let leaf = keys.filter_map(|load| {
        let key = Key::new(&load.key).ok()?;
        let [one, other] = nodes.map(|node| engine.intact_node(node)?.cell(&key));
        Some((load.key, one != other))
    });
    let mut leaf: Vec<_> = leaf.collect();
    sorted::sort_by_key(&mut leaf, |&(_, differs)| !differs);
    leaf.truncate(LEAF_KEYS_SHOWN);
    Some(MerkleComparison {
        nodes,
        keys: tree
            .ranges()
            .ranges()
            .map(|range| engine.load_in(range).keys)
            .sum(),
        levels,
        leaf,
        repair: None,
    })
}
