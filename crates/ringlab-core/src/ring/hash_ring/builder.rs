//! Builders for [`HashRing`] and its nodes.

use std::sync::Arc;

use super::HashRing;
use crate::ring::{NodeId, NodeSpec, Ring, RingError, Weight};

/// Default number of virtual nodes per unit of weight.
const DEFAULT_VIRTUAL_NODES: u32 = 160;

/// A node to add to a [`HashRing`]. A string converts to a node with weight 1 and no zone.
///
/// The node is validated when it is added to a ring, which can fail with [`RingError::NameEmpty`],
/// [`RingError::NameTooLong`], [`RingError::NameControlCharacter`] or [`RingError::Weight`].
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::{HashRing, Node};
/// let result = HashRing::builder().node(Node::named("amber").weight(-1.0)).build();
/// assert!(result.unwrap_err().to_string().starts_with("weight \"-1\""));
/// ```
#[derive(Clone, Debug, PartialEq)]
pub struct Node {
    name: String,
    weight: f64,
    zone: String,
}

impl Node {
    /// Creates a node with weight 1 and no zone.
    pub fn named(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            weight: 1.0,
            zone: String::new(),
        }
    }

    /// Sets the node's relative weight, rounded to three decimals. A node of weight 0 owns no
    /// keys.
    #[must_use]
    pub fn weight(self, weight: f64) -> Self {
        Self { weight, ..self }
    }

    /// Sets the node's zone, which [`Spread::Zones`](crate::ring::Spread::Zones) uses to separate
    /// replicas.
    #[must_use]
    pub fn zone(self, zone: impl Into<String>) -> Self {
        let zone = zone.into();
        Self { zone, ..self }
    }

    pub(super) fn spec(self, id: NodeId) -> Result<NodeSpec, RingError> {
        Ok(NodeSpec {
            id,
            name: self.name.try_into()?,
            weight: Weight::try_from(self.weight)?,
            zone: self.zone.try_into()?,
        })
    }
}

impl<S: Into<String>> From<S> for Node {
    fn from(name: S) -> Self {
        Self::named(name)
    }
}

/// Configures and builds a [`HashRing`].
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::{HashRing, Node};
///
/// let ring = HashRing::builder()
///     .virtual_nodes(400)
///     .nodes(["amber", "birch"])
///     .node(Node::named("cedar").weight(2.0))
///     .build()?;
/// assert_eq!(ring.ring().point_count(), 1_600);
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[derive(Clone, Debug, PartialEq)]
pub struct HashRingBuilder {
    virtual_nodes: u32,
    nodes: Vec<Node>,
}

impl Default for HashRingBuilder {
    fn default() -> Self {
        Self {
            virtual_nodes: DEFAULT_VIRTUAL_NODES,
            nodes: Vec::new(),
        }
    }
}

impl HashRingBuilder {
    /// Sets the number of virtual nodes per unit of weight.
    ///
    /// With V virtual nodes, the shares of equally weighted nodes vary by about 1 / sqrt(V). The
    /// default is 160, as in libketama, which puts the busiest of ten nodes about 10% above its
    /// fair share.
    #[must_use]
    pub fn virtual_nodes(self, virtual_nodes: u32) -> Self {
        Self {
            virtual_nodes,
            ..self
        }
    }

    /// Adds a node, given as a name or a [`Node`]. O(1).
    #[must_use]
    pub fn node(mut self, node: impl Into<Node>) -> Self {
        self.nodes.push(node.into());
        self
    }

    /// Adds several nodes. Their order does not affect placement. O(nodes).
    #[must_use]
    pub fn nodes<N: Into<Node>>(mut self, nodes: impl IntoIterator<Item = N>) -> Self {
        self.nodes.extend(nodes.into_iter().map(Into::into));
        self
    }

    /// Builds the ring. O(total virtual nodes).
    ///
    /// # Errors
    ///
    /// Returns [`RingError::VirtualNodes`] for an invalid virtual node count,
    /// [`RingError::NameTaken`] for a duplicate name, [`RingError::Full`] if a size limit is
    /// exceeded, or a validation error listed under [`Node`].
    pub fn build(self) -> Result<HashRing, RingError> {
        let mut next = 0;
        let mut specs = Vec::with_capacity(self.nodes.len());
        for node in self.nodes {
            specs.push(node.spec(NodeId(next))?);
            next += 1;
        }
        let ring = Arc::new(Ring::with_nodes(self.virtual_nodes, specs)?);
        Ok(HashRing { ring, next })
    }
}
