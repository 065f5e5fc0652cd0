//! The stored form of a value and its content type, which the server and its simulation share.
//!
//! ```text
//! F5 'R' 'L' | version: 1 | length of the content type: u8 | content type | bytes
//! ```
//!
//! A value without the first three bytes has no content type, like those written by the library.
//! No UTF-8 text contains F5. Version 2 is taken by the server's Valkey gateway. Version 3 has the
//! layout of version 1, and marks a value that release 0.3.0 wrote again only to move its deadline.

/// The first bytes of every envelope.
pub const MAGIC: &[u8] = b"\xF5RL";
/// The content type of a value that was stored without one.
pub const DEFAULT_TYPE: &str = crate::limits::DEFAULT_TYPE;
const VERSION: u8 = 1;
const RENEWAL_VERSION: u8 = 3;

/// Calls `f` with the parts of the stored form of `bytes`. Returns `None` if the content type exceeds 255
/// bytes.
pub(crate) fn with_parts<R>(
    content_type: &str,
    bytes: &[u8],
    f: impl FnOnce(&[&[u8]]) -> R,
) -> Option<R> {
    // An export spells the default type out, which must not make the value larger on import.
    let content_type = match content_type {
        DEFAULT_TYPE => &[],
        given => given.as_bytes(),
    };
    let length = u8::try_from(content_type.len()).ok()?;
    // Untyped bytes need no envelope unless they look like one, and so can use the whole limit.
    Some(if content_type.is_empty() && !bytes.starts_with(MAGIC) {
        f(&[bytes])
    } else {
        f(&[MAGIC, &[VERSION, length], content_type, bytes])
    })
}

/// Returns the content type that a reader is given for a stored one.
pub(crate) const fn or_default(content_type: &str) -> &str {
    if content_type.is_empty() {
        DEFAULT_TYPE
    } else {
        content_type
    }
}

/// Marks a stored form as a renewal, as release 0.3.0 did. See [`Siblings::expire`](super::version::Siblings::expire).
#[cfg(test)]
pub(crate) fn to_renewal(stored: &[u8]) -> Vec<u8> {
    match stored.strip_prefix(MAGIC) {
        Some([_, rest @ ..]) => [MAGIC, &[RENEWAL_VERSION], rest].concat(),
        _ => [MAGIC, &[RENEWAL_VERSION, 0], stored].concat(),
    }
}

pub(crate) fn is_renewal(stored: &[u8]) -> bool {
    matches!(stored.strip_prefix(MAGIC), Some([RENEWAL_VERSION, ..]))
}

/// Returns the content type, which is empty if there is none, and the bytes. Returns `None` if the
/// envelope is malformed or has another version.
#[must_use]
pub fn decode(stored: &[u8]) -> Option<(&str, &[u8])> {
    let (content_type, bytes) = match stored.strip_prefix(MAGIC) {
        None => stored.split_at(0),
        Some([VERSION | RENEWAL_VERSION, length, rest @ ..]) => {
            rest.split_at_checked(usize::from(*length))?
        }
        Some(_) => return None,
    };
    Some((str::from_utf8(content_type).ok()?, bytes))
}
