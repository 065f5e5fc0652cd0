//! What a ring is made from: nodes with a name, perhaps a weight and a zone.

use std::sync::Arc;

use super::HashRing;
use crate::ring::{NodeId, NodeSpec, Ring, RingError, Weight};

/// Virtual nodes of a node of weight 1 where nothing else is said.
const VIRTUAL_NODES: u32 = 160;

/// A node as a ring is told of it. A name alone is one, of weight 1 and without a zone.
///
/// Nothing is checked before the node comes to a ring; then [`RingError::NameEmpty`],
/// [`RingError::NameTooLong`], [`RingError::NameControlCharacter`] and [`RingError::Weight`] say
/// what is wrong.
///
/// ```
/// use ringlab::{HashRing, Node};
/// let refused = HashRing::builder().node(Node::named("amber").weight(-1.0)).build();
/// assert!(refused.unwrap_err().to_string().starts_with("weight \"-1\""));
/// ```
#[derive(Clone, Debug, PartialEq)]
pub struct Node {
    name: String,
    weight: f64,
    zone: String,
}

impl Node {
    /// An ordinary node of this name: what a name alone is, too.
    ///
    /// ```
    /// assert_eq!(ringlab::Node::named("amber"), "amber".into());
    /// ```
    pub fn named(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            weight: 1.0,
            zone: String::new(),
        }
    }

    /// How large a part it takes beside the others, with at most three decimals; 0 owns nothing.
    ///
    /// ```
    /// use ringlab::{HashRing, Node};
    /// let idle = Node::named("amber").weight(0.0);
    /// let ring = HashRing::builder().node(idle).node("birch").build()?;
    /// assert_eq!(ring.primary("user:42"), Some("birch"));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn weight(self, weight: f64) -> Self {
        Self { weight, ..self }
    }

    /// Where it stands, for preference lists over zones.
    ///
    /// ```
    /// use ringlab::{HashRing, Node, ring::{Replication, Spread}};
    /// let nodes = [("amber", "eu"), ("birch", "eu"), ("cedar", "us")];
    /// let nodes = nodes.map(|(name, zone)| Node::named(name).zone(zone));
    /// let ring = HashRing::builder().nodes(nodes).build()?;
    /// let over_zones = Replication { n: 2, spread: Spread::Zones };
    /// assert!(ring.preference_list("user:42", over_zones).any(|name| name == "cedar"));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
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

/// A ring that is being described.
///
/// ```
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
            virtual_nodes: VIRTUAL_NODES,
            nodes: Vec::new(),
        }
    }
}

impl HashRingBuilder {
    /// Virtual nodes of a node of weight 1: with V of them the shares of equal nodes spread by
    /// about 1 / sqrt(V). Where nothing is said there are 160, libketama's number: the fullest of
    /// ten nodes is about a tenth above its fair share.
    ///
    /// ```
    /// let ring = ringlab::HashRing::builder().virtual_nodes(1).node("amber").build()?;
    /// assert_eq!(ring.ring().point_count(), 1);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn virtual_nodes(self, virtual_nodes: u32) -> Self {
        Self {
            virtual_nodes,
            ..self
        }
    }

    /// One more node: a name, or a [`Node`] where it has a weight or a zone. O(1).
    ///
    /// ```
    /// use ringlab::{HashRing, Node};
    /// let half = Node::named("birch").weight(0.5);
    /// let ring = HashRing::builder().node("amber").node(half).build()?;
    /// assert_eq!(ring.ring().point_count(), 160 + 80);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn node(mut self, node: impl Into<Node>) -> Self {
        self.nodes.push(node.into());
        self
    }

    /// More nodes. Their order does not change where keys are placed. O(nodes).
    ///
    /// ```
    /// use ringlab::HashRing;
    /// let one = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let other = HashRing::builder().nodes(["birch", "amber"]).build()?;
    /// let keys: Vec<String> = (0..1_000).map(|user| format!("user:{user}")).collect();
    /// assert!(one.primaries(&keys).eq(other.primaries(&keys)));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn nodes<N: Into<Node>>(mut self, nodes: impl IntoIterator<Item = N>) -> Self {
        self.nodes.extend(nodes.into_iter().map(Into::into));
        self
    }

    /// The ring. O(virtual nodes of all).
    ///
    /// ```
    /// let twice = ringlab::HashRing::builder().nodes(["amber", "amber"]).build();
    /// assert_eq!(twice.unwrap_err().to_string(), "a node named amber is there already");
    /// ```
    ///
    /// # Errors
    ///
    /// [`RingError::VirtualNodes`], [`RingError::NameTaken`], [`RingError::Full`], and those of
    /// [`Node`].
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
