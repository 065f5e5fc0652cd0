//! Formats numbers, durations and tokens for display, and parses them from user input. Counts,
//! sizes, shares and factors come from the core, so that they match the planner's sentences.

use std::num::ParseIntError;
use std::str::FromStr;
use std::time::Duration;

use ringlab_core::ring::hash::Token;
pub use ringlab_plan::internal::format::{bytes, count, factor, percent};

use super::text::integer_expected;

#[cfg(test)]
mod tests;

/// The narrow no-break space between a number and its unit.
const THIN_SPACE: char = '\u{202f}';

/// Formats a count with at most four digits and an SI prefix: `940`, `12.3k`, `4.56M`, `1.2G`.
#[must_use]
pub fn short_count(number: u64) -> String {
    if number < 10_000 {
        return count(number);
    }
    let (mut scale, mut prefix) = (number as f64, "");
    for next in ["k", "M", "G", "T", "P", "E"] {
        // 999.5 would round to four digits.
        if scale >= 999.5 {
            (scale, prefix) = (scale / 1e3, next);
        }
    }
    format!("{}{prefix}", three_digits(scale))
}

/// Formats `part / whole` as a percentage, which is zero if `whole` is zero.
#[must_use]
pub fn percent_of(part: u64, whole: u64) -> String {
    percent(ratio(part, whole))
}

/// Returns `part / whole`, or zero if `whole` is zero.
#[must_use]
pub fn ratio(part: u64, whole: u64) -> f64 {
    if whole == 0 {
        0.0
    } else {
        part as f64 / whole as f64
    }
}

/// Formats `after - before` with a plus or a typographic minus sign. Zero has no sign.
#[must_use]
pub fn signed(before: u64, after: u64) -> String {
    match after.cmp(&before) {
        std::cmp::Ordering::Greater => format!("+{}", count(after - before)),
        std::cmp::Ordering::Less => format!("\u{2212}{}", count(before - after)),
        std::cmp::Ordering::Equal => "0".to_owned(),
    }
}

/// Formats a duration: `412 µs`, `3.2 ms`, `1.24 s`, `2 min 3 s`.
#[must_use]
pub fn duration(duration: Duration) -> String {
    let micros = duration.as_micros();
    match micros {
        0..1_000 => format!("{micros}{THIN_SPACE}µs"),
        1_000..1_000_000 => format!("{}{THIN_SPACE}ms", three_digits(micros as f64 / 1e3)),
        1_000_000..60_000_000 => format!("{}{THIN_SPACE}s", three_digits(micros as f64 / 1e6)),
        _ => {
            let seconds = duration.as_secs();
            format!(
                "{}{THIN_SPACE}min {}{THIN_SPACE}s",
                count(seconds / 60),
                seconds % 60
            )
        }
    }
}

/// Formats the simulation clock with fixed decimals, so that its width is steady: `12.345 s`.
#[must_use]
pub fn clock(since_start: Duration) -> String {
    let seconds = count(since_start.as_secs());
    format!("{seconds}.{:03}{THIN_SPACE}s", since_start.subsec_millis())
}

/// Formats a token as 16 hexadecimal digits, in the form that [`parse_token`] accepts.
#[must_use]
pub fn token(token: Token) -> String {
    format!("0x{:016x}", token.0)
}

/// Parses `0x` followed by up to 16 hexadecimal digits.
///
/// Returns `None` if the prefix is missing, which means the input is a key, and an error if the
/// digits are invalid.
pub fn parse_token(input: &str) -> Option<Result<Token, ParseIntError>> {
    let digits = input.strip_prefix("0x")?;
    // Reject the leading plus sign that `from_str_radix` would accept.
    let digits = if digits.starts_with('+') { "" } else { digits };
    Some(u64::from_str_radix(digits, 16).map(Token))
}

/// Formats `number` with three significant digits, dropping trailing decimal zeros.
fn three_digits(number: f64) -> String {
    let decimals = match number {
        _ if number < 9.995 => 2,
        _ if number < 99.95 => 1,
        _ => 0,
    };
    let text = format!("{number:.decimals$}");
    if decimals == 0 {
        return text;
    }
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Parses an integer in `low..=high`, allowing commas as thousands separators.
///
/// # Errors
///
/// Returns a user-facing message that states the allowed range.
pub fn parse_integer<T>(input: &str, low: T, high: T) -> Result<T, String>
where
    T: FromStr + PartialOrd + Copy + Into<u64>,
{
    let number = strip_separators(input).and_then(|digits| digits.parse().ok());
    number
        .filter(|number| (low..=high).contains(number))
        .ok_or_else(|| integer_expected(low.into(), high.into()))
}

/// Removes thousands separators. Returns `None` if a comma appears anywhere else, because it may be
/// meant as a decimal separator.
fn strip_separators(input: &str) -> Option<String> {
    let mut groups = input.split(',');
    let first = groups.next()?.len();
    let is_grouped = groups.clone().next().is_none() || (1..=3).contains(&first);
    (is_grouped && groups.all(|group| group.len() == 3)).then(|| input.replace(',', ""))
}
