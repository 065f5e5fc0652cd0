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

mod settings;
mod error;
mod bloom;
mod sharded_map;
mod ordered_keys;
mod memtable;
mod in_memory;
mod sstable;
mod locked;
mod cache;
mod lookups;
mod merge;
mod manifest;
mod neighbours;
mod compaction;
mod dead_bytes;
mod counts;
mod key_index;
mod reclaim;
pub(crate) mod space;
pub(crate) mod ballast;
mod garbage;
mod pacing;
mod work;
mod recovery;
mod quarantine;
mod later_files;
mod leftovers;
mod scrub;
mod sync;
mod background;
mod offline;

use std::borrow::Cow;
use std::fmt;
use std::ops::ControlFlow;
use std::sync::Arc;

use crate::codec::write_bytes;
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::sorted::SortedSet;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::disk::log::{self, Log, LogPosition};
use crate::store::storage::disk::{Disk, DiskError, checksum};

use super::engine::{
    ENTRY_COST_BYTES, SequenceNumber, Stats, StorageEngine, Work, spans, visit_within_budget,
};
use super::key_range::has_value;
use super::memory::keys_of;
use background::RunningTask;
use cache::Cache;
use compaction::Job;
use counts::Counts;
use dead_bytes::DeadBytes;
use garbage::Garbage;
use key_index::KeyIndex;
use leftovers::TableCheck;
use locked::Locked;
use lookups::{Flushed, RecentLookups};
use memtable::{Entry, Memtable};
use merge::{Merge, Source, Stored};
use reclaim::Reclaim;
use space::Space;
use sstable::cursor::Cursor;
use sstable::{BlockValue, Table};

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

/// The format of the write-ahead log. Segments and tables are numbered independently, so checksums
/// use even file numbers for segments and odd ones for tables.
const WAL: log::LogFormat = log::LogFormat {
    suffix: ".wal",
    checksum_tag: 0,
    // Lost records can be restored from other replicas.
    duplicate_records: false,
    id: None,
};
/// The log of manifest format 1, whose suffix invites log cleaners to delete it.
const WAL_V1: log::LogFormat = log::LogFormat {
    suffix: ".log",
    ..WAL
};
/// The first payload byte of a log record that holds a write.
const KIND_WRITE: u8 = 1;

/// Number of tables at which writes stall until compaction catches up.
pub(crate) const TABLES_MAX: usize = 64;
/// Maximum size of a memtable's log, as a multiple of the memtable size limit. Overwriting the same
/// keys grows the log without filling the memtable.
const LOG_SIZE_FACTOR_MAX: u64 = 4;
/// Maximum number of closed log segments, to bound open files. At this limit, the active segment
/// grows beyond its configured size.
const SEGMENTS_MAX: u64 = 64;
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
    memtable: Memtable,
    /// A full memtable that is waiting for its flush to finish.
    frozen: Option<Arc<Memtable>>,
    log_format: log::LogFormat,
    log: Log,
    /// Where the last write ends in the log.
    written_end: LogPosition,
    /// Where the last synced write ends.
    synced_end: LogPosition,
    /// The values of `written` and `written_end` when the running background sync started.
    syncing: Option<(u64, LogPosition)>,
    /// The oldest segment with writes that have not been flushed to a table.
    first_log: u64,
    /// The oldest segment with writes in `memtable`.
    memtable_log: u64,
    /// Total length of the closed segments that belong to `memtable`.
    logged: u64,
    /// The live tables, oldest first.
    tables: Vec<Arc<Table>>,
    next_table: u64,
    /// Tables with a corrupt or unreadable block. Compaction skips them, since it would fail again.
    corrupt_tables: SortedSet<u64>,
    job: Option<Job>,
    /// Present in place of `job` while another thread runs a slice of it.
    task: Option<RunningTask>,
    /// A stack of compactions paused in favour of flushes. The last one has the newest inputs and
    /// resumes first.
    paused_jobs: Vec<Job>,
    /// The rewrite of a corrupt table, which runs alongside the other jobs.
    salvage_job: Option<Job>,
    garbage: Garbage,
    /// The unlisted tables that recovery has left to check. Compactions wait for them, because they
    /// drop the deletion markers that a check relies on.
    leftovers: Vec<TableCheck>,
    counts: Counts,
    dead: DeadBytes,
    reclaim: Reclaim,
    space: Space,
    keys: Locked<KeyIndex>,
    cache: Locked<Cache>,
    lookups: Locked<RecentLookups>,
    written: u64,
    durable: u64,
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
            self.cache.get_mut().shrink(settings.cache_bytes);
        }
        Ok(())
    }

    /// Returns the report of the recovery that ran when the engine was opened.
    #[must_use]
    pub const fn recovery(&self) -> &Recovery {
        &self.recovery
    }

    /// Returns whether [`work`](StorageEngine::work) has a pending flush or an unfinished compaction.
    #[must_use]
    pub(crate) fn has_pending_work(&self) -> bool {
        let has_job = self.job.is_some() || self.task.is_some() || !self.paused_jobs.is_empty();
        let is_flush_due = self.frozen.is_some() || self.is_full();
        let has_cleanup = !self.garbage.is_empty() || !self.leftovers.is_empty();
        has_job || is_flush_due || has_cleanup
    }

    /// Returns whether the memtable or its log is large enough to require a flush.
    fn is_full(&self) -> bool {
        let is_at_limit = self.fill_bytes() >= self.settings.memtable_bytes;
        // On a small disk, the memtable is flushed early, so that its table can still be rewritten.
        let fills_table = self.memtable.stored_bytes() >= self.space.table_bytes_max;
        !self.is_in_memory() && (is_at_limit || fills_table)
    }

    /// Returns how much of the memtable's size limit is used, by the memtable or by its log.
    const fn fill_bytes(&self) -> u64 {
        let logged = (self.logged + self.log.bytes()) / LOG_SIZE_FACTOR_MAX;
        let bytes = self.memtable.bytes();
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
        self.tables.iter().map(|table| {
            let records = table.entries();
            let bytes = table.stored_bytes();
            (table.number(), Stats { records, bytes })
        })
    }

    /// Returns the entries that have not been flushed, and their size in memory.
    #[must_use]
    pub fn memtable_stats(&self) -> Stats {
        let memtables = || self.frozen.as_deref().into_iter().chain([&self.memtable]);
        Stats {
            records: memtables().map(Memtable::len).sum(),
            bytes: memtables().map(Memtable::bytes).sum(),
        }
    }

    /// Continues on a copy of the disk, with an empty block cache.
    pub(crate) fn move_to(&mut self, disk: D) {
        self.disk = disk;
        self.cache = Locked::default();
        self.lookups = Locked::default();
    }

    /// Returns each table's Bloom filter bits per entry, oldest table first.
    #[cfg(test)]
    pub(crate) fn filter_bits(&self) -> Vec<u64> {
        self.tables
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
        self.synced_end
    }

    /// Returns whether the manifest has the format that identifies its tables and its log.
    pub(crate) const fn identifies_files(&self) -> bool {
        self.log_format.id.is_some()
    }

    /// Returns the record of `key`, which is empty if there is none. Returns `None` if that would take a
    /// block that neither the engine nor the operating system has cached, or if the record is damaged.
    pub(crate) fn get_cached(&self, key: &Key) -> Option<Cow<'_, Siblings>> {
        if let Some(record) = self.find_unflushed(key) {
            return Some(Cow::Borrowed(record));
        }
        if self.is_in_memory() {
            return Some(Cow::Owned(Siblings::default()));
        }
        let record_of = |encoded: &[u8]| match encoded {
            // This is a deletion marker, which hides the records in older tables.
            [] => Some(Cow::Owned(Siblings::default())),
            _ => decode(key.token(), encoded).ok().map(Cow::Owned),
        };
        for table in self.tables.iter().rev() {
            for index in table.blocks_with(key.token()) {
                if let Some(block) = self.cache.read().get(&**table, index) {
                    if let Some(encoded) = block.find(key).ok()? {
                        return record_of(encoded);
                    }
                } else {
                    let block = table.try_read_block(&self.disk, index)?;
                    let bytes_max = self.settings.cache_bytes;
                    self.cache
                        .write()
                        .insert(&**table, index, block.clone(), bytes_max);
                    if let Some(encoded) = sstable::find_in(&block, key.bytes()).ok()? {
                        return record_of(&block[encoded]);
                    }
                }
            }
        }
        Some(Cow::Owned(Siblings::default()))
    }

    /// Returns the entry of `key` in the memtables, which may be a deletion marker.
    fn find_unflushed(&self, key: &Key) -> Option<&Siblings> {
        let record = self.memtable.get(key);
        record.or_else(|| self.frozen.as_ref()?.get(key))
    }

    fn find(&self, key: &Key) -> Result<Option<Cow<'_, Siblings>>, LsmError> {
        if let Some(record) = self.find_unflushed(key) {
            return Ok((!record.is_empty()).then_some(Cow::Borrowed(record)));
        }
        let flushed = self.find_flushed(key)?;
        Ok(flushed.map(|flushed| Cow::Owned(flushed.record)))
    }

    /// Returns the record of `key` in the tables, unless it has been deleted there.
    fn find_flushed(&self, key: &Key) -> Result<Option<Flushed>, LsmError> {
        if let Some(result) = self.lookups.read().get(key) {
            return Ok(result.clone());
        }
        let result = match self.find_in_tables(key)? {
            // An empty entry is a deletion marker. The search has stopped at it, so older records
            // stay hidden.
            Some((table, found)) if !found.bytes().is_empty() => Some(Flushed {
                table,
                bytes: found.bytes().len() as u64,
                record: decode(key.token(), found.bytes())?,
            }),
            _ => None,
        };
        if !self.tables.is_empty() {
            let mut lookups = self.lookups.write();
            lookups.insert(key, result.as_ref(), self.settings.cache_bytes);
        }
        Ok(result)
    }

    /// Returns the newest flushed entry of `key`, with the number of its table.
    fn find_in_tables(&self, key: &Key) -> Result<Option<(u64, BlockValue)>, LsmError> {
        for table in self.tables.iter().rev() {
            let block = |index| {
                let mut cache = self.cache.write();
                cache.block(&self.disk, table, index, self.settings.cache_bytes)
            };
            if let Some(found) = table.find(key.token(), key.bytes(), block)? {
                return Ok(Some((table.number(), found)));
            }
        }
        Ok(None)
    }

    /// Merges the memtables and tables, newest first, over the tokens `from` to at least `to`.
    fn merged(&self, from: Token, to: Token) -> Result<Merge<'_>, LsmError> {
        let memory = [Some(&self.memtable), self.frozen.as_deref()];
        let memory = memory.into_iter().flatten();
        let memory = memory.map(|table| table.range(keys_of(from, to)).peekable());
        let tables = self.tables.iter().rev();
        let tables = tables.map(|table| Cursor::new(table.clone(), from));
        let sources = memory.map(Source::Memory).chain(tables.map(Source::Table));
        Merge::new(&self.disk, sources.collect(), from)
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
            let mut merge = self.merged(from, to)?;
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
            *budget = budget.saturating_sub(self.tables.iter().map(block_bytes).sum());
        }
        Ok(None)
    }

    /// Makes room for a write in the memtable and the log, stalling on background work if needed.
    fn make_room(&mut self) -> Result<(), LsmError> {
        // Without space for a flush, the memtable grows beyond its limit, so that deletes still
        // succeed.
        if self.is_full() && self.has_space_to_flush(&self.memtable) {
            // Only one memtable can be frozen, and each further table slows down every read.
            while self.frozen.is_some() || self.tables.len() >= TABLES_MAX {
                // No compaction is possible, as when the tables are corrupt. Waiting would never
                // end.
                if self.work(STALL_BUDGET)? == Work::Idle {
                    break;
                }
            }
            self.freeze()?;
        } else if self.log.bytes() >= self.settings.log_segment_bytes
            && self.log.number() - self.first_log < SEGMENTS_MAX
        {
            self.rotate_log()?;
        }
        if self.log.is_buffer_full() {
            let written = self.log.write_out(&mut self.disk);
            self.stop_on_error(written.map_err(LsmError::from))?;
        }
        Ok(())
    }

    /// Freezes the memtable for flushing, and starts a new memtable and log segment.
    fn freeze(&mut self) -> Result<(), LsmError> {
        debug_assert!(self.frozen.is_none(), "the frozen memtable would be lost");
        // No segment may hold writes of both memtables, because the flush deletes whole segments.
        self.rotate_log()?;
        self.frozen = Some(Arc::new(std::mem::take(&mut self.memtable)));
        self.memtable_log = self.log.number();
        self.logged = 0;
        self.dead.freeze();
        self.counts.freeze();
        Ok(())
    }

    /// Undoes a freeze, so that deletes can shrink a memtable for whose flush there is no space.
    fn thaw(&mut self) {
        let Some(frozen) = self.frozen.take() else {
            return;
        };
        let newer = std::mem::replace(&mut self.memtable, Arc::unwrap_or_clone(frozen));
        for (key, entry) in newer.after(None) {
            self.memtable.insert(key, entry.clone());
        }
        // The frozen memtable's segments belong to the active one again, and its flush will delete
        // them.
        let length = |number| self.disk.length(&self.log_format.file_name(number));
        let segments = (self.first_log..self.memtable_log).flat_map(length);
        self.logged += segments.sum::<u64>();
        self.memtable_log = self.first_log;
        self.dead.thaw();
    }

    /// Appends a record to the log, and inserts it into the memtable.
    fn put_logged(&mut self, key: &Key, record: &Siblings) -> Result<(), LsmError> {
        encode(record, &mut self.encoded);
        // These two can fail, so they come before the write changes anything.
        self.throttle((key.bytes().len() + self.encoded.len()) as u64)?;
        self.make_room()?;
        log_write(&mut self.log, key, &self.encoded);
        self.written_end = self.log.end();
        self.reclaim
            .count_write(key.bytes().len() + self.encoded.len());
        let entry = Entry {
            record: record.clone(),
            bytes: self.encoded.len() as u64,
        };
        let overwritten = self.memtable.insert(key, entry);
        self.count_write(key, record, overwritten);
        Ok(())
    }

    fn rotate_log(&mut self) -> Result<(), LsmError> {
        // The new segment records the old one's length as synced. Otherwise a torn tail in the old
        // segment would look like corruption.
        self.sync()?;
        let next = self.log.number() + 1;
        let previous = self.log.bytes();
        let log = Log::create(&mut self.disk, self.log_format, next, previous);
        self.log = self.stop_on_error(log.map_err(LsmError::from))?;
        self.logged += previous;
        Ok(())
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
            .field("frozen", &self.frozen)
            .field("memtable", &self.memtable)
            .field("tables", &self.tables)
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
            return Ok(self.memtable.get(key).map(Cow::Borrowed));
        }
        self.find(key)
    }

    fn put(&mut self, key: &Key, siblings: &Siblings) -> Result<SequenceNumber, LsmError> {
        self.ensure_running()?;
        if self.is_in_memory() {
            self.put_in_memory(key, siblings);
        } else {
            self.put_logged(key, siblings)?;
        }
        if has_value(siblings) {
            // Listings jump over ranges of deleted keys, and would miss this one.
            self.keys.get_mut().note_value(key.bytes());
        }
        self.written += 1;
        Ok(SequenceNumber(self.written))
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
            self.durable = self.written;
            return Ok(self.durable());
        }
        // This also fails if the engine has stopped. A sync after a failed one could succeed
        // without the earlier bytes.
        self.finish_sync()?;
        self.preallocate_log()?;
        let synced = self.log.sync(&mut self.disk);
        self.stop_on_error(synced.map_err(LsmError::from))?;
        self.durable = self.written;
        self.synced_end = self.written_end;
        Ok(self.durable())
    }

    fn durable(&self) -> SequenceNumber {
        SequenceNumber(self.durable)
    }

    fn stats(&self) -> Stats {
        let memory = [Some(&self.memtable), self.frozen.as_deref()];
        let memory = memory.into_iter().flatten();
        let memory = memory.map(|table| (table.len(), table.stored_bytes()));
        let tables = self.tables.iter();
        let tables =
            tables.map(|table| (table.entries() - table.deletions(), table.stored_bytes()));
        let mut stats = Stats::default();
        for (records, bytes) in memory.chain(tables) {
            stats.records += records;
            stats.bytes += bytes;
        }
        stats
    }

    fn work(&mut self, budget: u64) -> Result<Work, LsmError> {
        self.run_slice(budget, false)
    }
}

fn log_write(log: &mut Log, key: &Key, encoded: &[u8]) {
    log.append(|out| {
        out.push(KIND_WRITE);
        write_bytes(out, key.bytes());
        out.extend_from_slice(encoded);
    });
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
