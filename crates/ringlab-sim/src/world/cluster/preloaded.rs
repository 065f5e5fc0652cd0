//! The read-only dataset that all nodes share.

use std::sync::Arc;

use ringlab_core::keyspace::Keyspace;
use ringlab_core::store::storage::RangeSet;

use super::Node;

/// The preloaded rows. A destroyed row stays destroyed, although a restart loads the dataset again.
#[derive(Clone, Debug)]
pub(super) struct Preloaded {
    keyspace: Arc<Keyspace>,
    /// The ranges that no node may restore.
    destroyed: RangeSet,
}

impl Preloaded {
    pub(super) fn new(keyspace: Arc<Keyspace>) -> Self {
        Self {
            keyspace,
            destroyed: RangeSet::default(),
        }
    }

    /// Returns the dataset unless it is empty. Servers without one run exactly as real ones do.
    pub(super) fn rows(&self) -> Option<&Arc<Keyspace>> {
        (!self.keyspace.is_empty()).then_some(&self.keyspace)
    }

    /// Removes the rows in `ranges` from `nodes`, and from those that start later.
    pub(super) fn destroy<'a>(
        &mut self,
        ranges: &RangeSet,
        nodes: impl Iterator<Item = &'a mut Node>,
    ) {
        self.destroyed = self.destroyed.union(ranges);
        for node in nodes {
            remove_rows(node, ranges);
        }
    }

    /// Removes the destroyed rows from a node that is about to start.
    pub(super) fn remove_destroyed(&self, node: &mut Node) {
        remove_rows(node, &self.destroyed);
    }
}

fn remove_rows(node: &mut Node, ranges: &RangeSet) {
    if !ranges.is_empty() {
        // A failed read leaves only the node's key count too high, until it restarts.
        let _ = node.destroy_preloaded(ranges);
    }
}
