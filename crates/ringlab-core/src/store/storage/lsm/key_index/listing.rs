//! Reads a range of records in byte order, by merging the keys of the memtables and tables.

use std::ops::Range;
use std::sync::Arc;

use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::storage::disk::Disk;
use crate::store::storage::engine::ENTRY_COST_BYTES;
use crate::store::storage::key_range::has_value;
use crate::store::storage::lsm::pacing::SMALL_JOB_BYTES;
use crate::store::storage::lsm::sstable::Table;
use crate::store::storage::lsm::sstable::cursor::Cursor;
use crate::store::storage::lsm::{Lsm, LsmError};
use crate::store::storage::{KeyRange, OrderedRecords, RangeSet, StorageEngine, boundary};

use super::KeyEntry;
use super::buffer::{KeyBuffer, encodes_value};
use super::file::KeyCursor;
use super::gaps::successor;
use super::merge::KeyMerge;

/// Passing a deleted key costs its length divided by this, since its record is not read.
const DELETED_KEY_DISCOUNT: usize = 4;
/// The fewest deleted keys in a row that are remembered as a gap.
const GAP_KEYS_MIN: u64 = 64;

/// Why a listing has no result.
enum Failure {
    /// The key file of this table failed to read.
    KeyFile(u64),
    /// The keys of some table are not available now.
    Unavailable,
    Record(LsmError),
}

/// The keys of a memtable or table that lie in the listing's range, in its direction.
type Source<'a> = Box<dyn Iterator<Item = Result<KeyEntry, Failure>> + 'a>;

/// The merged keys of all sources.
struct Keys<'a> {
    sources: Vec<Source<'a>>,
    merge: KeyMerge,
}

/// The deleted keys that a listing has passed since the last key with a value.
struct DeletedRun {
    /// Where the run begins, or `None` at the start of a reverse listing without an end.
    from: Option<Vec<u8>>,
    /// The last of the keys.
    last: Vec<u8>,
    keys: u64,
}

impl Keys<'_> {
    fn next(&mut self) -> Result<Option<KeyEntry>, Failure> {
        self.merge
            .next(|source| self.sources[source].next().transpose())
    }
}

impl DeletedRun {
    const fn new(from: Option<Vec<u8>>) -> Self {
        Self {
            from,
            last: Vec::new(),
            keys: 0,
        }
    }

    fn add(&mut self, key: &[u8]) {
        self.from.get_or_insert_with(|| successor(key));
        key.clone_into(&mut self.last);
        self.keys += 1;
    }

    /// Returns the range of the run up to `edge`, or else up to its last key, if it is long enough to
    /// remember.
    fn into_gap(self, edge: Option<Vec<u8>>, reverse: bool) -> Option<Range<Vec<u8>>> {
        if self.keys < GAP_KEYS_MIN {
            return None;
        }
        let from = self.from?;
        Some(match reverse {
            true => edge.unwrap_or(self.last)..from,
            false => from..edge.unwrap_or_else(|| successor(&self.last)),
        })
    }
}

impl<D: Disk> Lsm<D> {
    /// Reads the first `limit` records that have a value in `range` and `tokens`, or about `budget`
    /// bytes of them. It examines at least one key. O((tables + keys examined) x log keys).
    ///
    /// Returns `None` while the keys of a table are unavailable, as when its key file is being
    /// written again.
    pub(crate) fn scan_ordered(
        &self,
        range: &KeyRange,
        tokens: &RangeSet,
        limit: usize,
        budget: u64,
    ) -> Result<Option<OrderedRecords>, LsmError> {
        loop {
            match self.try_scan_ordered(range.clone(), tokens, limit, budget) {
                Ok(found) => return Ok(Some(found)),
                Err(Failure::KeyFile(table)) => {
                    // The listing starts over without this file. Each retry removes one, so the
                    // loop ends.
                    let mut index = self.keys.write();
                    index.files.remove(&table);
                    index.lost.insert(table);
                }
                Err(Failure::Unavailable) => return Ok(None),
                Err(Failure::Record(error)) => return Err(error),
            }
        }
    }

    fn try_scan_ordered(
        &self,
        mut range: KeyRange,
        tokens: &RangeSet,
        limit: usize,
        mut budget: u64,
    ) -> Result<OrderedRecords, Failure> {
        let reverse = range.reverse;
        let remember = |run: DeletedRun, edge| {
            if let Some(gap) = run.into_gap(edge, reverse) {
                self.keys.write().gaps.insert(gap);
            }
        };
        let mut run = DeletedRun::new(range.first_edge());
        self.skip_gap_at_start(&mut range);
        let mut keys = self.keys_in(&range)?;
        let mut found = OrderedRecords::default();
        while let Some((key, has_value)) = keys.next()? {
            let cost = if has_value {
                // This key ends the run of deleted keys at `before`, and the next run starts at
                // `after`.
                let (before, after) = match reverse {
                    true => (successor(&key), key.to_vec()),
                    false => (key.to_vec(), successor(&key)),
                };
                let passed = std::mem::replace(&mut run, DeletedRun::new(Some(after)));
                remember(passed, Some(before));
                self.add_record(&key, tokens, &mut found)?
            } else {
                run.add(&key);
                (key.len() / DELETED_KEY_DISCOUNT + 1) as u64
            };
            budget = budget.saturating_sub(cost);
            if budget == 0 || found.records.len() >= limit {
                found.boundary = keys.merge.peek().map(|next| boundary(&key, next));
                break;
            }
            // An earlier listing may have found that all keys around this one are deleted.
            let gap = self.keys.read().gaps.around(&key).cloned();
            if let Some(gap) = gap {
                range.skip_to(if reverse { gap.start } else { gap.end });
                keys = self.keys_in(&range)?;
            }
        }
        remember(run, found.boundary.clone());
        Ok(found)
    }

    /// Raises the start of a range past the gap that it is in, which saves seeking twice.
    fn skip_gap_at_start(&self, range: &mut KeyRange) {
        let index = self.keys.read();
        if let Some(gap) = index.gaps.around(&range.start) {
            range.raise_start(gap.end.clone());
        }
    }

    /// Adds the record of `key` if it is in `tokens`, and returns the cost.
    fn add_record(
        &self,
        key: &[u8],
        tokens: &RangeSet,
        found: &mut OrderedRecords,
    ) -> Result<u64, Failure> {
        let mut cost = ENTRY_COST_BYTES + key.len() as u64;
        if let Some(key) = Key::new(key)
            .ok()
            .filter(|key| tokens.contains(key.token()))
            && let Some(record) = self.get(&key).map_err(Failure::Record)?
            && has_value(&record)
        {
            cost += record.bytes();
            let record = record.into_owned();
            found.records.push((key, record));
        }
        Ok(cost)
    }

    fn keys_in(&self, range: &KeyRange) -> Result<Keys<'_>, Failure> {
        let mut sources: Vec<Source<'_>> = Vec::new();
        for memtable in [&self.memtable].into_iter().chain(self.frozen.as_deref()) {
            for entries in memtable.keys_in(range) {
                let entries = entries.map(|(key, has_value)| (key.clone(), *has_value));
                sources.push(directed(entries, range.reverse));
            }
        }
        if !self.is_in_memory() {
            for table in self.tables.iter().rev() {
                sources.push(self.table_keys(table, range)?);
            }
        }
        let count = sources.len();
        let read = |source: usize| sources[source].next().transpose();
        let merge = KeyMerge::new(count, range.reverse, read)?;
        Ok(Keys { sources, merge })
    }

    fn table_keys(&self, table: &Arc<Table>, range: &KeyRange) -> Result<Source<'_>, Failure> {
        let mut index = self.keys.write();
        let number = table.number();
        if let Some(file) = index.files.get(&number) {
            let mut cursor = KeyCursor::new(file.clone(), range.clone());
            return Ok(Box::new(std::iter::from_fn(move || {
                let entry = cursor.next(&self.disk);
                entry.or(Err(Failure::KeyFile(number))).transpose()
            })));
        }
        let keys = match index.in_memory.get(&number) {
            Some(keys) => keys.clone(),
            // Sorting a large table here would block the node, and its rewrite is about to restore
            // the file.
            None if index.lost.contains(&number) && table.bytes() > SMALL_JOB_BYTES => {
                return Err(Failure::Unavailable);
            }
            None => {
                let keys = sorted_keys(&self.disk, table).or(Err(Failure::Unavailable))?;
                let keys = Arc::new(keys);
                index.in_memory.insert(number, keys.clone());
                keys
            }
        };
        let entries = keys.positions(range).map(move |index| keys.get(index));
        Ok(directed(entries, range.reverse))
    }
}

fn directed<'a>(keys: impl DoubleEndedIterator<Item = KeyEntry> + 'a, reverse: bool) -> Source<'a> {
    match reverse {
        true => Box::new(keys.rev().map(Ok)),
        false => Box::new(keys.map(Ok)),
    }
}

/// Reads and sorts all keys of a table.
fn sorted_keys(disk: &impl Disk, table: &Arc<Table>) -> Result<KeyBuffer, LsmError> {
    let mut cursor = Cursor::new(table.clone(), Token(0));
    let mut keys = KeyBuffer::default();
    cursor.advance(disk)?;
    while let Some((_, key, entry)) = cursor.entry() {
        keys.push(key, encodes_value(entry));
        cursor.advance(disk)?;
    }
    keys.sort();
    Ok(keys)
}
