//! Reads a range of keys in byte order, by merging the keys of the memtables and tables.

use std::ops::Range;
use std::sync::Arc;

use crate::ring::hash::{Token, token};
use crate::store::model::pair::Key;
use crate::store::storage::disk::Disk;
use crate::store::storage::engine::ENTRY_COST_BYTES;
use crate::store::storage::lsm::LsmError;
use crate::store::storage::lsm::locked::Locked;
use crate::store::storage::lsm::memtables::Memtables;
use crate::store::storage::lsm::pacing::SMALL_JOB_BYTES;
use crate::store::storage::lsm::sstable::Table;
use crate::store::storage::lsm::sstable::cursor::Cursor;
use crate::store::storage::lsm::tables::Tables;
use crate::store::storage::{
    KeyBuffer, KeyMerge, KeyPage, KeyRange, KeySource, Lookahead, RangeSet, Summary, Wait, boundary,
};

use super::KeyIndex;
use super::cursor::KeyCursor;
use super::file::{KeyFile, Unusable};
use super::gaps::DeletedRun;

/// Passing a deleted key costs its length divided by this.
const DELETED_KEY_DISCOUNT: usize = 4;
/// How many keys a page has room for at first, if its limit is as high.
const KEYS_EXPECTED: usize = 128;

/// Why a listing has no result.
enum Failure {
    /// The key file of this table failed to read.
    KeyFile(u64),
    /// This table has no key file, and its keys have not been sorted in memory.
    Unsorted(Arc<Table>),
    /// A memtable's keys have yet to be sorted, which the caller cannot wait for.
    WouldWait,
}

type Entries<'a> = Box<dyn Iterator<Item = (&'a [u8], Summary)> + 'a>;

/// The keys of a memtable or table that lie in the listing's range, in its direction.
enum Source<'a> {
    Memory(Lookahead<'a, Summary, Entries<'a>>),
    File(KeyCursor),
}

impl<'a> Source<'a> {
    fn memory(
        ascending: impl DoubleEndedIterator<Item = (&'a [u8], Summary)> + 'a,
        range: &KeyRange,
    ) -> Self {
        Self::Memory(Lookahead::new(match range.reverse {
            true => Box::new(ascending.rev()),
            false => Box::new(ascending),
        }))
    }

    #[inline]
    fn current(&self) -> Option<(&[u8], Summary)> {
        match self {
            Self::Memory(keys) => keys.current,
            Self::File(cursor) => cursor.current(),
        }
    }
}

impl KeySource for Source<'_> {
    #[inline]
    fn key(&self) -> Option<&[u8]> {
        self.current().map(|(key, _)| key)
    }
}

/// Reads keys in byte order from the engine's memtables and key files, which it borrows for one listing.
pub(in crate::store::storage::lsm) struct KeyReader<'a, D> {
    disk: &'a D,
    memtables: &'a Memtables,
    tables: &'a Tables,
    keys: &'a Locked<KeyIndex>,
    cache_bytes: u64,
}

impl<'s, D: Disk> KeyReader<'s, D> {
    pub(in crate::store::storage::lsm) const fn new(
        disk: &'s D,
        memtables: &'s Memtables,
        tables: &'s Tables,
        keys: &'s Locked<KeyIndex>,
        cache_bytes: u64,
    ) -> Self {
        Self {
            disk,
            memtables,
            tables,
            keys,
            cache_bytes,
        }
    }

    /// See [`Lsm::first_keys`](crate::store::storage::Lsm::first_keys).
    pub(crate) fn first_keys(
        &self,
        range: &KeyRange,
        tokens: &RangeSet,
        limit: usize,
        budget: u64,
        wait: Wait,
    ) -> Option<KeyPage> {
        // The listing starts over after each repair. A table needs at most two, so the loop ends.
        loop {
            match self.try_first_keys(range.clone(), tokens, limit, budget, wait) {
                Ok(page) => return Some(page),
                Err(Failure::KeyFile(table)) if wait == Wait::Allowed => {
                    let mut index = self.keys.write();
                    index.files.remove(&table);
                    index.lost.insert(table);
                }
                Err(Failure::Unsorted(table)) if wait == Wait::Allowed => {
                    self.sort_in_memory(&table)?;
                }
                Err(_) => return None,
            }
        }
    }

    fn try_first_keys(
        &self,
        mut range: KeyRange,
        tokens: &RangeSet,
        limit: usize,
        mut budget: u64,
        wait: Wait,
    ) -> Result<KeyPage, Failure> {
        let index = self.keys.read();
        let has_all_tokens = tokens.is_everything();
        let mut run = DeletedRun::at_first_edge(&range);
        let mut gaps: Vec<Range<Vec<u8>>> = Vec::new();
        // This saves seeking twice.
        if let Some(gap) = index.gaps.around(&range.start) {
            range.raise_start(gap.end.clone());
        }
        let mut merge = self.merge_keys(&index, &range, wait)?;
        let mut page = KeyPage {
            keys: KeyBuffer::with_capacity(limit.min(KEYS_EXPECTED)),
            boundary: None,
        };
        // Of the sources that have a key, the first is the newest.
        while let Some((key, summary)) = merge.first().and_then(|(_, it)| it.current()) {
            let mut known_gap = None;
            let cost = if summary.has_value() {
                gaps.extend(run.end_before(key));
                if has_all_tokens || tokens.contains(token(key)) {
                    page.keys.push(key, summary);
                }
                ENTRY_COST_BYTES + key.len() as u64
            } else {
                run.add(key);
                // An earlier listing may have found that all keys around this one are deleted.
                known_gap = index.gaps.around(key);
                (key.len() / DELETED_KEY_DISCOUNT + 1) as u64
            };
            budget = budget.saturating_sub(cost);
            if budget == 0 || page.keys.len() >= limit {
                let last = key.to_vec();
                self.advance_keys(&mut merge, &range, wait)?;
                let next = merge.first().and_then(|(_, source)| source.key());
                page.boundary = next.map(|next| boundary(&last, next));
                break;
            }
            if let Some(gap) = known_gap {
                range.skip_to(if range.reverse { &gap.start } else { &gap.end }.clone());
                merge = self.merge_keys(&index, &range, wait)?;
            } else {
                self.advance_keys(&mut merge, &range, wait)?;
            }
        }
        gaps.extend(run.end_at(|| page.boundary.clone()));
        drop(merge);
        drop(index);
        for gap in gaps {
            self.keys.write().gaps.insert(gap);
        }
        Ok(page)
    }

    /// Starts a merge of the keys in `range`, with the sources newest first.
    fn merge_keys<'a>(
        &'a self,
        index: &'a KeyIndex,
        range: &KeyRange,
        wait: Wait,
    ) -> Result<KeyMerge<Source<'a>>, Failure> {
        if !self.disk.has_files() {
            let memtable = self.memtables.active();
            let summarize = |key: &'a [u8]| {
                let record = memtable.get(&Key::new(key).ok()?)?;
                Some((key, Summary::of(record)))
            };
            let keys: Entries<'a> = Box::new(memtable.live_keys(range).filter_map(summarize));
            let source = Source::Memory(Lookahead::new(keys));
            return Ok(KeyMerge::new(vec![source], range));
        }
        let mut sources = Vec::with_capacity(self.tables.len() + 2);
        for memtable in self.memtables.newest_first() {
            let keys = memtable.summaries(range, wait).ok_or(Failure::WouldWait)?;
            sources.push(Source::memory(keys, range));
        }
        for table in self.tables.live().iter().rev() {
            let number = table.number();
            sources.push(if let Some(file) = index.files.get(&number) {
                let read = |file: &KeyFile, block| self.key_block(file, block, wait);
                let cursor = KeyCursor::new(file.clone(), range, read);
                Source::File(cursor.or(Err(Failure::KeyFile(number)))?)
            } else if let Some(keys) = index.in_memory.get(&number) {
                Source::memory(keys.within(range), range)
            } else {
                return Err(Failure::Unsorted(table.clone()));
            });
        }
        Ok(KeyMerge::new(sources, range))
    }

    #[inline]
    fn advance_keys(
        &self,
        merge: &mut KeyMerge<Source<'_>>,
        range: &KeyRange,
        wait: Wait,
    ) -> Result<(), Failure> {
        merge.advance(|source| match source {
            Source::Memory(keys) => {
                keys.advance();
                Ok(())
            }
            Source::File(cursor) => cursor
                .advance(range, |file, block| self.key_block(file, block, wait))
                .map_err(|Unusable| Failure::KeyFile(cursor.table())),
        })
    }

    fn key_block(&self, file: &KeyFile, index: usize, wait: Wait) -> Result<Arc<[u8]>, Unusable> {
        self.tables
            .key_block(self.disk, file, index, wait, self.cache_bytes)
    }

    /// Keeps the keys of a table without a key file in memory. Returns `None` if they are unavailable.
    fn sort_in_memory(&self, table: &Arc<Table>) -> Option<()> {
        // Sorting a large table here would block the node, and its rewrite is about to restore the file.
        if self.keys.read().lost.contains(&table.number()) && table.bytes() > SMALL_JOB_BYTES {
            return None;
        }
        let keys = sorted_keys(self.disk, table).ok()?;
        let mut index = self.keys.write();
        index.in_memory.insert(table.number(), keys.into());
        Some(())
    }
}

/// Reads and sorts all keys of a table.
fn sorted_keys(disk: &impl Disk, table: &Arc<Table>) -> Result<KeyBuffer, LsmError> {
    let mut cursor = Cursor::new(table.clone(), Token(0));
    let mut keys = KeyBuffer::default();
    cursor.advance(disk)?;
    while let Some((_, key, entry)) = cursor.entry() {
        keys.push(key, Summary::of_encoded(entry));
        cursor.advance(disk)?;
    }
    keys.sort();
    Ok(keys)
}
