//! How much a replica stores, and how long a range may be that has no more than so much. It knows
//! no other replica.

use std::ops::ControlFlow;

use crate::keyspace::{Keyspace, Load};
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::{Dot, Siblings};

use super::{Cells, RangeSet, Row, Storage, whole};

impl<C: Cells> Storage<C> {
    /// How much is stored: keys that have a value, the requests of the rows among them, and bytes
    /// of keys and values. O(1).
    ///
    /// ```
    /// use ringlab::{keyspace::Load, store::model::pair::{Key, Value}, store::storage::Storage, store::model::version::Siblings};
    /// let mut storage = Storage::default();
    /// storage.join(&Key::new(b"left-pad")?, &Siblings::loaded(Value::new(b"1.3.0")?));
    /// assert_eq!(storage.load(), Load { keys: 1, requests: 0, bytes: 8 + 5 });
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub const fn load(&self) -> Load {
        self.load
    }

    /// Counts all of it again. O(cells).
    ///
    /// ```
    /// use ringlab::{store::model::pair::{Key, Value}, store::model::version::Siblings};
    /// use ringlab::store::storage::{Cells, MemoryCells, Storage};
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"1.3.0")?));
    /// let mut storage = Storage::of(MemoryCells::default())?;
    /// // Past the storage, which counts what it writes itself.
    /// storage.engine_mut().put(&key, &cell)?;
    /// storage.recount()?;
    /// assert_eq!(storage.load().keys, 1);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Cells::visit`].
    pub fn recount(&mut self) -> Result<(), C::Error> {
        self.load = self.try_load_in(TokenRange::whole(Token(0)))?;
        Ok(())
    }

    /// How much of that lies in `range`. O(log + cells in it).
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, ring::hash::token, store::model::pair::{Key, Value}, ring::TokenRange};
    /// use ringlab::{store::storage::{Lsm, LsmSettings, Storage}, store::model::version::Siblings};
    /// let (key, cell) = (Key::new(b"left-pad")?, Siblings::loaded(Value::new(b"1.3.0")?));
    /// let mut storage = Storage::of(Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?)?;
    /// storage.try_join(&key, &cell)?;
    /// let range = TokenRange { after: token(b"ms"), to: key.token() };
    /// assert_eq!(storage.try_load_in(range)?.bytes, 8 + 5);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Cells::visit`].
    pub fn try_load_in(&self, range: TokenRange) -> Result<Load, C::Error> {
        let mut load = Load::default();
        if let Some(keyspace) = &self.keyspace {
            let held = self.held.within(range);
            load = held.ranges().map(|range| keyspace.load(range)).sum();
        }
        self.cells.visit(range, &mut |key, cell| {
            // The row was counted above; the cell stands for both.
            let row = self.row(key);
            load += load_of(key, row, Some(cell));
            load -= load_of(key, row, None);
            ControlFlow::Continue(())
        })?;
        Ok(load)
    }

    /// A beginning of `range`, which must not go over token 0, with at most so many loaded keys, so many
    /// written ones, and so many bytes. `None` when keys of one token, which stay together, are too much.
    ///
    /// ```
    /// use ringlab::{store::storage::disk::MemoryDisk, ring::hash::Token, store::model::pair::{Key, Value}, ring::TokenRange};
    /// use ringlab::{store::storage::{Lsm, LsmSettings, Storage}, store::model::version::Siblings};
    /// let (cell, whole) = (Siblings::loaded(Value::new(b"42")?), TokenRange::whole(Token(u64::MAX)));
    /// let mut storage = Storage::of(Lsm::open(MemoryDisk::default(), LsmSettings::SMALL)?)?;
    /// storage.try_join(&Key::new(b"left-pad")?, &cell)?;
    /// storage.try_join(&Key::new(b"ms")?, &cell)?;
    /// let beginning = storage.try_beginning(whole, 1, 1 << 20)?.ok_or("one key is too much")?;
    /// assert_eq!(storage.try_load_in(beginning)?.keys, 1);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// As [`Cells::visit`].
    pub fn try_beginning(
        &self,
        range: TokenRange,
        mut keys: u64,
        bytes: u64,
    ) -> Result<Option<TokenRange>, C::Error> {
        while keys > 0 {
            let to = self.token_after(range, keys)?.unwrap_or(range.to);
            let beginning = TokenRange { to, ..range };
            if self.try_load_in(beginning)?.bytes <= bytes {
                return Ok(Some(beginning));
            }
            keys /= 2;
        }
        Ok(None)
    }

    pub(super) fn load_within(&self, ranges: &RangeSet) -> Result<Load, C::Error> {
        let loads = ranges.ranges().map(|range| self.try_load_in(range));
        loads.sum()
    }

    /// How much a key counts for: nothing when it has no value.
    pub(super) fn load_of(&self, key: &Key) -> Result<Load, C::Error> {
        let cell = self.cells.get(key)?;
        Ok(load_of(key, self.row(key), cell.as_deref()))
    }

    /// The last token of `range` up to which it has no more than `keys` rows and no more than
    /// `keys` cells; `None` when the whole range has not.
    fn token_after(&self, range: TokenRange, keys: u64) -> Result<Option<Token>, C::Error> {
        let (mut cell, mut left) = (None, keys);
        self.cells.visit(range, &mut |key, _| {
            left -= 1;
            if left > 0 {
                return ControlFlow::Continue(());
            }
            cell = Some(key.token());
            ControlFlow::Break(())
        })?;
        let place = usize::try_from(keys - 1).unwrap_or(usize::MAX);
        let row = self.keyspace.as_ref().and_then(|keyspace| {
            let held = self.held.within(range);
            let runs = held.ranges().flat_map(|range| keyspace.rows(range).runs());
            // Passes over whole runs: not one step a row.
            let row = runs.flatten().nth(place);
            row.map(|row| keyspace.token(row))
        });
        Ok(cell.into_iter().chain(row).min())
    }
}

/// How much a key counts for that has this row, and this cell if it was written.
pub(super) fn load_of(key: &Key, row: Option<Row<'_>>, cell: Option<&Siblings>) -> Load {
    let row_load = row.map_or(Load::default(), |(keyspace, row)| keyspace.load_of(row));
    let Some(cell) = cell else {
        return row_load;
    };
    let whole = whole(row, cell);
    if whole.values().next().is_none() {
        return Load::default();
    }
    let mut versions = whole.versions().iter();
    let has_row = versions.any(|version| version.dot == Dot::LOADED);
    let mut bytes = key.bytes().len() as u64 + whole.bytes();
    if has_row && let Some((keyspace, at)) = row {
        // A row's size may be told by its file instead of by its value.
        bytes = bytes + row_load.bytes - row_value_bytes(keyspace, at) - key.bytes().len() as u64;
    }
    Load {
        keys: 1,
        requests: row_load.requests,
        bytes,
    }
}

fn row_value_bytes(keyspace: &Keyspace, row: u32) -> u64 {
    keyspace.value(row).len() as u64
}
