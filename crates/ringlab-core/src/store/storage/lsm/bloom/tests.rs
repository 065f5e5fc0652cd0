//! Tests of the Bloom filter's error rates and encoding.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

fn filled(tokens: impl Iterator<Item = Token> + Clone, one_in: u32) -> Bloom {
    let mut filter = Bloom::new(tokens.clone().count() as u64, one_in);
    tokens.for_each(|token| filter.insert(token));
    filter
}

/// Generates ascending tokens from a narrow range, as in a table. With `odd` set to 1, generates
/// tokens that are never inserted.
fn tokens(count: u64, odd: u64) -> impl Iterator<Item = Token> + Clone {
    let first = virtual_token_of(Token(9), 0).0 >> 1;
    (0..count).map(move |number| Token(first + number * 100_000_000_002 + odd))
}

fn has_false_negative(filter: &Bloom, mut tokens: impl Iterator<Item = Token>) -> bool {
    tokens.any(|token| !filter.may_contain(token))
}

/// Counts the false positives among a million absent tokens.
fn false_positives(filter: &Bloom) -> usize {
    let absent = tokens(1_000_000, 1);
    absent.filter(|&token| filter.may_contain(token)).count()
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn meets_false_positive_rate() {
    for (one_in, expected) in [(10, 100_000), (100, 10_000), (1_000, 1_000)] {
        let filter = filled(tokens(1_000_000, 0), one_in);
        assert!(
            !has_false_negative(&filter, tokens(1_000_000, 0)),
            "1 in {one_in}"
        );
        let observed = false_positives(&filter);
        println!("1 in {one_in}: {observed} of a million");
        assert!(
            observed <= expected * 12 / 10,
            "1 in {one_in}: {observed}, not {expected}"
        );
    }
}

#[test]
fn small_filters_have_no_false_negatives() {
    for count in 0..300 {
        for one_in in [2, 3, 100, 1_000_000] {
            let filter = filled(tokens(count, 0), one_in);
            assert!(
                !has_false_negative(&filter, tokens(count, 0)),
                "{count}, 1 in {one_in}"
            );
        }
    }
}

#[test]
#[cfg_attr(not(target_family = "wasm"), ignore = "slow")]
fn detects_corrupt_or_undersized_filter() {
    let mut filter = filled(tokens(1_000_000, 0), 100);
    let word = filter.words.len() / 2;
    filter.words[word] = 0;
    assert!(has_false_negative(&filter, tokens(1_000_000, 0)));
    let mut small = Bloom::new(900_000, 100);
    tokens(1_000_000, 0).for_each(|token| small.insert(token));
    assert!(false_positives(&small) > 12_000);
}

#[test]
fn round_trips_and_rejects_malformed_input() {
    let filter = filled(tokens(1_000, 0), 100);
    let mut bytes = Vec::new();
    filter.encode(&mut bytes);
    assert_eq!(Bloom::decode(&bytes), Ok(filter));
    for end in 0..bytes.len() {
        assert_eq!(Bloom::decode(&bytes[..end]), Err(Malformed));
    }
    bytes[0] = 0;
    assert_eq!(Bloom::decode(&bytes), Err(Malformed), "no probes");
}

#[test]
fn log2_is_accurate() {
    for number in [1_u32, 2, 3, 7, 10, 100, 1_000, 1_000_000] {
        let exact = f64::from(number).log2() * 1_000.0;
        let computed = log2_thousandths(number) as f64;
        assert!(
            (exact - computed).abs() <= 1.5,
            "{number}: {computed}, not {exact}"
        );
    }
}
