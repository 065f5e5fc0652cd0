//! Consistent hashing with bounded loads: a ring plus a load counter for each node.

use ringlab_core::ring::hash::token;

use super::Placement;
use super::distinct::first_distinct;
use super::error::PlacementError;
use super::nodes::WeightedNode;
use super::virtual_nodes::VirtualNodes;

/// Consistent hashing with bounded loads (Mirrokni, Thorup, Zadimoghaddam 2018, [arXiv
/// 1608.01350]).
///
/// Counts the keys or requests assigned to each node and caps that load at a multiple of the mean.
/// A key whose node is full goes to the next node clockwise with spare capacity.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{BoundedLoads, Placement, PlacementError, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::named("birch")?];
/// let mut placement = BoundedLoads::new(1_250, 160, nodes)?;
/// for _ in 0..100 {
///     placement.assign(b"hot-key");
/// }
/// // A quarter above the mean of 50, rounded up.
/// assert_eq!(placement.loads().iter().max(), Some(&63));
/// # Ok::<(), PlacementError>(())
/// ```
///
/// [arXiv 1608.01350]: https://arxiv.org/abs/1608.01350
#[derive(Clone, Debug)]
pub struct BoundedLoads {
    ring: VirtualNodes,
    loads: Vec<u64>,
    total_load: u64,
    total_weight: u64,
    factor_thousandths: u32,
}

impl BoundedLoads {
    /// Creates a placement that caps each load at `factor_thousandths / 1000` times the mean. The
    /// closer the factor is to 1,000, the further keys are forwarded. O(virtual nodes).
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::Unable`] if `factor_thousandths` is 1,000 or less. See also
    /// [`VirtualNodes::new`].
    pub fn new(
        factor_thousandths: u32,
        virtual_nodes: u32,
        nodes: impl IntoIterator<Item = WeightedNode>,
    ) -> Result<Self, PlacementError> {
        if factor_thousandths <= 1_000 {
            return Err(PlacementError::Unable {
                algorithm: "bounded loads",
                what: "keep every node at or below the mean: use a factor above 1",
            });
        }
        let ring = VirtualNodes::new(virtual_nodes, nodes)?;
        Ok(Self {
            loads: vec![0; ring.nodes().len()],
            total_load: 0,
            total_weight: sum_of_weights(&ring),
            ring,
            factor_thousandths,
        })
    }

    /// Returns the current load of each node, by index. O(1).
    #[must_use]
    pub fn loads(&self) -> &[u64] {
        &self.loads
    }

    /// Returns the node's load limit for the next assignment: its weighted share of the total times
    /// the factor, rounded up. Returns 0 for an unknown index. O(1).
    #[must_use]
    pub fn capacity(&self, owner: usize) -> u64 {
        let weight = self.ring.nodes().get(owner).map_or(0, |node| node.weight);
        let total_load = u128::from(self.total_load) + 1;
        let numerator = u128::from(self.factor_thousandths) * total_load * u128::from(weight);
        let denominator = 1_000 * u128::from(self.total_weight.max(1));
        u64::try_from(numerator.div_ceil(denominator)).unwrap_or(u64::MAX)
    }

    /// Iterates clockwise from `key` over the nodes with spare capacity.
    fn available_nodes(&self, key: &[u8]) -> impl Iterator<Item = usize> {
        let has_capacity = |&owner: &usize| self.loads[owner] < self.capacity(owner);
        self.ring.clockwise(token(key)).filter(has_capacity)
    }
}

impl Placement for BoundedLoads {
    fn nodes(&self) -> &[WeightedNode] {
        self.ring.nodes()
    }

    /// Returns the node that the key would be assigned to now. O(1) per virtual node skipped.
    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.available_nodes(key).next()
    }

    /// Finds the first nodes clockwise with spare capacity.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        first_distinct(self.available_nodes(key), self.loads.len(), owners)
    }

    /// O(virtual nodes added + nodes).
    fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError> {
        self.ring.add(node)?;
        self.loads.push(0);
        self.total_weight = sum_of_weights(&self.ring);
        Ok(())
    }

    /// Discards the node's load, which the caller must reassign. O(virtual nodes removed + nodes).
    fn remove(&mut self, name: &str) -> Result<(), PlacementError> {
        let index = self.ring.position(name)?;
        self.ring.remove(name)?;
        self.total_load -= self.loads.remove(index);
        self.total_weight = sum_of_weights(&self.ring);
        Ok(())
    }

    /// O(virtual nodes added or removed + nodes).
    fn reweight(&mut self, name: &str, weight: u32) -> Result<(), PlacementError> {
        self.ring.reweight(name, weight)?;
        self.total_weight = sum_of_weights(&self.ring);
        Ok(())
    }

    /// Increments the owner's load. Costs the same as [`Self::primary`].
    fn assign(&mut self, key: &[u8]) -> Option<usize> {
        let owner = self.primary(key)?;
        self.loads[owner] += 1;
        self.total_load += 1;
        Some(owner)
    }

    /// Decrements the node's load, unless it is 0 or the name is unknown. O(log nodes).
    fn release(&mut self, name: &str) {
        if let Ok(owner) = self.ring.position(name)
            && self.loads[owner] > 0
        {
            self.loads[owner] -= 1;
            self.total_load -= 1;
        }
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}

fn sum_of_weights(ring: &VirtualNodes) -> u64 {
    ring.nodes().iter().map(|node| u64::from(node.weight)).sum()
}
