//! Weighted rendezvous hashing, which scores every node for each key.

use std::cmp::Ordering;

use ringlab_core::internal::ring::mix;
use ringlab_core::ring::hash::token;

use super::error::PlacementError;
use super::nodes::WeightedNode;
use super::rebuilt::{Rebuilt, Table};

/// Rendezvous, or highest random weight, hashing (Thaler, Ravishankar 1998, "Using Name-Based
/// Mappings to Increase Hit Rates"), with the weighting of Schindelhauer and Schomaker 2005
/// ("Weighted Distributed Hash Tables").
///
/// A key belongs to the node that scores highest for it. Balance and key movement are optimal, but
/// a lookup is O(nodes).
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Placement, PlacementError, Rendezvous, WeightedNode};
///
/// let (amber, birch) = (WeightedNode::named("amber")?, WeightedNode::with_weight("birch", 3)?);
/// let mut placement = Rendezvous::new([amber, birch, WeightedNode::named("cedar")?])?;
/// let mut owners = [0; 2];
/// placement.first(b"user:42", &mut owners);
/// // Removing the primary moves the key to its second owner.
/// let [primary, next] = owners.map(|owner| placement.nodes()[owner].name.clone());
/// placement.remove(primary.as_str())?;
/// let successor = placement.primary(b"user:42").expect("two are left");
/// assert_eq!(placement.nodes()[successor].name, next);
/// # Ok::<(), PlacementError>(())
/// ```
pub type Rendezvous = Rebuilt<RendezvousTable>;

/// The state behind [`Rendezvous`]. Nodes are grouped by weight, because within a group the highest
/// hash wins and no logarithm is needed.
#[derive(Clone, Debug)]
pub struct RendezvousTable {
    classes: Vec<WeightClass>,
}

/// The nodes that share one nonzero weight.
#[derive(Clone, Debug)]
struct WeightClass {
    weight: f64,
    nodes: Vec<Member>,
}

#[derive(Clone, Copy, Debug)]
struct Member {
    name_hash: u64,
    index: u32,
}

/// A node's hash for one key. Within a weight class, a higher hash means a higher score.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Candidate {
    hash: u64,
    name_hash: u64,
    index: u32,
}

impl Table for RendezvousTable {
    type Settings = ();

    /// O(nodes x distinct weights).
    fn build((): &(), nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        let mut weights: Vec<u32> = nodes.iter().map(|node| node.weight).collect();
        weights.retain(|&weight| weight > 0);
        weights.sort_unstable();
        weights.dedup();
        let class = |&weight: &u32| {
            let numbered = (0..).zip(nodes);
            let members = numbered.filter(|(_, node)| node.weight == weight);
            WeightClass {
                weight: weight.into(),
                nodes: members
                    .map(|(index, node)| Member {
                        name_hash: node.token().0,
                        index,
                    })
                    .collect(),
            }
        };
        let classes = weights.iter().map(class).collect();
        Ok(Self { classes })
    }

    /// O(nodes).
    fn primary(&self, key: &[u8]) -> Option<usize> {
        let mut owner = [0];
        (self.first(key, &mut owner) > 0).then_some(owner[0])
    }

    /// Selects the highest-scoring nodes. O(nodes x n).
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let key = token(key).0;
        // Owners are found in descending order, so the latest one from a class is its lowest so
        // far.
        let mut found = 0;
        while found < owners.len() {
            let next = |class: &WeightClass| {
                let taken = owners[..found].iter().rev();
                let lowest = taken
                    .filter_map(|&index| class.find_candidate(key, index))
                    .next();
                let best = class.best_below(key, lowest)?;
                Some((class.score(best), best))
            };
            let best = self.classes.iter().filter_map(next).max_by(compare_scores);
            let Some((_, best)) = best else {
                break;
            };
            owners[found] = best.index as usize;
            found += 1;
        }
        found
    }
}

impl WeightClass {
    fn find_candidate(&self, key: u64, index: usize) -> Option<Candidate> {
        let position = self
            .nodes
            .binary_search_by_key(&index, |node| node.index as usize);
        position
            .ok()
            .map(|position| self.nodes[position].candidate(key))
    }

    /// Returns the best candidate that ranks below `taken`.
    fn best_below(&self, key: u64, taken: Option<Candidate>) -> Option<Candidate> {
        let candidates = self.nodes.iter().map(|node| node.candidate(key));
        match taken {
            None => candidates.max(),
            Some(taken) => candidates.filter(|&candidate| candidate < taken).max(),
        }
    }

    /// Computes `-weight / ln(u)`, where `u` is the hash scaled to the unit interval. Uses `libm`
    /// so that the result is identical on every platform.
    fn score(&self, candidate: Candidate) -> f64 {
        const SCALE: f64 = (1_u64 << 53) as f64;
        let uniform = ((candidate.hash >> 11) as f64 + 0.5) / SCALE;
        -self.weight / libm::log(uniform)
    }
}

impl Member {
    #[inline]
    fn candidate(self, key: u64) -> Candidate {
        Candidate {
            hash: mix(key ^ self.name_hash),
            name_hash: self.name_hash,
            index: self.index,
        }
    }
}

/// Orders candidates by score, breaking ties as within a weight class.
fn compare_scores(a: &(f64, Candidate), b: &(f64, Candidate)) -> Ordering {
    a.0.total_cmp(&b.0).then_with(|| a.1.cmp(&b.1))
}

impl Ord for Candidate {
    /// Breaks ties by name hash so that the order of the nodes does not matter.
    fn cmp(&self, other: &Self) -> Ordering {
        (self.hash, self.name_hash, self.index).cmp(&(other.hash, other.name_hash, other.index))
    }
}

impl PartialOrd for Candidate {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
