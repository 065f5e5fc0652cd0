//! Data movement between two rings, with nodes identified by name.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::ring::movement::{Movement, Transfer};
use crate::ring::{NodeId, NodeName, NodeSpec, Replication, Ring, RingError, TokenRange};

/// A range that moves or is copied between two nodes. See [`NamedMovement::primaries`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NamedMove<'movement> {
    /// The affected tokens.
    pub range: TokenRange,
    /// The source node.
    pub from: &'movement str,
    /// The destination node.
    pub to: &'movement str,
}

/// The exact difference between two rings, returned by
/// [`HashRing::movement_to`](super::HashRing::movement_to).
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::HashRing;
///
/// let before = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?;
/// let after = HashRing::builder().nodes(["cedar", "birch"]).build()?;
/// let movement = before.movement_to(&after, 2)?;
/// assert!(movement.primaries().all(|moved| moved.from == "amber"));
/// // Each key had two copies, so another node has whatever amber had.
/// assert_eq!(movement.exact().lost(), []);
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedMovement {
    movement: Movement,
    names: BTreeMap<NodeId, NodeName>,
}

impl NamedMovement {
    /// Compares two rings. `next_id` must be higher than every id that `before` has used.
    pub(super) fn between(
        before: &Ring,
        after: &Ring,
        next_id: u32,
        replication: Replication,
    ) -> Result<Self, RingError> {
        let after = align_ids(before, after, next_id)?;
        let nodes = before.nodes().chain(after.nodes());
        Ok(Self {
            movement: Movement::between((before, replication), (&after, replication), |_| true),
            names: nodes.map(|node| (node.id, node.name.clone())).collect(),
        })
    }

    /// Iterates over the ranges whose primary changed, in token order, with adjacent ranges merged.
    /// O(1) per range.
    pub fn primaries(&self) -> impl Iterator<Item = NamedMove<'_>> {
        let moves = self.movement.primaries().iter();
        moves.map(|moved| self.named(moved.range, moved.from, moved.to))
    }

    /// Iterates over the transfers needed to give every replica its data. O(1) per transfer.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// let before = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut after = before.clone();
    /// after.add("cedar")?;
    /// let movement = before.movement_to(&after, 2)?;
    /// assert!(movement.copies().all(|sent| sent.to == "cedar"));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    pub fn copies(&self) -> impl Iterator<Item = NamedMove<'_>> {
        let transfers = self.movement.copies().iter();
        transfers.map(|&Transfer { range, from, to }| self.named(range, from, to))
    }

    /// Returns the fraction of the ring whose primary changed, from 0 to 1. O(moved ranges).
    #[must_use]
    pub fn moved_share(&self) -> f64 {
        TokenRange::share_of(self.movement.moved_width())
    }

    /// Returns the underlying [`Movement`]. It uses the old ring's ids, plus fresh ids for new
    /// nodes; resolve them with [`Self::name`].
    #[must_use]
    pub fn exact(&self) -> &Movement {
        &self.movement
    }

    /// Resolves an id from [`Self::exact`] to a name. Returns `None` if the node is on neither
    /// ring. O(log nodes).
    #[must_use]
    pub fn name(&self, id: NodeId) -> Option<&str> {
        self.names.get(&id).map(NodeName::as_str)
    }

    fn named(&self, range: TokenRange, from: NodeId, to: NodeId) -> NamedMove<'_> {
        let name = |id: NodeId| self.names[&id].as_str();
        NamedMove {
            range,
            from: name(from),
            to: name(to),
        }
    }
}

/// Renumbers `after` so that nodes also in `before` have the same ids, and the rest have fresh ids
/// from `next_id`. O(nodes x log nodes), plus a ring rebuild if any id changes.
fn align_ids<'ring>(
    before: &Ring,
    after: &'ring Ring,
    next_id: u32,
) -> Result<Cow<'ring, Ring>, RingError> {
    let mut next = next_id;
    let mut specs = Vec::with_capacity(after.len());
    for node in after.nodes() {
        let existing = before.id_of(node.name.as_str());
        let id = existing.unwrap_or(NodeId(next));
        next += u32::from(existing.is_none());
        specs.push(NodeSpec { id, ..node.clone() });
    }
    if specs
        .iter()
        .zip(after.nodes())
        .all(|(spec, node)| spec.id == node.id)
    {
        return Ok(Cow::Borrowed(after));
    }
    Ring::with_nodes(after.virtual_nodes(), specs).map(Cow::Owned)
}
