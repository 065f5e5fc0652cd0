//! Tests of number formatting and parsing.

#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;

#[test]
fn counts_are_grouped() {
    for (number, text) in [
        (0, "0"),
        (999, "999"),
        (1_000, "1,000"),
        (50_000, "50,000"),
        (1_234_567, "1,234,567"),
        (u64::MAX, "18,446,744,073,709,551,615"),
    ] {
        assert_eq!(count(number), text);
    }
}

#[test]
fn abbreviates_large_counts() {
    for (number, text) in [
        (0, "0"),
        (9_999, "9,999"),
        (10_000, "10k"),
        (12_345, "12.3k"),
        (999_499, "999k"),
        (999_500, "1M"),
        (4_560_000_000, "4.56G"),
        (u64::MAX, "18.4E"),
    ] {
        assert_eq!(short_count(number), text);
    }
}

#[test]
fn share_of_nothing_is_zero() {
    assert_eq!(percent_of(1, 0), "0.0%");
    assert_eq!(percent_of(1, 8), "12.5%");
}

#[test]
fn differences_carry_a_sign() {
    assert_eq!(signed(1_000, 2_500), "+1,500");
    assert_eq!(signed(2_500, 1_000), "\u{2212}1,500");
    assert_eq!(signed(7, 7), "0");
}

#[test]
fn formats_durations_with_unit() {
    for (micros, text) in [
        (412, "412\u{202f}µs"),
        (3_200, "3.2\u{202f}ms"),
        (1_240_000, "1.24\u{202f}s"),
        (123_000_000, "2\u{202f}min 3\u{202f}s"),
    ] {
        assert_eq!(duration(Duration::from_micros(micros)), text);
    }
    assert_eq!(clock(Duration::from_micros(1_234_567)), "1.234\u{202f}s");
}

#[test]
fn token_round_trips() {
    let parse = |input: &str| parse_token(input).map(Result::ok);
    assert_eq!(parse(&token(Token(0xab))), Some(Some(Token(0xab))));
    assert_eq!(parse("0xff"), Some(Some(Token(255))));
    assert_eq!(parse("react"), None);
    for invalid in ["0x", "0xzz", "0x+1", "0xfffffffffffffffff"] {
        assert_eq!(parse(invalid), Some(None), "{invalid}");
    }
}

#[test]
fn tokens_have_sixteen_digits() {
    assert_eq!(token(Token(0xab)), "0x00000000000000ab");
}

#[test]
fn accepts_commas_only_between_thousands() {
    let read = |input| parse_integer(input, 1, 5_000_000_u32).ok();
    assert_eq!(read("1000000"), Some(1_000_000));
    assert_eq!(read("1,000,000"), Some(1_000_000));
    for input in ["2,5", "1,00", "1000,000", ",100", "1,", "1,,000", ""] {
        assert_eq!(read(input), None, "{input}");
    }
}
