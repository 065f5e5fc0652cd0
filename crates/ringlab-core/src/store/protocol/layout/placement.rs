//! Maps tokens to replicas, and selects the placement that requests use at each step of a change.

use std::sync::Arc;

use crate::ring::hash::Token;
use crate::ring::{NodeId, PreferenceList, Replication, Ring};
use crate::store::model::quorum::QuorumConfig;

use super::{ActiveChange, Layout, Step};

/// The version of the layout that a cluster is founded with.
const FIRST_VERSION: u64 = 1;

/// A ring and its quorum config, which together determine where each key is stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement {
    /// The nodes and their tokens.
    pub ring: Arc<Ring>,
    /// N, R and W.
    pub sizes: QuorumConfig,
}

impl Placement {
    /// Returns the nodes that replicate `token`, primary first.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::HashRing;
    /// use ringlab::ring::hash::token;
    /// use ringlab::internal::protocol::Placement;
    /// use ringlab::store::model::settings::Settings;
    /// let names = HashRing::builder().nodes(["amber", "birch", "cedar", "dogwood"]).build()?;
    /// let placement = Placement { ring: names.ring().clone().into(), sizes: Settings::DEFAULT.quorum_config() };
    /// let replicas = placement.replicas(token(b"user:42"));
    /// assert_eq!((replicas.len(), names.name(replicas[0])), (3, names.primary("user:42")));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn replicas(&self, token: Token) -> PreferenceList {
        let replication = self.sizes.replication;
        self.ring.preference_list(token, replication)
    }

    /// Returns whether every node that stores keys has all of them.
    pub(crate) fn is_fully_replicated(&self) -> bool {
        self.ring.storage_nodes() <= self.sizes.replication.replica_count()
    }

    fn owns(&self, node: NodeId, token: Token) -> bool {
        if self.is_fully_replicated() {
            return self.ring.virtual_nodes_of(node) > 0;
        }
        self.replicas(token).contains(&node)
    }

    /// Returns N, R and W, reduced to fit the number of storage nodes.
    #[must_use]
    pub fn effective_quorum(&self) -> QuorumConfig {
        self.sizes.limited_to(self.ring.storage_nodes())
    }

    /// Returns whether read quorums of this placement intersect write quorums of `before`. If not,
    /// a change has to copy data between all the owners.
    pub(super) fn reads_overlap_writes_of(&self, before: &Self) -> bool {
        let before = before.effective_quorum();
        self.effective_quorum().sees_writes_of(&before)
    }

    pub(super) fn ring_and_replication(&self) -> (&Ring, Replication) {
        (&self.ring, self.sizes.replication)
    }
}

impl Layout {
    /// Returns the ring used for reads.
    #[must_use]
    pub fn reads(&self) -> &Arc<Ring> {
        &self.placement().ring
    }

    /// Returns the placement used for reads: the old one until the commit, then the new one.
    #[must_use]
    pub fn placement(&self) -> &Placement {
        match &self.active {
            Some(ActiveChange { change, step, .. }) if *step >= Step::Committed => &change.after,
            _ => &self.placement,
        }
    }

    /// Returns the placements that a write must reach: the one used for reads and, at `Announced`
    /// and `Committed`, the other side of the change.
    #[must_use]
    pub fn writes(&self) -> (&Placement, Option<&Placement>) {
        let other = self.active.as_ref().and_then(|active| {
            let change = &active.change;
            match active.step {
                Step::Announced => Some(&change.after),
                Step::Committed => Some(&change.before),
                _ => None,
            }
        });
        (self.placement(), other)
    }

    /// Returns the fewest copies that an acknowledged write has in `placement`, which is one of this
    /// layout's.
    pub(crate) fn min_copies_in(&self, placement: &Placement) -> u32 {
        let quorum = placement.effective_quorum();
        let is_first = self.version == FIRST_VERSION && *placement == self.placement;
        if is_first && quorum.w as usize == placement.ring.storage_nodes() {
            // No write was made under other quorums, and these require every node.
            return quorum.w;
        }
        // A change copies only what its effective quorums need. So an earlier write can have fewer
        // copies than W, and in a cluster with fewer than N nodes, fewer than the configured R suggests.
        quorum.min_copies()
    }

    /// Returns whether `node` serves `token`. Owners in both rings serve it until a change ends,
    /// since delayed requests may still arrive.
    #[must_use]
    pub fn serves(&self, node: NodeId, token: Token) -> bool {
        let owns = |placement: &Placement| placement.owns(node, token);
        match self.change() {
            Some(change) => owns(&change.before) || owns(&change.after),
            None => owns(&self.placement),
        }
    }

    /// Returns whether `node` owns `token` in every possible outcome of the change in progress, so
    /// that data stored only there is safe.
    pub(crate) fn keeps(&self, node: NodeId, token: Token) -> bool {
        let owns = |placement: &Placement| placement.owns(node, token);
        match &self.active {
            Some(ActiveChange { change, step, .. }) => match step {
                Step::Announced => owns(&change.before) && owns(&change.after),
                Step::Withdrawn => owns(&change.before),
                _ => owns(&change.after),
            },
            None => owns(&self.placement),
        }
    }

    /// Returns whether `node` keeps `token` and is not declared lost, so that hints can wait for
    /// it.
    pub(crate) fn will_keep(&self, node: NodeId, token: Token) -> bool {
        self.keeps(node, token) && !self.has_lost(node)
    }
}
