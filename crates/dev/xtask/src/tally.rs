//! Counts of passed and failed tests, parsed from test runner output.

use std::fmt;
use std::ops::AddAssign;

/// Counts of passed and failed tests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    pub(crate) passed: u64,
    pub(crate) failed: u64,
}

impl Tally {
    /// Returns the tally of a single pass-or-fail check.
    pub(crate) fn one(passed: bool) -> Tally {
        Tally {
            passed: u64::from(passed),
            failed: u64::from(!passed),
        }
    }

    /// Parses libtest's summary line, which the wasm runner and our JavaScript reporters also
    /// print. Any other line gives an empty tally.
    pub(crate) fn parse(line: &str) -> Tally {
        let Some((_, counts)) = line.split_once("test result: ") else {
            return Tally::default();
        };
        Tally {
            passed: number_before(counts, " passed"),
            failed: number_before(counts, " failed"),
        }
    }
}

impl AddAssign for Tally {
    fn add_assign(&mut self, other: Tally) {
        self.passed += other.passed;
        self.failed += other.failed;
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} passed, {} failed", self.passed, self.failed)
    }
}

fn number_before(text: &str, word: &str) -> u64 {
    text.split_once(word)
        .and_then(|(before, _)| before.rsplit(' ').next())
        .and_then(|digits| digits.parse().ok())
        .unwrap_or(0)
}

#[cfg(test)]
mod tests;
