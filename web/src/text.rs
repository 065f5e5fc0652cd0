//! User-facing text and formatting helpers that belong to no single panel.

#[cfg(test)]
mod tests;

pub mod comparison;
pub mod faults;
pub mod frame;
pub mod keys;
pub mod nodes;
pub mod ring;
pub mod settings;
pub mod topology;
pub mod verdict;

/// Formats the error for input that is not an integer in `low..=high`.
#[must_use]
pub fn whole_number(low: u64, high: u64) -> String {
    use crate::view::numbers::count;
    format!(
        "A whole number from {} to {} is expected.",
        count(low),
        count(high)
    )
}

/// The maximum number of characters of a key to quote in a sentence.
const KEY_CHARACTERS: usize = 40;

/// Truncates a key for use in a sentence.
#[must_use]
pub fn key(key: &str) -> String {
    match key.char_indices().nth(KEY_CHARACTERS) {
        Some((end, _)) => format!("{}…", &key[..end]),
        None => key.to_owned(),
    }
}

/// Formats a count with the matching noun: `1 node`, `2 nodes`.
fn plural(number: u64, one: &str, many: &str) -> String {
    let grouped = crate::view::numbers::count(number);
    format!("{grouped} {}", if number == 1 { one } else { many })
}
