//! `hash mod n`, the baseline that consistent hashing improves on.

use ringlab_core::ring::hash::token;

use super::error::PlacementError;
use super::nodes::{WeightedNode, require_unit_weights};
use super::rebuilt::{Rebuilt, Table};

/// Places a key at its hash modulo the node count.
///
/// Balance is as good as the hash, but nearly every key moves when the count changes. Intended only
/// for comparison.
///
/// ```
/// # mod ringlab { pub use {ringlab_core::*, ringlab_plan::*}; }
/// use ringlab::ring::hash::token;
/// use ringlab::placement::{Modulo, Placement, PlacementError, WeightedNode};
///
/// let placement = Modulo::new([WeightedNode::named("amber")?, WeightedNode::named("birch")?])?;
/// assert_eq!(placement.primary(b"user:42"), Some((token(b"user:42").0 % 2) as usize));
/// # Ok::<(), PlacementError>(())
/// ```
pub type Modulo = Rebuilt<ModuloTable>;

/// The state behind [`Modulo`]: the node count.
#[derive(Clone, Copy, Debug)]
pub struct ModuloTable(usize);

impl Table for ModuloTable {
    type Settings = ();

    /// O(nodes).
    fn build((): &(), nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        require_unit_weights("modulo", nodes)?;
        Ok(Self(nodes.len()))
    }

    /// O(key length).
    fn primary(&self, key: &[u8]) -> Option<usize> {
        let owner = token(key).0.checked_rem(self.0 as u64);
        owner.map(|owner| owner as usize)
    }

    /// Selects the primary and the nodes that follow it. O(n).
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let found = owners.len().min(self.0);
        let primary = self.primary(key).unwrap_or_default();
        for (offset, owner) in owners[..found].iter_mut().enumerate() {
            *owner = (primary + offset) % self.0;
        }
        found
    }
}
