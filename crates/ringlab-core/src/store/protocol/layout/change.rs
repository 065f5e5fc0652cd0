//! A requested membership change, and the plan of data movement derived from it.

use std::sync::Arc;

use crate::ring::movement::{Movement, exchanges};
use crate::ring::{NodeId, NodeName, NodeSpec, Ring, RingError, TokenRange, Weight, Zone};
use crate::sorted::{SortedMap, SortedSet};
use crate::store::model::quorum::{QuorumConfig, QuorumConfigError};
use crate::store::model::settings::SettingError;
use crate::store::storage::RangeSet;

use super::Placement;

/// An operator's request to change the cluster, applied atomically as one new layout version.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "wire", derive(serde::Serialize, serde::Deserialize))]
pub struct MembershipChange {
    /// Nodes to add. Their ids must be higher than any id used before.
    pub add: Vec<NodeSpec>,
    /// Nodes to remove after they have handed off their data.
    pub remove: Vec<NodeId>,
    /// Nodes to declare permanently lost. The change does not wait for them and copies their ranges
    /// from other replicas. A lost node that comes back is no longer a member.
    pub lost: Vec<NodeId>,
    /// New weights for existing nodes.
    pub reweight: Vec<(NodeId, Weight)>,
    /// New zones for existing nodes.
    pub rezone: Vec<(NodeId, Zone)>,
    /// A new N, R, W or spread.
    pub sizes: Option<QuorumConfig>,
}

/// The reason that a request to start, abort or take over a change was refused.
#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum ChangeError {
    /// The change is invalid for the current ring.
    #[error("{0}")]
    Ring(#[from] RingError),
    /// N, R or W is out of range.
    #[error("{0}")]
    Sizes(#[source] QuorumConfigError),
    /// A setting is invalid.
    #[error("{0}")]
    Setting(#[source] SettingError),
    /// The change would leave no storage node, so the named node must stay.
    #[error("{0} is the last node that stores data; add another first")]
    LastStorageNode(NodeName),
    /// Another change is in progress.
    #[error("the change to layout {version} is in progress; wait for it or cancel it")]
    UnderWay {
        /// The target version of that change.
        version: u64,
    },
    /// The request would have no effect.
    #[error("the change would have no effect")]
    Nothing,
    /// The contacted node or the deciding node is not a member.
    #[error("the contacted node or the leader is not a cluster member")]
    NotInCluster,
    /// The change cannot be aborted, because reads may already use the new owners.
    #[error("the change to layout {version} is committed and cannot be cancelled")]
    Committed {
        /// The target version of the change.
        version: u64,
    },
    /// There is no change to abort or take over.
    #[error("no change is in progress")]
    NothingUnderWay,
    /// The node was removed or its join was aborted. It can rejoin only with a new id.
    #[error("node {id} was removed; it can rejoin only with a new id", id = .0.0)]
    WasRemoved(NodeId),
    /// The request was forwarded between nodes with different layouts, and should be retried.
    #[error("the contacted node and the leader have different layouts; try again")]
    DecidedElsewhere,
    /// The claimant has restarted and has no record of a change in progress on a peer. That peer
    /// can take the change over.
    #[error("node {id} is in a change to layout {version} that the leader has no record of; let it take over", id = .known_by.0)]
    Behind {
        /// The target version of that change.
        version: u64,
        /// The peer that knows the change.
        known_by: NodeId,
    },
    /// The claimant has restarted, and this peer did not reply to its poll for missed changes.
    #[error("node {id} has not answered the restarted leader; try again when it is up, or declare it lost", id = .0.0)]
    Unheard(NodeId),
    /// Another request is already waiting for the restarted claimant to poll its peers.
    #[error("another request is waiting for the leader to poll its peers; try again")]
    AnotherWaits,
    /// The request was cancelled or superseded while it waited for the poll.
    #[error("the request was cancelled or superseded")]
    TakenBack,
}

/// The plan for a membership change, shared by all participants.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::HashRing;
/// use ringlab::store::protocol::layout::{Change, MembershipChange};
/// use ringlab::internal::protocol::Placement;
/// use ringlab::ring::NodeId;
/// use ringlab::store::model::settings::Settings;
/// let names = HashRing::builder().nodes(["amber", "birch", "cedar", "dogwood"]).build()?;
/// let before = Placement { ring: names.ring().clone().into(), sizes: Settings::DEFAULT.quorum_config() };
/// let cedar = names.id("cedar")?;
/// let request = MembershipChange { remove: vec![cedar], ..Default::default() };
/// let change = Change::plan(2, NodeId(0), before, &request)?;
/// // A leaving node takes part in every step, but receives no data.
/// assert!(change.nodes.contains(&cedar) && !change.targets.contains(&cedar));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug)]
pub struct Change {
    /// The layout version that the change produces.
    pub version: u64,
    /// The node that planned the change and leads it until a takeover.
    pub leader: NodeId,
    /// The placement before the change.
    pub before: Placement,
    /// The placement after the change.
    pub after: Placement,
    /// The participants, sorted by id: the nodes of both rings, except those in `lost`.
    pub nodes: Arc<[NodeId]>,
    /// Nodes of the old ring that are declared lost.
    #[doc(hidden)]
    pub lost: SortedSet<NodeId>,
    /// The ranges to copy, by source and then by target.
    #[doc(hidden)]
    pub copies: SortedMap<NodeId, SortedMap<NodeId, RangeSet>>,
    /// The ranges that each node starts to own.
    #[doc(hidden)]
    pub gains: SortedMap<NodeId, RangeSet>,
    /// The ranges that each node stops owning.
    #[doc(hidden)]
    pub drops: SortedMap<NodeId, RangeSet>,
    /// Nodes that receive ranges.
    #[doc(hidden)]
    pub targets: SortedSet<NodeId>,
    /// The operator's request in normalized form. Applying it to `before` yields `after`.
    pub wanted: MembershipChange,
}

/// The token ranges whose data may have existed only on lost nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PossibleDataLoss {
    /// Ranges that lost every replica, and therefore their data.
    pub of_all: RangeSet,
    /// Ranges that still have a replica, but lost enough of them that an acknowledged write may be
    /// gone.
    pub of_a_quorum: RangeSet,
}

impl Change {
    /// Returns whether `request` leads to this change.
    pub(crate) fn is_planned_from(&self, request: &MembershipChange) -> bool {
        request.sizes.unwrap_or(self.before.sizes) == self.after.sizes
            && request
                .applied_to(&self.before.ring)
                .is_ok_and(|ring| ring == *self.after.ring)
    }

    /// Plans the change that applies `request` to `before` and produces `version`. O(virtual
    /// nodes).
    ///
    /// # Errors
    ///
    /// Returns the errors of [`MembershipChange::applied_to`], [`ChangeError::Sizes`] if N, R or W
    /// is out of range, and [`ChangeError::Nothing`] if the request has no effect.
    pub fn plan(
        version: u64,
        leader: NodeId,
        before: Placement,
        request: &MembershipChange,
    ) -> Result<Self, ChangeError> {
        let after = Placement {
            ring: Arc::new(request.applied_to(&before.ring)?),
            sizes: request.sizes.unwrap_or(before.sizes),
        };
        after.sizes.check().map_err(ChangeError::Sizes)?;
        if after == before {
            return Err(ChangeError::Nothing);
        }
        let lost = request.lost.iter().copied().collect();
        Ok(Self::between(version, leader, before, after, lost))
    }

    /// Returns whether `other`, a plan for the same version, is the same change. O(nodes).
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.leader == other.leader
            && self.after == other.after
            && self.before == other.before
            && self.lost == other.lost
    }

    /// Computes the copies and deletions that lead from `before` to `after`. The ranges of a lost
    /// node are copied from every remaining owner.
    fn between(
        version: u64,
        leader: NodeId,
        before: Placement,
        after: Placement,
        lost: SortedSet<NodeId>,
    ) -> Self {
        let request = MembershipChange::between(&before, &after, &lost);
        let survives = |node| !lost.contains(&node);
        let movement = Movement::between(
            before.ring_and_replication(),
            after.ring_and_replication(),
            survives,
        );
        let mut copied = if after.reads_overlap_writes_of(&before) {
            movement.copies().to_vec()
        } else {
            exchanges(before.ring_and_replication(), after.ring_and_replication())
        };
        copied.retain(|copy| survives(copy.from));
        let mut copies = SortedMap::<_, SortedMap<_, Vec<_>>>::new();
        for copy in &copied {
            let targets = copies.entry(copy.from).or_default();
            targets.entry(copy.to).or_default().push(copy.range);
        }
        let gains = movement.gains().iter().map(|gain| (gain.node, gain.range));
        let drops = movement.drops().iter().map(|drop| (drop.node, drop.range));
        let targets = copied.iter().map(|copy| copy.to);
        Self {
            version,
            leader,
            gains: by_node(gains),
            drops: by_node(drops.filter(|(node, _)| survives(*node))),
            targets: targets.collect(),
            copies: into_range_sets(copies),
            nodes: all_node_ids(&before, &after)
                .filter(|&id| survives(id))
                .collect(),
            before,
            after,
            lost,
            wanted: request,
        }
    }

    /// Returns the ranges copied to `node` from all sources.
    #[must_use]
    pub fn copied_to(&self, node: NodeId) -> RangeSet {
        let copied = self
            .copies
            .values()
            .filter_map(|targets| targets.get(&node));
        copied.flat_map(RangeSet::ranges).collect()
    }

    /// Returns the placement after an abort: `before`, with the ids of the added nodes reserved.
    #[must_use]
    pub(crate) fn placement_after_abort(&self) -> Placement {
        let mut ring = Ring::clone(&self.before.ring);
        ring.reserve_ids_of(&self.after.ring);
        Placement {
            ring: Arc::new(ring),
            sizes: self.before.sizes,
        }
    }

    /// Returns the ranges that may lose data with the lost nodes. O(virtual nodes) if there are
    /// any.
    #[must_use]
    #[doc(hidden)]
    pub fn possible_data_loss(&self) -> PossibleDataLoss {
        if self.lost.is_empty() {
            return PossibleDataLoss::default();
        }
        let copies = self.before.effective_quorum().min_copies() as usize;
        let mut all_lost = Vec::new();
        let mut quorum_lost = Vec::new();
        for (range, _) in self.before.ring.ranges() {
            let owners = self.before.replicas(range.to);
            let lost = owners.iter().filter(|owner| self.lost.contains(owner));
            match lost.count() {
                lost if lost == owners.len() => all_lost.push(range),
                lost if lost >= copies => quorum_lost.push(range),
                _ => {}
            }
        }
        PossibleDataLoss {
            of_all: all_lost.into_iter().collect(),
            of_a_quorum: quorum_lost.into_iter().collect(),
        }
    }
}

/// Returns the ids of the nodes in either ring, in ascending order.
fn all_node_ids(before: &Placement, after: &Placement) -> impl Iterator<Item = NodeId> {
    let nodes = before.ring.nodes().chain(after.ring.nodes());
    let nodes: SortedSet<NodeId> = nodes.map(|node| node.id).collect();
    nodes.into_iter()
}

fn by_node(ranges: impl Iterator<Item = (NodeId, TokenRange)>) -> SortedMap<NodeId, RangeSet> {
    let mut grouped = SortedMap::<_, Vec<_>>::new();
    for (node, range) in ranges {
        grouped.entry(node).or_default().push(range);
    }
    let sets = grouped.into_iter();
    sets.map(|(node, ranges)| (node, ranges.into_iter().collect()))
        .collect()
}

fn into_range_sets(
    copies: SortedMap<NodeId, SortedMap<NodeId, Vec<TokenRange>>>,
) -> SortedMap<NodeId, SortedMap<NodeId, RangeSet>> {
    let sets = |targets: SortedMap<NodeId, Vec<_>>| {
        targets
            .into_iter()
            .map(|(target, ranges)| (target, ranges.into_iter().collect()))
            .collect()
    };
    copies
        .into_iter()
        .map(|(source, targets)| (source, sets(targets)))
        .collect()
}

impl MembershipChange {
    /// Derives the request that leads from `before` to `after`. O(nodes log nodes).
    fn between(before: &Placement, after: &Placement, lost: &SortedSet<NodeId>) -> Self {
        let sizes = (before.sizes != after.sizes).then_some(after.sizes);
        let (before, after) = (&before.ring, &after.ring);
        let in_both = || {
            after
                .nodes()
                .filter_map(|new| Some((before.node(new.id)?, new)))
        };
        Self {
            add: after
                .nodes()
                .filter(|new| before.node(new.id).is_none())
                .cloned()
                .collect(),
            remove: before
                .nodes()
                .map(|old| old.id)
                .filter(|&old| after.node(old).is_none() && !lost.contains(&old))
                .collect(),
            lost: lost.iter().copied().collect(),
            reweight: in_both()
                .filter(|(old, new)| old.weight != new.weight)
                .map(|(_, new)| (new.id, new.weight))
                .collect(),
            rezone: in_both()
                .filter(|(old, new)| old.zone != new.zone)
                .map(|(_, new)| (new.id, new.zone.clone()))
                .collect(),
            sizes,
        }
    }

    /// Returns the ring that results from this request. Removals are applied first, so a new node
    /// can reuse the name of one that leaves.
    ///
    /// # Errors
    ///
    /// Returns [`ChangeError::Ring`] if the ring rejects an edit, and
    /// [`ChangeError::LastStorageNode`] if no storage node would remain.
    pub fn applied_to(&self, before: &Ring) -> Result<Ring, ChangeError> {
        let mut ring = before.clone();
        for &id in self.remove.iter().chain(&self.lost) {
            ring.remove(id)?;
        }
        for node in &self.add {
            ring.add(node.clone())?;
        }
        for &(id, weight) in &self.reweight {
            ring.reweight(id, weight)?;
        }
        for (id, zone) in &self.rezone {
            ring.rezone(*id, zone.clone())?;
        }
        if ring.nodes().any(|node| node.weight != Weight::ZERO) {
            return Ok(ring);
        }
        // The error names the first storage node of the old ring.
        let is_storage = |node: &&NodeSpec| node.weight != Weight::ZERO;
        match before.nodes().find(is_storage) {
            Some(last) => Err(ChangeError::LastStorageNode(last.name.clone())),
            None => Ok(ring),
        }
    }
}
