//! [`HashRing`], a wrapper around [`Ring`] that works with keys and node names instead of tokens
//! and ids.

mod builder;
mod movement;
#[cfg(feature = "serde")]
mod serde_impl;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::Arc;

pub use self::builder::{HashRingBuilder, Node};
pub use self::movement::{NamedMove, NamedMovement};
use crate::ring::hash::token;
use crate::ring::{
    NODE_NAME_BYTES_MAX, NodeId, NodeSpec, Replication, Ring, RingError, TokenRange, Weight,
};

/// Maps keys to named nodes by consistent hashing, with virtual nodes in proportion to weight
/// (Karger et al. 1997; Dynamo, section 4.2).
///
/// Keys are arbitrary bytes. The same set of nodes gives the same placement regardless of insertion
/// order, on every platform and in the `ringlab` npm package.
///
/// Cloning is O(1) and copy-on-write, so readers can keep a snapshot while a writer prepares the
/// next ring.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::{HashRing, Node};
///
/// let ring = HashRing::builder()
///     .nodes(["amber", "birch"])
///     .node(Node::named("cedar").weight(1.5).zone("eu-1"))
///     .build()?;
/// let owner = ring.primary("user:42").expect("there are nodes");
/// let replicas: Vec<&str> = ring.preference_list("user:42", 2).collect();
/// assert_eq!((replicas.len(), replicas[0]), (2, owner));
///
/// let mut after = ring.clone();
/// after.add("dogwood")?;
/// let movement = ring.movement_to(&after, 1)?;
/// assert!(movement.primaries().all(|moved| moved.to == "dogwood"));
/// assert!((movement.moved_share() - after.share("dogwood")?).abs() < 1e-12);
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[derive(Clone)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(
    feature = "serde",
    serde(
        try_from = "serde_impl::SerializedRing",
        into = "serde_impl::SerializedRing"
    )
)]
pub struct HashRing {
    ring: Arc<Ring>,
    /// The id to assign to the next node. Ids are never reused.
    next: u32,
}

impl HashRing {
    /// Returns a builder with no nodes and 160 virtual nodes per unit of weight. O(1).
    #[must_use]
    pub fn builder() -> HashRingBuilder {
        HashRingBuilder::default()
    }

    /// Returns the node that owns `key`, or `None` if no node has a positive weight. O(key length).
    #[must_use]
    #[inline]
    pub fn primary(&self, key: impl AsRef<[u8]>) -> Option<&str> {
        let owner = self.ring.owner(token(key.as_ref()))?;
        Some(owner.name.as_str())
    }

    /// Iterates over the owner of each key, in input order. Yields nothing if no node has a
    /// positive weight. O(key length) per key.
    ///
    /// [`Ring::primaries`] returns ids instead, and is faster for rings larger than the CPU cache.
    pub fn primaries<K: AsRef<[u8]>>(&self, keys: &[K]) -> impl Iterator<Item = &str> {
        keys.iter().filter_map(|key| self.primary(key))
    }

    /// Returns the first `n` distinct nodes for `key`, primary first. The count is capped by the
    /// number of storage nodes and by [`REPLICAS_MAX`](crate::ring::REPLICAS_MAX). O(n x log
    /// nodes), without allocating.
    pub fn preference_list(
        &self,
        key: impl AsRef<[u8]>,
        n: impl Into<Replication>,
    ) -> impl Iterator<Item = &str> {
        let list = self.ring.preference_list(token(key.as_ref()), n.into());
        (0..list.len()).filter_map(move |index| self.name(list[index]))
    }

    /// Iterates lazily over every node with a positive weight, in the order in which `key` fails over:
    /// each is the owner that it would have without those before it. O(virtual nodes passed).
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// let ring = ringlab::HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?;
    /// let down = ["birch"];
    /// assert_eq!(ring.walk("user:42").find(|node| !down.contains(node)), Some("cedar"));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    pub fn walk(&self, key: impl AsRef<[u8]>) -> impl Iterator<Item = &str> {
        self.ring
            .walk(token(key.as_ref()))
            .filter_map(|id| self.name(id))
    }

    /// Adds a node. O(the node's virtual nodes), plus a full copy if a clone shares the ring.
    ///
    /// # Errors
    ///
    /// Returns [`RingError::NameTaken`] for a duplicate name, [`RingError::Full`] if a size limit
    /// would be exceeded, or a validation error listed under [`Node`]. The ring is unchanged on
    /// error.
    pub fn add(&mut self, node: impl Into<Node>) -> Result<(), RingError> {
        let spec = node.into().spec(NodeId(self.next))?;
        Arc::make_mut(&mut self.ring).add(spec)?;
        self.next += 1;
        Ok(())
    }

    /// Removes a node. O(the node's virtual nodes), plus a full copy if a clone shares the ring.
    ///
    /// # Errors
    ///
    /// Returns [`RingError::UnknownName`] if there is no such node.
    pub fn remove(&mut self, name: &str) -> Result<(), RingError> {
        let id = self.id(name)?;
        Arc::make_mut(&mut self.ring).remove(id).map(drop)
    }

    /// Changes a node's weight. O(virtual nodes changed), plus a full copy if a clone shares the
    /// ring.
    ///
    /// # Errors
    ///
    /// Returns [`RingError::UnknownName`] if there is no such node, or [`RingError::Full`] if a
    /// size limit would be exceeded. The ring is unchanged on error.
    pub fn reweight(&mut self, name: &str, weight: Weight) -> Result<(), RingError> {
        let id = self.id(name)?;
        Arc::make_mut(&mut self.ring).reweight(id, weight)
    }

    /// Computes the ranges that move when this ring is replaced by `after`, with `n` replicas per
    /// key. Nodes are matched by name.
    ///
    /// O(nodes + changed virtual nodes x n) if `after` derives from a clone of this ring and no
    /// node was removed and re-added. Otherwise O(total virtual nodes x n).
    ///
    /// # Errors
    ///
    /// Currently never fails: any two valid rings can be compared.
    pub fn movement_to(
        &self,
        after: &Self,
        n: impl Into<Replication>,
    ) -> Result<NamedMovement, RingError> {
        NamedMovement::between(&self.ring, &after.ring, self.next, n.into())
    }

    /// Returns the fraction of the ring a node owns, from 0 to 1. O(the node's virtual nodes).
    ///
    /// # Errors
    ///
    /// Returns [`RingError::UnknownName`] if there is no such node.
    pub fn share(&self, name: &str) -> Result<f64, RingError> {
        Ok(TokenRange::share_of(self.ring.width_of(self.id(name)?)))
    }

    /// Iterates over the node names in insertion order. O(1) per node.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.ring.nodes().map(|node| node.name.as_str())
    }

    /// Returns the number of nodes, including those of weight 0. O(1).
    #[must_use]
    pub fn len(&self) -> usize {
        self.ring.len()
    }

    /// Returns whether the ring has no nodes. O(1).
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.ring.is_empty()
    }

    /// Returns the underlying [`Ring`], for range queries and
    /// [`Census::count`](crate::keyspace::Census::count). O(1).
    #[must_use]
    pub fn ring(&self) -> &Ring {
        &self.ring
    }

    /// Returns a node's id on [`Self::ring`]. O(log nodes).
    ///
    /// # Errors
    ///
    /// Returns [`RingError::UnknownName`] if there is no such node.
    pub fn id(&self, name: &str) -> Result<NodeId, RingError> {
        self.ring
            .id_of(name)
            .ok_or_else(|| RingError::UnknownName(name.chars().take(NODE_NAME_BYTES_MAX).collect()))
    }

    /// Returns the name of the node with this id on [`Self::ring`]. O(log nodes).
    #[must_use]
    pub fn name(&self, id: NodeId) -> Option<&str> {
        self.ring.node(id).map(|node| node.name.as_str())
    }
}

/// Equality includes node ids ([`HashRing::id`]). Rings built from the same nodes in a different
/// order place keys identically but are not equal.
impl PartialEq for HashRing {
    fn eq(&self, other: &Self) -> bool {
        self.ring == other.ring
    }
}

impl fmt::Debug for HashRing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let nodes: Vec<&NodeSpec> = self.ring.nodes().collect();
        f.debug_struct("HashRing")
            .field("virtual_nodes", &self.ring.virtual_nodes())
            .field("nodes", &nodes)
            .finish_non_exhaustive()
    }
}
