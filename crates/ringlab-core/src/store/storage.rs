//! A replica's local storage.
//!
//! A *record* is a key with its siblings. An engine that implements
//! [`StorageEngine`] stores records in ring order; nodes use [`Lsm`] on top of a [`disk::Disk`].
//! [`Storage`] wraps an engine, tracks how much data it holds, and overlays its records on an
//! optional preloaded dataset that all nodes share.

pub mod disk;

pub(crate) mod batch;
pub(crate) mod engine;
#[cfg(any(test, feature = "testing"))]
pub(crate) mod conformance;
mod infallible;
mod key_buffer;
mod key_merge;
mod key_range;
mod load;
pub(crate) mod lsm;
mod memory;
mod preloaded;
mod ranges;
mod release;
mod scan;
mod summary;
mod tombstones;

use std::borrow::Cow;
use std::ops::ControlFlow;
use std::sync::Arc;

use crate::keyspace::Keyspace;
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;

use load::{LoadCounter, load_of};
use preloaded::{PreloadedRow, PreloadedRows};
use release::Sweep;

pub(crate) use batch::Batch;
pub(crate) use engine::{SequenceNumber, StorageEngine, Wait, Work};
pub(crate) use key_buffer::KeyBuffer;
pub(crate) use key_merge::{KeyMerge, KeySource, Lookahead};
pub(crate) use key_range::{KeyPage, KeyRange, boundary};
pub(crate) use lsm::{Corruption, Lsm, LsmError, LsmSettings, Part, Task};
pub(crate) use lsm::{
    OfflineStore, Safeguards, ScrubCursor, ballast, find_later_files, find_signs_of_older_manifest,
    is_engine_file, space,
};
pub(crate) use memory::MemoryEngine;
pub use ranges::RangeSet;
pub(crate) use scan::{PAGE_BYTES, SLICE_BYTES};
pub(crate) use summary::Summary;
pub(crate) use tombstones::TombstoneScan;
pub(crate) use tombstones::Tombstones;

/// A replica's data: written records layered over preloaded rows.
///
/// The `try_` methods work with any engine and return its errors. The default in-memory engine
/// cannot fail, so it also has infallible methods such as [`get`](Self::get).
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::store::model::pair::{Key, Value};
/// use ringlab::store::model::version::Siblings;
/// use ringlab::store::storage::Storage;
///
/// let key = Key::new(b"left-pad")?;
/// let record = Siblings::preloaded(Value::new(b"1.3.0")?);
/// let mut storage = Storage::default();
/// storage.join(&key, &record);
/// assert_eq!(storage.get(&key), record);
/// assert_eq!(storage.load().keys, 1);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct Storage<C = MemoryEngine> {
    preloaded: PreloadedRows,
    /// Stores the written records.
    engine: C,
    /// Total load, updated on every change.
    load: LoadCounter,
    sweep: Sweep,
}

/// The result of a merge. Neither record includes the key's preloaded row.
pub(crate) struct Joined {
    sequence: SequenceNumber,
    pub(crate) before: Option<Siblings>,
    pub(crate) after: Siblings,
}

impl<C: StorageEngine> Storage<C> {
    /// Wraps `engine` and counts its records. No preloaded rows are held. O(records).
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::visit`].
    pub fn new(engine: C) -> Result<Self, C::Error> {
        let mut storage = Self::uncounted(engine);
        storage.recount()?;
        Ok(storage)
    }

    /// Wraps `engine` without reading it. Unless the engine is empty, the caller must call
    /// [`recount`](Self::recount) to initialize the load.
    pub fn uncounted(engine: C) -> Self {
        Self {
            preloaded: PreloadedRows::default(),
            engine,
            load: LoadCounter::default(),
            sweep: Sweep::default(),
        }
    }

    /// Returns the record of `key` merged with its preloaded row. The result is empty if the key
    /// has neither. O(log keys).
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::get`].
    pub fn try_get(&self, key: &Key) -> Result<Siblings, C::Error> {
        Ok(self.with_row(key, self.engine.get(key)?.as_deref()))
    }

    /// Merges the `written` record of `key` with its preloaded row.
    fn with_row(&self, key: &Key, written: Option<&Siblings>) -> Siblings {
        match written {
            Some(record) => self.merge_preloaded(key, record).into_owned(),
            None => {
                let row = self.preloaded.row(key);
                row.map_or_else(Siblings::default, PreloadedRow::to_record)
            }
        }
    }

    /// Merges `siblings` into the record of `key`. O(log keys).
    ///
    /// The caller must sync the engine before acknowledging the write.
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::get`] or [`StorageEngine::put`].
    pub fn try_join(&mut self, key: &Key, siblings: &Siblings) -> Result<SequenceNumber, C::Error> {
        Ok(self.join_record(key, siblings)?.sequence)
    }

    /// Merges like [`try_join`](Self::try_join), and also returns the old and the new record.
    pub(crate) fn join_record(
        &mut self,
        key: &Key,
        siblings: &Siblings,
    ) -> Result<Joined, C::Error> {
        let before = self.engine.get(key)?.map(Cow::into_owned);
        self.join_known_record(key, before, siblings)
    }

    /// Like [`join_record`](Self::join_record), for a caller that has just read the record `before`.
    pub(crate) fn join_known_record(
        &mut self,
        key: &Key,
        before: Option<Siblings>,
        siblings: &Siblings,
    ) -> Result<Joined, C::Error> {
        let row = self.preloaded.row(key);
        let load_before = load_of(key, row, before.as_ref());
        let mut joined = before.as_ref().unwrap_or(siblings).clone();
        joined.join(siblings);
        let load_after = load_of(key, row, Some(&joined));
        // The counts change only after the put has succeeded, so that a full disk leaves them
        // right.
        let sequence = self.engine.put(key, &joined)?;
        self.load.replace_key(key, load_before, load_after);
        // A sweep does not scan a range twice, and would leave this record behind.
        self.sweep.track_write(key);
        Ok(Joined {
            sequence,
            before,
            after: joined,
        })
    }

    /// Adds the rows of `keyspace` in `ranges` to this replica. O(ranges + records in them).
    ///
    /// Every call must pass the same dataset, which the whole cluster shares.
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::visit`], leaving the held ranges unchanged.
    pub fn try_hold(
        &mut self,
        keyspace: &Arc<Keyspace>,
        ranges: &RangeSet,
    ) -> Result<(), C::Error> {
        self.preloaded.attach(keyspace);
        // A record and its row count as one key, so the load is measured before and after instead
        // of adding that of the rows.
        let new = ranges.difference(self.preloaded.held());
        let before = self.load_within(&new)?;
        self.preloaded.hold(&new);
        match self.load_within(&new) {
            Ok(after) => self.load.replace_ranges(before, after),
            Err(error) => {
                self.preloaded.release(&new);
                return Err(error);
            }
        }
        Ok(())
    }

    /// Returns the ranges in which this replica holds preloaded rows.
    #[must_use]
    pub const fn held(&self) -> &RangeSet {
        self.preloaded.held()
    }

    /// Returns the preloaded dataset, if there is one.
    #[must_use]
    pub const fn keyspace(&self) -> Option<&Arc<Keyspace>> {
        self.preloaded.keyspace()
    }

    /// Calls `visitor` on each written record in `range`, in ascending token order, until it
    /// breaks. Preloaded rows are not included.
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::visit`].
    pub fn visit(
        &self,
        range: TokenRange,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<(), C::Error> {
        self.engine.visit(range, visitor)
    }

    /// Collects all written records in ring order. Intended for inspecting small stores.
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::visit`].
    pub fn try_records(&self) -> Result<Vec<(Key, Siblings)>, C::Error> {
        let mut records = Vec::new();
        self.visit(TokenRange::whole(Token(0)), &mut |key, record| {
            records.push((key.clone(), record.clone()));
            ControlFlow::Continue(())
        })?;
        Ok(records)
    }

    /// Returns the storage engine.
    pub const fn engine(&self) -> &C {
        &self.engine
    }

    /// Returns the storage engine for syncing, compaction and repair. After changing records
    /// through it, call [`recount`](Self::recount).
    pub const fn engine_mut(&mut self) -> &mut C {
        &mut self.engine
    }

    /// Merges `record` with the preloaded row of `key`, if there is one.
    pub(crate) fn merge_preloaded<'a>(&self, key: &Key, record: &'a Siblings) -> Cow<'a, Siblings> {
        self.preloaded.merge(key, record)
    }
}

impl<D: disk::Disk> Storage<Lsm<D>> {
    /// Like [`try_get`](Self::try_get), but returns `None` instead of reading the disk.
    pub(crate) fn get_cached(&self, key: &Key) -> Option<Siblings> {
        let written = self.engine.get_cached(key)?;
        Some(self.with_row(key, Some(&*written).filter(|it| !it.is_empty())))
    }
}

impl Storage<Lsm<disk::NoDisk>> {
    /// Takes over the records of the node's earlier run.
    pub(crate) fn take_records_of(&mut self, earlier: &mut Self) {
        self.engine.take_records_of(&mut earlier.engine);
        self.load = std::mem::take(&mut earlier.load);
    }
}

#[cfg(test)]
mod tests;
