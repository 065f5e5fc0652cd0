//! Property tests that compare range sets with per-token membership.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::property::holds;

/// Range boundaries, concentrated around the point where the ring wraps.
const BOUNDARIES: [u64; 9] = [0, 1, 2, 3, 9, 10, u64::MAX - 2, u64::MAX - 1, u64::MAX];

fn ranges() -> impl Strategy<Value = Vec<TokenRange>> {
    let boundary = || proptest::sample::select(BOUNDARIES.to_vec()).prop_map(Token);
    vec(
        (boundary(), boundary()).prop_map(|(after, to)| TokenRange { after, to }),
        0..5,
    )
}

/// Returns the tokens to test: each boundary and its successor.
fn tokens() -> impl Iterator<Item = Token> {
    BOUNDARIES
        .into_iter()
        .flat_map(|boundary| [Token(boundary), Token(boundary.wrapping_add(1))])
}

#[test]
fn set_operations_match_membership() {
    let test = "storage::ranges::tests::set_operations_match_membership";
    holds(test, 2_000, (ranges(), ranges()), |(a, b)| {
        let within = |ranges: &[TokenRange], token| ranges.iter().any(|r| r.contains(token));
        let (one, other) = (
            RangeSet::from_iter(a.clone()),
            RangeSet::from_iter(b.clone()),
        );
        for token in tokens() {
            let (in_a, in_b) = (within(&a, token), within(&b, token));
            prop_assert_eq!(one.contains(token), in_a);
            prop_assert_eq!(one.union(&other).contains(token), in_a || in_b);
            prop_assert_eq!(one.intersection(&other).contains(token), in_a && in_b);
            prop_assert_eq!(one.difference(&other).contains(token), in_a && !in_b);
            prop_assert_eq!(one.complement().contains(token), !in_a);
            for &range in &b {
                let expected = in_a && range.contains(token);
                prop_assert_eq!(one.within(range).contains(token), expected);
            }
        }
        Ok(())
    });
}

#[test]
fn representation_is_canonical() {
    let test = "storage::ranges::tests::representation_is_canonical";
    holds(test, 2_000, (ranges(), ranges()), |(a, b)| {
        let (one, other) = (RangeSet::from_iter(a), RangeSet::from_iter(b));
        let union = one.union(&other);
        prop_assert_eq!(&union, &other.union(&one));
        prop_assert_eq!(&union, &RangeSet::from_iter(union.ranges()));
        prop_assert_eq!(&union.difference(&other).union(&other), &union);
        let width: u128 = union.ranges().map(TokenRange::width).sum();
        prop_assert_eq!(union.width(), width);
        Ok(())
    });
}

#[test]
fn whole_ring_is_one_range() {
    let whole = RangeSet::from(TokenRange::whole(Token(77)));
    assert_eq!(whole.width(), TokenRange::RING_WIDTH);
    assert_eq!(whole.ranges().count(), 1);
    assert_eq!(whole, RangeSet::default().complement());
}
