//! Adapts [`Ring`] to the [`Placement`] trait by translating node ids to indices.

use ringlab_core::ring::hash::{Token, token};
use ringlab_core::ring::{NodeId, NodeSpec, REPLICAS_MAX, Replication, Ring, Spread, Weight, Zone};

use super::Placement;
use super::distinct::first_distinct;
use super::error::PlacementError;
use super::nodes::{Nodes, WeightedNode};

const NAME: &str = "the ring";

/// Consistent hashing with virtual nodes in proportion to weight (Karger et al. 1997; Dynamo,
/// section 4.2), backed by a [`Ring`].
///
/// Any node can be removed, and a change moves the minimum number of keys.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Placement, PlacementError, VirtualNodes, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::with_weight("birch", 2)?];
/// let mut placement = VirtualNodes::new(160, nodes)?;
/// assert_eq!(placement.ring().point_count(), 480);
/// placement.add(WeightedNode::named("cedar")?)?;
/// assert_eq!(placement.ring().point_count(), 640);
/// # Ok::<(), PlacementError>(())
/// ```
#[derive(Clone, Debug)]
pub struct VirtualNodes {
    nodes: Nodes,
    ring: Ring,
    /// Node index for each ring id.
    indices: Vec<u32>,
}

impl VirtualNodes {
    /// Creates a ring with `virtual_nodes` points per unit of weight. O(virtual nodes).
    ///
    /// # Errors
    ///
    /// See [`Placement::add`]. Errors from [`Ring::new`] and [`Ring::add`] are wrapped in
    /// [`PlacementError::Name`].
    pub fn new(
        virtual_nodes: u32,
        nodes: impl IntoIterator<Item = WeightedNode>,
    ) -> Result<Self, PlacementError> {
        let nodes = Nodes::new(nodes)?;
        let indices: Vec<u32> = (0..nodes.len() as u32).collect();
        let specs = (0..)
            .zip(nodes.as_slice())
            .map(|(id, node)| node_spec(id, node));
        let specs: Vec<NodeSpec> = specs.collect::<Result<_, _>>()?;
        let ring = Ring::with_nodes(virtual_nodes, specs)?;
        Ok(Self {
            nodes,
            ring,
            indices,
        })
    }

    /// Returns the underlying ring, for inspecting ranges or computing movement. O(1).
    ///
    /// ```
    /// # mod ringlab { pub use {ringlab_core::*, ringlab_plan::*}; }
    /// use ringlab::{ring::hash::token, ring::NodeId};
    /// use ringlab::placement::{Placement, VirtualNodes, WeightedNode};
    /// let nodes = [WeightedNode::named("amber")?, WeightedNode::named("birch")?];
    /// let mut placement = VirtualNodes::new(160, nodes)?;
    /// placement.remove("amber")?;
    /// // Removing a node shifts later indices down, but ring ids are stable.
    /// assert_eq!(placement.primary(b"user:42"), Some(0));
    /// assert_eq!(placement.ring().primary(token(b"user:42")), Some(NodeId(1)));
    /// # Ok::<(), ringlab::placement::PlacementError>(())
    /// ```
    #[must_use]
    pub fn ring(&self) -> &Ring {
        &self.ring
    }

    /// Iterates once around the ring from `token`, yielding each virtual node's owner.
    pub(super) fn clockwise(&self, token: Token) -> impl Iterator<Item = usize> {
        let ranges = self.ring.ranges_from(token);
        ranges.map(|(_, id)| self.index(id))
    }

    /// Returns the index of the named node.
    pub(super) fn position(&self, name: &str) -> Result<usize, PlacementError> {
        self.nodes.position(name)
    }

    fn index(&self, id: NodeId) -> usize {
        self.indices[id.0 as usize] as usize
    }

    /// Returns the ring id of the named node. Relies on ids and indices having the same order.
    fn id(&self, name: &str) -> Result<NodeId, PlacementError> {
        let index = self.nodes.position(name)?;
        let mut ids = self.ring.nodes().map(|node| node.id);
        ids.nth(index)
            .ok_or_else(|| PlacementError::UnknownNode(name.to_owned()))
    }
}

fn node_spec(id: u32, node: &WeightedNode) -> Result<NodeSpec, PlacementError> {
    Ok(NodeSpec {
        id: NodeId(id),
        name: node.name.clone(),
        weight: ring_weight(node.weight)?,
        zone: Zone::default(),
    })
}

fn ring_weight(weight: u32) -> Result<Weight, PlacementError> {
    let converted = Weight::from_thousandths(weight.saturating_mul(1_000));
    converted.map_err(|_| PlacementError::Weight {
        algorithm: NAME,
        weight,
        known: "expected 0 to 100",
    })
}

impl Placement for VirtualNodes {
    fn nodes(&self) -> &[WeightedNode] {
        self.nodes.as_slice()
    }

    /// O(key length).
    #[inline]
    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.ring.primary(token(key)).map(|id| self.index(id))
    }

    /// O(n) on average.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let token = token(key);
        if owners.len() > REPLICAS_MAX {
            let clockwise = self.clockwise(token);
            return first_distinct(clockwise, self.ring.storage_nodes(), owners);
        }
        let (n, spread) = (owners.len() as u32, Spread::Any);
        let list = self.ring.preference_list(token, Replication { n, spread });
        let found = list.len().min(owners.len());
        for (owner, &id) in owners.iter_mut().zip(list.iter()) {
            *owner = self.index(id);
        }
        found
    }

    /// O(virtual nodes added).
    fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError> {
        let id = self.indices.len() as u32;
        let spec = node_spec(id, &node)?;
        let index = self.nodes.len() as u32;
        self.nodes.add(node)?;
        if let Err(error) = self.ring.add(spec) {
            let last = self
                .nodes
                .as_slice()
                .last()
                .map(|node| node.name.to_string());
            last.map(|name| self.nodes.remove(&name)).transpose()?;
            return Err(error.into());
        }
        self.indices.push(index);
        Ok(())
    }

    /// O(virtual nodes removed + nodes ever added).
    fn remove(&mut self, name: &str) -> Result<(), PlacementError> {
        let id = self.id(name)?;
        self.ring.remove(id)?;
        self.nodes.remove(name)?;
        for index in &mut self.indices[id.0 as usize..] {
            *index = index.saturating_sub(1);
        }
        Ok(())
    }

    /// O(virtual nodes added or removed).
    fn reweight(&mut self, name: &str, weight: u32) -> Result<(), PlacementError> {
        let id = self.id(name)?;
        self.ring.reweight(id, ring_weight(weight)?)?;
        self.nodes.reweight(name, weight).map(|_| ())
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}
