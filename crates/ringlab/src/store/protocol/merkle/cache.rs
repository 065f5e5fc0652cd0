//! An LRU cache of Merkle trees, one per recent anti-entropy peer.
//!
//! Every write updates the cached trees, so the next exchange need not rescan storage. In a small
//! cluster all peers fit. In a large one a miss is cheap, because two nodes share few ranges.

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::model::settings::BucketCount;
use crate::store::storage::{RangeSet, Storage, StorageEngine};

use super::Tree;

/// Maximum number of cached trees: 68 kB at the default bucket count, 70 MB at the largest.
pub(crate) const TREES_MAX: usize = 8;

#[derive(Clone, Debug, Default)]
pub(crate) struct TreeCache {
    /// Least recently used first.
    trees: Vec<(NodeId, Tree)>,
}

impl TreeCache {
    /// Returns the tree for `peer`. On a miss, builds it over the shared ranges given by `ranges`.
    pub(crate) fn get_or_build<C: StorageEngine>(
        &mut self,
        peer: NodeId,
        version: u64,
        buckets: BucketCount,
        ranges: impl FnOnce() -> RangeSet,
        storage: &Storage<C>,
    ) -> Result<&Tree, C::Error> {
        let index = self.trees.iter().position(|(node, _)| *node == peer);
        let cached = index.map(|index| self.trees.remove(index).1);
        let is_current = |tree: &Tree| {
            let scope = tree.scope();
            (scope.version, scope.buckets) == (version, buckets)
        };
        let tree = cached.filter(is_current);
        let tree = match tree {
            Some(tree) => tree,
            None => Tree::try_build(storage, version, ranges(), buckets)?,
        };
        if self.trees.len() == TREES_MAX {
            self.trees.remove(0);
        }
        self.trees.push((peer, tree));
        Ok(&self.trees[self.trees.len() - 1].1)
    }

    /// Replaces a record's digest in every cached tree. O(trees).
    pub(crate) fn update(&mut self, token: Token, before: u64, after: u64) {
        for (_, tree) in &mut self.trees {
            tree.update(token, before, after);
        }
    }

    /// Drops all trees, for example because the shared ranges changed.
    pub(crate) fn clear(&mut self) {
        self.trees.clear();
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.trees.is_empty()
    }
}
