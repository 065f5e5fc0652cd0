//! Bounded loads: a ring, and a count of what each node has.

use super::Placement;
use super::different::first_different;
use super::error::PlacementError;
use super::nodes::WeightedNode;
use super::virtual_nodes::VirtualNodes;
use crate::ring::hash::token;

/// Consistent hashing with bounded loads (Mirrokni, Thorup, Zadimoghaddam 2018,
/// [arXiv 1608.01350]): no node has more than a chosen factor of the mean; what would be more goes
/// on clockwise. It knows how many keys, or requests, each node has at the moment.
///
/// ```
/// use ringlab::placement::{BoundedLoads, Placement, PlacementError, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::named("birch")?];
/// let mut placement = BoundedLoads::new(1_250, 160, nodes)?;
/// for _ in 0..100 {
///     placement.assign(b"the one that all ask for");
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
    /// The sum of all loads, and of all weights.
    total: u64,
    weights: u64,
    factor_thousandths: u32,
}

impl BoundedLoads {
    /// No node has more than `factor_thousandths` of the mean, in thousandths: 1,250 is a quarter
    /// more. At least 1,001; the nearer to 1,000, the further keys go. O(virtual nodes).
    ///
    /// ```
    /// use ringlab::placement::{BoundedLoads, WeightedNode};
    /// assert!(BoundedLoads::new(1_001, 160, [WeightedNode::named("amber")?]).is_ok());
    /// assert!(BoundedLoads::new(1_000, 160, [WeightedNode::named("amber")?]).is_err());
    /// # Ok::<(), ringlab::placement::PlacementError>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Those of [`VirtualNodes::new`], and [`PlacementError::Unable`] for a factor of 1 or less.
    pub fn new(
        factor_thousandths: u32,
        virtual_nodes: u32,
        nodes: impl IntoIterator<Item = WeightedNode>,
    ) -> Result<Self, PlacementError> {
        if factor_thousandths <= 1_000 {
            return Err(PlacementError::Unable {
                algorithm: "bounded loads",
                what: "keep every node at or below the mean: take a factor above 1",
            });
        }
        let ring = VirtualNodes::new(virtual_nodes, nodes)?;
        Ok(Self {
            loads: vec![0; ring.nodes().len()],
            total: 0,
            weights: sum_of_weights(&ring),
            ring,
            factor_thousandths,
        })
    }

    /// What each node has, by its number. O(1).
    ///
    /// ```
    /// use ringlab::placement::{BoundedLoads, Placement, WeightedNode};
    /// let mut placement = BoundedLoads::new(1_250, 160, [WeightedNode::named("amber")?])?;
    /// placement.assign(b"left-pad");
    /// assert_eq!(placement.loads(), [1]);
    /// # Ok::<(), ringlab::placement::PlacementError>(())
    /// ```
    #[must_use]
    pub fn loads(&self) -> &[u64] {
        &self.loads
    }

    /// The most that a node may have when one more comes: its part by weight, times the factor,
    /// rounded up; 0 for a number that no node has. O(1).
    ///
    /// ```
    /// use ringlab::placement::{BoundedLoads, Placement, WeightedNode};
    /// let nodes = [WeightedNode::named("amber")?, WeightedNode::weighing("birch", 3)?];
    /// let mut placement = BoundedLoads::new(2_000, 160, nodes)?;
    /// (1..100_u32).for_each(|key| drop(placement.assign(&key.to_le_bytes())));
    /// assert_eq!([placement.capacity(0), placement.capacity(1)], [50, 150]);
    /// # Ok::<(), ringlab::placement::PlacementError>(())
    /// ```
    #[must_use]
    pub fn capacity(&self, owner: usize) -> u64 {
        let weight = self.ring.nodes().get(owner).map_or(0, |node| node.weight);
        let total = u128::from(self.total) + 1;
        let part = u128::from(self.factor_thousandths) * total * u128::from(weight);
        let whole = 1_000 * u128::from(self.weights.max(1));
        u64::try_from(part.div_ceil(whole)).unwrap_or(u64::MAX)
    }

    /// Clockwise from a key the nodes that may have one more.
    fn with_room(&self, key: &[u8]) -> impl Iterator<Item = usize> {
        let has_room = |&owner: &usize| self.loads[owner] < self.capacity(owner);
        self.ring.clockwise(token(key)).filter(has_room)
    }
}

impl Placement for BoundedLoads {
    fn nodes(&self) -> &[WeightedNode] {
        self.ring.nodes()
    }

    /// Where the key would go now. O(1) for each virtual node that is passed.
    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.with_room(key).next()
    }

    /// The first nodes clockwise that may have one more.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        first_different(self.with_room(key), self.loads.len(), owners)
    }

    /// O(its virtual nodes, plus nodes).
    fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError> {
        self.ring.add(node)?;
        self.loads.push(0);
        self.weights = sum_of_weights(&self.ring);
        Ok(())
    }

    /// What it had is to be assigned again. O(its virtual nodes, plus nodes).
    fn remove(&mut self, name: &str) -> Result<(), PlacementError> {
        let gone = self.ring.position(name)?;
        self.ring.remove(name)?;
        self.total -= self.loads.remove(gone);
        self.weights = sum_of_weights(&self.ring);
        Ok(())
    }

    /// O(virtual nodes that come or go, plus nodes).
    fn reweight(&mut self, name: &str, weight: u32) -> Result<(), PlacementError> {
        self.ring.reweight(name, weight)?;
        self.weights = sum_of_weights(&self.ring);
        Ok(())
    }

    /// The node has one more from now on. Takes as long as [`Self::primary`].
    fn assign(&mut self, key: &[u8]) -> Option<usize> {
        let owner = self.primary(key)?;
        self.loads[owner] += 1;
        self.total += 1;
        Some(owner)
    }

    /// The node has one less. Nothing happens at 0, nor for a name that no node has. O(log nodes).
    ///
    /// ```
    /// use ringlab::placement::{BoundedLoads, Placement, WeightedNode};
    /// let mut placement = BoundedLoads::new(1_250, 160, [WeightedNode::named("amber")?])?;
    /// placement.assign(b"user:42");
    /// assert_eq!(placement.loads(), [1]);
    /// placement.release("amber");
    /// assert_eq!(placement.loads(), [0]);
    /// # Ok::<(), ringlab::placement::PlacementError>(())
    /// ```
    fn release(&mut self, name: &str) {
        if let Ok(owner) = self.ring.position(name)
            && self.loads[owner] > 0
        {
            self.loads[owner] -= 1;
            self.total -= 1;
        }
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}

fn sum_of_weights(ring: &VirtualNodes) -> u64 {
    ring.nodes().iter().map(|node| u64::from(node.weight)).sum()
}
