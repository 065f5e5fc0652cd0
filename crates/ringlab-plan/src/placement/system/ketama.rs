//! The ketama variants of libmemcached and twemproxy.

use super::super::error::PlacementError;
use super::super::nodes::WeightedNode;
use super::hashes::{md5_points, one_at_a_time};
use super::{Continuum, Rule, check_point_limit, numbered, total_weight, widen};

/// Points per node when weights are equal. Each MD5 digest yields four.
const POINTS: f32 = 160.0;
/// Points per node in the unweighted variant.
const PLAIN_POINTS: u32 = 100;
/// The suffix of an address with memcached's default port.
pub(crate) const DEFAULT_PORT: &str = ":11211";

/// Strips memcached's default port, which libmemcached and twemproxy do not hash.
pub(crate) fn without_default_port(address: &str) -> &str {
    let host = address.strip_suffix(DEFAULT_PORT);
    host.filter(|host| !host.is_empty()).unwrap_or(address)
}

/// Renames the nodes with [`without_default_port`].
pub(crate) fn hashed_names(nodes: &[WeightedNode]) -> Result<Vec<WeightedNode>, PlacementError> {
    let renamed = |node: &WeightedNode| {
        WeightedNode::with_weight(without_default_port(node.name.as_str()), node.weight)
    };
    nodes.iter().map(renamed).collect()
}

/// Builds libmemcached's weighted ring, in which a weight of 0 counts as 1.
pub(super) fn libmemcached(nodes: &[WeightedNode]) -> Result<Continuum, PlacementError> {
    let mut nodes = hashed_names(nodes)?;
    for node in &mut nodes {
        node.weight = node.weight.max(1);
    }
    weighted(&nodes, |key| md5_points(key)[0])
}

/// Builds libmemcached's unweighted ring, which uses one hash for both points and keys.
pub(crate) fn plain(nodes: &[WeightedNode]) -> Result<Continuum, PlacementError> {
    check_point_limit(nodes.len() as u64 * u64::from(PLAIN_POINTS))?;
    let mut points = Vec::new();
    for (owner, node) in numbered(nodes) {
        let point = |index| one_at_a_time(format!("{}-{index}", node.name).as_bytes());
        points.extend((0..PLAIN_POINTS).map(|index| (point(index), owner)));
    }
    Ok(Continuum::new(points, one_at_a_time, Rule::AtOrAfter))
}

/// Builds a ketama ring with points proportional to each node's share of the weight.
pub(crate) fn weighted(
    nodes: &[WeightedNode],
    hash: fn(&[u8]) -> u32,
) -> Result<Continuum, PlacementError> {
    let total = total_weight(nodes) as f32;
    let digests = |node: &WeightedNode| {
        // Match the C code's rounding: same order of operations, and f32 except for the last
        // addition.
        let share = node.weight as f32 / total;
        let count = share * POINTS / 4.0 * nodes.len() as f32;
        ((f64::from(count) + 0.000_000_000_1) as f32).floor() as u64
    };
    digest_points(nodes, digests).map(|points| Continuum::narrow(points, hash, Rule::AtOrAfter))
}

/// Generates four points from the MD5 of each of `name-0`, `name-1`, and so on. `digests` gives the
/// number of digests for a node.
pub(crate) fn digest_points(
    nodes: &[WeightedNode],
    digests: impl Fn(&WeightedNode) -> u64,
) -> Result<Vec<(u64, u16)>, PlacementError> {
    let weighted = || numbered(nodes).filter(|(_, node)| node.weight > 0);
    check_point_limit(4 * weighted().map(|(_, node)| digests(node)).sum::<u64>())?;
    let mut points = Vec::new();
    for (owner, node) in weighted() {
        for index in 0..digests(node) {
            let words = md5_points(format!("{}-{index}", node.name).as_bytes());
            points.extend(words.map(|point| (widen(point), owner)));
        }
    }
    Ok(points)
}
