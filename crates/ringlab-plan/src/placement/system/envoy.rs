//! Envoy's `RING_HASH` and `MAGLEV` load balancers.

use super::super::distinct::first_distinct;
use super::super::error::PlacementError;
use super::super::maglev::{TableSize, Turn, fill};
use super::super::nodes::WeightedNode;
use super::hashes::xxh64;
use super::{Continuum, Rule, check_point_limit, numbered, total_weight};

/// Envoy's default `maximum_ring_size`.
pub(crate) const RING_MAX: u32 = 8_388_608;

/// Builds Envoy's ring. Nodes get points in configuration order, and each node's rounding error
/// carries over to the next.
pub(crate) fn ring_hash(
    minimum: u32,
    maximum: u32,
    nodes: &[WeightedNode],
) -> Result<Continuum, PlacementError> {
    let total = total_weight(nodes) as f64;
    let weighted = || numbered(nodes).filter(|(_, node)| node.weight > 0);
    let shares = weighted().map(|(_, node)| f64::from(node.weight) / total);
    let mut points = Vec::new();
    if let Some(min_share) = shares.min_by(f64::total_cmp) {
        let scale = ((min_share * f64::from(minimum)).ceil() / min_share).min(maximum.into());
        check_point_limit(scale as u64)?;
        let mut target_points = 0.0;
        for (owner, node) in weighted() {
            target_points += scale * (f64::from(node.weight) / total);
            let mut index = 0_u32;
            while (points.len() as f64) < target_points {
                points.push((xxh64(format!("{}_{index}", node.name).as_bytes()), owner));
                index += 1;
            }
        }
    }
    Ok(Continuum::new(points, xxh64, Rule::AtOrAfter))
}

/// Envoy's Maglev table and the number of nodes in it.
#[derive(Clone, Debug)]
pub struct EnvoyMaglevTable {
    owners: Vec<u16>,
    nodes: usize,
}

impl EnvoyMaglevTable {
    /// Fills the table in name order, with turns proportional to each node's share of the weight.
    pub(crate) fn build(size: TableSize, nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        let entries = u64::from(size.entries());
        let total = total_weight(nodes) as f64;
        let mut weighted: Vec<(u16, &WeightedNode)> = numbered(nodes)
            .filter(|(_, node)| node.weight > 0)
            .collect();
        weighted.sort_by(|(_, a), (_, b)| a.name.cmp(&b.name));
        let turn = |&(owner, node): &(u16, &WeightedNode)| {
            let name = node.name.as_str().as_bytes();
            let offset = xxh64(name) % entries;
            let skip = xxhash_rust::xxh64::xxh64(name, 1) % (entries - 1) + 1;
            // Both values are below the table size, which is a u32.
            Turn::new(
                owner,
                f64::from(node.weight) / total,
                offset as u32,
                skip as u32,
            )
        };
        let turns: Vec<Turn> = weighted.iter().map(turn).collect();
        let nodes = turns.len();
        let owners = fill(turns, size)?;
        Ok(Self { owners, nodes })
    }

    pub(crate) fn into_owners(self) -> Vec<u16> {
        self.owners
    }

    #[inline]
    pub(crate) fn primary(&self, key: &[u8]) -> Option<usize> {
        let entry = xxh64(key).checked_rem(self.owners.len() as u64)?;
        Some(self.owners[entry as usize].into())
    }

    pub(crate) fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let entry = xxh64(key).checked_rem(self.owners.len() as u64);
        let (before, from) = self.owners.split_at(entry.unwrap_or_default() as usize);
        let onward = from.iter().chain(before).map(|&owner| owner.into());
        first_distinct(onward, self.nodes, owners)
    }
}
