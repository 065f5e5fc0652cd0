//! A small key set as text, for a link or a browser's storage.
//!
//! The text is zlib-compressed postcard in base64url: each key in turn, with its requests and its size.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use miniz_oxide::deflate::compress_to_vec_zlib;
use miniz_oxide::inflate::decompress_to_vec_zlib_with_limit;
use ringlab_core::keyspace::{Keyspace, KeyspaceBuilder};
use serde_bytes::Bytes;

/// Maximum size before compression.
const BYTES_MAX: usize = 2 << 20;
const COMPRESSION_LEVEL: u8 = 3;

/// Encodes a key set, unless it exceeds 2 MiB.
#[must_use]
pub fn pack(keyspace: &Keyspace) -> Option<String> {
    let mut bytes = Vec::new();
    for row in 0..keyspace.len() {
        write_row(keyspace, row, &mut bytes);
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
        let (key, requests, size) = read_row(&mut rest)?;
        builder.push(key, requests, Some(size)).ok()?;
    }
    Some(builder.finish())
}

/// Appends a row's key, requests and size to `bytes`.
pub(super) fn write_row(keyspace: &Keyspace, row: u32, bytes: &mut Vec<u8>) {
    let (key, load) = (Bytes::new(keyspace.key(row)), keyspace.load_of(row));
    postcard::to_extend(&(key, load.requests, load.bytes), bytes).expect("a vector takes any row");
}

/// Takes a row from the start of `bytes`, or returns `None` if they do not begin with one.
pub(super) fn read_row<'a>(bytes: &mut &'a [u8]) -> Option<(&'a [u8], u64, u64)> {
    let row;
    (row, *bytes) = postcard::take_from_bytes(bytes).ok()?;
    Some(row)
}
