//! Tests of the comparison's view model.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

fn comparison(nodes: &[(&str, u64, u64, u64)]) -> Comparison {
    let node = |&(name, weight, in_system, on_ring): &(&str, u64, u64, u64)| NodeCounts {
        name: name.parse().unwrap(),
        weight,
        in_system,
        on_ring,
    };
    Comparison {
        nodes: nodes.iter().map(node).collect(),
        keys: nodes.iter().map(|node| node.2).sum(),
        ..Comparison::default()
    }
}

#[test]
fn fair_share_follows_weight() {
    let compared = comparison(&[
        ("amber", 1, 20, 10),
        ("birch", 2, 10, 20),
        ("cedar", 0, 0, 0),
    ]);
    let rows = rows(&compared);
    let actual: Vec<_> = rows
        .iter()
        .map(|row| {
            (
                row.index,
                row.name,
                row.in_system.fair_ratio,
                row.on_ring.fair_ratio,
            )
        })
        .collect();
    assert_eq!(
        actual,
        [
            (0, "amber", Some(2.0), Some(1.0)),
            (1, "birch", Some(0.5), Some(1.0)),
            (2, "cedar", None, None),
        ]
    );
    assert_eq!((rows[0].in_system.keys, rows[0].in_system.total), (20, 30));
}

#[test]
fn fullest_is_weighted_and_prefers_first() {
    let compared = comparison(&[
        ("amber", 4, 20, 10),
        ("birch", 1, 10, 20),
        ("cedar", 1, 10, 0),
    ]);
    assert_eq!(fullest(&compared, |node| node.in_system), Some((1, 1.5)));
    assert_eq!(fullest(&compared, |node| node.on_ring), Some((1, 4.0)));
    assert_eq!(fullest(&comparison(&[]), |node| node.on_ring), None);
    assert_eq!(
        fullest(&comparison(&[("a", 0, 0, 0)]), |node| node.on_ring),
        None
    );
}

#[test]
fn unassigned_keys_count_only_towards_total() {
    let mut compared = comparison(&[("amber", 1, 10, 30)]);
    compared.unassigned = 20;
    let row = &rows(&compared)[0];
    assert_eq!(
        (row.in_system.fair_ratio, row.on_ring.fair_ratio),
        (Some(1.0), Some(1.0))
    );
    assert_eq!(
        (row.in_system.total, row.on_ring.total),
        (30, 30),
        "totals include unassigned keys"
    );
}
