//! How much moves (R3), and that quorums go on intersecting.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::property::holds;

/// Copies received per key when one node joins `nodes` others. `named` makes a node's name from its number and
/// that of all nodes.
fn copies_per_key(
    named: impl Fn(usize, usize) -> String,
    nodes: usize,
    virtual_nodes: u32,
    n: u32,
) -> f64 {
    let ring = |nodes| {
        let names: Vec<String> = (0..nodes).map(|node| named(node, nodes)).collect();
        Ring::with_nodes(
            virtual_nodes,
            super::named(names.iter().map(String::as_str)),
        )
        .unwrap()
    };
    let (before, after) = (ring(nodes), ring(nodes + 1));
    let replication = Replication { n, spread: ANY };
    let movement = Movement::between((&before, replication), (&after, replication), living);
    let sent: u128 = movement
        .copies()
        .iter()
        .map(|copy| copy.range.width())
        .sum();
    sent as f64 / TokenRange::RING_WIDTH as f64
}

const TRIALS: usize = 12;

/// Whether a node that joins as many others gets its fair share of 3 copies, in the mean of some rings.
fn moves_the_fair_share(
    named: impl Fn(usize, usize, usize) -> String,
    nodes: usize,
    fair: f64,
) -> bool {
    let moved = |trial| copies_per_key(|node, nodes| named(trial, node, nodes), nodes, 128, 3);
    let mean = (0..TRIALS).map(moved).sum::<f64>() / TRIALS as f64;
    (mean - fair).abs() < 0.02
}

/// R3, within the deviations that were measured from 3 nodes to 4 with 3 replicas.
#[test]
fn r3_one_node_more_moves_its_fair_share() {
    let named = |trial, node, _| format!("trial-{trial}-node-{node}");
    for (virtual_nodes, deviation) in [(1, 0.207), (16, 0.096), (128, 0.041), (1_000, 0.018)] {
        for trial in 0..TRIALS {
            let moved =
                copies_per_key(|node, nodes| named(trial, node, nodes), 3, virtual_nodes, 3);
            assert!(
                (moved - 0.75).abs() < 4.0 * deviation,
                "{virtual_nodes}: {moved}"
            );
        }
    }
    for (nodes, fair) in [(4, 0.6), (5, 0.5), (10, 0.273), (30, 0.097)] {
        assert!(moves_the_fair_share(named, nodes, fair), "{nodes} nodes");
    }
}

/// Tokens that depend on how many nodes there are: all is laid out anew.
#[test]
fn a_ring_that_moves_too_much_is_noticed() {
    let named = |trial, node, nodes| format!("trial-{trial}-node-{node}-of-{nodes}");
    assert!(!moves_the_fair_share(named, 10, 0.273));
}

/// The reason for pairing who goes with who comes: whatever W of the owners before acknowledged,
/// any R of the owners after hold it, once the copies are made.
#[test]
fn quorums_go_on_intersecting() {
    let (n, w, r) = (3_usize, 2, 2);
    holds(
        "quorums_go_on_intersecting",
        150,
        changes(8, 8, 12),
        |change| {
            let (before, after) = change.rings();
            let replication = Replication {
                n: n as u32,
                spread: ANY,
            };
            let movement = Movement::between((&before, replication), (&after, replication), living);
            for (token, _) in before.points().chain(after.points()) {
                let old = before.preference_list(token, replication);
                let new = after.preference_list(token, replication);
                if old.len() < n || new.len() < n {
                    continue;
                }
                let copies = || {
                    movement
                        .copies()
                        .iter()
                        .filter(|copy| copy.range.contains(token))
                };
                for absent in 0..n {
                    let wrote = |node: NodeId| old.contains(&node) && old[absent] != node;
                    let received = |node| copies().any(|copy| copy.to == node && wrote(copy.from));
                    let holding = new.iter().filter(|&&node| wrote(node) || received(node));
                    prop_assert!(holding.count() > n - r, "{w} wrote, {r} are asked");
                }
            }
            Ok(())
        },
    );
}
