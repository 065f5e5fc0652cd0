//! Background work: scheduling and committing flushes and compactions, and removing corrupt data.
//!
//! The set of live tables changes in one atomic manifest update, after the new table is synced.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use crate::ring::TokenRange;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::storage::disk::{Disk, DiskError};

use super::super::RangeSet;
use super::super::engine::{StorageEngine, Work};
use super::compaction::{Job, JobInput, Output, choose, cursors};
use super::counts::Counts;
use super::dead_bytes::Amount;
use super::error::{LsmError, Part};
use super::key_index::key_file_name;
use super::locked::Locked;
use super::manifest::{Listed, Manifest};
use super::merge::Stored;
use super::neighbours::Neighbours;
use super::pacing::SMALL_JOB_BYTES;
use super::sstable::cursor::Cursor;
use super::{Lsm, TABLES_MAX, Table, quarantine, sstable};
use crate::ring::hash::Token;

/// A full compaction starts when at least one entry in this many is a deletion marker.
const DELETIONS_ONE_IN: u64 = 4;

impl<D: Disk> Lsm<D> {
    /// Rewrites the table `file` without its corrupt blocks, which must lie within `lost`.
    ///
    /// Reads may return older versions of the lost keys until they are resynced from other
    /// replicas.
    ///
    /// # Errors
    ///
    /// - [`LsmError::Damaged`] if there is corruption outside `lost`. The table is unchanged, and
    ///   the caller must record the additional loss before retrying.
    /// - [`LsmError::Stopped`] if the disk failed earlier.
    /// - [`LsmError::Disk`] if a disk operation fails.
    pub(crate) fn drop_corrupt_blocks(
        &mut self,
        file: &str,
        lost: &RangeSet,
    ) -> Result<(), LsmError> {
        // An unfinished rewrite may have been started with other lost ranges.
        if self.is_salvaging() {
            self.abort_jobs();
        }
        self.salvage_step(file, lost, u64::MAX)?;
        Ok(self.garbage.free_all(&mut self.disk)?)
    }

    /// Does about `budget` bytes of [`drop_corrupt_blocks`](Self::drop_corrupt_blocks). The corrupt
    /// table stays in use until this returns [`Work::Idle`].
    pub(crate) fn salvage_step(
        &mut self,
        file: &str,
        lost: &RangeSet,
        budget: u64,
    ) -> Result<Work, LsmError> {
        self.ensure_running()?;
        let number = sstable::number_of(file);
        // The table has been replaced since its corruption was reported.
        let Some(table) = self.tables.iter().find(|t| Some(t.number()) == number) else {
            return Ok(Work::Idle);
        };
        let number = table.number();
        let mut job = match self.salvage_job.take_if(|job| job.inputs() == [number]) {
            Some(job) => job,
            None => self.start_salvage(table.clone(), lost)?,
        };
        let stepped = job.step(&mut self.disk, None, None, budget);
        if matches!(stepped, Ok(true)) {
            // Records are about to vanish, and older ones may take their place.
            self.counts = Counts::default();
            self.keys.get_mut().forget_gaps();
            return self.finish(job).map(|()| Work::Idle);
        }
        self.salvage_job = Some(job);
        stepped.map_err(|error| self.fail_job(error))?;
        // Keep compactions away from the table until it is replaced.
        self.corrupt_tables.insert(number);
        Ok(Work::More)
    }

    /// Returns whether a corrupt table is partly rewritten.
    pub(crate) const fn is_salvaging(&self) -> bool {
        self.salvage_job.is_some()
    }

    fn start_salvage(&mut self, table: Arc<Table>, lost: &RangeSet) -> Result<Job, LsmError> {
        // The mark keeps the file for the operator once it is replaced. Other jobs are aborted,
        // because one may have this table among its inputs.
        quarantine::mark(&mut self.disk, &sstable::file_name(table.number()))?;
        self.abort_jobs();
        let number = table.number();
        let entries = table.entries();
        let cursor = Cursor::new(table, Token(0)).skipping_lost(lost.clone());
        let output = self.allocate_table_number();
        let cursors = vec![(number, cursor)];
        Job::merge(
            &mut self.disk,
            output,
            cursors,
            entries,
            false,
            Amount::default(),
            &self.settings,
        )
        .map(|job| self.with_format(job, false))
    }

    /// Aborts all unfinished flushes and compactions and frees their disk space. They restart on
    /// later calls to [`work`](StorageEngine::work).
    pub fn abort_jobs(&mut self) {
        // The next open disposes of any file that this leaves behind.
        let _ = self.garbage.free_all(&mut self.disk);
        // The slice's output is about to be deleted, so its result does not matter.
        let _ = self.finish_task();
        for job in self
            .job
            .take()
            .into_iter()
            .chain(self.paused_jobs.drain(..))
            .chain(self.salvage_job.take())
        {
            job.delete_files(&mut self.disk);
        }
    }

    /// Erases the undecodable records at `token`, which can be neither read nor merged. Their bytes
    /// are kept in a file whose name ends in `.aside`, since a later release may have written them.
    ///
    /// The caller must first record that the data at this token is lost.
    ///
    /// # Errors
    ///
    /// Returns any error from [`StorageEngine::visit`] or [`StorageEngine::put`].
    pub(crate) fn erase_malformed(&mut self, token: Token) -> Result<(), LsmError> {
        let after = Token(token.0.wrapping_sub(1));
        let mut malformed = BTreeMap::new();
        let range = TokenRange { after, to: token };
        // A scan covers its first token even without a budget.
        self.entries(range, &mut 0, &mut |_, key, stored| {
            if let Stored::Table(bytes) = stored
                && Siblings::decode(bytes).is_err()
            {
                let key = Key::new(key).map_err(|_| LsmError::Malformed(token))?;
                malformed.insert(key, bytes.to_vec());
            }
            Ok(ControlFlow::Continue(()))
        })?;
        // The bytes are saved before the markers are written, after which a compaction may drop
        // them.
        self.write_aside(&malformed)?;
        for key in malformed.keys() {
            self.put(key, &Siblings::default())?;
        }
        Ok(())
    }

    /// Does about `budget` bytes of background work, or starts it on another thread if that is allowed.
    pub(super) fn run_slice(
        &mut self,
        budget: u64,
        may_start_task: bool,
    ) -> Result<Work, LsmError> {
        self.ensure_running()?;
        let stepped = self.finish_task();
        if self.handle_slice(stepped)? {
            return Ok(Work::More);
        }
        if !self.garbage.is_empty() {
            self.garbage.free_some(&mut self.disk, budget)?;
            return Ok(Work::More);
        }
        // Flushes come first, because writes may stall on them. Compactions come last, because they
        // drop the deletion markers that the check of a leftover table relies on.
        let is_flushing = self.job.is_some() || self.frozen.is_some() || self.is_full();
        if !is_flushing && self.check_leftovers()? {
            return Ok(Work::More);
        }
        self.pause_compaction_for_flush();
        self.work_step(budget, may_start_task)
    }

    /// Handles the result of a slice of the current job. Returns whether that finished the job.
    fn handle_slice(&mut self, stepped: Result<bool, LsmError>) -> Result<bool, LsmError> {
        let is_done = stepped.map_err(|error| self.fail_job(error))?;
        if is_done && let Some(job) = self.job.take() {
            self.finish(job)?;
        }
        Ok(is_done)
    }

    /// Pauses the current compaction if a flush is due, because writes may stall on the flush.
    fn pause_compaction_for_flush(&mut self) {
        let is_flush_due = self.frozen.is_some() || self.is_full();
        if is_flush_due && self.job.as_ref().is_some_and(Job::is_merge) {
            self.paused_jobs.extend(self.job.take());
        }
    }

    /// Advances the current or next job by about `budget` bytes.
    fn work_step(&mut self, budget: u64, may_start_task: bool) -> Result<Work, LsmError> {
        self.measure_space();
        if self.job.as_ref().is_some_and(|job| self.is_crowding(job)) {
            // Without the pause, the job would start again at once and fill the disk again.
            self.reclaim.back_off();
            self.abort_jobs();
            self.measure_space();
        }
        if self.job.is_none() {
            self.job = self.next_job()?;
        }
        if may_start_task && self.start_task(budget) {
            return Ok(Work::More);
        }
        let Some(job) = &mut self.job else {
            return Ok(Work::Idle);
        };
        let neighbours = Some(Neighbours::of(job.inputs(), &self.tables));
        let stepped = job.step(&mut self.disk, self.frozen.as_deref(), neighbours, budget);
        self.handle_slice(stepped)?;
        Ok(Work::More)
    }

    fn next_job(&mut self) -> Result<Option<Job>, LsmError> {
        if self
            .frozen
            .as_ref()
            .is_some_and(|frozen| !self.has_space_to_flush(frozen))
        {
            self.thaw();
        }
        // At the limit on tables, a compaction must come first.
        let can_flush = self.frozen.is_none()
            && self.tables.len() < TABLES_MAX
            && self.has_space_to_flush(&self.memtable);
        if can_flush && (self.is_full() || self.is_flush_worthwhile()) {
            self.freeze()?;
        }
        if self.frozen.is_some() {
            let number = self.allocate_table_number();
            let frozen = self.frozen.as_ref();
            let job =
                frozen.map(|memtable| Job::flush(&mut self.disk, number, memtable, &self.settings));
            let is_oldest = self.tables.is_empty();
            return Ok(job.transpose()?.map(|job| self.with_format(job, is_oldest)));
        }
        let chosen = self.choose_tier();
        // A paused compaction resumes before any other is chosen. The choices below could otherwise
        // include its inputs.
        if chosen.is_none()
            && let Some(merge) = self.paused_jobs.pop()
        {
            return Ok(Some(merge));
        }
        let chosen = chosen.or_else(|| self.choose_reindexing());
        let chosen = chosen.or_else(|| self.choose_full_compaction());
        let Some(chosen) = chosen.or_else(|| self.choose_rewrite()) else {
            return Ok(None);
        };
        let number = self.allocate_table_number();
        let inputs = &self.tables[chosen.clone()];
        let dead = self.dead.in_tables(inputs);
        let entries = self.output_entries_max(chosen.clone());
        let includes_oldest = chosen.start == 0;
        let job = Job::merge(
            &mut self.disk,
            number,
            cursors(inputs),
            entries,
            includes_oldest,
            dead,
            &self.settings,
        );
        let job = job.map_err(|error| self.fail_job(error))?;
        Ok(Some(self.with_format(job, includes_oldest)))
    }

    /// Makes a new job write its key file, and the digest if this engine's tables have one.
    fn with_format(&self, job: Job, is_oldest: bool) -> Job {
        job.with_digest(self.identifies_files())
            .with_key_file(self.key_file_options(is_oldest))
    }

    /// Selects a run of similar-sized tables. If there is no space to merge it, a shorter one is
    /// worth its writes only once the tables are many.
    fn choose_tier(&self) -> Option<Range<usize>> {
        let has_many_tables = self.tables.len() >= TABLES_MAX / 2;
        if self.reclaim.is_bulk_loading && !has_many_tables {
            return None;
        }
        let newer = self.first_table_after_paused();
        let bytes = |table: &Arc<Table>| {
            let is_intact = !self.corrupt_tables.contains(&table.number());
            // A table over half the size limit is left out, because the result of merging it could
            // be too large to rewrite on this disk.
            let may_grow = self.rewritten_bytes(table) <= self.space.table_bytes_max / 2;
            (is_intact && may_grow).then(|| table.bytes())
        };
        let bytes: Vec<_> = self.tables[newer..].iter().map(bytes).collect();
        let run = choose(&bytes, &self.settings)?;
        let shortest = if has_many_tables {
            2
        } else {
            self.settings.merge_width as usize
        };
        let ends = (run.start + shortest..=run.end).rev();
        ends.map(|end| newer + run.start..newer + end)
            .find(|run| self.may_compact(run.clone()))
    }

    /// Returns the index of the first table newer than the inputs of all paused compactions.
    ///
    /// These tables are compacted first. Otherwise they could reach the table limit during a long
    /// compaction, and a write would stall until it ends.
    fn first_table_after_paused(&self) -> usize {
        let merge = self.paused_jobs.last();
        let last = merge.and_then(|merge| merge.inputs().last());
        let index = self
            .tables
            .iter()
            .position(|table| Some(&table.number()) == last);
        index.map_or(0, |index| index + 1)
    }

    /// Selects all tables if there are enough deletion markers to justify a full compaction. This
    /// reclaims space after bulk removals, such as when ranges move to another node.
    fn choose_full_compaction(&self) -> Option<Range<usize>> {
        let sum =
            |count: fn(&Table) -> u64| self.tables.iter().map(|table| count(table)).sum::<u64>();
        let deletions = sum(Table::deletions);
        let entries = sum(Table::entries);
        let is_worthwhile = deletions > 0 && deletions.saturating_mul(DELETIONS_ONE_IN) >= entries;
        let all = 0..self.tables.len();
        (is_worthwhile && self.corrupt_tables.is_empty() && self.may_compact(all.clone()))
            .then_some(all)
    }

    /// Commits a job's table to the manifest and disposes of the job's inputs.
    fn finish(&mut self, mut job: Job) -> Result<(), LsmError> {
        let Output { table, key_file } = match job.finish(&mut self.disk) {
            Ok(output) => output,
            Err(error) => {
                job.delete_files(&mut self.disk);
                return Err(self.fail_job(error));
            }
        };
        let (tables, mut inputs) = self.tables_with(table.clone(), &job.from);
        let flushed = !job.is_merge();
        // Only a flush makes log segments obsolete: those before the active memtable's first.
        let first_log = if flushed {
            self.memtable_log
        } else {
            self.first_log
        };
        let manifest = Manifest {
            log_format: self.log_format,
            first_log,
            next_table: self.next_table,
            tables: Listed::all(&tables),
        };
        let written = manifest.write(&mut self.disk);
        if matches!(written, Err(LsmError::Disk(DiskError::Full))) {
            // The old manifest is still valid. Free the space used by this table and by paused
            // jobs.
            job.delete_files(&mut self.disk);
            self.fail_job(DiskError::Full.into());
        }
        self.stop_on_error(written)?;
        let input_bytes = self.table_bytes(&inputs);
        self.count_output(&table, job.writer.markers(), &job.from);
        self.reclaim.count_success();
        // The manifest is durable, so the engine can switch to the new tables and give up the
        // inputs.
        self.tables = tables;
        self.lookups = Locked::default();
        let logs = std::mem::replace(&mut self.first_log, first_log)..first_log;
        if flushed {
            self.garbage.memtable = Arc::unwrap_or_clone(self.frozen.take().unwrap_or_default());
            self.counts.flush();
        }
        self.save_counts();
        if let Some(file) = key_file {
            self.keys.get_mut().add_file(table.number(), file);
        }
        let logs = logs.map(|log| self.log_format.file_name(log));
        self.garbage.files.extend(logs);
        // An empty output is not in the manifest, so it is deleted with the inputs.
        inputs.extend((table.entries() == 0).then(|| table.number()));
        for number in inputs {
            self.forget_table(number);
            self.garbage.files.push(sstable::file_name(number));
        }
        // Larger inputs are freed in slices, so that requests do not wait for that.
        if input_bytes + self.garbage.memtable.bytes() <= SMALL_JOB_BYTES {
            self.garbage.free_all(&mut self.disk)?;
        }
        Ok(())
    }

    /// Drops what the engine keeps for a table that is no longer live.
    pub(super) fn forget_table(&mut self, number: u64) {
        self.corrupt_tables.remove(&number);
        self.cache.get_mut().evict_table(number);
        self.keys.get_mut().remove_table(number);
        self.garbage.files.push(key_file_name(number));
    }

    /// Returns the live tables with `new` in place of its inputs, and the numbers of those inputs.
    fn tables_with(&self, new: Arc<Table>, from: &JobInput) -> (Vec<Arc<Table>>, Vec<u64>) {
        let mut tables = self.tables.clone();
        let inputs = match from {
            JobInput::Memtable(_) => Vec::new(),
            JobInput::Tables { inputs, .. } => inputs.clone(),
        };
        let is_input = |table: &Arc<Table>| inputs.contains(&table.number());
        // The output takes its inputs' place in the order of age, or it would hide newer records.
        // The output of a flush is the newest table.
        let index = tables.iter().position(is_input).unwrap_or(tables.len());
        tables.retain(|table| !is_input(table));
        if new.entries() > 0 {
            tables.insert(index, new);
        }
        (tables, inputs)
    }

    /// Lets compactions try again the tables that they failed to read.
    pub(crate) fn retry_compactions(&mut self) {
        let salvaged = self.salvage_job.as_ref().map_or(&[][..], Job::inputs);
        self.corrupt_tables = salvaged.iter().copied().collect();
    }

    /// Aborts all jobs after `error`, and excludes a table that failed to read from compactions.
    fn fail_job(&mut self, error: LsmError) -> LsmError {
        if error == LsmError::Disk(DiskError::Full) {
            self.reclaim.back_off();
        }
        self.abort_jobs();
        let failed = match &error {
            LsmError::Damaged(corruption) if corruption.part == Part::Block => {
                Some(corruption.file.as_str())
            }
            LsmError::Disk(error) => error.unreadable_file(),
            _ => None,
        };
        self.corrupt_tables
            .extend(failed.and_then(sstable::number_of));
        error
    }

    pub(super) const fn allocate_table_number(&mut self) -> u64 {
        self.next_table += 1;
        self.next_table - 1
    }
}
