//! Tests for the internal invariants of the point index.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::prelude::*;

use super::*;
use crate::property::holds;
use crate::ring::nodes::NO_SLOT;
use crate::ring::tests::named;
use crate::ring::{NodeId, Ring, Weight};

fn ring_of(nodes: usize) -> Ring {
    let name = |node| format!("10.0.{}.{}:6379", node / 250, node % 250);
    let names: Vec<String> = (0..nodes).map(name).collect();
    Ring::with_nodes(160, named(names.iter().map(String::as_str))).unwrap()
}

/// Checks each line's owners and lookahead against a clockwise walk.
fn check_lookahead(points: &Points) -> Result<(), TestCaseError> {
    let mut len = 0;
    for (number, line) in points.lines.iter().enumerate() {
        len += points.line_len(number);
        let from = Position {
            line: number,
            at: 0,
        };
        let following = points.clockwise(from).map(|point| point.slot);
        let following: Vec<Slot> = following.take(line.owners().len()).collect();
        // The lookahead repeats if the ring has fewer points than a line has owners.
        let expected = following.iter().copied().cycle().take(line.owners().len());
        let expected: Vec<Slot> = expected.collect();
        let filled = line.owners().iter().position(|&owner| owner == NO_SLOT);
        let filled = filled.unwrap_or(line.owners().len());
        prop_assert_eq!(
            &line.owners()[..filled],
            &expected[..filled],
            "line {}",
            number
        );
        // An unknown owner may only follow a full line.
        prop_assert!(points.len == 0 || filled >= LINE_POINTS_MAX);
    }
    prop_assert_eq!(len, points.len);
    Ok(())
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn lookahead_survives_changes() {
    let inputs = prop::collection::vec((0_u32..12, 0_u32..9_000), 1..40);
    holds("lookahead_survives_changes", 60, inputs, |changes| {
        let mut ring = ring_of(3);
        for (id, (node, weight)) in (100..).zip(changes) {
            let existing = ring.nodes().nth(node as usize).map(|node| node.id);
            match existing {
                Some(id) if weight < 1_500 => drop(ring.remove(id).unwrap()),
                Some(id) => ring
                    .reweight(id, Weight::from_thousandths(weight).unwrap())
                    .unwrap(),
                None => {
                    let mut joining = named([format!("node-{id}").as_str()]).remove(0);
                    joining.id = NodeId(id);
                    ring.add(joining).unwrap();
                }
            }
            check_lookahead(&ring.points)?;
        }
        Ok(())
    });
}

#[test]
fn detects_stale_lookahead() {
    let ring = ring_of(20);
    check_lookahead(&ring.points).unwrap();
    let mut wrong = ring.points.clone();
    let line = wrong.lines.iter().position(|line| line.len() < 10).unwrap();
    let other_line = *wrong.lines[(line + 5) % wrong.lines.len()].owners();
    wrong.lines[line].set_lookahead(&other_line);
    assert!(check_lookahead(&wrong).is_err());
}

#[test]
fn most_lookups_need_one_line() {
    for nodes in [10, 100, 1_000] {
        let ring = ring_of(nodes);
        let token = |step: u64| Token(step.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let misses = (0..100_000).map(token).filter(|&token| {
            let owners = ring.points.owners(token);
            owners.len() < 3 || owners[..3].contains(&NO_SLOT)
        });
        let misses = misses.count();
        assert!(misses < 4_000, "{nodes} nodes: {misses} of 100,000");
        assert!(
            ring.points.spilled.iter().any(|map| !map.is_empty()) || nodes < 1_000,
            "large rings must exercise spilling"
        );
    }
}

#[test]
fn uses_at_most_13_bytes_per_point() {
    let points = ring_of(1_000).points;
    let line = size_of::<Line>() + size_of::<Lanes>();
    let spilled = points.spilled.iter().flat_map(SortedMap::values);
    let spilled: usize = spilled.map(Vec::len).sum();
    let bytes = points.lines.len() * line + spilled * 64;
    assert!(
        bytes <= 13 * points.len,
        "{bytes} bytes for {} points",
        points.len
    );
}

#[test]
fn shrinks_when_nodes_leave() {
    let mut ring = ring_of(400);
    let lines = ring.points.lines.len();
    for id in 1..=399 {
        ring.remove(NodeId(id)).unwrap();
        assert!(ring.points.len() >= LINE_MEAN_MIN * ring.points.lines.len());
    }
    assert!(ring.points.lines.len() * 100 < lines);
    ring.remove(NodeId(400)).unwrap();
    assert_eq!(ring.points.lines.len(), 1);
}
