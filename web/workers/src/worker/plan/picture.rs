//! Places a sample of the keys by a topology's own algorithm, for the pictures of a plan or a comparison.

use std::collections::BTreeMap;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_plan::placement::topology::{LayoutKind, Topology};
use ringlab_plan::plan::{KeyTrace, NodeLoad};
use ringlab_sim::internal::lab::protocol::{KeySample, SampledKey};
use ringlab_sim::internal::lab::sampling::{SAMPLE_KEYS, select};

use crate::format::numbers::ratio;
use crate::spans::{Span, changed_spans, position};
use crate::wire::placement::{PlacedNode, Placement};

/// A small picture has one in this many of the usual dots.
const THINNING: usize = 3;

/// Returns the small picture of one algorithm in a comparison.
pub(super) fn of_trace(trace: &KeyTrace) -> Placement {
    let id = |index: usize| NodeId(index as u32 + 1);
    let keys = trace.keys.iter();
    let candidates: Vec<_> = keys
        .map(|&(token, from, to)| SampledKey::new(token, id(from), id(to)))
        .collect();
    let mut dots: Vec<_> = select(&candidates, &[])
        .into_iter()
        .map(|index| &candidates[index])
        .collect();
    // In this order, thinning keeps each node's share and the share that moves.
    dots.sort_by_key(|dot| (dot.from != dot.to, dot.to, dot.from));
    let step = if dots.len() < SAMPLE_KEYS {
        1
    } else {
        THINNING
    };
    let mut sample = KeySample::default();
    sample.total_keys = candidates.len() as u64;
    for mut dot in dots.into_iter().skip(step / 2).step_by(step).cloned() {
        // The picture tells dots apart by their keys, but shows none.
        dot.key = dot.token.0.to_le_bytes().to_vec();
        sample.keys.push(dot);
    }
    let nodes = trace.nodes.iter().map(|(name, weight)| (name, *weight));
    Placement {
        nodes: placed_nodes(nodes, &candidates),
        sample,
        ..Placement::default()
    }
}

/// Gives each node, with its name and capacity, its share of the `candidates` and its fair share.
fn placed_nodes<'a>(
    nodes: impl Iterator<Item = (&'a String, f64)> + Clone,
    candidates: &[SampledKey],
) -> Vec<PlacedNode> {
    let mut counts = vec![0; nodes.clone().count()];
    for key in candidates {
        counts[key.to.0 as usize - 1] += 1;
    }
    let total: f64 = nodes.clone().map(|(_, capacity)| capacity).sum();
    let nodes = nodes
        .zip(counts)
        .map(|((name, capacity), keys)| PlacedNode {
            name: name.clone(),
            share: ratio(keys, candidates.len() as u64),
            fair: capacity / total.max(f64::MIN_POSITIVE),
        });
    nodes.collect()
}

/// A topology, and the id that each of its nodes has in the picture.
struct Side<'a> {
    topology: &'a Topology,
    ids: Vec<Option<NodeId>>,
}

impl<'a> Side<'a> {
    fn new(topology: &'a Topology, nodes: &[NodeLoad]) -> Self {
        let by_name: BTreeMap<_, _> = nodes.iter().map(|node| &node.name).zip(1..).collect();
        let ids = topology.nodes().iter();
        let ids = ids.map(|node| by_name.get(&node.name).copied().map(NodeId));
        Self {
            topology,
            ids: ids.collect(),
        }
    }

    fn primary(&self, key: &[u8]) -> Option<NodeId> {
        self.ids[self.topology.owner(key)?]
    }

    fn replicas(&self, key: &[u8]) -> Vec<NodeId> {
        let mut owners = vec![0; self.topology.replicas()];
        let found = self.topology.owners(key, &mut owners);
        let ids = owners[..found].iter().filter_map(|&index| self.ids[index]);
        ids.collect()
    }

    /// Returns the ranges, and whether a key keeps its position when the nodes change.
    fn spans(&self) -> (Vec<Span>, bool) {
        let Some(layout) = self.topology.layout() else {
            return (Vec::new(), false);
        };
        let spans = layout.ranges.iter().filter_map(|range| {
            Some(Span {
                start: position(Token(range.first)),
                end: position(Token(range.last.saturating_add(1))),
                owner: self.ids[range.owner?]?.0 as usize,
            })
        });
        let spans = spans.filter(|span| span.start < span.end);
        (spans.collect(), layout.kind != LayoutKind::Buckets)
    }
}

/// Examines keys one at a time, so that the caller can pause between them.
pub(super) struct Sampler<'a> {
    before: Side<'a>,
    after: Side<'a>,
    nodes: &'a [NodeLoad],
    keys: &'a Keyspace,
    rows: Vec<u32>,
    candidates: Vec<SampledKey>,
}

impl<'a> Sampler<'a> {
    pub(super) fn new(
        before: &'a Topology,
        after: &'a Topology,
        nodes: &'a [NodeLoad],
        keys: &'a Keyspace,
    ) -> Self {
        Self {
            before: Side::new(before, nodes),
            after: Side::new(after, nodes),
            nodes,
            keys,
            rows: Vec::new(),
            candidates: Vec::new(),
        }
    }

    pub(super) fn examine(&mut self, row: u32) {
        let key = self.keys.key(row);
        if let Some(to) = self.after.primary(key) {
            let from = self.before.primary(key).unwrap_or(to);
            self.rows.push(row);
            self.candidates
                .push(SampledKey::new(self.keys.token(row), from, to));
        }
    }

    pub(super) fn finish(self) -> Placement {
        let mut sample = KeySample::default();
        sample.total_keys = self.keys.len().into();
        for index in select(&self.candidates, &[]) {
            let (mut dot, key) = (
                self.candidates[index].clone(),
                self.keys.key(self.rows[index]),
            );
            // Without a hash space, any even spread round the ring will do.
            dot.token = self.after.topology.position(key).map_or(dot.token, Token);
            (dot.key, dot.replicas) = (key.to_vec(), self.after.replicas(key));
            sample.keys.push(dot);
        }
        let nodes = self.nodes.iter().map(|node| (&node.name, node.share_after));
        let (ranges, is_comparable) = self.after.spans();
        Placement {
            nodes: placed_nodes(nodes, &self.candidates),
            changed: if is_comparable {
                changed_spans(&self.before.spans().0, &ranges)
            } else {
                Vec::new()
            },
            ranges,
            sample,
        }
    }
}
