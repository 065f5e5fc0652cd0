//! The consistent hashing of nginx and HAProxy.

use super::super::error::PlacementError;
use super::super::nodes::WeightedNode;
use super::hashes::{CRC32, avalanche, crc32};
use super::{Continuum, Rule, check_point_limit, numbered, total_weight, widen};

const NGINX_POINTS: u32 = 160;
const HAPROXY_POINTS: u32 = 16;
/// Each server id reserves this many consecutive hash inputs for its points.
const HAPROXY_STRIDE: u32 = 4_096;
const HAPROXY: &str = "HAProxy";
/// HAProxy's maximum server weight.
pub(in crate::placement) const HAPROXY_WEIGHT_MAX: u32 = 256;

/// Builds nginx's ring. Each point is the CRC-32 of the host, the port and the previous point.
pub(crate) fn nginx(nodes: &[WeightedNode]) -> Result<Continuum, PlacementError> {
    check_point_limit(u64::from(NGINX_POINTS) * total_weight(nodes))?;
    let mut points = Vec::new();
    for (owner, node) in numbered(nodes) {
        let (host, port) = host_and_port(node.name.as_str());
        let mut prefix = CRC32.digest();
        for part in [host.as_bytes(), b"\0", port.as_bytes()] {
            prefix.update(part);
        }
        let mut point = 0_u32;
        for _ in 0..NGINX_POINTS * node.weight {
            let mut hasher = prefix.clone();
            hasher.update(&point.to_le_bytes());
            point = hasher.finalize();
            points.push((widen(point), owner));
        }
    }
    Ok(Continuum::new(points, crc32, Rule::AtOrAfter))
}

/// Splits off a trailing numeric port. For a Unix socket, returns the path and an empty port.
fn host_and_port(name: &str) -> (&str, &str) {
    if let Some((scheme, path)) = name.split_at_checked(5)
        && scheme.eq_ignore_ascii_case("unix:")
    {
        return (path, "");
    }
    let is_port = |port: &str| port.bytes().all(|byte| byte.is_ascii_digit());
    let parts = name.rsplit_once(':');
    parts
        .filter(|(_, port)| is_port(port))
        .unwrap_or((name, ""))
}

/// Builds HAProxy's ring, whose points derive from server ids instead of names. Some releases
/// hash the id first.
pub(crate) fn haproxy(
    nodes: &[WeightedNode],
    hash: fn(&[u8]) -> u32,
    hashes_ids: bool,
) -> Result<Continuum, PlacementError> {
    check_haproxy_weights(nodes)?;
    check_point_limit(u64::from(HAPROXY_POINTS) * total_weight(nodes))?;
    let explicit = explicit_ids(nodes)?;
    let mut next_id = 0;
    let mut points = Vec::new();
    for (owner, node) in numbered(nodes) {
        // Automatic ids count servers from 1, skipping ids that are assigned explicitly.
        next_id += 1;
        while node.id.is_none() && explicit.binary_search(&next_id).is_ok() {
            next_id += 1;
        }
        let first = match node.id.unwrap_or(next_id) {
            id if hashes_ids => avalanche(id),
            id => id.wrapping_mul(HAPROXY_STRIDE),
        };
        let point = |index| widen(avalanche(first.wrapping_add(index)));
        points.extend((0..HAPROXY_POINTS * node.weight).map(|index| (point(index), owner)));
    }
    Ok(Continuum::narrow(points, hash, Rule::Nearer))
}

pub(crate) fn check_haproxy_weights(nodes: &[WeightedNode]) -> Result<(), PlacementError> {
    if let Some(node) = nodes.iter().find(|node| node.weight > HAPROXY_WEIGHT_MAX) {
        return Err(PlacementError::Weight {
            algorithm: HAPROXY,
            weight: node.weight,
            known: "expected 0 to 256",
        });
    }
    Ok(())
}

/// Returns the explicit ids in sorted order, rejecting duplicates.
fn explicit_ids(nodes: &[WeightedNode]) -> Result<Vec<u32>, PlacementError> {
    let mut ids: Vec<u32> = nodes.iter().filter_map(|node| node.id).collect();
    ids.sort_unstable();
    match ids.windows(2).find(|pair| pair[0] == pair[1]) {
        Some(pair) => {
            let message = format!("two nodes have id {}", pair[0]);
            Err(PlacementError::Topology(message))
        }
        None => Ok(ids),
    }
}
