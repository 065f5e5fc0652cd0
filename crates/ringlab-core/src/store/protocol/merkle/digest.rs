//! Digests of records and range sets, independent of platform and insertion order.

use crate::ring::hash::token;
use crate::store::model::pair::Key;
use crate::store::model::version::{Dot, Siblings, Version};
use crate::store::storage::RangeSet;

/// Hashes a key with all its versions. Returns 0 for a record that never needs repair: one that is
/// empty or holds only its preloaded row.
pub(crate) fn record_digest(key: &Key, siblings: &Siblings) -> u64 {
    let versions = siblings.versions();
    if versions.is_empty() || matches!(versions, [only] if only.dot == Dot::PRELOADED) {
        return 0;
    }
    let dots = versions.iter().map(|version| 1 + version.context.len());
    let numbers = dots.map(|dots| 3 * dots + 3).sum::<usize>() + 3;
    let mut bytes = Vec::with_capacity(key.bytes().len() + numbers * size_of::<u64>());
    put_u64(&mut bytes, key.bytes().len() as u64);
    bytes.extend_from_slice(key.bytes());
    for version in versions {
        put_version(&mut bytes, version);
    }
    // A version's token goes with its dot, but replicas with equal versions can differ in their fence.
    if let Some(fence) = siblings.fence() {
        put_u64(&mut bytes, fence.epoch.into());
        put_u64(&mut bytes, fence.failures.into());
    }
    nonzero_hash(&bytes)
}

/// Hashes a set of token ranges.
pub(super) fn ranges_digest(ranges: &RangeSet) -> u64 {
    let mut bytes = Vec::new();
    for range in ranges.ranges() {
        put_u64(&mut bytes, range.after.0);
        put_u64(&mut bytes, range.to.0);
    }
    nonzero_hash(&bytes)
}

/// Encodes a version with length prefixes, so that the encoding is unambiguous. The value is
/// represented by its length and hash.
///
/// A value with a deadline is encoded like the tombstone that it will become, so that replicas have
/// equal digests whether or not they have expired it yet.
fn put_version(bytes: &mut Vec<u8>, version: &Version) {
    put_dot(bytes, version.dot);
    put_u64(bytes, version.context.len() as u64);
    for dot in version.context.dots() {
        put_dot(bytes, dot);
    }
    match &version.value {
        Some(value) if value.expires_at().is_none() => {
            put_u64(bytes, value.bytes().len() as u64);
            put_u64(bytes, token(value.bytes()).0);
        }
        _ => put_u64(bytes, u64::MAX),
    }
}

fn put_dot(bytes: &mut Vec<u8>, dot: Dot) {
    put_u64(bytes, dot.actor.node.0.into());
    put_u64(bytes, dot.actor.since);
    put_u64(bytes, dot.counter);
}

fn put_u64(bytes: &mut Vec<u8>, number: u64) {
    bytes.extend_from_slice(&number.to_le_bytes());
}

/// Hashes `bytes`, avoiding 0, which means "no record".
fn nonzero_hash(bytes: &[u8]) -> u64 {
    token(bytes).0.max(1)
}
