//! Rings with injected bugs, which the invariant checks must detect.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::invariants::{
    TestPlacement, inputs, is_a_function_of_the_set, keeps_the_order, shares_follow_weights,
};
use super::*;
use crate::property::is_broken;
use crate::ring::hash::virtual_token;

/// A simple ring with the bug selected by `BUG`.
struct BuggyRing<const BUG: u8> {
    points: Vec<(Token, String)>,
}

/// Tokens derive from the node's id instead of its name.
const FROM_ID: u8 = 0;
/// Preference lists may repeat a node.
const NOT_DISTINCT: u8 = 1;
/// Collisions are resolved by insertion order. Tokens are truncated to force collisions.
const FIRST_COME: u8 = 2;
/// Tokens depend on the cluster size.
const FROM_COUNT: u8 = 3;
/// Weights are ignored.
const WEIGHTLESS: u8 = 4;
/// Nodes get only 1% of their virtual nodes.
const FEW_POINTS: u8 = 5;

impl<const BUG: u8> TestPlacement for BuggyRing<BUG> {
    fn with(virtual_nodes: u32, nodes: &[NodeSpec]) -> Self {
        let points = nodes.iter().flat_map(|node| {
            let points = match BUG {
                WEIGHTLESS => virtual_nodes,
                FEW_POINTS => virtual_nodes.div_ceil(100),
                _ => points_of(node.weight, virtual_nodes).unwrap(),
            };
            (0..points).map(move |index| {
                let name = match BUG {
                    FROM_ID => node.id.0.to_string(),
                    FROM_COUNT => format!("{}{}", node.name, nodes.len()),
                    _ => node.name.to_string(),
                };
                let Token(token) = virtual_token(name.as_bytes(), index);
                let mask = if BUG == FIRST_COME { !0 << 56 } else { !0 };
                (Token(token & mask), node.name.to_string())
            })
        });
        let mut points: Vec<_> = points.collect();
        points.sort_by_key(|point| point.0);
        Self { points }
    }

    fn list(&self, token: Token, n: u32) -> Vec<String> {
        let mut list: Vec<String> = Vec::new();
        let start = self.points.partition_point(|point| point.0 < token);
        let (wrapped, ahead) = self.points.split_at(start);
        for (_, name) in ahead.iter().chain(wrapped) {
            let repeated = BUG != NOT_DISTINCT && list.contains(name);
            if list.len() < n as usize && !repeated {
                list.push(name.clone());
            }
        }
        list
    }
}

#[test]
fn detects_id_based_tokens() {
    assert!(is_broken(
        100,
        inputs(),
        is_a_function_of_the_set::<BuggyRing<FROM_ID>>
    ));
}

#[test]
fn detects_repeated_nodes() {
    assert!(is_broken(
        100,
        inputs(),
        is_a_function_of_the_set::<BuggyRing<NOT_DISTINCT>>
    ));
}

#[test]
fn detects_order_dependent_collisions() {
    assert!(is_broken(
        100,
        inputs(),
        is_a_function_of_the_set::<BuggyRing<FIRST_COME>>
    ));
}

#[test]
fn detects_size_dependent_tokens() {
    assert!(is_broken(
        100,
        inputs(),
        keeps_the_order::<BuggyRing<FROM_COUNT>>
    ));
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "nightly: slow")]
fn detects_ignored_weights() {
    assert!(!shares_follow_weights::<BuggyRing<WEIGHTLESS>>([
        250, 500, 1_000, 1_000, 2_000, 4_000
    ]));
}

#[test]
fn detects_uneven_shares() {
    assert!(!shares_follow_weights::<BuggyRing<FEW_POINTS>>([1_000; 6]));
}
