//! A k-way merge of memtables and tables that yields the newest entry of each key.
//!
//! An entry holds its key's complete record, so older entries are skipped rather than combined.

use std::borrow::Cow;
use std::iter::Peekable;
use std::sync::Arc;

use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::disk::Disk;
use crate::store::storage::memory::keys_of;

use super::error::LsmError;
use super::memtable::Memtable;
use super::sstable::Table;
use super::sstable::cursor::Cursor;
use super::{decode, encode, memtable, sharded_map};

/// A stream of entries in ring order.
#[derive(Clone)]
pub(super) enum Source<'a> {
    Memory(Peekable<sharded_map::Range<'a, memtable::Entry>>),
    Table(Cursor),
}

/// A merging cursor over sources ordered from newest to oldest.
#[derive(Clone)]
pub(super) struct Merge<'a> {
    sources: Vec<Source<'a>>,
}

/// A token, a key and the key's stored record.
pub(super) type Entry<'a> = (Token, &'a [u8], Stored<'a>);

/// A record, decoded in a memtable or encoded in a table. Empty for a deletion marker.
#[derive(Clone, Copy)]
pub(super) enum Stored<'a> {
    Memory(&'a Key, &'a Siblings),
    Table(&'a [u8]),
}

impl<'a> Stored<'a> {
    pub(super) fn is_deletion(self) -> bool {
        match self {
            Self::Memory(_, record) => record.is_empty(),
            Self::Table(bytes) => bytes.is_empty(),
        }
    }

    /// Returns the approximate size in bytes, without encoding the record.
    fn size(self) -> u64 {
        match self {
            Self::Memory(_, record) => record.bytes(),
            Self::Table(bytes) => bytes.len() as u64,
        }
    }

    /// Decodes the entry of `key` if necessary, and passes it to `visitor`.
    pub(super) fn with_record<T>(
        self,
        token: Token,
        key: &[u8],
        visitor: impl FnOnce(&Key, &Siblings) -> T,
    ) -> Result<T, LsmError> {
        match self {
            Self::Memory(key, record) => Ok(visitor(key, record)),
            Self::Table(bytes) => {
                let key = Key::new(key).map_err(|_| LsmError::Malformed(token))?;
                Ok(visitor(&key, &decode(token, bytes)?))
            }
        }
    }

    pub(super) fn bytes(self) -> Cow<'a, [u8]> {
        match self {
            Self::Memory(_, record) => {
                let mut bytes = Vec::new();
                encode(record, &mut bytes);
                bytes.into()
            }
            Self::Table(bytes) => bytes.into(),
        }
    }
}

impl Source<'_> {
    fn entry(&mut self) -> Option<Entry<'_>> {
        match self {
            Self::Memory(entries) => {
                let (key, entry) = entries.peek()?;
                let stored = Stored::Memory(key, &entry.record);
                Some((key.token(), key.bytes(), stored))
            }
            Self::Table(cursor) => {
                let (token, key, bytes) = cursor.entry()?;
                Some((token, key, Stored::Table(bytes)))
            }
        }
    }

    fn advance(&mut self, disk: &impl Disk) -> Result<(), LsmError> {
        match self {
            Self::Memory(entries) => {
                entries.next();
                Ok(())
            }
            Self::Table(cursor) => cursor.advance(disk),
        }
    }
}

impl<'a> Merge<'a> {
    /// Merges `memtables`, given newest first, and `tables`, given oldest first, over the tokens `from` to
    /// at least `to`.
    pub(super) fn of_store(
        disk: &impl Disk,
        memtables: impl IntoIterator<Item = &'a Memtable>,
        tables: &[Arc<Table>],
        from: Token,
        to: Token,
    ) -> Result<Self, LsmError> {
        let memory = memtables.into_iter();
        let memory = memory.map(|table| table.range(keys_of(from, to)).peekable());
        let tables = tables.iter().rev();
        let tables = tables.map(|table| Cursor::new(table.clone(), from));
        let sources = memory.map(Source::Memory).chain(tables.map(Source::Table));
        Self::new(disk, sources.collect(), from)
    }

    /// Positions each source at its first entry at or after `from`.
    pub(super) fn new(
        disk: &impl Disk,
        mut sources: Vec<Source<'a>>,
        from: Token,
    ) -> Result<Self, LsmError> {
        for source in &mut sources {
            if let Source::Table(cursor) = source {
                cursor.advance(disk)?;
            }
            // A cursor starts at the beginning of a block, which may be before `from`.
            while source.entry().is_some_and(|entry| entry.0 < from) {
                source.advance(disk)?;
            }
        }
        Ok(Self { sources })
    }

    /// Returns the newest entry of the lowest remaining key, with the index of its source.
    pub(super) fn first(&mut self) -> Option<(usize, Entry<'_>)> {
        let entries = self.sources.iter_mut().map(Source::entry);
        let entries = entries.enumerate();
        let entries = entries.filter_map(|(index, entry)| Some((index, entry?)));
        // On a tie, `min_by` returns the first source, which is the newest.
        entries.min_by(|(_, a), (_, b)| (a.0, a.1).cmp(&(b.0, b.1)))
    }

    /// Moves all sources past the current key. `newest` must be the index returned by `first`.
    /// Returns the size of the entries passed, including the older ones.
    pub(super) fn advance(&mut self, disk: &impl Disk, newest: usize) -> Result<u64, LsmError> {
        let mut bytes = 0;
        self.advance_with(disk, newest, |_, key, stored| {
            bytes += key.len() as u64 + stored.size();
        })?;
        Ok(bytes)
    }

    /// Advances, and calls `passed` with the source index, key and record of each entry passed,
    /// newest first.
    pub(super) fn advance_with(
        &mut self,
        disk: &impl Disk,
        newest: usize,
        mut passed: impl FnMut(usize, &[u8], Stored<'_>),
    ) -> Result<(), LsmError> {
        let (newer, older) = self.sources.split_at_mut(newest + 1);
        let first = &mut newer[newest];
        if let Some((token, key, stored)) = first.entry() {
            passed(newest, key, stored);
            for (index, source) in (newest + 1..).zip(older) {
                if let Some((other_token, other_key, hidden)) = source.entry()
                    && (other_token, other_key) == (token, key)
                {
                    passed(index, key, hidden);
                    source.advance(disk)?;
                }
            }
        }
        // The newest source moves last, because the others are compared with its key.
        first.advance(disk)
    }
}
