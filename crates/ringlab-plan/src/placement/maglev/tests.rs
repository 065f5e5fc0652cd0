//! Tests for Maglev table population and size validation.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn matches_table_1_of_the_paper() {
    let turns = |nodes: &[u16]| {
        let permutations = [(3, 4), (0, 2), (3, 1)];
        let turn = |&node: &u16| {
            let (offset, skip) = permutations[usize::from(node)];
            Turn::new(node, 1.0, offset, skip)
        };
        nodes.iter().map(turn).collect()
    };
    let size = TableSize::new(7).unwrap();
    assert_eq!(
        fill(turns(&[0, 1, 2]), size).unwrap(),
        [1, 0, 1, 0, 2, 2, 0]
    );
    assert_eq!(fill(turns(&[0, 2]), size).unwrap(), [0, 0, 0, 0, 2, 2, 2]);
}

/// `fill` skips nodes that are not due. The reference visits every node in every round.
#[test]
fn batched_fill_matches_naive_fill() {
    let size = TableSize::new(4_099).unwrap();
    for heaviest in [1.0, 7.0, 300.0, 1e6] {
        let turn = |node: u16| {
            let weight = if node == 5 {
                heaviest
            } else {
                f64::from(node % 3 + 1)
            };
            let step = u32::from(node) * 37 + 1;
            Turn::new(node, weight, step, step)
        };
        let mut turns: Vec<Turn> = (0..60).map(turn).collect();
        let max_weight = heaviest.max(3.0);
        let mut owners = vec![u16::MAX; 4_099];
        let mut free = owners.len();
        for round in 1.. {
            for turn in &mut turns {
                if free > 0 && f64::from(round) * turn.weight >= turn.due {
                    turn.due += max_weight;
                    while owners[turn.entry as usize] != u16::MAX {
                        turn.step(4_099);
                    }
                    owners[turn.entry as usize] = turn.node;
                    free -= 1;
                }
            }
            if free == 0 {
                break;
            }
        }
        let filled = fill((0..60).map(turn).collect(), size).unwrap();
        assert_eq!(filled, owners, "{heaviest}");
    }
}

#[test]
fn table_size_must_be_prime() {
    let rejected = |entries| matches!(TableSize::new(entries), Err(PlacementError::Unable { .. }));
    assert!(rejected(0) && rejected(1) && rejected(65_536) && rejected(25));
    assert!(matches!(
        TableSize::new(u32::MAX),
        Err(PlacementError::Full { .. })
    ));
    assert!(TableSize::new(655_373).is_ok());
}
