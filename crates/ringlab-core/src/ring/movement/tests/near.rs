//! Checks that searching near the changed points gives the same result as a full scan.

use std::cell::Cell;

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::property::{holds, is_broken};
use crate::ring::movement::segments::all_segments;

type Inputs = (Change, u32, bool);

fn inputs() -> impl Strategy<Value = Inputs> {
    (changes(24, 60, 150), 1_u32..=5, any::<bool>())
}

/// Compares both methods on one change, and returns whether the local search was used. `tamper`
/// lets a test corrupt the segments.
fn agree(inputs: Inputs, tamper: fn(&mut Vec<TokenRange>)) -> Result<bool, TestCaseError> {
    let (change, n, zones) = inputs;
    let (before, after) = change.rings();
    let spread = if zones { Spread::Zones } else { ANY };
    let replication = Replication { n, spread };
    let all = all_segments(&before, &after);
    let mut selected = segments((&before, replication).into(), (&after, replication).into());
    let local = selected.len() < all.len();
    tamper(&mut selected);
    let over = |segments| {
        let (before, after) = ((&before, replication), (&after, replication));
        Movement::from_segments(segments, before.into(), after.into(), all_alive)
    };
    let expected = over(all);
    prop_assert_eq!(&over(selected), &expected);
    prop_assert_eq!(primary_moves(&before, &after), expected.primaries);
    Ok(local)
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn local_search_matches_full_scan() {
    let local = Cell::new(0);
    holds("local_search_matches_full_scan", 600, inputs(), |inputs| {
        local.set(local.get() + u32::from(agree(inputs, |_| ())?));
        Ok(())
    });
    assert!(
        local.get() > 60,
        "only {} of 600 changes used the local search",
        local.get()
    );
}

#[test]
fn detects_missing_segment() {
    let tamper =
        |segments: &mut Vec<TokenRange>| segments.truncate(segments.len().saturating_sub(1));
    assert!(is_broken(100, inputs(), |inputs| agree(inputs, tamper).map(drop)));
}

/// Adding one node to a large ring must not scan the rest of the ring.
#[test]
fn single_join_visits_few_segments() {
    let names: Vec<String> = (0..400).map(|node| format!("node-{node}")).collect();
    let before = Ring::with_nodes(64, named(names.iter().map(String::as_str))).unwrap();
    let mut after = before.clone();
    let mut joining = named(["joining"]).remove(0);
    joining.id = NodeId(1_000);
    after.add(joining).unwrap();
    let three = Replication { n: 3, spread: ANY };
    assert!(segments((&before, three).into(), (&after, three).into()).len() < 64 * 5);
    let movement = Movement::between((&before, three), (&after, three), all_alive);
    assert_eq!(
        movement,
        Movement::from_segments(
            all_segments(&before, &after),
            (&before, three).into(),
            (&after, three).into(),
            all_alive
        )
    );
    assert_eq!(movement.moved_width(), after.width_of(NodeId(1_000)));
}
