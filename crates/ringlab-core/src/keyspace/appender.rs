//! Copies a [`Keyspace`] from its rows, which need no sorting.

use super::Keyspace;
use super::sorting::empty_keyspace;
use crate::ring::hash::token;

/// Builds a keyspace from all rows of another, in their order.
pub struct Appender(Keyspace);

impl Appender {
    /// Allocates for a keyspace of `keys` rows.
    #[must_use]
    pub fn new(keys: u32) -> Self {
        let keys = keys as usize;
        let mut keyspace = empty_keyspace(keys);
        keyspace.tokens.reserve_exact(keys);
        keyspace.offsets.reserve_exact(keys);
        for sums in [&mut keyspace.requests_before, &mut keyspace.bytes_before] {
            sums.reserve_exact(keys + 1);
            sums.push(0);
        }
        Self(keyspace)
    }

    /// Returns the number of rows so far.
    #[must_use]
    pub fn rows(&self) -> u32 {
        self.0.len()
    }

    /// Adds the next row. Returns `None` if the keys exceed the capacity of a keyspace. O(1).
    pub fn push(&mut self, key: &[u8], requests: u64, bytes: u64) -> Option<()> {
        let keyspace = &mut self.0;
        let (row, before, token) = (keyspace.len(), keyspace.total(), token(key));
        debug_assert!(keyspace.tokens.last() <= Some(&token));
        keyspace.offsets.push(keyspace.keys.push(key)?);
        keyspace.tokens.push(token);
        keyspace.token_index.record(token, row);
        keyspace.requests_before.push(before.requests + requests);
        keyspace.maxima.record(row, requests);
        keyspace.bytes_before.push(before.bytes + bytes);
        Some(())
    }

    /// Returns the keyspace.
    #[must_use]
    pub fn finish(self) -> Keyspace {
        let mut keyspace = self.0;
        keyspace.token_index.finish(keyspace.len());
        keyspace
    }
}
