//! Detects the format of a file of Kafka keys. Those are opaque, so a line is a key unless the file
//! plainly has columns.

use serde::de::IgnoredAny;
use serde_json::{Map, Value};

use super::{
    DELIMITED, ambiguous, fields, is_header, json_syntax, mostly, tool_syntax, whole_lines,
};
use crate::columns::{STANDARD_NAMES, is_lone_header};
use crate::number::is_number;
use crate::split::kafka::Layout;
use crate::{Options, ReadError, Role, Syntax};

/// Returns `None` to leave a table or a JSON document to the general rules.
pub(super) fn syntax(
    head: &[u8],
    lines: &[&str],
    options: &Options,
) -> Result<Option<Syntax>, ReadError> {
    let first = lines[0];
    let has_tabs = first.contains('\t') || mostly(lines, |line| line.contains('\t'));
    let is_json = json_syntax(head, lines).is_some();
    if options.header == Some(true) || !is_json && has_header(lines, has_tabs) {
        return Ok(None);
    } else if has_tabs {
        // The console consumer prints no counts, so two columns of them make a table.
        return Ok((!has_counts(lines, Syntax::Tsv, 2)).then_some(Syntax::KafkaConsole));
    } else if Role::ALL
        .iter()
        .any(|&role| options.column(role).is_some_and(|name| name != "line"))
    {
        return Ok(None);
    } else if is_json {
        let is_value = serde_json::from_str::<IgnoredAny>(first).is_ok();
        let is_document = !is_value || lines.len() == 1 && first.starts_with('[');
        return Ok((!is_document && !is_counted_row(first)).then_some(Syntax::Lines));
    }
    let is_listing = |syntax| syntax != Syntax::RedisCli;
    if tool_syntax(head, lines).is_ok_and(|syntax| syntax.is_some_and(is_listing)) {
        return Ok(None);
    }
    for syntax in DELIMITED.into_iter().chain([Syntax::Spaces]) {
        if has_counts(lines, syntax, 2) {
            return Ok(None);
        } else if has_counts(lines, syntax, 1) {
            return Err(ambiguous(syntax));
        }
    }
    whole_lines(lines, options).map(Some)
}

/// Returns whether all lines have the same name before a JSON object, as in `order:{"id":1}`. Such
/// lines are more likely whole keys than the records of a single key.
pub(super) fn share_one_prefix(lines: &[&str]) -> bool {
    let prefix = lines[0].split('{').next().unwrap_or_default();
    let has_prefix = |line: &&str| line.split('{').next() == Some(prefix);
    prefix.contains(char::is_alphanumeric) && lines.len() > 1 && lines.iter().all(has_prefix)
}

/// Says what is taken as the key, if that could be a value or could include one.
pub(super) fn caveat(
    syntax: Syntax,
    head: &[u8],
    lines: &[&str],
    options: &Options,
) -> Option<String> {
    let any = |test: fn(&str) -> bool| lines.iter().any(|line| test(line));
    let note = match (syntax, Layout::of(head)) {
        (Syntax::KafkaConsole, layout) => match layout.guessed_separator() {
            Some(separator) => {
                return Some(format!(
                    "Each line is taken as a key, the delimiter {:?} and a JSON value, as from kcat \
                     -K, which prints a null key as an empty one. If whole lines are keys, set the \
                     format to lines.",
                    String::from_utf8_lossy(separator)
                ));
            }
            None if layout.has_one_field() => {
                "Each record has one field, which is taken as its key. If that is its value, dump \
                 the topic again with print.key=true."
            }
            None => return None,
        },
        (Syntax::Lines, _) if options.format.is_some() => return None,
        (Syntax::Lines, _) if any(|line| line.starts_with(['{', '[', '"'])) => {
            "Each whole line is a key, including its quotes and braces. If only a field is the key, \
             set the key column; if these are values, dump the topic again with print.key=true."
        }
        (Syntax::Lines, _) if any(|line| line.contains([':', '|', '=', ',', ';', ' '])) => {
            "Each whole line is a key. If there are columns, set the format; if a delimiter and a \
             value follow the key, as from kcat -K, dump the topic again with a tab between them."
        }
        _ => return None,
    };
    Some(note.to_owned())
}

/// A record could pass for a header by the general rules, so this needs numbers below it, or a
/// column that is called just `key`.
fn has_header(lines: &[&str], has_tabs: bool) -> bool {
    let starts = if has_tabs { 1 } else { super::TITLE_LINES_MAX };
    let is_header = |lines: &[&str], syntax| {
        let names = fields(lines[0], syntax);
        is_header(lines, syntax, true)
            || names.len() > 1 && names.iter().any(|name| name.eq_ignore_ascii_case("key"))
    };
    let syntaxes = if has_tabs {
        &[Syntax::Tsv][..]
    } else {
        &DELIMITED
    };
    let is_at = |start| {
        syntaxes
            .iter()
            .any(|&syntax| is_header(&lines[start..], syntax))
    };
    (0..lines.len().min(starts)).any(is_at)
        || !has_tabs && super::is_header(lines, Syntax::Spaces, true)
        || !has_tabs && is_lone_header(lines.iter().map(|line| line.trim_matches('"')))
}

/// Returns whether most lines consist of a key followed by exactly `columns` numeric fields.
fn has_counts(lines: &[&str], syntax: Syntax, columns: usize) -> bool {
    mostly(lines, |line| {
        let fields = fields(line, syntax);
        fields.len() == 1 + columns && fields[1..].iter().all(|field| is_number(field))
    })
}

/// Recognizes a row such as `{"key": "a", "requests": 5}`.
fn is_counted_row(line: &str) -> bool {
    serde_json::from_str::<Map<String, Value>>(line).is_ok_and(|row| {
        let mut counts = STANDARD_NAMES[1..].iter().copied().flatten();
        row.contains_key("key") && counts.any(|&name| row.get(name).is_some_and(Value::is_number))
    })
}
