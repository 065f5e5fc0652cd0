//! Jump consistent hash, which treats nodes as numbered buckets and needs no lookup table.

use ringlab_core::ring::hash::token;

use super::Placement;
use super::draws::first_by_draws;
use super::error::PlacementError;
use super::nodes::{Nodes, WeightedNode, require_unit_weights};

const NAME: &str = "jump";

/// Jump consistent hash (Lamping, Veach 2014, [arXiv 1406.2294]).
///
/// Balances keys evenly without a lookup table. Nodes can be added or removed only at the end of
/// the list, and all must have weight 1.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Jump, Placement, PlacementError, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::named("birch")?];
/// let mut placement = Jump::new(nodes)?;
/// assert!(placement.remove("amber").is_err());
/// placement.remove("birch")?;
/// assert_eq!(placement.primary(b"user:42"), Some(0));
/// # Ok::<(), PlacementError>(())
/// ```
///
/// [arXiv 1406.2294]: https://arxiv.org/abs/1406.2294
#[derive(Clone, Debug)]
pub struct Jump {
    nodes: Nodes,
}

/// Maps `hash` to a bucket in `0..buckets`, exactly as in figure 1 of the paper cited by [`Jump`].
/// Returns 0 if `buckets` is 0. O(log buckets).
#[must_use]
pub fn jump_bucket(hash: u64, buckets: u32) -> u32 {
    let mut key = hash;
    let (mut bucket, mut next) = (0, 0_i64);
    while next < i64::from(buckets) {
        bucket = next;
        key = key.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(1);
        // The bucket is below 2^32 and the quotient is at least 1, so f64 is precise enough and
        // gives the same result on every platform.
        let quotient = (1_u64 << 31) as f64 / ((key >> 33) + 1) as f64;
        next = ((bucket + 1) as f64 * quotient) as i64;
    }
    bucket as u32
}

impl Jump {
    /// Creates a placement with one bucket per node. Keys map to positions, not names, so all
    /// clients must list the nodes in the same order. O(nodes x log nodes).
    ///
    /// # Errors
    ///
    /// See [`Placement::add`].
    pub fn new(nodes: impl IntoIterator<Item = WeightedNode>) -> Result<Self, PlacementError> {
        let nodes = Nodes::new(nodes)?;
        require_unit_weights(NAME, nodes.as_slice())?;
        Ok(Self { nodes })
    }

    fn owner(&self, hash: u64) -> usize {
        // Node indices fit in a u16.
        jump_bucket(hash, self.nodes.len() as u32) as usize
    }
}

impl Placement for Jump {
    fn nodes(&self) -> &[WeightedNode] {
        self.nodes.as_slice()
    }

    /// O(key length + log nodes).
    fn primary(&self, key: &[u8]) -> Option<usize> {
        (self.nodes.len() > 0).then(|| self.owner(token(key).0))
    }

    /// Finds replicas by rehashing, since the paper defines none. O(n log nodes).
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        first_by_draws(token(key).0, self.nodes.len(), owners, |hash| {
            self.owner(hash)
        })
    }

    /// O(nodes), to update the name index.
    fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError> {
        require_unit_weights(NAME, std::slice::from_ref(&node))?;
        self.nodes.add(node)
    }

    /// Accepts only the last node. O(nodes).
    fn remove(&mut self, name: &str) -> Result<(), PlacementError> {
        if self.nodes.position(name)? + 1 < self.nodes.len() {
            return Err(PlacementError::Unable {
                algorithm: NAME,
                what: "remove any node except the last: its buckets are numbered in order",
            });
        }
        self.nodes.remove(name).map(|_| ())
    }

    /// Accepts only weight 1.
    fn reweight(&mut self, name: &str, weight: u32) -> Result<(), PlacementError> {
        self.nodes.position(name)?;
        require_unit_weights(NAME, &[WeightedNode::with_weight(name, weight)?])
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}
