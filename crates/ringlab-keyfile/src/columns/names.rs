//! Guesses a column's role from its name.

use crate::{Role, number};

/// The names that settle each role, best first.
pub(crate) const STANDARD_NAMES: [&[&str]; 3] = [
    &["key", "name"],
    &["requests", "count", "downloads", "hits"],
    &["bytes", "size"],
];
/// The last words of a key column's name, in groups from best to worst.
const KEY_WORDS: [&str; 4] = [
    "key keyname cachekey rowkey pk schlüssel clé clave",
    "uri url",
    "path",
    "id uuid guid name userid username",
];
const REQUEST_WORDS: &str = "requests reqs count cnt counter hits downloads calls gets reads accesses views pageviews visits ops qps rps freq frequency n anzahl";
const BYTE_WORDS: &str = "bytes size memory mem length len größe";
/// Words for numbers that are not a key's own total.
const OTHER_WORDS: &str = "avg min max pct percent ratio rate share miss error errors element elements field fields \
    sent response key id ttl expiry expire time timestamp ts db database status port rank slot index";

impl Role {
    /// Returns how well `name` fits this role, from 0 for a standard name.
    pub(crate) fn rank(self, name: &str) -> Option<usize> {
        let words = words(name);
        let standard = STANDARD_NAMES[self as usize]
            .iter()
            .position(|standard| words == [*standard]);
        let is_size = has(&words, BYTE_WORDS) || unit(name).is_some();
        match self {
            // Keys themselves, such as `user:1:name`, must not look like a header.
            _ if name.contains([':', '/']) && !name.ends_with("/s") => None,
            // `NaN` would otherwise be split into two words, of which `n` names a count.
            _ if number::is_placeholder(name.as_bytes()) => None,
            Self::Key if standard == Some(0) => standard,
            Self::Key if standard.is_some() => Some(2),
            Self::Key => {
                let last = &words[words.len().saturating_sub(1)..];
                KEY_WORDS
                    .iter()
                    .position(|group| has(last, group))
                    .map(|group| 1 + 2 * group)
            }
            _ if standard.is_some() => Some(0),
            _ if is_unrelated(name) => None,
            Self::Requests => (!is_size && has(&words, REQUEST_WORDS)).then_some(1),
            Self::Bytes => is_size.then_some(1),
            Self::Partition => None,
        }
    }
}

/// Returns whether the name says that a number is neither a count nor a size.
pub(super) fn is_unrelated(name: &str) -> bool {
    name.contains('%') || has(&words(name), OTHER_WORDS)
}

/// Returns the bytes in the unit of a name such as `Size (KiB)`.
pub(super) fn unit(name: &str) -> Option<u64> {
    let whole_words = words(&name.to_lowercase());
    whole_words
        .into_iter()
        .chain(words(name))
        .filter_map(|word| number::unit(&word))
        .find(|&unit| unit > 1)
}

fn has(words: &[String], list: &str) -> bool {
    list.split(' ')
        .any(|known| words.iter().any(|word| word == known))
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
