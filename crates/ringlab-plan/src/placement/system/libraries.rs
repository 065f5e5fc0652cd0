//! The rings of client libraries: npm hashring, PyPI uhashring, and Go's groupcache and stathat.

use super::super::error::PlacementError;
use super::super::nodes::WeightedNode;
use super::hashes::{crc32, md5_high, md5_low};
use super::ketama::digest_points;
use super::{Continuum, Rule, check_point_limit, numbered, total_weight};

const UHASHRING_POINTS: u64 = 160;
const GROUPCACHE_POINTS: u32 = 50;
const STATHAT_POINTS: u32 = 20;

/// Builds npm hashring's ketama ring. The f64 operations must stay in this order to round
/// identically.
pub(super) fn hashring(nodes: &[WeightedNode]) -> Result<Continuum, PlacementError> {
    let total = total_weight(nodes) as f64;
    let count = nodes.len() as f64;
    let digests =
        |node: &WeightedNode| (f64::from(node.weight) / total * 40.0 * count).floor() as u64;
    let points = digest_points(nodes, digests)?;
    Ok(Continuum::new(points, md5_low, Rule::AtOrAfter))
}

/// Builds uhashring's ketama ring, which uses integer arithmetic. The last node wins a collision,
/// so the points are reversed.
pub(super) fn uhashring_ketama(nodes: &[WeightedNode]) -> Result<Continuum, PlacementError> {
    let total = total_weight(nodes).max(1);
    let digests = |node: &WeightedNode| 40 * nodes.len() as u64 * u64::from(node.weight) / total;
    let mut points = digest_points(nodes, digests)?;
    points.reverse();
    Ok(Continuum::new(points, md5_low, Rule::After))
}

/// Builds uhashring's default ring: one point per digest, 160 per unit of weight.
pub(super) fn uhashring(nodes: &[WeightedNode]) -> Result<Continuum, PlacementError> {
    check_point_limit(UHASHRING_POINTS * total_weight(nodes))?;
    let mut points = Vec::new();
    for (owner, node) in numbered(nodes) {
        let point = |index| md5_high(format!("{}-{index}", node.name).as_bytes());
        let indices = 0..UHASHRING_POINTS * u64::from(node.weight);
        points.extend(indices.map(|index| (point(index), owner)));
    }
    points.reverse();
    Ok(Continuum::new(points, md5_high, Rule::After))
}

/// Builds groupcache's ring.
pub(super) fn groupcache(nodes: &[WeightedNode]) -> Result<Continuum, PlacementError> {
    let points = prefixed_points(nodes, GROUPCACHE_POINTS)?;
    Ok(Continuum::new(points, crc32, Rule::AtOrAfter))
}

/// Builds stathat's ring. It has fewer points than groupcache's, and a key that hashes exactly to a
/// point goes to the next one.
pub(super) fn stathat(nodes: &[WeightedNode]) -> Result<Continuum, PlacementError> {
    let points = prefixed_points(nodes, STATHAT_POINTS)?;
    Ok(Continuum::new(points, crc32, Rule::After))
}

/// Generates points from the CRC-32 of `{index}{name}`. The last node wins a collision, so nodes
/// are visited in reverse.
fn prefixed_points(
    nodes: &[WeightedNode],
    per_node: u32,
) -> Result<Vec<(u64, u16)>, PlacementError> {
    check_point_limit(nodes.len() as u64 * u64::from(per_node))?;
    let mut points = Vec::new();
    for (owner, node) in numbered(nodes).rev() {
        let point = |index| crc32(format!("{index}{}", node.name).as_bytes());
        points.extend((0..per_node).map(|index| (point(index), owner)));
    }
    Ok(points)
}
