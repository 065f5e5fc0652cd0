//! Detects a key file's format from its first lines.

use super::json;
use super::table::Columns;
use crate::dataset::loading::Format;

/// Number of non-blank lines to inspect.
const SAMPLE_LINES: usize = 5;

/// Detects the format of a file that starts with `head` and uses the given line terminator.
pub(super) fn detect(head: &[u8], terminator: u8) -> Format {
    let lines: Vec<&[u8]> = head
        .split(|byte| *byte == terminator)
        .map(<[u8]>::trim_ascii)
        .filter(|line| !line.is_empty())
        .take(SAMPLE_LINES)
        .collect();
    let Some(first) = lines.first() else {
        return Format::Lines;
    };
    if is_object(first) {
        return Format::JsonLines;
    }
    let tables = [Format::Tsv, Format::Csv, Format::SemicolonCsv];
    let has_header = |table: &&Format| is_header(first, **table);
    let has_numbers = |table: &&Format| lines.iter().any(|line| has_number(line, **table));
    let table = tables.iter().find(has_header);
    if table.is_none() && lines.iter().all(|line| is_json(line)) {
        return Format::JsonLines;
    }
    match table.or_else(|| tables.iter().find(has_numbers)) {
        Some(table) => *table,
        None if first.starts_with(b"\"") => Format::Csv,
        None => Format::Lines,
    }
}

/// Returns the column delimiter of a table format.
pub(super) const fn delimiter(table: Format) -> u8 {
    match table {
        Format::Tsv => b'\t',
        Format::SemicolonCsv => b';',
        _ => b',',
    }
}

/// Returns whether the text looks like a single JSON array, as opposed to keys that start with `[`.
pub(super) fn is_json_array(text: &[u8]) -> bool {
    let rest = text.trim_ascii_start().strip_prefix(b"[");
    let next = rest.and_then(|rest| rest.iter().find(|byte| **byte != b' '));
    next.is_some_and(|byte| b"{\r\n".contains(byte))
}

fn is_json(line: &[u8]) -> bool {
    is_object(line) || json::is_string(line)
}

/// Returns whether a line starts a JSON object, as opposed to a Redis hash tag like
/// `{user:1}.cart`.
fn is_object(line: &[u8]) -> bool {
    let mut bytes = line.iter().filter(|byte| !byte.is_ascii_whitespace());
    bytes.next() == Some(&b'{') && matches!(bytes.next(), None | Some(b'"' | b'}'))
}

fn is_header(line: &[u8], table: Format) -> bool {
    let fields: Vec<_> = fields(line, table).collect();
    // A single-column header matches every delimiter, so treat it as CSV.
    let may_be_header = table == Format::Csv || fields.len() > 1;
    may_be_header && Columns::from_header(fields.iter().map(Vec::as_slice)).is_some()
}

/// Returns whether any field after the first looks like a number.
fn has_number(line: &[u8], table: Format) -> bool {
    fields(line, table).skip(1).any(|field| {
        let first = field.first();
        first.is_some_and(|byte| byte.is_ascii_digit() || b"+-".contains(byte))
    })
}

fn fields(line: &[u8], table: Format) -> impl Iterator<Item = Vec<u8>> {
    let unquote = |field: &[u8]| {
        let field = field.trim_ascii().iter().copied();
        field.filter(|byte| *byte != b'"').collect()
    };
    line.split(move |byte| *byte == delimiter(table))
        .map(unquote)
}
