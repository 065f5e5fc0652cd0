//! A log-structured merge tree, after O'Neil, Cheng, Gawlick and O'Neil (1996).
//!
//! A write goes to the write-ahead log and the memtable. A full memtable is frozen and flushed to a
//! sorted table. Tables of similar size are compacted into one (size-tiered compaction, which
//! rewrites each byte once per tier). A read searches from the newest data to the oldest.
//!
//! Removing a key writes a *deletion marker*: an empty entry that hides older ones. This differs
//! from a tombstone, which is a replicated version that the engine stores like any other.
//!
//! The engine also *manages space*: it counts `dead_bytes`, rewrites tables to `reclaim` them, and keeps
//! free `space` for doing so. It keeps its `key_index` and its `counts` on disk, so that a start need not
//! read every record.
//!
//! [`Lsm`] consists of parts that keep their fields private, such as the `wal`, the `memtables`, the
//! `tables` and the `jobs`. It orders the steps that involve several of them: reads and writes here,
//! flushes and compactions in `work`, and the rest in `recovery`, `salvage`, `housekeeping` and `in_memory`.

mod settings;
mod error;
mod bloom;
mod sharded_map;
mod ordered_keys;
mod memtable;
mod memtables;
mod wal;
mod in_memory;
mod sstable;
mod locked;
mod cache;
mod lookups;
mod tables;
mod merge;
mod manifest;
mod neighbours;
mod compaction;
mod dead_bytes;
mod counts;
mod key_index;
mod footprint;
mod reclaim;
pub(crate) mod space;
pub(crate) mod ballast;
mod garbage;
mod housekeeping;
mod pacing;
mod picker;
mod jobs;
mod work;
mod recovery;
mod quarantine;
mod salvage;
mod later_files;
mod leftovers;
mod scrub;
mod background;
mod offline;

use std::borrow::Cow;
use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;

use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::disk::log::LogPosition;
use crate::store::storage::disk::{Disk, DiskError, checksum};

use super::engine::{
    ENTRY_COST_BYTES, SequenceNumber, Stats, StorageEngine, Work, spans, visit_within_budget,
};
use super::key_range::has_value;
use super::{KeyPage, KeyRange, RangeSet, Wait};
use counts::{Counts, Previous};
use garbage::Garbage;
use jobs::Jobs;
use key_index::{KeyIndex, KeyReader};
use leftovers::Leftovers;
use locked::Locked;
use memtable::{Entry, Memtable};
use memtables::Memtables;
use merge::{Merge, Stored};
use reclaim::Reclaim;
use scrub::Scrubber;
use space::Space;
use sstable::Table;
use tables::Tables;
use wal::{LOG_SIZE_FACTOR_MAX, WAL, WAL_V1, Wal};

pub use background::Task;
pub use error::LsmError;
pub(crate) use error::{Corruption, Part};
pub(crate) use later_files::find_later_files;
pub(crate) use manifest::find_signs_of_older_manifest;
pub(crate) use offline::OfflineStore;
pub(crate) use recovery::{Recovery, Safeguards, is_engine_file};
pub(crate) use scrub::ScrubCursor;
pub(crate) use settings::OutOfBounds;
pub use settings::{CACHE_BYTES, LsmSettings};
#[cfg(test)]
pub(crate) use settings::{FILTER_ONE_IN, LOG_SEGMENT_BYTES, MEMTABLE_BYTES};

/// Number of tables at which writes stall until compaction catches up.
pub(crate) const TABLES_MAX: usize = 64;
/// Bytes of background work per step while a write is stalled.
const STALL_BUDGET: u64 = 1 << 20;

/// A log-structured storage engine on a [`Disk`].
///
/// The engine has no threads. The caller must [`sync`](StorageEngine::sync) before acknowledging a write,
/// and should call [`work`](StorageEngine::work) regularly; otherwise writes stall to flush and compact.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::store::storage::disk::MemoryDisk;
/// use ringlab::store::model::pair::{Key, Value};
/// use ringlab::internal::storage::{Lsm, LsmSettings, StorageEngine};
/// use ringlab::store::model::version::Siblings;
///
/// let mut lsm = Lsm::open(MemoryDisk::default(), LsmSettings::DEFAULT)?;
/// let key = Key::new(b"left-pad")?;
/// let record = Siblings::preloaded(Value::new(b"42")?);
/// let sequence = lsm.put(&key, &record)?;
/// assert!(lsm.durable() < sequence, "not durable until synced");
/// assert_eq!(lsm.sync()?, sequence);
///
/// let lsm = Lsm::open(lsm.into_disk(), LsmSettings::DEFAULT)?;
/// assert_eq!(lsm.get(&key)?.as_deref(), Some(&record));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone)]
pub struct Lsm<D> {
    disk: D,
    settings: LsmSettings,
    wal: Wal,
    memtables: Memtables,
    tables: Tables,
    keys: Locked<KeyIndex>,
    counts: Counts,
    jobs: Jobs,
    garbage: Garbage,
    leftovers: Leftovers,
    reclaim: Reclaim,
    space: Space,
    stopped: bool,
    recovery: Recovery,
    /// A reusable buffer for encoding records.
    encoded: Vec<u8>,
}

impl<D: Disk> Lsm<D> {
    /// Returns the current settings.
    #[must_use]
    pub const fn settings(&self) -> LsmSettings {
        self.settings
    }

    /// Changes the settings. The cache and memtable limits apply immediately; the rest apply to new
    /// tables and segments.
    ///
    /// # Errors
    ///
    /// Returns [`OutOfBounds`] for the first invalid setting and changes nothing.
    pub fn set_settings(&mut self, settings: LsmSettings) -> Result<(), OutOfBounds> {
        settings.check()?;
        self.settings = settings;
        if !self.is_in_memory() {
            self.tables.shrink_cache(settings.cache_bytes);
        }
        Ok(())
    }

    /// Returns the report of the recovery that ran when the engine was opened.
    #[must_use]
    pub const fn recovery(&self) -> &Recovery {
        &self.recovery
    }

    /// Returns whether the memtable or its log is large enough to require a flush.
    fn is_full(&self) -> bool {
        let is_at_limit = self.fill_bytes() >= self.settings.memtable_bytes;
        // On a small disk, the memtable is flushed early, so that its table can still be rewritten.
        let fills_table = self.memtables.active().stored_bytes() >= self.space.table_bytes_max();
        !self.is_in_memory() && (is_at_limit || fills_table)
    }

    /// Returns how much of the memtable's size limit is used, by the memtable or by its log.
    const fn fill_bytes(&self) -> u64 {
        let logged = self.wal.memtable_bytes() / LOG_SIZE_FACTOR_MAX;
        let bytes = self.memtables.active().bytes();
        if bytes > logged { bytes } else { logged }
    }

    /// Returns whether the engine rejects writes because an error left the disk in an unknown
    /// state.
    #[must_use]
    pub(crate) const fn is_stopped(&self) -> bool {
        self.stopped
    }

    /// Returns the number of live tables, which bounds the tables searched by a read.
    #[cfg(test)]
    pub(crate) const fn tables(&self) -> usize {
        self.tables.len()
    }

    /// Returns the file number, entries and stored bytes of each live table, oldest first.
    pub fn table_stats(&self) -> impl Iterator<Item = (u64, Stats)> {
        self.tables.live().iter().map(|table| {
            let records = table.entries();
            let bytes = table.stored_bytes();
            (table.number(), Stats { records, bytes })
        })
    }

    /// Returns the entries that have not been flushed, and their size in memory.
    #[must_use]
    pub fn memtable_stats(&self) -> Stats {
        let memtables = || self.memtables.newest_first();
        Stats {
            records: memtables().map(Memtable::len).sum(),
            bytes: memtables().map(Memtable::bytes).sum(),
        }
    }

    /// Continues on a copy of the disk, with an empty block cache.
    pub(crate) fn move_to(&mut self, disk: D) {
        self.disk = disk;
        self.tables.clear_caches();
    }

    /// Returns each table's Bloom filter bits per entry, oldest table first.
    #[cfg(test)]
    pub(crate) fn filter_bits(&self) -> Vec<u64> {
        self.tables
            .live()
            .iter()
            .map(|table| table.filter_bits())
            .collect()
    }

    /// Returns the underlying disk.
    #[must_use]
    pub const fn disk(&self) -> &D {
        &self.disk
    }

    /// Returns a mutable reference to the underlying disk.
    pub const fn disk_mut(&mut self) -> &mut D {
        &mut self.disk
    }

    /// Closes the engine and returns its disk. Unsynced writes may be lost, as in a crash.
    #[must_use]
    pub fn into_disk(self) -> D {
        self.disk
    }

    /// Returns how far the log must reach to hold every synced write.
    pub(crate) const fn watermark(&self) -> LogPosition {
        self.wal.watermark()
    }

    /// Returns whether the manifest has the format that identifies its tables and its log.
    pub(crate) const fn identifies_files(&self) -> bool {
        self.wal.identifies_files()
    }

    /// Returns whether some writes are not durable.
    pub(crate) fn has_unsynced_writes(&self) -> bool {
        self.wal.durable() < self.wal.written()
    }

    /// Starts to make all writes so far durable, without waiting for the disk.
    pub(crate) fn start_sync(&mut self) -> Result<(), LsmError> {
        let may_preallocate = self.may_preallocate();
        self.write_log(|wal, disk| wal.start_sync(disk, may_preallocate))
    }

    /// Waits for the background sync, if one is running. Fails if the engine has stopped.
    pub(crate) fn finish_sync(&mut self) -> Result<(), LsmError> {
        self.write_log(Wal::finish_sync)
    }

    /// Verifies the manifest, the log and all tables, and returns the corruption found. O(bytes).
    ///
    /// # Errors
    ///
    /// Returns [`LsmError::Disk`] if a file cannot be read. Corruption is not treated as an error.
    pub fn scrub(&self) -> Result<Vec<Corruption>, LsmError> {
        self.scrubber().verify_all()
    }

    pub(crate) const fn scrubber(&self) -> Scrubber<'_, D> {
        Scrubber::new(&self.disk, &self.wal, &self.tables)
    }

    /// Returns the first `limit` keys that have a value in `range` and `tokens`, or about `budget` bytes
    /// of them. It examines at least one key, and reads no record. O((tables + keys examined) x log keys).
    ///
    /// Returns `None` instead of a wait that is not allowed, and while the keys of a table are
    /// unavailable, as when its key file is being written again.
    pub(crate) fn first_keys(
        &self,
        range: &KeyRange,
        tokens: &RangeSet,
        limit: usize,
        budget: u64,
        wait: Wait,
    ) -> Option<KeyPage> {
        let cache_bytes = self.settings.cache_bytes;
        KeyReader::new(
            &self.disk,
            &self.memtables,
            &self.tables,
            &self.keys,
            cache_bytes,
        )
        .first_keys(range, tokens, limit, budget, wait)
    }

    /// Returns the record of `key`, which is empty if there is none. Returns `None` if that would take a
    /// block that neither the engine nor the operating system has cached, or if the record is damaged.
    pub(crate) fn get_cached(&self, key: &Key) -> Option<Cow<'_, Siblings>> {
        if let Some(record) = self.memtables.get(key) {
            return Some(Cow::Borrowed(record));
        }
        if self.is_in_memory() {
            return Some(Cow::Owned(Siblings::default()));
        }
        let record = self
            .tables
            .find_cached(&self.disk, key, self.settings.cache_bytes);
        record.map(Cow::Owned)
    }

    /// Calls `visitor` on the newest entry of each key in `range`, skipping deletion markers.
    /// The budget and the result are those of [`StorageEngine::visit_bounded`].
    fn entries(
        &self,
        range: TokenRange,
        budget: &mut u64,
        visitor: &mut EntryVisitor<'_>,
    ) -> Result<Option<Token>, LsmError> {
        let mut last = None;
        for (from, to) in spans(range) {
            let mut merge = Merge::of_store(
                &self.disk,
                self.memtables.newest_first(),
                self.tables.live(),
                from,
                to,
            )?;
            while let Some((newest, (token, key, stored))) = merge.first() {
                // A table's cursor has no end of its own.
                if token > to {
                    break;
                }
                let is_new_token = last.replace(token).is_some_and(|last| last != token);
                // The caller resumes at a token, so the budget never ends a scan between keys that
                // share one.
                if *budget == 0 && is_new_token {
                    return Ok(Some(token));
                }
                if !stored.is_deletion() && visitor(token, key, stored)?.is_break() {
                    return Ok(Some(token));
                }
                // Deletion markers and hidden entries are charged too, or a slice over a deleted
                // range would have no bound.
                let bytes = merge.advance(&self.disk, newest)?;
                *budget = budget.saturating_sub(bytes + ENTRY_COST_BYTES);
            }
            // The seek is charged last, or with many tables it would leave nothing for the entries.
            let block_bytes = |table: &Arc<Table>| table.bytes() / table.blocks().max(1) as u64;
            *budget = budget.saturating_sub(self.tables.live().iter().map(block_bytes).sum());
        }
        Ok(None)
    }

    /// Makes room for a write in the memtable and the log, stalling on background work if needed.
    fn make_room(&mut self) -> Result<(), LsmError> {
        // Without space for a flush, the memtable grows beyond its limit, so that deletes still
        // succeed.
        if self.is_full() && self.has_space_to_flush(self.memtables.active()) {
            // Only one memtable can be frozen, and each further table slows down every read.
            while self.memtables.frozen().is_some() || self.tables.len() >= TABLES_MAX {
                // No compaction is possible, as when the tables are corrupt. Waiting would never
                // end.
                if self.work(STALL_BUDGET)? == Work::Idle {
                    break;
                }
            }
            self.freeze()?;
        } else if self.wal.is_rotation_due(self.settings.log_segment_bytes) {
            self.rotate_log()?;
        }
        if self.wal.active().is_buffer_full() {
            self.write_log(Wal::write_out)?;
        }
        Ok(())
    }

    /// Freezes the memtable for flushing, and starts a new memtable and log segment.
    fn freeze(&mut self) -> Result<(), LsmError> {
        // No segment may hold writes of both memtables, because the flush deletes whole segments.
        self.rotate_log()?;
        self.memtables.freeze();
        self.wal.start_memtable();
        self.counts.freeze();
        Ok(())
    }

    /// Undoes a freeze, so that deletes can shrink a memtable for whose flush there is no space.
    fn thaw(&mut self) {
        self.memtables.thaw();
        self.wal.thaw(&self.disk);
        self.counts.thaw();
    }

    /// Appends a record to the log, and inserts it into the memtable.
    fn put_logged(&mut self, key: &Key, record: &Siblings) -> Result<(), LsmError> {
        encode(record, &mut self.encoded);
        // These two can fail, so they come before the write changes anything.
        self.throttle((key.bytes().len() + self.encoded.len()) as u64)?;
        self.make_room()?;
        self.wal.append(key, &self.encoded);
        self.reclaim
            .count_write(key.bytes().len() + self.encoded.len());
        let entry = Entry {
            record: record.clone(),
            bytes: self.encoded.len() as u64,
        };
        let previous = if let Some(entry) = self.memtables.active_mut().insert(key, entry) {
            Previous::Active(entry)
        } else if let Some(entry) = self.memtables.frozen().and_then(|frozen| frozen.entry(key)) {
            Previous::Frozen(entry)
        } else {
            let flushed = self.tables.find(&self.disk, key, self.settings.cache_bytes);
            flushed.map_or(Previous::Unreadable, Previous::Flushed)
        };
        self.counts.count_write(key, record, &previous);
        Ok(())
    }

    fn rotate_log(&mut self) -> Result<(), LsmError> {
        let may_preallocate = self.may_preallocate();
        self.write_log(|wal, disk| wal.rotate(disk, may_preallocate))
    }

    /// Runs an operation that writes or syncs the log, unless the engine has stopped. A sync after a failed
    /// one could succeed without the earlier bytes.
    fn write_log(
        &mut self,
        operation: impl FnOnce(&mut Wal, &mut D) -> Result<(), DiskError>,
    ) -> Result<(), LsmError> {
        self.ensure_running()?;
        let result = operation(&mut self.wal, &mut self.disk);
        self.stop_on_error(result.map_err(LsmError::from))
    }

    /// Stops the engine if `result` is an error, because the state of the disk is then unknown. A
    /// full disk is the exception: it is left unchanged.
    fn stop_on_error<T>(&mut self, result: Result<T, LsmError>) -> Result<T, LsmError> {
        let full = matches!(result, Err(LsmError::Disk(DiskError::Full)));
        self.stopped |= result.is_err() && !full;
        result
    }

    const fn ensure_running(&self) -> Result<(), LsmError> {
        if self.stopped {
            Err(LsmError::Stopped)
        } else {
            Ok(())
        }
    }
}

/// Shows only the stored data and whether the engine has stopped.
impl<D> fmt::Debug for Lsm<D> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Lsm")
            .field("frozen", &self.memtables.frozen())
            .field("memtable", self.memtables.active())
            .field("tables", &self.tables.live())
            .field("stopped", &self.stopped)
            .finish_non_exhaustive()
    }
}

/// A scan callback that receives a token, a key and its stored entry.
type EntryVisitor<'a> =
    dyn FnMut(Token, &[u8], Stored<'_>) -> Result<ControlFlow<()>, LsmError> + 'a;

impl<D: Disk> StorageEngine for Lsm<D> {
    type Error = LsmError;

    fn get(&self, key: &Key) -> Result<Option<Cow<'_, Siblings>>, LsmError> {
        if self.is_in_memory() {
            return Ok(self.memtables.active().get(key).map(Cow::Borrowed));
        }
        if let Some(record) = self.memtables.get(key) {
            return Ok((!record.is_empty()).then_some(Cow::Borrowed(record)));
        }
        let flushed = self
            .tables
            .find(&self.disk, key, self.settings.cache_bytes)?;
        Ok(flushed.map(|flushed| Cow::Owned(flushed.record)))
    }

    fn put(&mut self, key: &Key, siblings: &Siblings) -> Result<SequenceNumber, LsmError> {
        self.ensure_running()?;
        if self.is_in_memory() {
            self.put_in_memory(key, siblings);
            self.wal.count_unlogged();
        } else {
            self.put_logged(key, siblings)?;
        }
        if has_value(siblings) {
            // Listings jump over ranges of deleted keys, and would miss this one.
            self.keys.get_mut().note_value(key.bytes());
        }
        Ok(self.wal.written())
    }

    fn visit(
        &self,
        range: TokenRange,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<(), LsmError> {
        if self.is_in_memory() {
            self.visit_memtable(range, visitor);
            return Ok(());
        }
        let mut unlimited = u64::MAX;
        self.visit_bounded(range, &mut unlimited, visitor).map(drop)
    }

    fn visit_bounded(
        &self,
        range: TokenRange,
        budget: &mut u64,
        visitor: &mut dyn FnMut(&Key, &Siblings) -> ControlFlow<()>,
    ) -> Result<Option<Token>, LsmError> {
        if self.is_in_memory() {
            return visit_within_budget(self, range, budget, visitor);
        }
        self.entries(range, budget, &mut |token, key, stored| {
            stored.with_record(token, key, &mut *visitor)
        })
    }

    fn sync(&mut self) -> Result<SequenceNumber, LsmError> {
        if self.is_in_memory() {
            self.wal.sync_unlogged();
        } else {
            let may_preallocate = self.may_preallocate();
            self.write_log(|wal, disk| wal.sync(disk, may_preallocate))?;
        }
        Ok(self.durable())
    }

    fn durable(&self) -> SequenceNumber {
        self.wal.durable()
    }

    fn stats(&self) -> Stats {
        self.footprint().stats()
    }

    fn work(&mut self, budget: u64) -> Result<Work, LsmError> {
        self.run_slice(budget, false)
    }
}

/// Encodes `record` into `bytes`. An empty record becomes a deletion marker of zero bytes.
fn encode(record: &Siblings, bytes: &mut Vec<u8>) {
    bytes.clear();
    if !record.is_empty() {
        record.encode(bytes);
    }
}

fn decode(token: Token, bytes: &[u8]) -> Result<Siblings, LsmError> {
    Siblings::decode(bytes).map_err(|_| LsmError::Malformed(token))
}

#[cfg(test)]
mod tests;
