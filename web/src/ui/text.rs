//! User-facing text and formatting helpers that belong to no single panel.

use std::fmt::Display;

use super::numbers::count;

/// Button that closes a dialog or notice.
pub const CLOSE: &str = "Close";
/// The skip link at the top of the page.
pub const SKIP: &str = "Skip to the node table";
/// Tooltip of an edit that is queued behind another change.
pub const PENDING: &str = "waits for the change under way";

/// Formats the error for input that is not an integer in `low..=high`.
#[must_use]
pub fn integer_expected(low: u64, high: u64) -> String {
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
pub(crate) fn plural(number: u64, one: &str, many: &str) -> String {
    let grouped = count(number);
    format!("{grouped} {}", if number == 1 { one } else { many })
}

/// Formats an error as a sentence: `the name is empty` becomes `The name is empty.`
#[must_use]
pub fn reason(error: &impl Display) -> String {
    let clause = error.to_string();
    let mut characters = clause.chars();
    characters.next().map_or_else(String::new, |first| {
        format!("{}{}.", first.to_uppercase(), characters.as_str())
    })
}

/// Formats the notice for an invalid link when the default cluster is opened instead.
#[must_use]
pub fn bad_link(error: &impl Display) -> String {
    let reason = reason(error);
    format!("This link cannot be opened. {reason} The default ring is shown instead.")
}

/// Formats the notice for an invalid link when the current cluster is kept.
#[must_use]
pub fn bad_link_here(error: &impl Display) -> String {
    let reason = reason(error);
    format!("This link cannot be opened. {reason} Nothing has changed.")
}

/// Formats the notice for a link whose key file is not loaded.
#[must_use]
pub fn own_keys_missing(label: &str, keys: u64) -> String {
    format!(
        "The link was made with {} from {label}; your own keys are not in a link. \
         The sample is shown instead; load the file to have its keys on these nodes.",
        plural(keys, "key", "keys")
    )
}

/// Formats the notice for a spec that is too large for a link.
#[must_use]
pub fn no_link(reason: &str) -> String {
    format!("The address does not hold this ring: {reason}.")
}

/// Formats a token range as a half-open interval that excludes `after`.
#[must_use]
pub fn range(after: &str, to: &str) -> String {
    format!("({after}, {to}]")
}
