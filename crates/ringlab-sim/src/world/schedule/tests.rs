//! Tests of event ordering and removal.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::prelude::*;

use super::*;

#[test]
fn order_matches_stable_sort() {
    let config = ProptestConfig {
        failure_persistence: None,
        rng_seed: proptest::test_runner::RngSeed::Fixed(0),
        ..ProptestConfig::default()
    };
    proptest!(config, |(times in prop::collection::vec(0_u64..20, 0..200))| {
        let mut schedule = Schedule::default();
        for (event, time) in times.iter().enumerate() {
            schedule.push(Instant(*time), event);
        }
        let mut expected: Vec<_> =
            times.iter().enumerate().map(|(event, time)| (Instant(*time), event)).collect();
        expected.sort_by_key(|(at, _)| *at);
        let got: Vec<_> = std::iter::from_fn(|| schedule.pop_until(Instant(u64::MAX))).collect();
        prop_assert_eq!(got, expected);
    });
}

#[test]
fn removal_preserves_order() {
    let mut schedule = Schedule::default();
    for event in 0..20_u64 {
        schedule.push(Instant(event % 3), event);
    }
    schedule.remove_matching(|event| event.is_multiple_of(2));
    schedule.push(Instant(0), 21);
    let got: Vec<u64> = std::iter::from_fn(|| schedule.pop_until(Instant(9)))
        .map(|(_, event)| event)
        .collect();
    assert_eq!(got, [3, 9, 15, 21, 1, 7, 13, 19, 5, 11, 17]);
}

#[test]
fn pop_until_leaves_later_events() {
    let mut schedule = Schedule::default();
    schedule.push(Instant(5), "five");
    assert_eq!(schedule.pop_until(Instant(4)), None);
    let at = Instant(5);
    assert_eq!(schedule.next(), Some(Slot { at, order: 0 }));
    assert_eq!(schedule.pop_until(Instant(5)), Some((Instant(5), "five")));
    assert_eq!(schedule.len(), 0);
}
