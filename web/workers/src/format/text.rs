//! User-facing text and formatting helpers that belong to no single panel.

use ringlab_sim::internal::engine::protocol::User;

use std::fmt::Display;

use super::numbers::count;

/// Button that closes a dialog or notice.
pub const CLOSE: &str = "Close";
/// Tooltip of an edit that is queued behind another change.
pub const PENDING: &str = "Queued behind the current change";

/// Formats the error for input that is not an integer in `low..=high`.
#[must_use]
pub fn integer_expected(low: u64, high: u64) -> String {
    format!(
        "Enter a whole number from {} to {}.",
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

/// Truncates a key or value for a sentence that must stay short.
pub fn brief(bytes: &[u8]) -> String {
    const CHARACTERS: usize = 20;
    let text = String::from_utf8_lossy(bytes);
    match text.char_indices().nth(CHARACTERS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into_owned(),
    }
}

/// Keeps this many characters from the ends of `text`, around an ellipsis, if it has more.
pub fn abridge(text: &str, kept: usize) -> String {
    let length = text.chars().count();
    if length <= kept {
        return text.to_owned();
    }
    let tail = text.chars().skip(length - kept.div_ceil(2));
    text.chars()
        .take(kept / 2)
        .chain(['…'])
        .chain(tail)
        .collect()
}

/// Joins items as `a`, `a and b` or `a, b and c`.
pub fn list(items: impl IntoIterator<Item = String>) -> String {
    let mut items = Vec::from_iter(items);
    let last = items.pop().unwrap_or_default();
    if items.is_empty() {
        last
    } else {
        format!("{} and {last}", items.join(", "))
    }
}

/// Formats a count with the matching noun: `1 node`, `2 nodes`.
pub fn plural(number: u64, one: &str, many: &str) -> String {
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

/// Formats a token range as a half-open interval that excludes `after`.
#[must_use]
pub fn range(after: &str, to: &str) -> String {
    format!("({after}, {to}]")
}

/// Returns the name of a simulated user.
pub const fn user_name(user: User) -> &'static str {
    match user {
        User::Ada => "Ada",
        User::Ben => "Ben",
    }
}
