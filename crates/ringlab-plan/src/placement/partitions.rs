//! Fixed, equal-sized partitions with an explicit table of owners.

use ringlab_core::ring::hash::token;

use super::Placement;
use super::distinct::first_distinct;
use super::draws::scale;
use super::error::PlacementError;
use super::nodes::{Nodes, WeightedNode};

/// Maximum number of partitions.
const PARTITIONS_MAX: u32 = 1 << 20;

/// Equal-sized partitions (Dynamo, SOSP 2007, section 6.2, strategy 3).
///
/// Each node owns its weighted share of the partitions, to within one. A new node takes partitions
/// from nodes above their quota, and a removed node's partitions go to nodes below theirs. With
/// equal weights nothing else moves. Ownership therefore depends on the order of past changes.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Partitions, Placement, PlacementError, WeightedNode};
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::named("birch")?];
/// let mut placement = Partitions::new(12, nodes)?;
/// let before = placement.owners().to_vec();
/// placement.add(WeightedNode::named("cedar")?)?;
/// let moved = before.iter().zip(placement.owners()).filter(|(old, new)| old != new);
/// assert_eq!(moved.count(), 4);
/// # Ok::<(), PlacementError>(())
/// ```
#[derive(Clone, Debug)]
pub struct Partitions {
    nodes: Nodes,
    /// Owner of each partition. Empty if no node has a nonzero weight.
    owners: Vec<u16>,
    count: u32,
    /// Number of nodes that own at least one partition.
    owner_count: usize,
}

impl Partitions {
    /// Distributes `count` partitions over `nodes`. Choose a count far above the largest expected
    /// number of nodes. O(partitions).
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::Full`] for more than 2^20 partitions. See also [`Placement::add`].
    pub fn new(
        count: u32,
        nodes: impl IntoIterator<Item = WeightedNode>,
    ) -> Result<Self, PlacementError> {
        if count > PARTITIONS_MAX {
            return Err(PlacementError::Full {
                what: "partitions",
                limit: PARTITIONS_MAX.into(),
            });
        }
        let mut partitions = Self {
            nodes: Nodes::new(nodes)?,
            owners: Vec::new(),
            count: count.max(1),
            owner_count: 0,
        };
        partitions.rebalance();
        Ok(partitions)
    }

    /// Returns the index of each partition's owner in ring order, or an empty slice if no node has
    /// a nonzero weight. O(1).
    #[must_use]
    pub fn owners(&self) -> &[u16] {
        &self.owners
    }

    /// Computes each node's partition quota by the largest remainder method. Ties favour earlier
    /// nodes.
    fn quotas(&self) -> Vec<u32> {
        let weights = || {
            self.nodes
                .as_slice()
                .iter()
                .map(|node| u64::from(node.weight))
        };
        let total: u64 = weights().sum();
        let scaled = |weight: u64| u64::from(self.count) * weight;
        let mut quotas: Vec<u32> = weights()
            .map(|weight| (scaled(weight) / total.max(1)) as u32)
            .collect();
        let mut by_remainder: Vec<(u64, usize)> = weights()
            .map(|weight| scaled(weight) % total.max(1))
            .zip(0..)
            .collect();
        by_remainder.retain(|&(remainder, _)| remainder > 0);
        by_remainder.sort_by_key(|&(remainder, node)| (std::cmp::Reverse(remainder), node));
        let unassigned = self.count - quotas.iter().sum::<u32>();
        for &(_, node) in by_remainder.iter().take(unassigned as usize) {
            quotas[node] += 1;
        }
        quotas
    }

    /// Moves unowned and surplus partitions to the nodes that are below quota.
    fn rebalance(&mut self) {
        const UNOWNED: u16 = u16::MAX;
        if self.nodes.as_slice().iter().all(|node| node.weight == 0) {
            self.owners.clear();
            return;
        }
        let mut deficit = self.quotas();
        self.owner_count = deficit.iter().filter(|&&quota| quota > 0).count();
        self.owners.resize(self.count as usize, UNOWNED);
        let new_retention = |(node, &quota): (usize, &u32)| Retention {
            quota: quota.into(),
            owned: 0,
            seen: node as u64,
        };
        let mut retention: Vec<Retention> = deficit.iter().enumerate().map(new_retention).collect();
        for &owner in self.owners.iter().filter(|&&owner| owner != UNOWNED) {
            retention[usize::from(owner)].owned += 1;
        }
        let mut free = Vec::new();
        for (partition, &owner) in self.owners.iter().enumerate() {
            let owner = usize::from(owner);
            if retention.get_mut(owner).is_some_and(Retention::keeps_next) {
                deficit[owner] -= 1;
            } else {
                free.push(partition);
            }
        }
        // Assign round robin, so that a node's partitions are spread out and neighbours differ.
        let mut free = free.into_iter();
        let mut receivers: Vec<usize> = (0..self.nodes.len()).collect();
        // Quotas sum to the partition count, so some node is below quota while any partition is
        // free.
        while free.len() > 0 {
            receivers.retain(|&node| {
                if deficit[node] > 0
                    && let Some(partition) = free.next()
                {
                    deficit[node] -= 1;
                    // Node indices fit in a u16.
                    self.owners[partition] = node as u16;
                }
                deficit[node] > 0
            });
        }
    }
}

/// Selects the partitions that a node keeps during rebalancing.
struct Retention {
    quota: u64,
    owned: u64,
    /// Counts visited partitions. Starts at a different value for each node, so that nodes do not
    /// release adjacent partitions.
    seen: u64,
}

impl Retention {
    /// Returns whether the node keeps its next partition. A node above its quota keeps an evenly
    /// spaced subset.
    fn keeps_next(&mut self) -> bool {
        let kept = |seen| seen * self.quota / self.owned;
        let keeps = self.owned <= self.quota || kept(self.seen + 1) > kept(self.seen);
        self.seen += 1;
        keeps
    }
}

impl Placement for Partitions {
    fn nodes(&self) -> &[WeightedNode] {
        self.nodes.as_slice()
    }

    /// O(key length).
    fn primary(&self, key: &[u8]) -> Option<usize> {
        let partition = scale(token(key).0, self.owners.len() as u64);
        self.owners.get(partition).map(|&owner| owner.into())
    }

    /// Collects distinct owners clockwise from the key's partition. O(n) on average.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let partition = scale(token(key).0, self.owners.len() as u64);
        let (before, from) = self.owners.split_at(partition);
        let clockwise = from.iter().chain(before).map(|&owner| owner.into());
        first_distinct(clockwise, self.owner_count, owners)
    }

    /// O(partitions).
    fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError> {
        self.nodes.add(node)?;
        self.rebalance();
        Ok(())
    }

    /// O(partitions).
    fn remove(&mut self, name: &str) -> Result<(), PlacementError> {
        let removed = self.nodes.remove(name)?;
        for owner in &mut self.owners {
            match usize::from(*owner).cmp(&removed) {
                std::cmp::Ordering::Less => {}
                std::cmp::Ordering::Equal => *owner = u16::MAX,
                std::cmp::Ordering::Greater => *owner -= 1,
            }
        }
        self.rebalance();
        Ok(())
    }

    /// O(partitions).
    fn reweight(&mut self, name: &str, weight: u32) -> Result<(), PlacementError> {
        self.nodes.reweight(name, weight)?;
        self.rebalance();
        Ok(())
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}
