//! Writes the key file of a finished table with an external merge sort, in slices.
//!
//! The table is read once. Its keys are sorted in runs of bounded size, which go to a temporary file
//! unless there is only one. A single pass then merges the runs.

use std::sync::Arc;

use crate::ring::hash::Token;
use crate::store::storage::disk::Disk;
use crate::store::storage::lsm::settings::LsmSettings;
use crate::store::storage::lsm::sstable::Table;
use crate::store::storage::lsm::sstable::cursor::Cursor;
use crate::store::storage::{KeyBuffer, KeyMerge, KeyRange, Summary, Wait};

use super::cursor::KeyCursor;
use super::file::{KeyFile, KeyWriter, Unusable};
use super::{key_file_name, runs_file_name};

/// A run takes at most the memory of a memtable divided by this, which is enough for most flushes.
const RUNS_PER_MEMTABLE: u64 = 4;
/// Maximum memory for one sorted run of keys. A run is sorted without yielding, so this also limits
/// the duration of a step.
const RUN_BYTES_MAX: u64 = 4 << 20;
/// A block of keys is as large as a block of records divided by this. A listing reads one from every table,
/// however few keys it needs.
const BLOCK_DIVISOR: usize = 4;

#[derive(Clone, Copy, Debug)]
pub(crate) struct BuildOptions {
    run_bytes: usize,
    block_bytes: usize,
    /// Whether no older table exists, so that keys without a value hide nothing and are left out.
    is_oldest: bool,
    /// The space that must stay free on the disk.
    reserved_bytes: u64,
}

impl BuildOptions {
    pub(crate) fn new(settings: &LsmSettings, is_oldest: bool, reserved_bytes: u64) -> Self {
        // The casts are safe: neither exceeds a few megabytes.
        Self {
            run_bytes: (settings.memtable_bytes / RUNS_PER_MEMTABLE).min(RUN_BYTES_MAX) as usize,
            block_bytes: settings.block_bytes as usize / BLOCK_DIVISOR,
            is_oldest,
            reserved_bytes,
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct KeyFileBuilder {
    table: Arc<Table>,
    options: BuildOptions,
    /// The position in the table, until all of it has been read.
    unread: Option<Cursor>,
    buffer: KeyBuffer,
    run_writer: Option<KeyWriter>,
    runs: Vec<Arc<KeyFile>>,
    merging: Option<(KeyMerge<KeyCursor>, KeyWriter)>,
    file: Option<Arc<KeyFile>>,
}

impl KeyFileBuilder {
    pub(crate) fn new(table: Arc<Table>, options: BuildOptions) -> Self {
        Self {
            unread: Some(Cursor::new(table.clone(), Token(0))),
            table,
            options,
            buffer: KeyBuffer::default(),
            run_writer: None,
            runs: Vec::new(),
            merging: None,
            file: None,
        }
    }

    /// Processes about `budget` bytes, and returns whether the work has ended. After an error it has,
    /// and leaves no file.
    pub(crate) fn step(&mut self, disk: &mut impl Disk, budget: &mut u64) -> bool {
        let result = self.read_table(disk, budget);
        if result.and_then(|()| self.merge_runs(disk, budget)).is_err() {
            self.delete_files(disk);
            self.unread = None;
            self.merging = None;
            self.file = None;
        }
        self.unread.is_none() && self.merging.is_none()
    }

    pub(crate) fn table(&self) -> &Arc<Table> {
        &self.table
    }

    /// Returns the key file, if it has been written.
    pub(crate) fn file(&self) -> Option<Arc<KeyFile>> {
        self.file.clone()
    }

    /// Returns the length of the unfinished files.
    pub(crate) fn file_bytes(&self) -> u64 {
        let merged = self.merging.iter().map(|(_, writer)| writer);
        let writers = self.run_writer.iter().chain(merged);
        writers.map(KeyWriter::file_bytes).sum()
    }

    /// Deletes what has been written. The next start deletes any file that this leaves behind.
    pub(crate) fn delete_files(&self, disk: &mut impl Disk) {
        for name in [runs_file_name, key_file_name] {
            let _ = disk.delete(&name(self.table.number()));
        }
    }

    fn read_table(&mut self, disk: &mut impl Disk, budget: &mut u64) -> Result<(), Unusable> {
        while *budget > 0
            && let Some(cursor) = &mut self.unread
        {
            cursor.advance(disk).or(Err(Unusable))?;
            let Some((_, key, entry)) = cursor.entry() else {
                self.unread = None;
                return self.finish_reading(disk);
            };
            *budget = budget.saturating_sub((key.len() + entry.len()) as u64);
            let summary = Summary::of_encoded(entry);
            // A key without a value is listed so that it hides the same key in older tables.
            if summary.has_value() || !self.options.is_oldest {
                self.buffer.push(key, summary);
            }
            if self.buffer.memory_bytes() >= self.options.run_bytes {
                self.write_run(disk)?;
            }
        }
        Ok(())
    }

    fn finish_reading(&mut self, disk: &mut impl Disk) -> Result<(), Unusable> {
        let mut writer = self.create(disk, key_file_name)?;
        // All keys have fitted in memory, so there is nothing to merge.
        if self.runs.is_empty() {
            self.write_buffer(disk, &mut writer)?;
            self.file = Some(writer.finish(disk)?);
            return Ok(());
        }
        self.write_run(disk)?;
        let all = KeyRange::default();
        let start = |run| KeyCursor::new(run, &all, read_from(disk));
        let cursors = self.runs.drain(..).map(start).collect::<Result<_, _>>()?;
        let merge = KeyMerge::new(cursors, &all);
        self.merging = Some((merge, writer));
        Ok(())
    }

    fn write_run(&mut self, disk: &mut impl Disk) -> Result<(), Unusable> {
        let mut writer = match self.run_writer.take() {
            Some(writer) => writer,
            None => self.create(disk, runs_file_name)?,
        };
        self.write_buffer(disk, &mut writer)?;
        self.runs.push(writer.end_run(disk)?);
        self.run_writer = Some(writer);
        Ok(())
    }

    fn write_buffer(&mut self, disk: &mut impl Disk, to: &mut KeyWriter) -> Result<(), Unusable> {
        let mut buffer = std::mem::take(&mut self.buffer);
        buffer.sort();
        let mut entries = buffer.iter();
        entries.try_for_each(|(key, summary)| to.add(disk, key, summary))
    }

    fn merge_runs(&mut self, disk: &mut impl Disk, budget: &mut u64) -> Result<(), Unusable> {
        while *budget > 0
            && let Some((merge, writer)) = &mut self.merging
        {
            let Some((key, summary)) = merge.first().and_then(|(_, run)| run.current()) else {
                self.file = Some(writer.finish(disk)?);
                self.merging = None;
                return Ok(disk.delete(&runs_file_name(self.table.number()))?);
            };
            writer.add(disk, key, summary)?;
            // Each key is read and written.
            *budget = budget.saturating_sub(2 * key.len() as u64);
            merge.advance(|run| run.advance(&KeyRange::default(), read_from(disk)))?;
        }
        Ok(())
    }

    fn create(&self, disk: &mut impl Disk, name: fn(u64) -> String) -> Result<KeyWriter, Unusable> {
        KeyWriter::create(
            disk,
            name(self.table.number()),
            &self.table,
            self.options.block_bytes,
            self.options.reserved_bytes,
        )
    }
}

/// Returns a function that reads the blocks of a run. They are read once, so they are not cached.
fn read_from(disk: &impl Disk) -> impl Fn(&KeyFile, usize) -> Result<Arc<[u8]>, Unusable> {
    |run, index| run.read_block(disk, index, Wait::Allowed)
}
