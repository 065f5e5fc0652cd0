//! Infallible [`Storage`] methods for the in-memory engine.

use std::sync::Arc;

use crate::keyspace::{Keyspace, Load};
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use super::{RangeSet, Storage, Tombstones};

impl Storage {
    /// Creates storage with the rows of `keyspace` in `held` and no written records. O(ranges x log
    /// keys).
    #[must_use]
    pub fn with_preloaded(keyspace: Arc<Keyspace>, held: RangeSet) -> Self {
        let mut storage = Self::default();
        storage.hold(&keyspace, &held);
        storage
    }

    /// Returns the record of `key`, which is empty if the key is absent. O(log keys).
    #[must_use]
    pub fn get(&self, key: &Key) -> Siblings {
        let Ok(record) = self.try_get(key);
        record
    }

    /// Merges `siblings` into the record of `key`. O(log keys).
    pub fn join(&mut self, key: &Key, siblings: &Siblings) {
        let Ok(_) = self.try_join(key, siblings);
    }

    /// Scans about `budget` records for tombstones. See [`try_tombstones`](Self::try_tombstones).
    #[must_use]
    pub fn tombstones(&self, from: Token, budget: usize) -> Tombstones {
        let Ok(found) = self.try_tombstones(from, budget);
        found
    }

    /// Purges `key` if its record still equals `siblings`, and returns whether it did.
    pub fn purge(&mut self, key: &Key, siblings: &Siblings) -> bool {
        let Ok(purged) = self.try_purge(key, siblings);
        purged
    }

    /// Adds the rows of `keyspace` in `ranges` to this replica. See [`try_hold`](Self::try_hold).
    pub fn hold(&mut self, keyspace: &Arc<Keyspace>, ranges: &RangeSet) {
        let Ok(()) = self.try_hold(keyspace, ranges);
    }

    /// Removes all records and rows in `ranges` and returns their load. O(ranges x log keys +
    /// records in them).
    pub fn release(&mut self, ranges: &RangeSet) -> Load {
        let Ok(load) = self.try_release(ranges);
        load
    }

    /// Returns the load in `range`. O(log keys + records in the range).
    #[must_use]
    pub fn load_in(&self, range: TokenRange) -> Load {
        let Ok(load) = self.try_load_in(range);
        load
    }

    /// Returns a prefix of `range` that fits the given limits. See
    /// [`try_range_prefix`](Self::try_range_prefix).
    #[must_use]
    pub fn range_prefix(&self, range: TokenRange, keys: u64, bytes: u64) -> Option<TokenRange> {
        let Ok(prefix) = self.try_range_prefix(range, keys, bytes);
        prefix
    }

    /// Returns all written records in ring order.
    pub fn records(&self) -> impl Iterator<Item = (&Key, &Siblings)> {
        self.engine.iter()
    }

    /// Returns the written records in `range`, in ascending token order.
    pub fn records_in(&self, range: TokenRange) -> impl Iterator<Item = (&Key, &Siblings)> {
        self.engine.iter_in(range)
    }
}
