//! Tells a header from a first row of data.

use ringlab_plan::internal::looks_typed;

use crate::number::{is_number, is_placeholder};
use crate::{Options, Role};

/// Returns whether the first of `rows` is a header, or `None` if it could as well be data.
pub(crate) fn is_header(rows: &[Vec<impl AsRef<str>>], options: &Options) -> Option<bool> {
    let cells = |column: usize| {
        let cells = rows.iter().map(move |row| row.get(column));
        cells.map(|cell| cell.map_or("", |cell| cell.as_ref().trim().trim_matches('"')))
    };
    let below = |column: usize| {
        let cells = cells(column).skip(1);
        cells.filter(|cell| !cell.is_empty() && !is_placeholder(cell.as_bytes()))
    };
    let width = rows.iter().map(Vec::len).max().unwrap_or(0);
    let names = (0..width).filter_map(|column| Some((column, cells(column).next()?)));
    let names: Vec<_> = names.filter(|(_, name)| !name.is_empty()).collect();
    let is_over_values = |&(column, _): &(usize, &str)| {
        2 * below(column).filter(|cell| is_value(cell)).count() > below(column).count()
    };
    let is_filled = |&column: &usize| cells(column).any(|cell| !cell.is_empty());
    match names[..] {
        _ if names.iter().any(|(_, name)| is_number(name)) => Some(false),
        _ if names.iter().any(|(_, name)| is_expected(name, options)) => Some(true),
        _ if !names.iter().all(|(_, name)| is_label(name)) => Some(false),
        [(column, name)] if (0..width).filter(is_filled).count() == 1 => {
            is_heading(name, &Vec::from_iter(below(column)))
        }
        [_, _, ..] if names.iter().any(is_over_values) => Some(true),
        _ => None,
    }
}

/// In a list, only `name`, `id` or a line that is unlike all the `others` is asked about.
fn is_heading(first: &str, others: &[&str]) -> Option<bool> {
    let is_symbol = |it: char| !it.is_alphanumeric() && it != ' ';
    let has = |text: &str| [text.contains(char::is_numeric), text.contains(is_symbol)];
    let shape = |text: &str| (text.starts_with(char::is_uppercase), has(text));
    if others.len() < 2 || first.contains(char::is_numeric) {
        Some(false)
    } else if others.iter().all(|other| is_value(other)) {
        Some(true)
    } else {
        let is_usual = first.eq_ignore_ascii_case("name") || first.eq_ignore_ascii_case("id");
        (!is_usual && others.iter().any(|other| shape(other) == shape(first))).then_some(false)
    }
}

/// Returns whether `name` is `key`, or the name that an option gives to a column.
pub(crate) fn is_expected(name: &str, options: &Options) -> bool {
    let mut chosen = Role::ALL.iter().filter_map(|&role| options.column(role));
    Role::Key.is_named(name)
        || chosen.any(|list| list.split(',').any(|it| it.eq_ignore_ascii_case(name)))
}

pub(crate) fn is_words(text: &str) -> bool {
    text.chars()
        .all(|char| char.is_alphabetic() || matches!(char, '_' | ' '))
}

/// Returns whether `text` is a number, a UUID, a date or the like, which no header has.
fn is_value(text: &str) -> bool {
    let is_integer = text.bytes().all(|byte| byte.is_ascii_digit());
    is_integer || is_number(text) || looks_typed(text.as_bytes())
}

/// Returns `false` for a value, and for a key such as `user:1` or `/cart`.
fn is_label(text: &str) -> bool {
    let is_key = text.starts_with('/') || text.contains(':') && !text.contains(' ');
    !is_key && !is_value(text) && !is_placeholder(text.as_bytes())
}
