//! Checks that a join moves only the node's fair share (R3), and that quorums still intersect after
//! a change.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::property::holds;

/// Returns the mean number of copies sent per key when one node joins `nodes` others. `named`
/// derives a node's name from its index and the cluster size.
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
    let movement = Movement::between((&before, replication), (&after, replication), all_alive);
    let sent: u128 = movement
        .copies()
        .iter()
        .map(|copy| copy.range.width())
        .sum();
    sent as f64 / TokenRange::RING_WIDTH as f64
}

const TRIALS: usize = 12;

/// Returns whether a joining node receives its fair share of three replicas, averaged over several
/// rings.
fn moves_the_fair_share(
    named: impl Fn(usize, usize, usize) -> String,
    nodes: usize,
    fair: f64,
) -> bool {
    let moved = |trial| copies_per_key(|node, nodes| named(trial, node, nodes), nodes, 128, 3);
    let mean = (0..TRIALS).map(moved).sum::<f64>() / TRIALS as f64;
    (mean - fair).abs() < 0.02
}

/// The tolerances are deviations measured when growing from three nodes to four with three
/// replicas.
#[test]
fn r3_join_moves_fair_share() {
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

/// Injects tokens that depend on the cluster size, so that a join reshuffles the whole ring.
#[test]
fn detects_excess_movement() {
    let named = |trial, node, nodes| format!("trial-{trial}-node-{node}-of-{nodes}");
    assert!(!moves_the_fair_share(named, 10, 0.273));
}

/// After the transfers, any R new replicas must include one that holds a write acknowledged by any
/// W old replicas. This is why each added replica copies from the one it replaces.
#[test]
fn quorums_still_intersect() {
    let (n, w, r) = (3_usize, 2, 2);
    holds(
        "quorums_still_intersect",
        150,
        changes(8, 8, 12),
        |change| {
            let (before, after) = change.rings();
            let replication = Replication {
                n: n as u32,
                spread: ANY,
            };
            let movement =
                Movement::between((&before, replication), (&after, replication), all_alive);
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
                    prop_assert!(
                        holding.count() > n - r,
                        "quorums do not intersect with W={w}, R={r}"
                    );
                }
            }
            Ok(())
        },
    );
}
