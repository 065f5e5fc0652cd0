//! An LRU cache of Merkle trees, one per recent anti-entropy peer.
//!
//! Every write updates the cached trees, so the next exchange need not rescan storage. In a small
//! cluster all peers fit. In a large one a miss is cheap, because two nodes share few ranges.
//!
//! A tree is built in slices. Writes behind the scan update it, and the scan finds those ahead.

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
    trees: Vec<CachedTree>,
}

#[derive(Clone, Debug)]
struct CachedTree {
    peer: NodeId,
    tree: Tree,
    /// The tokens whose records are not in the tree yet.
    unscanned: RangeSet,
}

impl TreeCache {
    /// Returns the tree for `peer`. On a miss, builds it over the shared ranges given by `ranges`.
    /// Returns `None` if the tree is still incomplete after reading `budget` bytes.
    pub(crate) fn get_or_build<C: StorageEngine>(
        &mut self,
        peer: NodeId,
        version: u64,
        buckets: BucketCount,
        ranges: impl FnOnce() -> RangeSet,
        storage: &Storage<C>,
        budget: u64,
    ) -> Result<Option<&Tree>, C::Error> {
        let index = self.trees.iter().position(|cached| cached.peer == peer);
        let cached = index.map(|index| self.trees.remove(index));
        let is_current = |cached: &CachedTree| {
            let scope = cached.tree.scope();
            (scope.version, scope.buckets) == (version, buckets)
        };
        let mut cached = cached.filter(is_current).unwrap_or_else(|| {
            let unscanned = ranges();
            let tree = Tree::empty(version, unscanned.clone(), buckets);
            CachedTree {
                peer,
                tree,
                unscanned,
            }
        });
        cached
            .tree
            .add_records(storage, &mut cached.unscanned, budget)?;
        if self.trees.len() == TREES_MAX {
            self.trees.remove(0);
        }
        self.trees.push(cached);
        let complete = self
            .trees
            .last()
            .filter(|cached| cached.unscanned.is_empty());
        Ok(complete.map(|cached| &cached.tree))
    }

    /// Returns whether the tree for `peer` is partly built.
    pub(crate) fn is_building(&self, peer: NodeId) -> bool {
        self.trees
            .iter()
            .any(|cached| cached.peer == peer && !cached.unscanned.is_empty())
    }

    /// Replaces a record's digest in every cached tree. O(trees).
    pub(crate) fn update(&mut self, token: Token, before: u64, after: u64) {
        for cached in &mut self.trees {
            if !cached.unscanned.contains(token) {
                cached.tree.update(token, before, after);
            }
        }
    }

    /// Estimates the memory that a clone allocates.
    pub(crate) fn clone_bytes(&self) -> usize {
        let bytes = |CachedTree { tree, .. }: &CachedTree| size_of_val(&tree.sums[0][..]);
        self.trees.iter().map(bytes).sum::<usize>() + size_of_val(&self.trees[..])
    }

    /// Drops all trees, for example because the shared ranges changed.
    pub(crate) fn clear(&mut self) {
        self.trees.clear();
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.trees.is_empty()
    }
}
