//! Incremental flush and compaction jobs, and the choice of tables to compact.
//!
//! A job only writes its table, and then that table's key file. The `work` module commits the table
//! to the manifest.

use std::ops::Range;
use std::sync::Arc;

use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::storage::disk::Disk;

use super::dead_bytes::Amount;
use super::encode;
use super::error::LsmError;
use super::key_index::{BuildOptions, KeyFile, KeyFileBuilder};
use super::memtable::Memtable;
use super::merge::{Merge, Source};
use super::neighbours::Neighbours;
use super::settings::LsmSettings;
use super::sstable::Table;
use super::sstable::cursor::Cursor;
use super::sstable::writer::TableWriter;

/// A flush or compaction in progress.
#[derive(Clone)]
pub(super) struct Job {
    pub(super) writer: TableWriter,
    pub(super) from: JobInput,
    keys: KeyStage,
}

/// How far a job has got with its key file.
#[derive(Clone)]
enum KeyStage {
    Unwanted,
    /// The table is still being written.
    Waiting(BuildOptions),
    Started(Box<KeyFileBuilder>),
}

/// What a job has written.
pub(super) struct Output {
    pub(super) table: Arc<Table>,
    pub(super) key_file: Option<Arc<KeyFile>>,
}

/// The input of a job.
#[derive(Clone)]
pub(super) enum JobInput {
    /// The frozen memtable, with the last key written so far.
    Memtable(Option<Key>),
    /// A run of tables that are adjacent in age.
    Tables {
        merge: Merge<'static>,
        inputs: Vec<u64>,
        /// Whether the inputs include the oldest table, so that deletion markers can be dropped.
        includes_oldest: bool,
        /// What was known to be dead in the inputs when the job started.
        dead: Amount,
    },
}

impl std::fmt::Debug for Job {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Job({})", self.writer.name())
    }
}

impl Job {
    /// Starts flushing `frozen` to table `number`.
    pub(super) fn flush(
        disk: &mut impl Disk,
        number: u64,
        frozen: &Memtable,
        settings: &LsmSettings,
    ) -> Result<Self, LsmError> {
        let writer = TableWriter::create(disk, number, frozen.len(), settings)?;
        Ok(Self::new(writer, JobInput::Memtable(None)))
    }

    /// Starts compacting `cursors`, given oldest first, into table `number`.
    pub(super) fn merge(
        disk: &mut impl Disk,
        number: u64,
        cursors: Vec<(u64, Cursor)>,
        entries_max: u64,
        includes_oldest: bool,
        dead: Amount,
        settings: &LsmSettings,
    ) -> Result<Self, LsmError> {
        let inputs = cursors.iter().map(|(number, _)| *number).collect();
        let sources = cursors.into_iter().rev();
        let sources = sources.map(|(_, cursor)| Source::Table(cursor)).collect();
        let merge = Merge::new(disk, sources, Token(0))?;
        let writer = TableWriter::create(disk, number, entries_max, settings)?;
        let from = JobInput::Tables {
            merge,
            inputs,
            includes_oldest,
            dead,
        };
        Ok(Self::new(writer, from))
    }

    pub(super) const fn new(writer: TableWriter, from: JobInput) -> Self {
        let keys = KeyStage::Unwanted;
        Self { writer, from, keys }
    }

    /// Makes the job also write a key file.
    pub(super) fn with_key_file(self, options: BuildOptions) -> Self {
        let keys = KeyStage::Waiting(options);
        Self { keys, ..self }
    }

    /// Chooses whether the table gets a digest, which earlier formats do not allow.
    pub(super) fn with_digest(mut self, has_digest: bool) -> Self {
        self.writer.set_digest(has_digest);
        self
    }

    /// Returns the length of the files that the job has written.
    pub(super) fn file_bytes(&self) -> u64 {
        let keys = match &self.keys {
            KeyStage::Started(builder) => builder.file_bytes(),
            KeyStage::Unwanted | KeyStage::Waiting(_) => 0,
        };
        self.writer.file_bytes() + keys
    }

    /// Deletes the job's files. They are not in the manifest, so the next open does so if this fails.
    pub(super) fn delete_files(&self, disk: &mut impl Disk) {
        let _ = disk.delete(self.writer.name());
        if let KeyStage::Started(builder) = &self.keys {
            builder.delete_files(disk);
        }
    }

    /// Completes a job whose last [`step`](Self::step) returned `true`.
    pub(super) fn finish(&mut self, disk: &mut impl Disk) -> Result<Output, LsmError> {
        Ok(match &self.keys {
            KeyStage::Started(builder) => Output {
                table: builder.table().clone(),
                key_file: builder.file(),
            },
            KeyStage::Unwanted | KeyStage::Waiting(_) => Output {
                table: self.writer.finish(disk)?.into(),
                key_file: None,
            },
        })
    }

    /// Returns whether this job is a compaction rather than a flush.
    pub(super) const fn is_merge(&self) -> bool {
        matches!(self.from, JobInput::Tables { .. })
    }

    /// Returns the numbers of the input tables, oldest first.
    pub(super) fn inputs(&self) -> &[u64] {
        match &self.from {
            JobInput::Memtable(_) => &[],
            JobInput::Tables { inputs, .. } => inputs,
        }
    }

    /// Processes about `budget` bytes. Returns `true` once the job is ready to finish.
    ///
    /// Given the `neighbours` of its inputs, a compaction also drops what they make obsolete.
    pub(super) fn step(
        &mut self,
        disk: &mut impl Disk,
        frozen: Option<&Memtable>,
        mut neighbours: Option<Neighbours<'_>>,
        budget: u64,
    ) -> Result<bool, LsmError> {
        // Every step must process at least one entry, or a job could run forever.
        let mut remaining = budget.max(1);
        loop {
            if let KeyStage::Started(builder) = &mut self.keys {
                // A key file is derived data, so a failure to write it does not fail the job.
                return Ok(builder.step(disk, &mut remaining));
            }
            if !self.write_table(disk, frozen, neighbours.take(), &mut remaining)? {
                return Ok(false);
            }
            let KeyStage::Waiting(options) = self.keys else {
                return Ok(true);
            };
            // The key file is built by reading the table, which must be complete first.
            let table = self.writer.finish(disk)?.into();
            self.keys = KeyStage::Started(KeyFileBuilder::new(table, options).into());
        }
    }

    /// Returns `true` once the input is exhausted.
    fn write_table(
        &mut self,
        disk: &mut impl Disk,
        frozen: Option<&Memtable>,
        mut neighbours: Option<Neighbours<'_>>,
        remaining: &mut u64,
    ) -> Result<bool, LsmError> {
        match &mut self.from {
            JobInput::Memtable(after) => {
                let Some(frozen) = frozen else {
                    return Ok(true);
                };
                let mut last: Option<&Key> = None;
                let mut value = Vec::new();
                for (key, entry) in frozen.after(after.as_ref()) {
                    if *remaining == 0 {
                        debug_assert!(last.is_some(), "the flush would start over");
                        *after = last.cloned();
                        return Ok(false);
                    }
                    encode(&entry.record, &mut value);
                    self.writer.add(disk, key.token(), key.bytes(), &value)?;
                    let bytes = (key.bytes().len() + value.len()) as u64;
                    *remaining = remaining.saturating_sub(bytes);
                    last = Some(key);
                }
            }
            JobInput::Tables {
                merge,
                includes_oldest,
                ..
            } => {
                while let Some((newest, (token, key, stored))) = merge.first() {
                    if *remaining == 0 {
                        return Ok(false);
                    }
                    let value = stored.bytes();
                    let is_obsolete = match &mut neighbours {
                        Some(others) => others.is_obsolete(disk, token, key, value.is_empty()),
                        // While an older table may have the key, dropping its marker would bring
                        // the record back.
                        None => *includes_oldest && value.is_empty(),
                    };
                    if !is_obsolete {
                        self.writer.add(disk, token, key, &value)?;
                    }
                    *remaining = remaining.saturating_sub(merge.advance(disk, newest)?);
                }
            }
        }
        Ok(true)
    }
}

/// Chooses the indices of the next tables to compact. `bytes` has the size of each table, oldest
/// first, or `None` for a corrupt table.
///
/// A candidate is a run of at least `merge_width` adjacent tables of similar size. The run in the
/// lowest tier wins, and its oldest tables are taken. At most `merge_width` squared are compacted
/// at once, because a write may have to wait for the job.
pub(super) fn choose(bytes: &[Option<u64>], settings: &LsmSettings) -> Option<Range<usize>> {
    let width = settings.merge_width as usize;
    let mut best: Option<(u32, Range<usize>)> = None;
    let mut end = bytes.len();
    while end > 0 {
        // A run cannot skip a table, because its output takes one place in the order of age.
        let Some(newest) = bytes[end - 1] else {
            end -= 1;
            continue;
        };
        // Extend the run towards older tables. A smaller, older table joins the newer one's tier.
        let tier = tier_of(newest, settings);
        let in_tier = |bytes: &&Option<u64>| bytes.is_some_and(|b| tier_of(b, settings) <= tier);
        let begin = end - bytes[..end].iter().rev().take_while(in_tier).count();
        if end - begin >= width && best.as_ref().is_none_or(|(best_tier, _)| tier < *best_tier) {
            best = Some((tier, begin..end.min(begin + width * width)));
        }
        end = begin;
    }
    best.map(|(_, range)| range)
}

/// Returns a table's size tier, which approximates how often its data has been compacted.
fn tier_of(bytes: u64, settings: &LsmSettings) -> u32 {
    // The memtable limit estimates memory use, so a flushed file may be only half as large.
    let unit = (settings.memtable_bytes / 2).max(1);
    (bytes / unit).max(1).ilog(u64::from(settings.merge_width))
}

/// Returns each table's number with a cursor at its start.
pub(super) fn cursors(tables: &[Arc<Table>]) -> Vec<(u64, Cursor)> {
    let cursor = |table: &Arc<Table>| (table.number(), Cursor::new(table.clone(), Token(0)));
    tables.iter().map(cursor).collect()
}
