//! Tells a text's format from its first lines. It reads no row.

use super::json;
use super::table::Columns;
use crate::dataset::loading::Format;

/// Lines, other than blank ones, that are looked at.
const LINES_LOOKED_AT: usize = 5;

/// The format of a text that begins so, and whose lines end so.
pub(super) fn detect(head: &[u8], end: u8) -> Format {
    let lines: Vec<&[u8]> = head
        .split(|byte| *byte == end)
        .map(<[u8]>::trim_ascii)
        .filter(|line| !line.is_empty())
        .take(LINES_LOOKED_AT)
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

/// What separates the columns of a table.
pub(super) const fn delimiter(table: Format) -> u8 {
    match table {
        Format::Tsv => b'\t',
        Format::SemicolonCsv => b';',
        _ => b',',
    }
}

/// Whether a text is one JSON array, rather than lines that begin so.
pub(super) fn is_json_array(text: &[u8]) -> bool {
    let rest = text.trim_ascii_start().strip_prefix(b"[");
    let next = rest.and_then(|rest| rest.iter().find(|byte| **byte != b' '));
    next.is_some_and(|byte| b"{\r\n".contains(byte))
}

fn is_json(line: &[u8]) -> bool {
    is_object(line) || json::is_string(line)
}

/// Whether a line begins as an object does, and not as a key with a hash tag: `{user:1}.cart`.
fn is_object(line: &[u8]) -> bool {
    let mut told = line.iter().filter(|byte| !byte.is_ascii_whitespace());
    told.next() == Some(&b'{') && matches!(told.next(), None | Some(b'"' | b'}'))
}

fn is_header(line: &[u8], table: Format) -> bool {
    let fields: Vec<_> = fields(line, table).collect();
    // A lone word would be a header of all kinds of table.
    let may_be_header = table == Format::Csv || fields.len() > 1;
    may_be_header && Columns::named(fields.iter().map(Vec::as_slice)).is_some()
}

/// Whether a number stands beside the line's key.
fn has_number(line: &[u8], table: Format) -> bool {
    fields(line, table).skip(1).any(|field| {
        let first = field.first();
        first.is_some_and(|byte| byte.is_ascii_digit() || b"+-".contains(byte))
    })
}

fn fields(line: &[u8], table: Format) -> impl Iterator<Item = Vec<u8>> {
    let bare = |field: &[u8]| {
        let field = field.trim_ascii().iter().copied();
        field.filter(|byte| *byte != b'"').collect()
    };
    line.split(move |byte| *byte == delimiter(table)).map(bare)
}
