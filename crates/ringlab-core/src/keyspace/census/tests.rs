//! Checks per-node loads against a key-by-key count.

use proptest::prelude::*;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::super::tests::{keyspace_of, rows};
use super::*;
use crate::property::{holds, is_broken};
use crate::ring::movement::Movement;
use crate::ring::tests::{ANY, NodeParams, named, node_params, specs};
use crate::ring::{Replication, Weight};

fn one_replica() -> Replication {
    Replication { n: 1, spread: ANY }
}

fn by_key(ring: &Ring, keyspace: &Keyspace) -> Census {
    let mut census = Census::default();
    for row in 0..keyspace.len() {
        if let Some(primary) = ring.primary(keyspace.token(row)) {
            census.add(primary, keyspace.load_of(row));
        }
    }
    census
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn matches_per_key_count() {
    let test = "matches_per_key_count";
    let inputs = (node_params(12), 1_u32..40, rows(300));
    holds(test, 200, inputs, |(nodes, virtual_nodes, rows)| {
        let ring = Ring::with_nodes(virtual_nodes, specs(1, &nodes)).unwrap();
        let keyspace = keyspace_of(&rows);
        prop_assert_eq!(Census::count(&ring, &keyspace), by_key(&ring, &keyspace));
        Ok(())
    });
}

/// A node index and a weight, which select a join, a leave or a reweight.
type Change = (usize, u32);

/// Checks the incremental counts after each change. `filter_moves` lets a test drop moves.
fn check_incremental(
    node_params: &[NodeParams],
    changes: &[Change],
    keyspace: &Keyspace,
    filter_moves: impl Fn(&[Move]) -> Vec<Move>,
) -> Result<(), TestCaseError> {
    let mut nodes = specs(2, node_params);
    let mut ring = Ring::with_nodes(16, named(["first"])).unwrap();
    let mut census = Census::count(&ring, keyspace);
    let mut next_id = 1_000;
    for &(pick, weight) in changes.iter().filter(|_| !node_params.is_empty()) {
        let before = ring.clone();
        let node = &mut nodes[pick % node_params.len()];
        if ring.node(node.id).is_none() {
            node.id = NodeId(next_id);
            next_id += 1;
            ring.add(node.clone()).unwrap();
        } else if weight % 2 == 0 {
            ring.remove(node.id).unwrap();
        } else {
            ring.reweight(node.id, Weight::from_thousandths(weight).unwrap())
                .unwrap();
        }
        let movement =
            Movement::between((&before, one_replica()), (&ring, one_replica()), |_| true);
        census.apply_moves(&filter_moves(movement.primaries()), keyspace);
        prop_assert_eq!(&census, &Census::count(&ring, keyspace));
    }
    Ok(())
}

fn changes() -> impl Strategy<Value = (Vec<NodeParams>, Vec<Change>, Vec<super::super::tests::Row>)>
{
    let change = (0_usize..20, 0_u32..3_000);
    (
        node_params(6),
        prop::collection::vec(change, 1..20),
        rows(200),
    )
}

#[test]
fn incremental_update_matches_recount() {
    holds(
        "incremental_update_matches_recount",
        100,
        changes(),
        |(nodes, changes, rows)| {
            check_incremental(&nodes, &changes, &keyspace_of(&rows), <[Move]>::to_vec)
        },
    );
}

#[test]
fn detects_dropped_move() {
    let all_but_last = |moves: &[Move]| moves[..moves.len().saturating_sub(1)].to_vec();
    assert!(is_broken(100, changes(), |(nodes, changes, rows)| {
        check_incremental(&nodes, &changes, &keyspace_of(&rows), all_but_last)
    }));
}

#[test]
fn remainder_matches_division() {
    let by = prop_oneof![1_u64..2_000, 1_u64..1 << 22, 1_u64..=u64::from(u32::MAX)];
    // Include values next to a multiple, where the quotient is most likely to be off by one.
    let numbers = (any::<u64>(), by, any::<u64>(), 0_u64..3);
    holds(
        "remainder_matches_division",
        5_000,
        numbers,
        |(number, by, times, off)| {
            let multiple = times % (u64::MAX / by) * by;
            let remainder = Remainder::by(by);
            for number in [number, multiple, multiple + off, multiple.wrapping_sub(off)] {
                prop_assert_eq!(remainder.of(number), number % by);
            }
            Ok(())
        },
    );
}

#[test]
fn modulo_movement_matches_per_key_count() {
    let rows: Vec<_> = (0..1_000_u32)
        .map(|n| (n.to_le_bytes().to_vec(), 3, Some(5)))
        .collect();
    let keyspace = keyspace_of(&rows);
    let first = moved_by_modulo(&keyspace, 0..400, 8, 9);
    let moved = first + moved_by_modulo(&keyspace, 400..1_000, 8, 9);
    let tokens: Vec<u64> = (0..keyspace.len())
        .map(|row| keyspace.token(row).0)
        .collect();
    let keys = tokens
        .iter()
        .filter(|&token| token % 8 != token % 9)
        .count() as u64;
    assert_eq!(
        (moved.keys, moved.requests, moved.bytes),
        (keys, 3 * keys, 5 * keys)
    );
    assert!((850..930).contains(&keys), "8 of 9 keys move: {keys}");
    assert_eq!(moved_by_modulo(&keyspace, 0..1_000, 8, 8), Load::default());
    assert_eq!(moved_by_modulo(&keyspace, 0..1_000, 0, 8), Load::default());
}

#[test]
fn imbalance_matches_definition() {
    let share = |amount| (amount, Weight::ONE);
    let four = Imbalance::of([2, 4, 4, 6].map(share));
    assert_eq!((four.max_over_mean, four.p99_over_mean), (1.5, 1.5));
    assert!((four.coefficient_of_variation - 0.5_f64.sqrt() / 2.0).abs() < 1e-15);
    // Of 200 nodes, two may have more than the 99th percentile.
    let hundreds = Imbalance::of((0..200).map(|node| share(if node < 2 { 300 } else { 100 })));
    assert_eq!(hundreds.p99_over_mean, 100.0 / 102.0);
    assert_eq!(hundreds.max_over_mean, 300.0 / 102.0);
    assert_eq!(Imbalance::of([(0, Weight::ONE)]), Imbalance::EVEN);
    assert_eq!(Imbalance::of([(9, Weight::ZERO)]), Imbalance::EVEN);
    assert_eq!(
        Imbalance::of([(9, Weight::ZERO), share(1), share(1)]),
        Imbalance::EVEN
    );
}
