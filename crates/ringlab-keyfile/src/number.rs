//! Parses counts and sizes as spreadsheets and databases write them.

use ringlab_core::keyspace::LOAD_MAX;

/// Marks that can only separate thousands. The last is a no-break space that is not UTF-8.
const SEPARATORS: [char; 7] = [' ', '\'', '’', '\u{a0}', '\u{2009}', '\u{202f}', '\u{fffd}'];

/// Returns whether `field` is how a spreadsheet, a database or a language writes a missing value.
pub(super) fn is_placeholder(field: &[u8]) -> bool {
    let mut all =
        r"n/a #n/a n.a. na <na> nan null \n nil none unknown undefined ? - -- – —".split(' ');
    all.any(|word| word.as_bytes().eq_ignore_ascii_case(field))
}

/// Parses a whole number, multiplied by `unit`.
///
/// With no `decimal` mark given, a point or comma separates thousands wherever it can.
pub(super) fn parse(field: &[u8], decimal: Option<char>, unit: u64) -> Option<u64> {
    // Nearly all fields are plain digits, too few to overflow.
    if (1..=18).contains(&field.len()) && field.iter().all(u8::is_ascii_digit) {
        let whole = field
            .iter()
            .fold(0, |sum, digit| 10 * sum + u64::from(digit - b'0'));
        return whole.checked_mul(unit).filter(|&number| number <= LOAD_MAX);
    }
    let text = String::from_utf8_lossy(field.trim_ascii());
    if !text.starts_with(|char: char| char.is_ascii_digit()) {
        return None;
    }
    let may_round = decimal.is_some() || unit > 1;
    let with_mark = |mark| {
        let plain = normalize(&text, mark)?;
        if let Ok(whole) = plain.trim_end_matches(".0").parse::<u64>() {
            return whole.checked_mul(unit);
        }
        let number = plain.parse::<f64>().ok()? * unit as f64;
        (may_round || number.fract() == 0.0).then_some(number.round() as u64)
    };
    let number = match decimal {
        Some(mark) => with_mark(mark),
        // A size such as 1.250 MB is usually a fraction.
        None if unit > 1 => with_mark('.').or_else(|| with_mark(',')),
        None => with_mark('.').max(with_mark(',')),
    };
    number.filter(|&number| number <= LOAD_MAX)
}

/// Parses a size, which may have its own unit instead of its column's.
pub(super) fn parse_size(field: &[u8], decimal: Option<char>, column_unit: u64) -> Option<u64> {
    let (number, suffix) = field.split_at(field.iter().rposition(u8::is_ascii_digit)? + 1);
    match suffix.trim_ascii() {
        [] => parse(number, decimal, column_unit),
        suffix => parse(
            number,
            decimal,
            unit(&String::from_utf8_lossy(suffix).to_lowercase())?,
        ),
    }
}

/// Returns the bytes in a unit, given in lower case.
pub(super) fn unit(name: &str) -> Option<u64> {
    Some(match name {
        "b" | "byte" | "bytes" => 1,
        "kb" => 1_000,
        "mb" => 1_000_000,
        "gb" => 1_000_000_000,
        "kib" => 1 << 10,
        "mib" => 1 << 20,
        "gib" => 1 << 30,
        _ => return None,
    })
}

/// Returns whether `text` is a number or a size, whole or not.
pub(super) fn is_number(text: &str) -> bool {
    ['.', ',']
        .into_iter()
        .any(|mark| parse_size(text.as_bytes(), Some(mark), 1).is_some())
}

/// Removes well-formed thousands separators, and turns `mark` into a point.
fn normalize(text: &str, mark: char) -> Option<String> {
    let (whole, rest) = text.split_at(text.find([mark, 'e', 'E']).unwrap_or(text.len()));
    let groups: Vec<_> = whole
        .split(|char| matches!(char, '.' | ',') || SEPARATORS.contains(&char))
        .collect();
    if let [first, middle @ .., last] = groups.as_slice() {
        // India groups by two before the last three digits.
        let sizes = if whole.contains(',') { 2..=3 } else { 3..=3 };
        let is_regular = first.len() <= 3
            && last.len() == 3
            && middle.iter().all(|group| sizes.contains(&group.len()));
        // The point in 9.000E+03 is never a thousands separator.
        if !is_regular || first.starts_with('0') || rest.contains(['e', 'E']) {
            return None;
        }
    }
    Some(groups.concat() + &rest.replace(mark, "."))
}
