//! `hash mod n`: what the others are there to avoid.

use super::error::PlacementError;
use super::nodes::{WeightedNode, only_weight_one};
use super::rebuilt::{Rebuilt, Table};
use crate::ring::hash::token;

/// The hash of a key modulo the number of nodes: as even as the hash, and nearly every key moves
/// when the number changes. It is here to be compared with.
///
/// ```
/// use ringlab::ring::hash::token;
/// use ringlab::placement::{Modulo, Placement, PlacementError, WeightedNode};
///
/// let placement = Modulo::new([WeightedNode::named("amber")?, WeightedNode::named("birch")?])?;
/// assert_eq!(placement.primary(b"user:42"), Some((token(b"user:42").0 % 2) as usize));
/// # Ok::<(), PlacementError>(())
/// ```
pub type Modulo = Rebuilt<Count>;

/// The table of [`Modulo`]: how many nodes there are.
#[derive(Clone, Copy, Debug)]
pub struct Count(usize);

impl Table for Count {
    type Settings = ();

    /// O(nodes).
    fn build((): &(), nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        only_weight_one("modulo", nodes)?;
        Ok(Self(nodes.len()))
    }

    /// O(length of the key).
    fn primary(&self, key: &[u8]) -> Option<usize> {
        let owner = token(key).0.checked_rem(self.0 as u64);
        owner.map(|owner| owner as usize)
    }

    /// The primary and the nodes after it. O(n).
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let found = owners.len().min(self.0);
        let primary = self.primary(key).unwrap_or_default();
        for (after, owner) in owners[..found].iter_mut().enumerate() {
            *owner = (primary + after) % self.0;
        }
        found
    }
}
