//! What one replica stores: ranges of a bulk-loaded population that all nodes share, and the
//! cells that were written since. It knows no ring, no messages and no disk.
//!
//! A population of five million keys lies in memory once; a replica only says which ranges of it
//! are its own. A cell shadows the row of its key: what a key holds is the join of both.

pub mod disk;

mod batch;
mod cells;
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
pub use cells::{Cells, Stats, Ticket, Work};
pub use lsm::{
    BLOCK_BYTES, CACHE_BYTES, Damage, FILTER_ONE_IN, LOG_SEGMENT_BYTES, Lsm, LsmError, LsmSettings,
    MEMTABLE_BYTES, MERGE_WIDTH, OutOfBounds, Part, Recovery, TABLES_MAX, Torn,
};
pub use memory::MemoryCells;
pub use ranges::RangeSet;
pub use tombstones::Tombstones;

/// A replica's data. Its cells are in memory unless told otherwise; then nothing fails, and
/// `get` and its like say so where `try_get` and its like hand on what an engine answers.
#[derive(Clone, Debug, Default)]
pub struct Storage<C = MemoryCells> {
    /// Rows that may be held.
    keyspace: Option<Arc<Keyspace>>,
    /// The ranges whose rows are held.
    held: RangeSet,
    /// Written keys, in order of the ring.
    cells: C,
    /// All of it, kept with each change.
    load: Load,
}

/// A row of a population.
type Row<'a> = (&'a Keyspace, u32);

impl<C: Cells> Storage<C> {
    /// Nothing but the cells that an engine has. O(cells).
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// use ringlab::store::storage::{Cells, MemoryCells, Storage};
    /// let mut cells = MemoryCells::default();
    /// cells.put(&Key::new(b"left-pad")?, &Siblings::loaded(Value::new(b"1.3.0")?))?;
    /// assert_eq!(Storage::of(cells)?.load().bytes, 8 + 5);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Cells::visit`].
    pub fn of(cells: C) -> Result<Self, C::Error> {
        let mut storage = Self::uncounted(cells);
        storage.recount()?;
        Ok(storage)
    }

    /// The same, before [`recount`](Self::recount) has told how much it is.
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// use ringlab::store::storage::{Cells, MemoryCells, Storage};
    /// let mut cells = MemoryCells::default();
    /// cells.put(&Key::new(b"left-pad")?, &Siblings::loaded(Value::new(b"1.3.0")?))?;
    /// let mut storage = Storage::uncounted(cells);
    /// assert_eq!(storage.load().keys, 0);
    /// storage.recount()?;
    /// assert_eq!(storage.load().keys, 1);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn uncounted(cells: C) -> Self {
        Self {
            keyspace: None,
            held: RangeSet::default(),
            cells,
            load: Load::default(),
        }
    }

    /// The key's cell; empty when it is not there. O(log keys).
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// use ringlab::store::storage::{Lsm, LsmSettings, Storage};
    /// let mut storage = Storage::of(Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?)?;
    /// storage.try_join(&Key::new(b"ms")?, &Siblings::loaded(Value::new(b"42")?))?;
    /// assert_eq!(storage.try_get(&Key::new(b"ms")?)?.values().count(), 1);
    /// assert!(storage.try_get(&Key::new(b"left-pad")?)?.is_empty());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Cells::get`].
    pub fn try_get(&self, key: &Key) -> Result<Siblings, C::Error> {
        Ok(match self.cells.get(key)? {
            Some(cell) => self.with_row(key, &cell).into_owned(),
            None => {
                let row = self.row(key);
                row.map_or_else(Siblings::default, |(keyspace, row)| row_cell(keyspace, row))
            }
        })
    }

    /// Joins what is known of a key with `siblings`. O(log keys).
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// use ringlab::store::storage::{Cells, Lsm, LsmSettings, Storage};
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"1.3.0")?));
    /// let mut storage = Storage::of(Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?)?;
    /// let ticket = storage.try_join(&key, &cell)?;
    /// assert_eq!(storage.try_get(&key)?, cell);
    /// assert_eq!(storage.engine_mut().sync()?, ticket);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Cells::get`] and [`Cells::put`].
    pub fn try_join(&mut self, key: &Key, siblings: &Siblings) -> Result<Ticket, C::Error> {
        let before = self.cells.get(key)?;
        let row = self.row(key);
        let load_before = load_of(key, row, before.as_deref());
        let joined = match before {
            Some(cell) => {
                let mut cell = cell.into_owned();
                cell.join(siblings);
                Cow::Owned(cell)
            }
            None => Cow::Borrowed(siblings),
        };
        let load_after = load_of(key, row, Some(&joined));
        let ticket = self.cells.put(key, &joined)?;
        self.load = self.load + load_after - load_before;
        Ok(ticket)
    }

    /// Holds the rows of `keyspace` in `ranges`, too. All nodes share one population.
    /// O(ranges + cells in them).
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, ring::hash::Token, keyspace::KeyspaceBuilder, ring::TokenRange};
    /// use ringlab::store::storage::{Lsm, LsmSettings, Storage};
    /// let mut builder = KeyspaceBuilder::new(10);
    /// builder.push(b"left-pad", 40, None)?;
    /// let (keyspace, everything) = (builder.finish().into(), TokenRange::whole(Token(0)).into());
    /// let mut storage = Storage::of(Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?)?;
    /// storage.try_hold(&keyspace, &everything)?;
    /// assert_eq!(storage.load(), keyspace.total());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Cells::visit`]: it holds what it held before.
    pub fn try_hold(
        &mut self,
        keyspace: &Arc<Keyspace>,
        ranges: &RangeSet,
    ) -> Result<(), C::Error> {
        let shared = self.keyspace.get_or_insert_with(|| keyspace.clone());
        debug_assert!(Arc::ptr_eq(shared, keyspace), "one population a cluster");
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

    /// Deletes everything in `ranges`; how much it was. O(ranges x log keys + cells in them).
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, ring::hash::Token, store::model::pair::{Key, Value}, ring::TokenRange};
    /// use ringlab::{store::storage::{Lsm, LsmSettings, Storage}, store::model::version::Siblings};
    /// let mut storage = Storage::of(Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?)?;
    /// storage.try_join(&Key::new(b"left-pad")?, &Siblings::loaded(Value::new(b"1.3.0")?))?;
    /// let gone = storage.try_release(&TokenRange::whole(Token(0)).into())?;
    /// assert_eq!((gone.keys, storage.load().keys), (1, 0));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Cells::visit`] and [`Cells::remove`]: some cells may be gone.
    pub fn try_release(&mut self, ranges: &RangeSet) -> Result<Load, C::Error> {
        let gone = self.load_within(ranges)?;
        let mut each = ranges.ranges();
        if let Err(error) = each.try_for_each(|range| self.cells.remove(range).map(drop)) {
            let left = self.load_within(ranges)?;
            self.load -= gone;
            self.load += left;
            return Err(error);
        }
        self.load -= gone;
        self.held = self.held.difference(ranges);
        Ok(gone)
    }

    /// The ranges of the population that are held.
    ///
    /// ```
    /// use ringlab::{ring::hash::Token, keyspace::Keyspace, ring::TokenRange, store::storage::Storage};
    /// let range = TokenRange { after: Token(10), to: Token(20) };
    /// let storage = Storage::loaded(Keyspace::default().into(), range.into());
    /// assert!(storage.held().ranges().eq([range]));
    /// ```
    #[must_use]
    pub const fn held(&self) -> &RangeSet {
        &self.held
    }

    /// The population, if the node knows of one.
    ///
    /// ```
    /// use ringlab::{keyspace::Keyspace, store::storage::{RangeSet, Storage}};
    /// assert!(<Storage>::default().keyspace().is_none());
    /// let storage = Storage::loaded(Keyspace::default().into(), RangeSet::default());
    /// assert!(storage.keyspace().is_some_and(|keyspace| keyspace.is_empty()));
    /// ```
    #[must_use]
    pub const fn keyspace(&self) -> Option<&Arc<Keyspace>> {
        self.keyspace.as_ref()
    }

    /// Shows the cells that were written in a range, in order of the ring from token 0 upwards,
    /// until told to stop.
    ///
    /// ```
    /// use std::ops::ControlFlow;
    /// use ringlab::{ring::hash::Token, store::model::pair::{Key, Value}, ring::TokenRange};
    /// use ringlab::{store::storage::Storage, store::model::version::Siblings};
    /// let (mut storage, mut bytes) = (Storage::default(), 0);
    /// storage.join(&Key::new(b"left-pad")?, &Siblings::loaded(Value::new(b"1.3.0")?));
    /// let whole = TokenRange::whole(Token(0));
    /// storage.visit(whole, &mut |_, cell| { bytes += cell.bytes(); ControlFlow::Continue(()) })?;
    /// assert_eq!(bytes, 5);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Cells::visit`].
    pub fn visit(
        &self,
        range: TokenRange,
        each: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<(), C::Error> {
        self.cells.visit(range, each)
    }

    /// Every written cell, in order of the ring: to look at a small store as a whole.
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// use ringlab::store::storage::{Lsm, LsmSettings, Storage};
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"1.3.0")?));
    /// let mut storage = Storage::of(Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?)?;
    /// storage.try_join(&key, &cell)?;
    /// assert_eq!(storage.try_cells()?, [(key, cell)]);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Cells::visit`].
    pub fn try_cells(&self) -> Result<Vec<(Key, Siblings)>, C::Error> {
        let mut cells = Vec::new();
        self.visit(TokenRange::whole(Token(0)), &mut |key, cell| {
            cells.push((key.clone(), cell.clone()));
            ControlFlow::Continue(())
        })?;
        Ok(cells)
    }

    /// What keeps the written cells.
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, store::storage::{Lsm, LsmSettings, Storage}};
    /// let storage = Storage::of(Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?)?;
    /// assert_eq!(storage.engine().tables(), 0);
    /// # Ok::<(), ringlab::store::storage::LsmError>(())
    /// ```
    pub const fn engine(&self) -> &C {
        &self.cells
    }

    /// What keeps the written cells: to sync it, to let it work, to look after it.
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, store::storage::{Cells, Lsm, LsmSettings, Storage, Work}};
    /// let mut storage = Storage::of(Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?)?;
    /// assert_eq!(storage.engine_mut().work(1 << 20)?, Work::Idle);
    /// # Ok::<(), ringlab::store::storage::LsmError>(())
    /// ```
    pub const fn engine_mut(&mut self) -> &mut C {
        &mut self.cells
    }

    /// What a key holds that has this cell: the join of it with its row, if it has one.
    pub(crate) fn with_row<'a>(&self, key: &Key, cell: &'a Siblings) -> Cow<'a, Siblings> {
        if self.rows().is_some() && !cell.knows(Dot::LOADED) {
            whole(self.row(key), cell)
        } else {
            Cow::Borrowed(cell)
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
fn whole<'a>(row: Option<Row<'_>>, cell: &'a Siblings) -> Cow<'a, Siblings> {
    let Some((keyspace, row)) = row.filter(|_| !cell.knows(Dot::LOADED)) else {
        return Cow::Borrowed(cell);
    };
    let mut whole = cell.clone();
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
