//! Placements that reduce a key's hash modulo the node count.

use super::super::distinct::first_distinct;
use super::super::nodes::require_unit_weights;
use super::super::registry::Placed;
use super::super::{PlacementError, Rebuilt, Table, WeightedNode};

type Hash = fn(&[u8]) -> u32;

/// Places each key at index `hash(key) % nodes.len()`. `name` is for errors.
pub(super) fn place(name: &'static str, hash: Hash, nodes: Vec<WeightedNode>) -> Placed {
    Ok(Box::new(Rebuilt::<Remainder>::with_settings(
        (name, hash),
        nodes,
    )?))
}

#[derive(Clone)]
struct Remainder {
    hash: Hash,
    count: usize,
}

impl Table for Remainder {
    type Settings = (&'static str, Hash);

    fn build(
        &(name, hash): &Self::Settings,
        nodes: &[WeightedNode],
    ) -> Result<Self, PlacementError> {
        require_unit_weights(name, nodes)?;
        Ok(Self {
            hash,
            count: nodes.len(),
        })
    }

    fn primary(&self, key: &[u8]) -> Option<usize> {
        ((self.hash)(key) as usize).checked_rem(self.count)
    }

    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let primary = self.primary(key).unwrap_or_default();
        first_distinct((primary..self.count).chain(0..primary), self.count, owners)
    }
}
