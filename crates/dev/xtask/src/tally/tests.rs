//! Tests for parsing and printing test summaries.

use super::*;

#[test]
fn parses_summary_lines() {
    for (line, passed, failed) in [
        (
            "test result: ok. 12 passed; 0 failed; 0 ignored; 0 measured; 3 filtered out",
            12,
            0,
        ),
        (
            "test result: FAILED. 3 passed; 4 failed; 1 ignored; 0 filtered out",
            3,
            4,
        ),
        ("    test result: ok. 7 passed; 0 failed; 0 ignored", 7, 0),
    ] {
        assert_eq!(Tally::parse(line), Tally { passed, failed }, "{line}");
    }
}

#[test]
fn ignores_other_lines() {
    for line in [
        "running 3 tests",
        "3 passed, 1 failed",
        "test ring::tests::passed ... ok",
        "",
    ] {
        assert_eq!(Tally::parse(line), Tally::default(), "{line}");
    }
}

#[test]
fn displays_totals() {
    let mut tally = Tally::one(true);
    tally += Tally::one(false);
    tally += Tally {
        passed: 40,
        failed: 0,
    };
    assert_eq!(tally.to_string(), "41 passed, 1 failed");
}
