//! Tracks the keys, requests, bytes and ring share for which each node is the primary.

use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::keyspace::{Census, Imbalance, Load};
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::movement::Move;
use ringlab_core::ring::{NodeId, Ring, TokenRange};

use super::contents::Contents;
use super::inspect::hottest_keys;
use crate::engine::protocol::Hottest;

/// Per-node primary load on one ring.
#[derive(Clone, Debug, Default)]
pub(super) struct Primaries {
    preloaded: Census,
    /// The load that client writes add on each node, and the load that they replace or that is lost.
    written: SortedMap<NodeId, (Load, Load)>,
    widths: SortedMap<NodeId, u128>,
}

impl Primaries {
    /// Counts from scratch, in O(virtual nodes x log keys + written keys).
    pub(super) fn count(ring: &Ring, contents: &Contents) -> Self {
        let mut widths = SortedMap::new();
        for (range, node) in ring.ranges() {
            *widths.entry(node).or_default() += range.width();
        }
        let preloaded = Census::count(ring, contents.keyspace());
        let mut primaries = Self {
            preloaded,
            widths,
            written: SortedMap::new(),
        };
        primaries.count_written(ring, contents);
        primaries
    }

    /// Returns the loads after `moves` produced `ring`, in O(moves x log keys + written keys).
    pub(super) fn after(&self, moves: &[Move], ring: &Ring, contents: &Contents) -> Self {
        let mut primaries = self.clone();
        primaries.preloaded.apply_moves(moves, contents.keyspace());
        for moved in moves {
            let width = moved.range.width();
            if let Some(left) = primaries.widths.get_mut(&moved.from) {
                *left -= width;
            }
            *primaries.widths.entry(moved.to).or_default() += width;
        }
        primaries.count_written(ring, contents);
        primaries
    }

    /// Counts a write that changed the load of the key at `token` from `old` to `new`.
    pub(super) fn count_write(&mut self, ring: &Ring, token: Token, old: Load, new: Load) {
        if let Some(primary) = ring.primary(token) {
            let (added, shadowed) = self.written.entry(primary).or_default();
            *added += new;
            *shadowed += old;
        }
    }

    /// Recounts the client writes in O(written keys), and any lost rows in O(virtual nodes).
    pub(super) fn count_written(&mut self, ring: &Ring, contents: &Contents) {
        self.written.clear();
        if !contents.lost().is_empty() {
            for (range, primary) in ring.ranges() {
                self.written.entry(primary).or_default().1 += contents.lost_load(range);
            }
        }
        contents.for_each_write(&mut |token, added, shadowed| {
            if let Some(primary) = ring.primary(token) {
                let (total_added, total_shadowed) = self.written.entry(primary).or_default();
                *total_added += added;
                *total_shadowed += shadowed;
            }
        });
    }

    /// Returns the node's primary load.
    pub(super) fn load_of(&self, node: NodeId) -> Load {
        let (added, shadowed) = self.written.get(&node).copied().unwrap_or_default();
        self.preloaded.load_of(node) + added - shadowed
    }

    /// Returns the node's primary load, or `None` if it never owned a range.
    pub(super) fn try_load_of(&self, node: NodeId) -> Option<Load> {
        self.widths.contains_key(&node).then(|| self.load_of(node))
    }

    /// Returns the fraction of the ring that `node` owns.
    pub(super) fn share_of(&self, node: NodeId) -> f64 {
        let width = self.widths.get(&node).copied().unwrap_or_default();
        TokenRange::share_of(width)
    }

    /// Returns the imbalance of key counts.
    pub(super) fn keys(&self, ring: &Ring) -> Imbalance {
        self.imbalance(ring, |load| load.keys)
    }

    /// Returns the imbalance of request counts.
    pub(super) fn requests(&self, ring: &Ring) -> Imbalance {
        self.imbalance(ring, |load| load.requests)
    }

    /// Returns the node with the most requests (lowest id on a tie), or `None` if there are no
    /// requests.
    pub(super) fn hottest(&self, ring: &Ring, contents: &Contents) -> Option<Hottest> {
        let by_requests = |node: &NodeId| (self.load_of(*node).requests, std::cmp::Reverse(*node));
        let node = ring.nodes().map(|node| node.id).max_by_key(by_requests);
        let node = node.filter(|node| self.load_of(*node).requests > 0)?;
        Some(Hottest {
            node,
            load: self.load_of(node),
            keys: hottest_keys(ring, node, contents),
        })
    }

    fn imbalance(&self, ring: &Ring, amount: impl Fn(Load) -> u64) -> Imbalance {
        Imbalance::of(
            ring.nodes()
                .map(|node| (amount(self.load_of(node.id)), node.weight)),
        )
    }
}
