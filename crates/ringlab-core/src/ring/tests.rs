//! Node generators and helpers shared by the ring tests.

pub(crate) mod collision;
mod injected_bugs;
mod invariants;
mod lookup;
pub(crate) mod model;
mod validation;
mod vectors;

use proptest::prelude::*;

use super::*;

pub(crate) const ANY: Spread = Spread::Any;

/// A compact node description: name suffix, weight in thousandths, and zone index.
pub(crate) type NodeParams = (u32, u32, u8);

/// Generates up to `max_nodes` nodes with distinct names.
pub(crate) fn node_params(max_nodes: usize) -> impl Strategy<Value = Vec<NodeParams>> {
    let weight = prop_oneof![
        4 => Just(1_000_u32),
        2 => 1_u32..3_000,
        1 => Just(0_u32),
    ];
    let nodes = prop::collection::btree_map(0_u32..200, (weight, 0_u8..4), 0..=max_nodes);
    nodes.prop_map(|nodes| {
        let flat = |(name, (weight, zone))| (name, weight, zone);
        nodes.into_iter().map(flat).collect()
    })
}

/// Expands node parameters into specs, with ids starting at `first_id`.
pub(crate) fn specs(first_id: u32, node_params: &[NodeParams]) -> Vec<NodeSpec> {
    let spec = |(id, &(name, weight, zone)): (u32, &NodeParams)| NodeSpec {
        id: NodeId(id),
        name: format!("node-{name}").parse().unwrap(),
        weight: Weight::from_thousandths(weight).unwrap(),
        zone: ["", "a", "b", "c"][usize::from(zone % 4)].parse().unwrap(),
    };
    (first_id..).zip(node_params).map(spec).collect()
}

/// Creates one node per name, with weight 1 and no zone.
pub(crate) fn named<'a>(names: impl IntoIterator<Item = &'a str>) -> Vec<NodeSpec> {
    let spec = |(id, name): (u32, &str)| NodeSpec {
        id: NodeId(id),
        name: name.parse().unwrap(),
        weight: Weight::ONE,
        zone: Zone::default(),
    };
    (1..).zip(names).map(spec).collect()
}

/// Returns the tokens at and next to every point, both ends of the token space, and
/// `random_tokens`.
pub(crate) fn boundary_tokens(ring: &Ring, random_tokens: &[u64]) -> Vec<Token> {
    let around = |token: Token| [token.0.wrapping_sub(1), token.0, token.0.wrapping_add(1)];
    let points = ring.points().flat_map(|(token, _)| around(token));
    let ends = [0, u64::MAX];
    points
        .chain(ends)
        .chain(random_tokens.iter().copied())
        .map(Token)
        .collect()
}
