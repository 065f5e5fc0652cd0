//! A replica's local storage.
//!
//! A *record* (or *cell*, in some names) is a key with its siblings. An engine that implements
//! [`Cells`] stores records in ring order; nodes use [`Lsm`] on top of a [`disk::Disk`].
//! [`Storage`] wraps an engine, tracks how much data it holds, and overlays its records on an
//! optional preloaded dataset that all nodes share.

pub mod disk;

mod batch;
mod engine;
#[cfg(any(test, feature = "testing"))]
pub mod conformance;
mod infallible;
mod load;
mod lsm;
mod memory;
mod ranges;
mod tombstones;

use std::borrow::Cow;
use std::ops::ControlFlow;
use std::sync::Arc;

use crate::keyspace::{Keyspace, Load};
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::{Dot, Siblings};

use load::load_of;

pub use batch::Batch;
pub use engine::{Cells, Stats, Ticket, Work};
pub use lsm::{
    BLOCK_BYTES, CACHE_BYTES, Damage, FILTER_ONE_IN, LOG_SEGMENT_BYTES, Lsm, LsmError, LsmSettings,
    MEMTABLE_BYTES, MERGE_WIDTH, OutOfBounds, Part, Recovery, TABLES_MAX, Torn,
};
pub use memory::MemoryCells;
pub use ranges::RangeSet;
pub use tombstones::Tombstones;

/// A replica's data: written records layered over preloaded rows.
///
/// The `try_` methods work with any engine and return its errors. The default in-memory engine
/// cannot fail, so it also has infallible methods such as [`get`](Self::get).
///
/// ```
/// use ringlab::store::model::pair::{Key, Value};
/// use ringlab::store::model::version::Siblings;
/// use ringlab::store::storage::Storage;
///
/// let key = Key::new(b"left-pad")?;
/// let record = Siblings::loaded(Value::new(b"1.3.0")?);
/// let mut storage = Storage::default();
/// storage.join(&key, &record);
/// assert_eq!(storage.get(&key), record);
/// assert_eq!(storage.load().keys, 1);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default)]
pub struct Storage<C = MemoryCells> {
    /// Rows that may be held.
    keyspace: Option<Arc<Keyspace>>,
    /// The ranges whose rows are held.
    held: RangeSet,
    /// Stores the written records.
    engine: C,
    /// Total load, updated on every change.
    load: Load,
}

/// A row of a population.
type Row<'a> = (&'a Keyspace, u32);

impl<C: Cells> Storage<C> {
    /// Wraps `engine` and counts its records. No preloaded rows are held. O(records).
    ///
    /// # Errors
    ///
    /// Returns any error from [`Cells::visit`].
    pub fn of(engine: C) -> Result<Self, C::Error> {
        let mut storage = Self::uncounted(engine);
        storage.recount()?;
        Ok(storage)
    }

    /// Wraps `engine` without reading it. Unless the engine is empty, the caller must call
    /// [`recount`](Self::recount) to initialize the load.
    pub fn uncounted(engine: C) -> Self {
        Self {
            keyspace: None,
            held: RangeSet::default(),
            engine,
            load: Load::default(),
        }
    }

    /// Returns the record of `key` merged with its preloaded row. The result is empty if the key
    /// has neither. O(log keys).
    ///
    /// # Errors
    ///
    /// Returns any error from [`Cells::get`].
    pub fn try_get(&self, key: &Key) -> Result<Siblings, C::Error> {
        Ok(match self.engine.get(key)? {
            Some(record) => self.with_row(key, &record).into_owned(),
            None => {
                let row = self.row(key);
                row.map_or_else(Siblings::default, |(keyspace, row)| row_cell(keyspace, row))
            }
        })
    }

    /// Merges `siblings` into the record of `key`. O(log keys).
    ///
    /// The caller must sync the engine before acknowledging the write.
    ///
    /// # Errors
    ///
    /// Returns any error from [`Cells::get`] or [`Cells::put`].
    pub fn try_join(&mut self, key: &Key, siblings: &Siblings) -> Result<Ticket, C::Error> {
        let before = self.engine.get(key)?;
        let row = self.row(key);
        let load_before = load_of(key, row, before.as_deref());
        let joined = match before {
            Some(record) => {
                let mut record = record.into_owned();
                record.join(siblings);
                Cow::Owned(record)
            }
            None => Cow::Borrowed(siblings),
        };
        let load_after = load_of(key, row, Some(&joined));
        let sequence = self.engine.put(key, &joined)?;
        self.load = self.load + load_after - load_before;
        Ok(sequence)
    }

    /// Adds the rows of `keyspace` in `ranges` to this replica. O(ranges + records in them).
    ///
    /// Every call must pass the same dataset, which the whole cluster shares.
    ///
    /// # Errors
    ///
    /// Returns any error from [`Cells::visit`], leaving the held ranges unchanged.
    pub fn try_hold(
        &mut self,
        keyspace: &Arc<Keyspace>,
        ranges: &RangeSet,
    ) -> Result<(), C::Error> {
        let shared = self.keyspace.get_or_insert_with(|| keyspace.clone());
        debug_assert!(
            Arc::ptr_eq(shared, keyspace),
            "a cluster has only one dataset"
        );
        let new = ranges.difference(&self.held);
        let before = self.load_within(&new)?;
        let holding = self.held.union(&new);
        let held = std::mem::replace(&mut self.held, holding);
        match self.load_within(&new) {
            Ok(after) => self.load = self.load + after - before,
            Err(error) => {
                self.held = held;
                return Err(error);
            }
        }
        Ok(())
    }

    /// Removes all records and rows in `ranges` and returns their load. O(ranges x log keys +
    /// records in them).
    ///
    /// # Errors
    ///
    /// Returns any error from [`Cells::visit`] or [`Cells::remove`]. Some records may already have
    /// been removed.
    pub fn try_release(&mut self, ranges: &RangeSet) -> Result<Load, C::Error> {
        let released = self.load_within(ranges)?;
        let remove = |range| self.engine.remove(range).map(drop);
        if let Err(error) = ranges.ranges().try_for_each(remove) {
            let remaining = self.load_within(ranges)?;
            self.load -= released;
            self.load += remaining;
            return Err(error);
        }
        self.load -= released;
        self.held = self.held.difference(ranges);
        Ok(released)
    }

    /// Returns the ranges in which this replica holds preloaded rows.
    #[must_use]
    pub const fn held(&self) -> &RangeSet {
        &self.held
    }

    /// Returns the preloaded dataset, if there is one.
    #[must_use]
    pub const fn keyspace(&self) -> Option<&Arc<Keyspace>> {
        self.keyspace.as_ref()
    }

    /// Calls `visitor` on each written record in `range`, in ascending token order, until it
    /// breaks. Preloaded rows are not included.
    ///
    /// # Errors
    ///
    /// Returns any error from [`Cells::visit`].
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
    /// Returns any error from [`Cells::visit`].
    pub fn try_cells(&self) -> Result<Vec<(Key, Siblings)>, C::Error> {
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
    pub(crate) fn with_row<'a>(&self, key: &Key, record: &'a Siblings) -> Cow<'a, Siblings> {
        if self.rows().is_some() && !record.knows(Dot::LOADED) {
            whole(self.row(key), record)
        } else {
            Cow::Borrowed(record)
        }
    }

    /// The population, where it has any rows.
    fn rows(&self) -> Option<&Keyspace> {
        let keyspace = self.keyspace.as_deref();
        keyspace.filter(|keyspace| !keyspace.is_empty())
    }

    fn row(&self, key: &Key) -> Option<Row<'_>> {
        let keyspace = self.rows()?;
        if !self.held.contains(key.token()) {
            return None;
        }
        Some((keyspace, keyspace.row_at(key.token(), key.bytes())?))
    }
}

/// What a key holds that has this row and this cell: the join of both.
fn whole<'a>(row: Option<Row<'_>>, record: &'a Siblings) -> Cow<'a, Siblings> {
    let Some((keyspace, row)) = row.filter(|_| !record.knows(Dot::LOADED)) else {
        return Cow::Borrowed(record);
    };
    let mut whole = record.clone();
    whole.join(&row_cell(keyspace, row));
    Cow::Owned(whole)
}

fn row_cell(keyspace: &Keyspace, row: u32) -> Siblings {
    let value = Value::new(&keyspace.value(row))
        .unwrap_or_else(|_| unreachable!("a row's value is a number in decimal"));
    Siblings::loaded(value)
}

#[cfg(test)]
mod tests;
