//! Checksums that cover both data and its address, to detect misdirected writes as well as bit
//! flips.
//!
//! They use the ring's hash function. A change within one 8-byte word, and hence any single-bit or
//! single-byte error, is always detected. Other changes are missed with probability 2^-64.

use crate::ring::hash::token;

/// Length of a checksum.
pub(crate) const CHECKSUM_BYTES: usize = 8;

/// A location on disk: a file number and a byte offset.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Address {
    pub(crate) file: u64,
    pub(crate) offset: u64,
}

/// Computes the checksum of `bytes` stored at `address`.
pub(crate) fn checksum(address: Address, bytes: &[u8]) -> u64 {
    let mut location = [0; 16];
    location[..8].copy_from_slice(&address.file.to_le_bytes());
    location[8..].copy_from_slice(&address.offset.to_le_bytes());
    token(bytes).0 ^ token(&location).0
}

/// Appends the checksum of `out[from..]` to `out`.
pub(crate) fn seal(address: Address, out: &mut Vec<u8>, from: usize) {
    let sum = checksum(address, &out[from..]);
    out.extend_from_slice(&sum.to_le_bytes());
}

/// Verifies and strips a trailing checksum. Returns `None` on a mismatch.
pub(crate) fn unseal(address: Address, bytes: &[u8]) -> Option<&[u8]> {
    let (bytes, sum) = bytes.split_last_chunk()?;
    (checksum(address, bytes) == u64::from_le_bytes(*sum)).then_some(bytes)
}
