//! Recognizes the names of columns of requests and sizes, which decide no key's owner.

use crate::{Role, number};

/// The names of each role's column.
pub(crate) const STANDARD_NAMES: [&[&str]; 3] = [
    &["key"],
    &["requests", "count", "downloads", "hits"],
    &["bytes", "size", "memory"],
];

impl Role {
    /// Returns whether `name` is one of this role's standard names.
    pub(crate) fn is_named(self, name: &str) -> bool {
        let mut standard = STANDARD_NAMES[self as usize].iter();
        standard.any(|standard| standard.eq_ignore_ascii_case(name))
    }

    /// Returns whether `name` includes a standard name, as `doc_count` does.
    pub(super) fn is_mentioned(self, name: &str) -> bool {
        words(name).iter().any(|word| self.is_named(word))
    }
}

/// Returns the bytes in the unit of a name such as `Size (KiB)`.
pub(super) fn unit(name: &str) -> Option<u64> {
    let words = words(&name.to_lowercase()).into_iter().chain(words(name));
    words
        .filter_map(|word| number::unit(&word))
        .find(|&unit| unit > 1)
}

/// Splits at punctuation and camel case, into lower case.
fn words(name: &str) -> Vec<String> {
    let chars: Vec<_> = name.chars().collect();
    let parts = chars.split(|char| !char.is_alphanumeric());
    let words =
        parts.flat_map(|part| part.chunk_by(|a, b| !(a.is_lowercase() && b.is_uppercase())));
    words
        .map(|word| String::from_iter(word).to_lowercase())
        .collect()
}
