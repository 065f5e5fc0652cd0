//! AnchorHash, which maps keys to the working subset of a fixed set of buckets. The capital letters
//! in the field comments are the paper's names.

use ringlab_core::ring::NODES_MAX;
use ringlab_core::ring::hash::token;

use super::Placement;
use super::draws::{draw, first_by_draws, scale};
use super::error::PlacementError;
use super::nodes::{Nodes, WeightedNode, require_unit_weights};

const NAME: &str = "anchor";

/// AnchorHash (Mendelson, Vargaftik, Barabash, Lorenz, Keslassy, Orda 2020, [arXiv 1812.09674],
/// algorithm 3).
///
/// Uses a few bytes per node, allows any node to be removed, and moves the minimum number of keys.
/// All nodes must have weight 1.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Anchor, Placement, PlacementError, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::named("birch")?];
/// let mut placement = Anchor::new(2, nodes)?;
/// let cedar = WeightedNode::named("cedar")?;
/// assert!(matches!(placement.add(cedar.clone()), Err(PlacementError::Full { limit: 2, .. })));
/// placement.remove("amber")?;
/// placement.add(cedar)?;
/// # Ok::<(), PlacementError>(())
/// ```
///
/// [arXiv 1812.09674]: https://arxiv.org/abs/1812.09674
#[derive(Clone, Debug)]
pub struct Anchor {
    nodes: Nodes,
    /// A: the number of working buckets just after this one was removed, or 0 if it is working.
    removed_at: Vec<u32>,
    /// K: the bucket that replaced this one when it was removed.
    successor: Vec<u32>,
    /// W: the working buckets.
    working: Vec<u32>,
    /// L: each bucket's most recent position in `working`.
    location: Vec<u32>,
    /// R: the stack of removed buckets.
    removed: Vec<u32>,
    /// Node index of each working bucket.
    node_of: Vec<u32>,
    /// Bucket of each node.
    bucket_of: Vec<u32>,
}

impl Anchor {
    /// Creates a placement for up to `capacity` nodes. O(capacity).
    ///
    /// The capacity is fixed, and different capacities give different mappings. A lookup takes
    /// about `1 + ln(capacity / nodes)` steps.
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::Full`] if `capacity` exceeds 65,535. See also [`Placement::add`].
    pub fn new(
        capacity: u32,
        nodes: impl IntoIterator<Item = WeightedNode>,
    ) -> Result<Self, PlacementError> {
        let limit = NODES_MAX as u64;
        if u64::from(capacity) > limit {
            let what = "anchor buckets";
            return Err(PlacementError::Full { what, limit });
        }
        let all: Vec<u32> = (0..capacity).collect();
        let mut anchor = Self {
            nodes: Nodes::default(),
            removed_at: all.clone(),
            successor: all.clone(),
            working: all.clone(),
            location: all.clone(),
            removed: all.iter().rev().copied().collect(),
            node_of: all,
            bucket_of: Vec::new(),
        };
        nodes.into_iter().try_for_each(|node| anchor.add(node))?;
        Ok(anchor)
    }

    /// Implements the paper's `GetBucket`.
    fn bucket(&self, hash: u64) -> usize {
        let mut bucket = scale(hash, self.removed_at.len() as u64);
        loop {
            let removed_at = self.removed_at[bucket];
            if removed_at == 0 {
                return bucket;
            }
            let rehashed = draw(hash, bucket as u64 + 1);
            let mut next = scale(rehashed, removed_at.into());
            while self.removed_at[next] >= removed_at {
                next = self.successor[next] as usize;
            }
            bucket = next;
        }
    }

    fn owner(&self, hash: u64) -> usize {
        self.node_of[self.bucket(hash)] as usize
    }
}

impl Placement for Anchor {
    fn nodes(&self) -> &[WeightedNode] {
        self.nodes.as_slice()
    }

    /// O(key length + 1 + ln(capacity / nodes)).
    fn primary(&self, key: &[u8]) -> Option<usize> {
        (self.nodes.len() > 0).then(|| self.owner(token(key).0))
    }

    /// Finds replicas by rehashing, since the paper defines none. Takes O(n) lookups on average.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        first_by_draws(token(key).0, self.nodes.len(), owners, |hash| {
            self.owner(hash)
        })
    }

    /// Reuses the most recently removed bucket. O(1) for the buckets and O(nodes) for the name
    /// index.
    fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError> {
        require_unit_weights(NAME, std::slice::from_ref(&node))?;
        let Some(&bucket) = self.removed.last() else {
            return Err(PlacementError::Full {
                what: "nodes for this anchor",
                limit: self.removed_at.len() as u64,
            });
        };
        let in_use = self.nodes.len();
        self.nodes.add(node)?;
        self.removed.pop();
        let slot = bucket as usize;
        self.removed_at[slot] = 0;
        self.location[self.working[in_use] as usize] = in_use as u32;
        self.working[self.location[slot] as usize] = bucket;
        self.successor[slot] = bucket;
        self.node_of[slot] = in_use as u32;
        self.bucket_of.push(bucket);
        Ok(())
    }

    /// O(1) for the buckets and O(nodes) to renumber later nodes.
    fn remove(&mut self, name: &str) -> Result<(), PlacementError> {
        let index = self.nodes.remove(name)?;
        let bucket = self.bucket_of.remove(index);
        for moved in &self.bucket_of[index..] {
            self.node_of[*moved as usize] -= 1;
        }
        let (slot, in_use) = (bucket as usize, self.nodes.len());
        self.removed.push(bucket);
        self.removed_at[slot] = in_use as u32;
        let last = self.working[in_use];
        self.working[self.location[slot] as usize] = last;
        self.successor[slot] = last;
        self.location[last as usize] = self.location[slot];
        Ok(())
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
