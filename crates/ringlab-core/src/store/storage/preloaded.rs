//! Preloaded rows: a read-only dataset that all replicas in a process share.
//!
//! This optimisation lets a simulated cluster hold five million keys in a browser. The dataset is
//! in memory once, and each replica stores only the token ranges that it holds.
//!
//! A row acts as a version with [`Dot::PRELOADED`]. A read merges the row with the key's written
//! record, so a write hides the row by superseding that dot.

use std::borrow::Cow;
use std::sync::Arc;

use crate::keyspace::{Keyspace, Load};
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::{Dot, Siblings};

use super::{RangeSet, Storage, StorageEngine};

/// The part of the shared dataset that one replica holds.
#[derive(Clone, Debug, Default)]
pub(super) struct PreloadedRows {
    keyspace: Option<Arc<Keyspace>>,
    held: RangeSet,
    /// Ranges whose rows no longer exist anywhere. Holding them yields nothing.
    destroyed: RangeSet,
}

impl<C: StorageEngine> Storage<C> {
    /// Removes the rows in `ranges` for good. Written records stay. O(ranges + records in them).
    pub(crate) fn destroy_preloaded(&mut self, ranges: &RangeSet) -> Result<(), C::Error> {
        let before = self.load_within(ranges);
        self.preloaded.destroyed = self.preloaded.destroyed.union(ranges);
        let after = self.load_within(ranges)?;
        self.load.replace_ranges(before?, after);
        Ok(())
    }
}

impl PreloadedRows {
    pub(super) const fn keyspace(&self) -> Option<&Arc<Keyspace>> {
        self.keyspace.as_ref()
    }

    pub(super) const fn held(&self) -> &RangeSet {
        &self.held
    }

    /// Sets the dataset. Every call must pass the same one.
    pub(super) fn attach(&mut self, keyspace: &Arc<Keyspace>) {
        let shared = self.keyspace.get_or_insert_with(|| keyspace.clone());
        debug_assert!(Arc::ptr_eq(shared, keyspace), "a cluster has one dataset");
    }

    /// Adds the rows in `ranges`.
    pub(super) fn hold(&mut self, ranges: &RangeSet) {
        self.held = self.held.union(ranges);
    }

    /// Removes the rows in `ranges`.
    pub(super) fn release(&mut self, ranges: &RangeSet) {
        self.held = self.held.difference(ranges);
    }

    /// Returns the row of `key`, if it exists and is held.
    pub(super) fn row(&self, key: &Key) -> Option<PreloadedRow<'_>> {
        let keyspace = self.non_empty_keyspace()?;
        if !self.held.contains(key.token()) || self.destroyed.contains(key.token()) {
            return None;
        }
        let index = keyspace.row_at(key.token(), key.bytes())?;
        Some(PreloadedRow { keyspace, index })
    }

    /// Merges `record` with the row of `key`. Skips the lookup if the record already covers the row.
    pub(super) fn merge<'a>(&self, key: &Key, record: &'a Siblings) -> Cow<'a, Siblings> {
        if self.non_empty_keyspace().is_some()
            && !record.knows(Dot::PRELOADED)
            && let Some(row) = self.row(key)
        {
            row.merge(record)
        } else {
            Cow::Borrowed(record)
        }
    }

    /// Returns the load of the held rows in `range`, including rows hidden by later writes.
    pub(super) fn load_in(&self, range: TokenRange) -> Load {
        let Some(keyspace) = &self.keyspace else {
            return Load::default();
        };
        let held = self.intact_within(range);
        held.ranges().map(|range| keyspace.load(range)).sum()
    }

    /// Returns the token of the `n`th held row in `range`, counting from 0.
    pub(super) fn nth_token(&self, range: TokenRange, n: usize) -> Option<Token> {
        let keyspace = self.keyspace.as_ref()?;
        let held = self.intact_within(range);
        let runs = held.ranges().flat_map(|range| keyspace.rows(range).runs());
        // `nth` skips whole runs rather than stepping through their rows.
        let index = runs.flatten().nth(n)?;
        Some(keyspace.token(index))
    }

    fn intact_within(&self, range: TokenRange) -> RangeSet {
        let held = self.held.within(range);
        if self.destroyed.is_empty() {
            return held;
        }
        held.difference(&self.destroyed.within(range))
    }

    fn non_empty_keyspace(&self) -> Option<&Keyspace> {
        self.keyspace
            .as_deref()
            .filter(|keyspace| !keyspace.is_empty())
    }
}

/// One row of the shared dataset.
#[derive(Clone, Copy)]
pub(super) struct PreloadedRow<'a> {
    keyspace: &'a Keyspace,
    index: u32,
}

impl PreloadedRow<'_> {
    /// Returns the row as a record with a single version.
    pub(super) fn to_record(self) -> Siblings {
        let value = Value::new(&self.keyspace.value(self.index))
            .expect("a row's value is a short decimal number");
        Siblings::preloaded(value)
    }

    /// Returns the load of the row alone.
    pub(super) fn load(self) -> Load {
        self.keyspace.load_of(self.index)
    }

    /// Returns the load of the row merged with the written `record` of its key.
    pub(super) fn merged_load(self, key: &Key, record: &Siblings) -> Load {
        let merged = self.merge(record);
        if merged.values().next().is_none() {
            return Load::default();
        }
        let row_load = self.load();
        let mut versions = merged.versions().iter();
        let bytes = if versions.any(|version| version.dot == Dot::PRELOADED) {
            // Count the row at the size that its key file declares, which includes the key and
            // may be unrelated to the length of its value.
            merged.bytes() + row_load.bytes - self.keyspace.value(self.index).len() as u64
        } else {
            merged.bytes() + key.bytes().len() as u64
        };
        Load {
            keys: 1,
            requests: row_load.requests,
            bytes,
        }
    }

    fn merge(self, record: &Siblings) -> Cow<'_, Siblings> {
        if record.knows(Dot::PRELOADED) {
            return Cow::Borrowed(record);
        }
        let mut merged = record.clone();
        merged.join(&self.to_record());
        Cow::Owned(merged)
    }
}
