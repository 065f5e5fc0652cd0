//! Version 2 of the stored form, which puts a unique stamp before a value to serve as its ETag.
//!
//! ```text
//! F5 'R' 'L' | version: 2 | pinned: 0 or 1 | stamp: 16 hex digits | the value as in `envelope`
//! ```
//!
//! An untyped value has no stamp, so that other clients can use it, and its ETag is its SHA-1,
//! followed by any deadline. So a touch changes the ETag of either form without copying the value.
//!
//! A plain ETag would become valid again if a plain write restored the bytes. So a conditional write
//! *pins* its key: every later value gets a stamp, until the key is deleted.
//!
//! The stamp is part of the value because a second key would not work in a cluster, which refuses
//! a script on two keys while their slot moves, unless both exist and are on the same node.
//!
//! The scripts read and write this format too, through `prelude.lua`.

use bytes::Bytes;
use ringlab_core::internal::envelope;
use sha1::{Digest, Sha1};

pub(super) const PREFIX: &[u8] = b"\xF5RL\x02";
const STAMP_BYTES: usize = 16;
/// The bytes that stamping adds to a value.
pub(super) const HEADER_BYTES: usize = PREFIX.len() + 1 + STAMP_BYTES;

/// Returns a stamp that no other write has.
pub(super) fn generate() -> String {
    let number = getrandom::u64().expect("the operating system provides random numbers");
    format!("{number:0STAMP_BYTES$x}")
}

/// Returns the stored form and any stamp of an encoded value, for a key that is not pinned.
pub(super) fn attach(value: &[u8]) -> (Vec<u8>, Option<String>) {
    if !value.starts_with(envelope::MAGIC) {
        return (value.to_vec(), None);
    }
    let stamp = generate();
    (
        [PREFIX, &[0], stamp.as_bytes(), value].concat(),
        Some(stamp),
    )
}

/// A string as it is stored in Valkey.
pub(super) struct Stored {
    stamp: Option<String>,
    /// The value as [`envelope::decode`] takes it.
    pub(super) value: Bytes,
}

impl Stored {
    /// Leaves a malformed header in the value, where decoding rejects it.
    pub(super) fn parse(bytes: Bytes) -> Self {
        let stamp = match bytes.strip_prefix(PREFIX) {
            Some([0 | 1, rest @ ..]) => rest.get(..STAMP_BYTES),
            _ => None,
        };
        match stamp.filter(|stamp| stamp.iter().all(u8::is_ascii_hexdigit)) {
            Some(stamp) => Self {
                stamp: Some(String::from_utf8_lossy(stamp).into_owned()),
                value: bytes.slice(HEADER_BYTES..),
            },
            None => Self {
                stamp: None,
                value: bytes,
            },
        }
    }

    /// Returns whether the ETag depends on the whole value.
    pub(super) const fn is_plain(&self) -> bool {
        self.stamp.is_none()
    }

    pub(super) fn etag(&self, deadline: Option<u64>) -> String {
        self.stamp
            .clone()
            .unwrap_or_else(|| plain_etag(sha1_hex(&self.value), deadline))
    }
}

/// Returns the ETag of a value without a stamp, in the form that `write.lua` parses.
pub(super) fn plain_etag(digest: String, deadline: Option<u64>) -> String {
    match deadline {
        // A script reports the deadline as a Lua number, which has 53 bits, so reads round it too.
        Some(deadline) => format!("{digest}-{}", deadline as f64 as u64),
        None => digest,
    }
}

/// Returns the same digest as `redis.sha1hex` in a script.
pub(super) fn sha1_hex(bytes: &[u8]) -> String {
    let digest = Sha1::digest(bytes);
    let digits = digest.iter().flat_map(|byte| [byte >> 4, byte & 0xF]);
    digits
        .filter_map(|digit| char::from_digit(digit.into(), 16))
        .collect()
}
