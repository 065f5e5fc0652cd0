//! Checks hashes, owners and movement plans against simple references, and counts lookup
//! allocations.

use ringlab::ring::hash::token;
use ringlab::ring::movement::{Move, Movement};
use ringlab::ring::{NodeId, NodeSpec, Ring, Weight, Zone};

use super::competitors::{Competitor, Ringlab, THREE_REPLICAS, VIRTUAL_NODES};
use super::key_set::{KeySet, SLICE, node_name};
use super::measure::CHANGE_NODES;

/// Cross-platform test vectors. Each line starts with a hex-encoded key and its first three owners.
const VECTORS: &str = include_str!("../../../../ringlab-core/vectors/placement.txt");
/// Number of nodes in the test vectors' ring.
const VECTOR_NODES: u32 = 40;
/// Node weights in thousandths, repeated cyclically.
const VECTOR_WEIGHTS: [u32; 5] = [1_000, 500, 2_000, 0, 1_500];

/// Counts that should all be zero.
pub(crate) struct ErrorCounts {
    /// Allocations made while looking up three owners.
    pub(crate) allocations: u64,
    /// Keys whose owners differ from the test vectors.
    pub(crate) wrong_owners: usize,
    /// Keys that a join or leave plan moves incorrectly.
    pub(crate) wrong_moves: usize,
    /// Keys whose token differs from the `seahash` crate's hash.
    pub(crate) wrong_hashes: usize,
}

/// Runs all checks.
pub(crate) fn count(key_set: &KeySet) -> ErrorCounts {
    let names: Vec<&'static str> = (0..CHANGE_NODES).map(node_name).collect();
    let ours = Ringlab::new(&names);
    let keys = key_set.slice(0, SLICE);
    let allocated = allocation_counter::measure(|| {
        ours.first_three(keys);
    });
    let (without, with) = ours.with_one_more(node_name(65_000));
    let hash_differs = |key: &&&str| token(key.as_bytes()).0 != seahash::hash(key.as_bytes());
    let [joining, leaving] = [(&without, &with), (&with, &without)]
        .map(|(before, after)| wrong_moves(before, after, keys));
    ErrorCounts {
        allocations: allocated.count_total,
        wrong_owners: vector_mismatches(),
        wrong_moves: joining + leaving,
        wrong_hashes: key_set.all().iter().filter(hash_differs).count(),
    }
}

/// Counts the test vector keys whose first three owners differ on this platform.
fn vector_mismatches() -> usize {
    let spec = |number: u32| NodeSpec {
        id: NodeId(number),
        name: format!("node-{number}").parse().expect("the name is valid"),
        weight: Weight::from_thousandths(VECTOR_WEIGHTS[number as usize % 5])
            .expect("the weight is valid"),
        zone: Zone::default(),
    };
    let ring = Ring::with_nodes(VIRTUAL_NODES as u32, (0..VECTOR_NODES).map(spec));
    let ring = ring.expect("the published nodes are valid");
    let differs = |line: &&str| {
        let mut fields = line.split(' ');
        let [key, nodes] = [fields.next(), fields.next()].map(Option::unwrap_or_default);
        let list = ring.preference_list(token(&decode_hex(key)), THREE_REPLICAS);
        let names = list.iter().map(|id| format!("node-{}", id.0));
        names.collect::<Vec<_>>().join(",") != nodes
    };
    VECTORS.lines().filter(differs).count()
}

fn decode_hex(digits: &str) -> Vec<u8> {
    let byte = |offset| u8::from_str_radix(&digits[offset..offset + 2], 16).expect("two digits");
    (0..digits.len()).step_by(2).map(byte).collect()
}

/// Counts the keys whose planned primary move or new replicas disagree with direct lookups.
fn wrong_moves(before: &Ring, after: &Ring, keys: &[&str]) -> usize {
    let movement = Movement::between((before, THREE_REPLICAS), (after, THREE_REPLICAS), |_| true);
    let is_wrong = |key: &&&str| {
        let token = token(key.as_bytes());
        let [old, new] = [before, after].map(|ring| ring.preference_list(token, THREE_REPLICAS));
        let moved = (old[0] != new[0]).then_some((old[0], new[0]));
        let planned = movement
            .primaries()
            .iter()
            .find(|entry| entry.range.contains(token));
        let gained = new.iter().copied().filter(|node| !old.contains(node));
        let gains = movement
            .gains()
            .iter()
            .filter(|entry| entry.range.contains(token));
        moved != planned.map(|&Move { from, to, .. }| (from, to))
            || !gained.eq(gains.map(|entry| entry.node))
    };
    keys.iter().filter(is_wrong).count()
}
