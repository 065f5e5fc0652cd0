//! Places a sample of the keys by a topology's own algorithm, for the picture of a plan.

use std::collections::BTreeMap;

use ringlab::keyspace::Keyspace;
use ringlab::placement::topology::{LayoutKind, Topology};
use ringlab::plan::NodeLoad;
use ringlab::ring::NodeId;
use ringlab::ring::hash::Token;
use ringlab_sim::lab::protocol::{KeySample, SampledKey};
use ringlab_sim::lab::sampling::select;

use crate::charts::{Span, changed_spans, position};
use crate::ui::numbers::ratio;
use crate::wire::placement::{PlacedNode, Placement};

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
        let mut counts = vec![0; self.nodes.len()];
        for key in &self.candidates {
            counts[key.to.0 as usize - 1] += 1;
        }
        let capacity: f64 = self.nodes.iter().map(|node| node.share_after).sum();
        let nodes = self
            .nodes
            .iter()
            .zip(counts)
            .map(|(node, keys)| PlacedNode {
                name: node.name.clone(),
                share: ratio(keys, self.candidates.len() as u64),
                fair: node.share_after / capacity.max(f64::MIN_POSITIVE),
            });
        let (ranges, is_comparable) = self.after.spans();
        Placement {
            nodes: nodes.collect(),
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
