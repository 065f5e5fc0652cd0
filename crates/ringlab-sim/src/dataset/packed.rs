//! A small key set as text, for a link or a browser's storage.
//!
//! The text is zlib-compressed postcard in base64url: each key in turn, with its requests and its size.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use ringlab_core::keyspace::{Keyspace, KeyspaceBuilder};

/// Maximum size before compression.
const BYTES_MAX: usize = 2 << 20;
const COMPRESSION_LEVEL: u8 = 3;

/// Encodes a key set, unless it exceeds 2 MiB.
#[must_use]
pub fn pack(keyspace: &Keyspace) -> Option<String> {
    let mut bytes = Vec::new();
    for row in 0..keyspace.len() {
        let load = keyspace.load_of(row);
        bytes = postcard::to_extend(&(keyspace.key(row), load.requests, load.bytes), bytes).ok()?;
        if bytes.len() > BYTES_MAX {
            return None;
        }
    }
    Some(URL_SAFE_NO_PAD.encode(compress_to_vec_zlib(&bytes, COMPRESSION_LEVEL)))
}

/// Decodes the result of [`pack`]. Returns `None` if it is truncated or corrupt.
#[must_use]
pub fn unpack(text: &str) -> Option<Keyspace> {
    let compressed = URL_SAFE_NO_PAD.decode(text).ok()?;
    let bytes = decompress_to_vec_zlib_with_limit(&compressed, BYTES_MAX).ok()?;
    let (mut rest, mut builder) = (&bytes[..], KeyspaceBuilder::new(u64::MAX));
    while !rest.is_empty() {
        let ((key, requests, size), next) =
            postcard::take_from_bytes::<(&[u8], u64, u64)>(rest).ok()?;
        builder.push(key, requests, Some(size)).ok()?;
        rest = next;
    }
    Some(builder.finish())
}
