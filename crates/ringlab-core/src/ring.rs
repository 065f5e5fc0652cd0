//! The consistent hash ring, which maps tokens to nodes.
//!
//! Each node has a number of virtual nodes, or *points*, proportional to its weight. A node of
//! weight 0 has none; all others are *storage nodes*. Placement depends only on the nodes' names,
//! weights and zones and on the virtual node count, not on ids, insertion order or platform.
//!
//! If two nodes have a point at the same token, the node whose name sorts first bytewise owns the
//! range. The other follows it with an empty range, and takes over if the first is removed.

pub mod hash;
pub(crate) mod hash_ring;
pub mod movement;
#[cfg(test)]
pub(crate) mod vectors;

mod encoding;
mod gather;
mod lanes;
mod line;
mod nodes;
mod points;
mod range;
mod ranges;
mod replication;
mod spec;

#[cfg(test)]
pub(crate) mod tests;

use std::fmt;

pub(crate) use nodes::NodePoints;
pub use nodes::{NODE_POINTS_MAX, NODES_MAX};
pub use range::TokenRange;
pub use replication::{PreferenceList, REPLICAS_MAX, Replication, Spread};
pub use spec::{
    NODE_NAME_BYTES_MAX, NodeId, NodeName, NodeSpec, RingError, WEIGHT_MAX, Weight, ZONE_BYTES_MAX,
    Zone,
};

use self::gather::{gather, gather_from_line};
use self::nodes::{Nodes, Slot, points_of};
use self::points::{Points, Position};
use crate::ring::hash::Token;
use crate::sorted;

/// Maximum number of virtual nodes per unit of weight.
pub const VIRTUAL_NODES_MAX: u32 = 4_096;

/// Maximum total number of virtual nodes on a ring.
pub const POINTS_MAX: usize = 1 << 24;
/// Tokens per prefetch batch. Exceeds the number of cache misses a core can have in flight.
const LOOKUP_BATCH: usize = 32;

/// A consistent hash ring (Karger et al. 1997, "Consistent Hashing and Random Trees") with virtual
/// nodes (Dynamo, SOSP 2007, section 4.2).
///
/// Nodes are identified by ids that the caller assigns. To work with names instead, use
/// [`HashRing`](crate::HashRing), which wraps this type.
///
/// Two rings are equal if they have the same nodes, ids and virtual nodes per unit of weight.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::ring::hash::token;
/// use ringlab::ring::{NodeId, NodeSpec, Replication, Ring, RingError, Spread};
///
/// let node = |id, name: &str| -> Result<NodeSpec, RingError> {
///     Ok(NodeSpec { id: NodeId(id), name: name.parse()?, weight: Default::default(), zone: Default::default() })
/// };
/// let mut ring = Ring::with_nodes(160, [node(1, "amber")?, node(2, "birch")?])?;
/// ring.add(node(3, "cedar")?)?;
///
/// let replication = Replication { n: 2, spread: Spread::Any };
/// let list = ring.preference_list(token(b"a key"), replication);
/// assert_eq!(list.len(), 2);
/// assert_eq!(ring.primary(token(b"a key")), Some(list[0]));
/// # Ok::<(), RingError>(())
/// ```
#[derive(Clone)]
pub struct Ring {
    virtual_nodes: u32,
    nodes: Nodes,
    points: Points,
}

impl Ring {
    /// Creates an empty ring with `virtual_nodes` virtual nodes per unit of weight. O(1).
    ///
    /// # Errors
    ///
    /// Returns [`RingError::VirtualNodes`] unless the count is between 1 and [`VIRTUAL_NODES_MAX`].
    pub fn new(virtual_nodes: u32) -> Result<Self, RingError> {
        if !(1..=VIRTUAL_NODES_MAX).contains(&virtual_nodes) {
            return Err(RingError::VirtualNodes {
                asked: virtual_nodes,
                limit: VIRTUAL_NODES_MAX,
            });
        }
        Ok(Self {
            virtual_nodes,
            nodes: Nodes::default(),
            points: Points::default(),
        })
    }

    /// Builds a ring from nodes given in any order. O(total virtual nodes).
    ///
    /// # Errors
    ///
    /// Fails like [`Self::new`] and [`Self::add`]. Duplicate ids give [`RingError::IdTaken`].
    pub fn with_nodes(
        virtual_nodes: u32,
        nodes: impl IntoIterator<Item = NodeSpec>,
    ) -> Result<Self, RingError> {
        Self::from_specs(virtual_nodes, nodes.into_iter().collect())
    }

    fn from_specs(virtual_nodes: u32, mut nodes: Vec<NodeSpec>) -> Result<Self, RingError> {
        let mut ring = Self::new(virtual_nodes)?;
        sorted::sort_by_key(&mut nodes, |node| node.id);
        let mut capacity = POINTS_MAX;
        for node in nodes {
            ring.nodes.check(&node)?;
            let points = points_of(node.weight, virtual_nodes)?;
            capacity = reserve_points(capacity, points)?;
            ring.nodes.insert(node, points);
        }
        ring.points = Points::build(&ring.nodes);
        Ok(ring)
    }

    /// Adds a node in place. O(the node's virtual nodes) on average.
    ///
    /// # Errors
    ///
    /// The ring is unchanged on error.
    ///
    /// - [`RingError::IdTaken`] unless the id is higher than every id the ring has ever had.
    /// - [`RingError::NameTaken`] if the name is in use.
    /// - [`RingError::Full`] if [`NODES_MAX`], [`NODE_POINTS_MAX`] or [`POINTS_MAX`] would be
    ///   exceeded.
    pub fn add(&mut self, node: NodeSpec) -> Result<(), RingError> {
        self.nodes.check(&node)?;
        let points = points_of(node.weight, self.virtual_nodes)?;
        reserve_points(POINTS_MAX - self.points.len(), points)?;
        let slot = self.nodes.insert(node, points);
        self.points.insert(&self.nodes, slot, 0, points);
        Ok(())
    }

    /// Removes a node in place and returns it. O(the node's virtual nodes) on average.
    ///
    /// # Errors
    ///
    /// Returns [`RingError::UnknownNode`] if the node is not on the ring.
    pub fn remove(&mut self, id: NodeId) -> Result<NodeSpec, RingError> {
        let slot = self.slot_of(id)?;
        let points = self.nodes.points(slot);
        self.points.remove(&self.nodes, slot, 0, points);
        let node = self.nodes.remove(slot);
        self.points.shrink(&self.nodes);
        Ok(node)
    }

    /// Changes a node's weight by adding or removing virtual nodes; the rest keep their tokens.
    /// O(virtual nodes changed) on average.
    ///
    /// # Errors
    ///
    /// Returns [`RingError::UnknownNode`] if the node is not on the ring, or [`RingError::Full`] if
    /// [`NODE_POINTS_MAX`] or [`POINTS_MAX`] would be exceeded.
    pub fn reweight(&mut self, id: NodeId, weight: Weight) -> Result<(), RingError> {
        let slot = self.slot_of(id)?;
        let before = self.nodes.points(slot);
        let after = points_of(weight, self.virtual_nodes)?;
        reserve_points(POINTS_MAX - self.points.len(), after.saturating_sub(before))?;
        if after < before {
            self.points.remove(&self.nodes, slot, after, before);
        }
        self.nodes.reweight(slot, weight, after);
        if before < after {
            self.points.insert(&self.nodes, slot, before, after);
        }
        self.points.shrink(&self.nodes);
        Ok(())
    }

    /// Moves a node to another zone. Primaries are unaffected. O(log nodes).
    ///
    /// # Errors
    ///
    /// Returns [`RingError::UnknownNode`] if the node is not on the ring.
    pub fn rezone(&mut self, id: NodeId, zone: Zone) -> Result<(), RingError> {
        let slot = self.slot_of(id)?;
        self.nodes.rezone(slot, zone);
        Ok(())
    }

    /// Returns the owner of the first virtual node at or clockwise of `token`, or `None` if there
    /// are no storage nodes. O(1) on average.
    #[must_use]
    #[inline]
    pub fn primary(&self, token: Token) -> Option<NodeId> {
        let owner = self.points.owners(token).first();
        match owner.and_then(|&slot| self.nodes.id(slot)) {
            Some(id) => Some(id),
            None => self.primary_slow(token),
        }
    }

    /// Returns the full spec of the token's [primary](Self::primary). O(1) on average.
    #[must_use]
    #[inline]
    pub fn owner(&self, token: Token) -> Option<&NodeSpec> {
        let slot = self.points.owners(token).first();
        let in_line = slot.and_then(|&slot| self.nodes.get(slot));
        in_line.or_else(|| self.node(self.primary_slow(token)?))
    }

    /// Writes the [primary](Self::primary) of each token to `owners`. Returns the number written:
    /// the length of the shorter slice, or 0 if there are no storage nodes.
    ///
    /// O(1) per token on average. For rings larger than the CPU cache this is faster than separate
    /// lookups, because the memory reads overlap.
    #[inline]
    pub fn primaries(&self, tokens: &[Token], owners: &mut [NodeId]) -> usize {
        let count = tokens.len().min(owners.len());
        for (tokens, owners) in tokens[..count]
            .chunks(LOOKUP_BATCH)
            .zip(owners.chunks_mut(LOOKUP_BATCH))
        {
            self.points.prefetch_owners(tokens);
            for (&token, owner) in tokens.iter().zip(owners) {
                match self.primary(token) {
                    Some(id) => *owner = id,
                    None => return 0,
                }
            }
        }
        count
    }

    /// Returns the replicas of `token`: the first `n` distinct nodes clockwise, subject to the
    /// [`Spread`] policy. The list is shorter if there are fewer than `n` storage nodes.
    ///
    /// Does not allocate, and is O(n) on average. The walk is longer when the list must include a
    /// node of low weight or, with [`Spread::Zones`], a zone with few points.
    #[must_use]
    // Not inlined in WebAssembly, where each calling crate would get its own 8 kB copy.
    #[cfg_attr(not(target_family = "wasm"), inline)]
    pub fn preference_list(&self, token: Token, replication: Replication) -> PreferenceList {
        let count = replication.replica_count().min(self.storage_nodes());
        gather_from_line(&self.nodes, &self.points, token, count, replication.spread)
            .unwrap_or_else(|| self.preference_list_slow(token, count, replication.spread))
    }

    /// Iterates lazily over every storage node, clockwise from `token`. Each is the primary that the
    /// token would have without those before it. O(points passed).
    pub fn walk(&self, token: Token) -> impl Iterator<Item = NodeId> {
        let position = self.points.locate(&self.nodes, token);
        let mut seen = Vec::<u64>::new();
        let is_new = move |slot: &Slot| {
            let (word, bit) = (usize::from(slot / 64), 1 << (slot % 64));
            seen.resize(seen.len().max(word + 1), 0);
            let is_new = seen[word] & bit == 0;
            seen[word] |= bit;
            is_new
        };
        let slots = self.points.clockwise(position).map(|point| point.slot);
        slots
            .filter(is_new)
            .filter_map(|slot| self.nodes.id(slot))
            .take(self.storage_nodes())
    }

    /// Iterates over the nodes in id order. O(1) per node.
    pub fn nodes(&self) -> impl Iterator<Item = &NodeSpec> {
        self.nodes.slots().iter().map(|&slot| self.nodes.spec(slot))
    }

    /// Looks up a node by id. O(log nodes).
    #[must_use]
    pub fn node(&self, id: NodeId) -> Option<&NodeSpec> {
        self.nodes.slot(id).map(|slot| self.nodes.spec(slot))
    }

    /// Looks up a node's id by name. O(log nodes).
    #[must_use]
    pub fn id_of(&self, name: &str) -> Option<NodeId> {
        self.nodes.id_of(name)
    }

    /// Returns the number of nodes, including those of weight 0. O(1).
    #[must_use]
    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Returns whether the ring has no nodes. O(1).
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the number of nodes with a positive weight. O(1).
    #[must_use]
    pub fn storage_nodes(&self) -> usize {
        self.nodes.storage_nodes()
    }

    /// Returns the number of virtual nodes per unit of weight. O(1).
    #[must_use]
    pub fn virtual_nodes(&self) -> u32 {
        self.virtual_nodes
    }

    /// Returns a node's virtual node count, or 0 for an unknown node. Any positive weight gives at
    /// least one. O(log nodes).
    #[must_use]
    pub fn virtual_nodes_of(&self, id: NodeId) -> u32 {
        self.nodes
            .slot(id)
            .map_or(0, |slot| self.nodes.points(slot))
    }

    /// Marks every id that `other` has ever used as used on this ring too.
    #[cfg(feature = "store")]
    pub(crate) fn reserve_ids_of(&mut self, other: &Self) {
        self.nodes.raise_highest(other.nodes.highest());
    }

    /// Returns whether points of different nodes share a token.
    pub(crate) fn has_collisions(&self) -> bool {
        self.points.shadowed() > 0
    }

    /// Returns the number of zones that contain a storage node.
    pub(crate) fn storage_zones(&self) -> usize {
        self.nodes.storage_zones()
    }

    /// Returns a lower bound on the number of leading nodes, in id order, whose points are
    /// identical on both rings. O(nodes), with a small constant.
    pub(crate) fn unchanged_prefix(&self, other: &Self) -> usize {
        self.nodes.unchanged_prefix(&other.nodes)
    }

    /// Iterates over each node's [`NodePoints`] in id order, skipping the first `skip` nodes.
    #[inline]
    pub(crate) fn node_points(&self, skip: usize) -> impl Iterator<Item = NodePoints> + Clone {
        self.nodes.node_points(skip)
    }

    fn slot_of(&self, id: NodeId) -> Result<Slot, RingError> {
        self.nodes.slot(id).ok_or(RingError::UnknownNode(id))
    }

    /// Handles the rare lookups that tie with a point's remainder or reach a line's spilled points.
    #[cold]
    #[inline(never)]
    fn primary_slow(&self, token: Token) -> Option<NodeId> {
        self.owner_at(self.points.locate(&self.nodes, token))
    }

    fn owner_at(&self, position: Position) -> Option<NodeId> {
        let in_line = self.points.owners_at(position).first();
        let id = in_line.and_then(|&slot| self.nodes.id(slot));
        id.or_else(|| {
            let point = self.points.clockwise(position).next()?;
            self.nodes.id(point.slot)
        })
    }

    #[cold]
    #[inline(never)]
    fn preference_list_slow(&self, token: Token, n: usize, spread: Spread) -> PreferenceList {
        let position = self.points.locate(&self.nodes, token);
        let in_line = self.points.owners_at(position).iter().copied();
        let full_lap = || self.points.clockwise(position).map(|point| point.slot);
        gather(&self.nodes, n, spread, in_line)
            .or_else(|| gather(&self.nodes, n, spread, full_lap()))
            .expect("a full lap visits every storage node")
    }
}

impl PartialEq for Ring {
    fn eq(&self, other: &Self) -> bool {
        self.virtual_nodes == other.virtual_nodes && self.nodes().eq(other.nodes())
    }
}

impl Eq for Ring {}

impl fmt::Debug for Ring {
    /// Omits the points, which are numerous and can be derived from the nodes.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Ring")
            .field("virtual_nodes", &self.virtual_nodes)
            .field("nodes", &self.nodes().collect::<Vec<_>>())
            .finish()
    }
}

/// Subtracts a node's points from the ring's remaining capacity.
fn reserve_points(capacity: usize, points: u32) -> Result<usize, RingError> {
    capacity
        .checked_sub(points as usize)
        .ok_or_else(|| RingError::Full {
            what: "virtual nodes".to_owned(),
            limit: POINTS_MAX as u64,
        })
}
