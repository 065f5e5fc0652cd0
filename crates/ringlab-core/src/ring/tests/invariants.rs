//! Placement invariants, labelled R1 to R6 as in the campaign's `INVARIANTS.md`. Nodes are compared by name,
//! so that any dependence on ids is caught.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::property::holds;

/// A placement under test: the real ring or one with an injected bug.
pub(super) trait TestPlacement {
    fn with(virtual_nodes: u32, nodes: &[NodeSpec]) -> Self;
    /// Returns the names of the first `n` nodes for `token`.
    fn list(&self, token: Token, n: u32) -> Vec<String>;
}

impl TestPlacement for Ring {
    fn with(virtual_nodes: u32, nodes: &[NodeSpec]) -> Self {
        let mut ring = Self::new(virtual_nodes).unwrap();
        for node in nodes {
            ring.add(node.clone()).unwrap();
        }
        ring
    }

    fn list(&self, token: Token, n: u32) -> Vec<String> {
        let name = |id: &NodeId| self.node(*id).unwrap().name.as_str().to_owned();
        let replication = Replication {
            n,
            spread: Spread::Any,
        };
        self.preference_list(token, replication)
            .iter()
            .map(name)
            .collect()
    }
}

pub(super) type Inputs = (Vec<NodeParams>, u32, Vec<u64>, NodeParams);

/// Generates the nodes, the virtual node count, tokens to look up and a joining node.
pub(super) fn inputs() -> impl Strategy<Value = Inputs> {
    (
        node_params(9).prop_shuffle(),
        1_u32..30,
        prop::collection::vec(any::<u64>(), 40),
        (200_u32..400, 1_u32..3_000, 0_u8..4),
    )
}

/// Checks that lists have the right length and distinct nodes, and do not depend on insertion order
/// or ids (R1, R5).
pub(super) fn is_a_function_of_the_set<P: TestPlacement>(
    inputs: Inputs,
) -> Result<(), TestCaseError> {
    let (node_params, virtual_nodes, tokens, _) = inputs;
    let storage_nodes = node_params
        .iter()
        .filter(|(_, weight, _)| *weight > 0)
        .count();
    let mut sorted = node_params.clone();
    sorted.sort_unstable();
    let one = P::with(virtual_nodes, &specs(1, &node_params));
    let other = P::with(virtual_nodes, &specs(77, &sorted));
    for (token, n) in tokens.into_iter().map(Token).zip((1..=5).cycle()) {
        let list = one.list(token, n);
        prop_assert_eq!(list.len(), storage_nodes.min(n as usize));
        prop_assert_eq!(&list, &other.list(token, n));
        let distinct: std::collections::BTreeSet<&String> = list.iter().collect();
        prop_assert_eq!(distinct.len(), list.len());
    }
    Ok(())
}

/// Checks that a join preserves the relative order of the other nodes in every list (R2).
pub(super) fn keeps_the_order<P: TestPlacement>(inputs: Inputs) -> Result<(), TestCaseError> {
    let (mut node_params, virtual_nodes, tokens, joining) = inputs;
    let n = 8;
    let before = P::with(virtual_nodes, &specs(1, &node_params));
    node_params.push(joining);
    let after = P::with(virtual_nodes, &specs(1, &node_params));
    let joined = format!("node-{}", joining.0);
    for token in tokens.into_iter().map(Token) {
        let mut with = after.list(token, n);
        with.retain(|name| *name != joined);
        let mut without = before.list(token, n);
        // If the list was full, the new node may have displaced its last entry.
        without.truncate(with.len().max(n as usize - 1));
        with.truncate(without.len());
        prop_assert_eq!(with, without);
    }
    Ok(())
}

#[test]
fn r1_r5_placement_depends_only_on_node_set() {
    let property = is_a_function_of_the_set::<Ring>;
    holds(
        "r1_r5_placement_depends_only_on_node_set",
        200,
        inputs(),
        property,
    );
}

#[test]
fn r2_join_preserves_order() {
    holds(
        "r2_join_preserves_order",
        200,
        inputs(),
        keeps_the_order::<Ring>,
    );
}

#[test]
fn r5_remove_undoes_add() {
    holds(
        "r5_remove_undoes_add",
        100,
        inputs(),
        |(node_params, virtual_nodes, tokens, joining)| {
            let before = Ring::with_nodes(virtual_nodes, specs(1, &node_params)).unwrap();
            let mut ring = before.clone();
            let node = specs(500, &[joining]).remove(0);
            ring.add(node.clone()).unwrap();
            prop_assert_ne!(&ring, &before);
            prop_assert_eq!(ring.remove(NodeId(500)), Ok(node));
            prop_assert_eq!(&ring, &before);
            prop_assert!(ring.points().eq(before.points()));
            for token in boundary_tokens(&before, &tokens) {
                prop_assert_eq!(ring.primary(token), before.primary(token));
            }
            Ok(())
        },
    );
}

/// Checks that each node's share is proportional to its weight, within the variance expected for
/// its point count (R4, R6).
pub(super) fn shares_follow_weights<P: TestPlacement>(weights: [u32; 6]) -> bool {
    const TOKENS: u32 = 20_000;
    const VIRTUAL_NODES: u32 = 1_000;
    let node_params: Vec<NodeParams> = (0..)
        .zip(weights)
        .map(|(name, weight)| (name, weight, 0))
        .collect();
    let specs = specs(1, &node_params);
    let placement = P::with(VIRTUAL_NODES, &specs);
    let step = u64::MAX / u64::from(TOKENS);
    let tokens = (0..u64::from(TOKENS)).map(|index| Token(index * step));
    let primaries: Vec<String> = tokens.flat_map(|token| placement.list(token, 1)).collect();
    let sum: u32 = weights.iter().sum();
    specs.iter().zip(weights).all(|(node, weight)| {
        let owned = primaries
            .iter()
            .filter(|name| **name == *node.name.as_str());
        let share = owned.count() as f64 / f64::from(TOKENS);
        let fair = f64::from(weight) / f64::from(sum);
        // With v points, a node's share has a relative standard deviation of 1 / sqrt(v).
        let points = f64::from(VIRTUAL_NODES) * f64::from(weight) / 1_000.0;
        (share - fair).abs() < 4.0 * fair / points.sqrt()
    })
}

#[test]
fn r4_r6_shares_follow_weights() {
    assert!(shares_follow_weights::<Ring>([1_000; 6]));
    let weights = [250, 500, 1_000, 1_000, 2_000, 4_000];
    assert!(shares_follow_weights::<Ring>(weights));
}

#[test]
fn r6_more_weight_only_adds_tokens() {
    let mut ring = Ring::with_nodes(100, named(["amber", "birch"])).unwrap();
    let before = ring.tokens_of(NodeId(1));
    ring.reweight(NodeId(1), Weight::from_thousandths(1_234).unwrap())
        .unwrap();
    let after = ring.tokens_of(NodeId(1));
    assert_eq!(after.len(), 123);
    assert!(before.iter().all(|token| after.contains(token)));
    ring.reweight(NodeId(1), Weight::from_thousandths(1).unwrap())
        .unwrap();
    assert_eq!(
        ring.tokens_of(NodeId(1)).len(),
        1,
        "any positive weight gives at least one virtual node"
    );
    ring.reweight(NodeId(1), Weight::ZERO).unwrap();
    assert_eq!(ring.tokens_of(NodeId(1)), []);
    assert_eq!((ring.len(), ring.storage_nodes()), (2, 1));
}
