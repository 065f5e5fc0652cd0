//! Flattens a reply printed by `redis-cli` into its scalar values, discarding the formatting.

use super::{ImportError, Word, whole_lines};

/// Characters that separate values in JSON.
const JSON_DELIMITERS: &str = "[]{},:";

/// Returns the reply's scalars in order. A null becomes an empty word.
pub(super) fn values(text: &str) -> Vec<Word<'_>> {
    let mut values = Vec::new();
    let start = text.trim_start();
    // CSV reads like JSON without the brackets.
    let is_json = start.starts_with('[')
        || start
            .lines()
            .next()
            .is_some_and(|line| line.contains(",\""));
    let is_terminal = start.starts_with("1)");
    let in_pairs = text.lines().any(|line| line.trim().contains(' '));
    for whole_line in whole_lines(text) {
        if is_json || is_terminal {
            parse_formatted(
                whole_line,
                if is_json { JSON_DELIMITERS } else { "" },
                &mut values,
            );
        } else {
            parse_raw(whole_line, in_pairs, &mut values);
        }
    }
    values
}

/// Rejects JSON whose brackets are not all closed.
pub(super) fn check_complete(text: &str) -> Result<(), ImportError> {
    let is_open = text.matches('[').count() > text.matches(']').count();
    match whole_lines(text).last() {
        Some(last) if is_open => {
            Err(last.error("the text is truncated: a closing bracket is missing"))
        }
        _ => Ok(()),
    }
}

/// Parses a line of raw output: one value or, if `in_pairs` is set, field names followed by a
/// value.
fn parse_raw<'a>(line: Word<'a>, in_pairs: bool, values: &mut Vec<Word<'a>>) {
    let mut rest = line;
    while let Some(end) = rest.text.find(' ').filter(|_| in_pairs) {
        values.push(rest.with_text(&rest.text[..end]));
        rest = rest.slice_from(end + 1);
    }
    values.push(rest.with_text(rest.text.trim_end()));
}

/// Parses a line of terminal or JSON output, ignoring item numbers, type labels and nesting.
fn parse_formatted<'a>(line: Word<'a>, delimiters: &str, values: &mut Vec<Word<'a>>) {
    let is_delimiter =
        |character: char| character.is_whitespace() || delimiters.contains(character);
    let mut rest = line;
    while !rest.text.is_empty() {
        if let Some(inside) = rest.text.strip_prefix('"') {
            let length = closing_quote(inside);
            values.push(rest.slice_from(1).with_text(&inside[..length]));
            rest = rest.slice_from((length + 2).min(rest.text.len()));
            continue;
        }
        let length = rest.text.find(is_delimiter).unwrap_or(rest.text.len());
        let (word, after) = rest.text.split_at(length);
        match word {
            "" => {}
            "null" | "NULL" | "(nil)" => values.push(rest.with_text("")),
            _ if is_decoration(word) => {}
            _ => values.push(rest.with_text(word)),
        }
        // Skip the delimiter too.
        rest = rest.slice_from(length + after.chars().next().map_or(0, char::len_utf8));
    }
}

/// Returns whether `word` is terminal formatting, such as an item number or type label.
fn is_decoration(word: &str) -> bool {
    matches!(word, "=>" | "(integer)" | "(empty" | "list" | "or") || word.ends_with([')', '#'])
}

/// Returns the offset of the closing quote, or the end of the line if there is none.
fn closing_quote(inside: &str) -> usize {
    let mut is_escaped = false;
    let closes = |character: char| {
        let closes = character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
        closes
    };
    inside.find(closes).unwrap_or(inside.len())
}
