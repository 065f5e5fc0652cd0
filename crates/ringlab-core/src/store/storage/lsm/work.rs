//! Background work: starts, advances and commits flushes and compactions.
//!
//! The set of live tables changes in one atomic manifest update, after the new table is synced.

use std::ops::Range;
use std::sync::Arc;

use crate::store::storage::disk::{Disk, DiskError};
use crate::store::storage::engine::{StorageEngine, Work};

use super::background::BUDGET_FACTOR;
use super::compaction::{Job, Output, cursors};
use super::error::{LsmError, Part};
use super::key_index::{BuildOptions, key_file_name};
use super::manifest::{Listed, Manifest};
use super::pacing::{Pressure, SMALL_JOB_BYTES};
use super::picker::Picker;
use super::space::margin;
use super::{Lsm, TABLES_MAX, Table, sstable};

impl<D: Disk> Lsm<D> {
    /// Returns whether [`work`](StorageEngine::work) has a pending flush or an unfinished compaction.
    #[must_use]
    pub(crate) fn has_pending_work(&self) -> bool {
        self.jobs.has_unfinished() || self.is_flush_due() || self.has_cleanup()
    }

    /// Returns the factor by which to enlarge slices of background work, or `None` if there is too
    /// little work to hurry.
    pub(crate) fn urgency(&self) -> Option<u64> {
        self.has_backlog().then(|| self.pressure().urgency())
    }

    /// Does background work for a write of `bytes` if the engine is halfway to a stall.
    pub(super) fn throttle(&mut self, bytes: u64) -> Result<(), LsmError> {
        if let Some(budget) = self.pressure().throttle_budget(bytes)
            && self.has_backlog()
        {
            self.work(budget)?;
        }
        Ok(())
    }

    fn pressure(&self) -> Pressure {
        let fill_bytes = self.memtables.frozen().map(|_| self.fill_bytes());
        Pressure::new(self.tables.len(), fill_bytes, &self.settings)
    }

    fn has_backlog(&self) -> bool {
        let inputs = self.jobs.inputs();
        let compacting: u64 = inputs.map(|inputs| self.tables.bytes_of(inputs)).sum();
        let flushing = self.memtables.frozen().map_or(0, |frozen| frozen.bytes());
        self.has_cleanup() || compacting + flushing > SMALL_JOB_BYTES
    }

    const fn has_cleanup(&self) -> bool {
        !self.garbage.is_empty() || !self.leftovers.is_empty()
    }

    fn is_flush_due(&self) -> bool {
        self.memtables.frozen().is_some() || self.is_full()
    }

    /// Like [`work`](StorageEngine::work), but does not wait for a slice that another thread can do.
    pub(crate) fn work_in_background(&mut self, budget: u64) -> Result<Work, LsmError> {
        if self.jobs.is_task_running(&mut self.disk) {
            return Ok(Work::More);
        }
        self.run_slice(budget, true)
    }

    /// Aborts all unfinished flushes and compactions and frees their disk space. They restart on
    /// later calls to [`work`](StorageEngine::work).
    pub fn abort_jobs(&mut self) {
        // The next open disposes of any file that this leaves behind.
        let _ = self.garbage.free_all(&mut self.disk);
        self.jobs.abort(&mut self.disk);
    }

    /// Does about `budget` bytes of background work, or starts it on another thread if that is allowed.
    pub(super) fn run_slice(
        &mut self,
        budget: u64,
        may_start_task: bool,
    ) -> Result<Work, LsmError> {
        self.ensure_running()?;
        let stepped = self.jobs.finish_task(&mut self.disk);
        if self.handle_slice(stepped)? {
            return Ok(Work::More);
        }
        if !self.garbage.is_empty() {
            self.garbage.free_some(&mut self.disk, budget)?;
            return Ok(Work::More);
        }
        // Flushes come first, because writes may stall on them. Compactions come last, because they
        // drop the deletion markers that the check of a leftover table relies on.
        let is_flushing = self.jobs.current().is_some() || self.is_flush_due();
        if !is_flushing && !self.leftovers.is_empty() {
            self.leftovers
                .check_some(&mut self.disk, &self.memtables, self.tables.live())?;
            return Ok(Work::More);
        }
        if self.is_flush_due() {
            self.jobs.pause_compaction();
        }
        self.work_step(budget, may_start_task)
    }

    /// Handles the result of a slice of the current job. Returns whether that finished the job.
    fn handle_slice(&mut self, stepped: Result<bool, LsmError>) -> Result<bool, LsmError> {
        let is_done = stepped.map_err(|error| self.fail_job(error))?;
        if is_done && let Some(job) = self.jobs.take_current() {
            self.finish(job)?;
        }
        Ok(is_done)
    }

    /// Advances the current or next job by about `budget` bytes.
    fn work_step(&mut self, budget: u64, may_start_task: bool) -> Result<Work, LsmError> {
        self.measure_space();
        if let Some(job) = self.jobs.current()
            && self.space.is_crowded_by(job, &self.settings)
        {
            // Without the pause, the job would start again at once and fill the disk again.
            self.reclaim.back_off();
            self.abort_jobs();
            self.measure_space();
        }
        if self.jobs.current().is_none()
            && let Some(job) = self.next_job()?
        {
            self.jobs.start(job);
        }
        if may_start_task && self.start_task(budget) {
            return Ok(Work::More);
        }
        let frozen = self.memtables.frozen().map(Arc::as_ref);
        let Some(stepped) = self
            .jobs
            .step(&mut self.disk, frozen, self.tables.live(), budget)
        else {
            return Ok(Work::Idle);
        };
        self.handle_slice(stepped)?;
        Ok(Work::More)
    }

    /// Offers the next part of the current flush or compaction to the disk's background thread. Returns whether
    /// that thread has started on it.
    fn start_task(&mut self, budget: u64) -> bool {
        let budget = budget.saturating_mul(BUDGET_FACTOR);
        // A job on a nearly full disk must be checked between small slices. A salvage changes the tables.
        let may_start = self.space.headroom() / 2 >= budget && !self.is_salvaging();
        let (frozen, tables) = (self.memtables.frozen(), self.tables.live());
        may_start && self.jobs.start_task(&mut self.disk, frozen, tables, budget)
    }

    fn next_job(&mut self) -> Result<Option<Job>, LsmError> {
        if let Some(frozen) = self.memtables.frozen()
            && !self.has_space_to_flush(frozen)
        {
            self.thaw();
        }
        if self.should_freeze() {
            self.freeze()?;
        }
        if let Some(frozen) = self.memtables.frozen() {
            let number = self.tables.allocate_number();
            let job = Job::flush(&mut self.disk, number, frozen, &self.settings)?;
            return Ok(Some(self.with_format(job, self.tables.live().is_empty())));
        }
        let chosen = self.picker().choose_tier(&self.jobs);
        // A paused compaction resumes before any other is chosen. The choices below could otherwise
        // include its inputs.
        if chosen.is_none()
            && let Some(merge) = self.jobs.take_paused()
        {
            return Ok(Some(merge));
        }
        let chosen = chosen.or_else(|| self.choose_reindexing());
        let chosen = chosen.or_else(|| self.picker().choose_full_compaction());
        let chosen = chosen.or_else(|| self.choose_rewrite());
        chosen.map(|run| self.start_compaction(run)).transpose()
    }

    fn should_freeze(&self) -> bool {
        let active = self.memtables.active();
        // At the limit on tables, a compaction must come first.
        let can_flush = self.memtables.frozen().is_none()
            && self.tables.len() < TABLES_MAX
            && self.has_space_to_flush(active);
        let is_worthwhile =
            || active.len() > 0 && self.picker().is_flush_worthwhile(self.wal.first_segment());
        can_flush && (self.is_full() || is_worthwhile())
    }

    fn picker(&self) -> Picker<'_> {
        Picker::new(
            &self.settings,
            &self.tables,
            self.footprint(),
            &self.space,
            &self.reclaim,
        )
    }

    /// Selects a table whose key file was lost. Listings no longer wait for those that cannot be
    /// rewritten.
    fn choose_reindexing(&mut self) -> Option<Range<usize>> {
        while let Some(number) = self.keys.get_mut().first_lost() {
            let index = self.tables.position(number);
            if let Some(run) = index.and_then(|index| self.picker().choose_single(index)) {
                return Some(run);
            }
            self.keys.get_mut().give_up_rewrite(number);
        }
        None
    }

    /// Selects a table to rewrite without its dead entries, and moves a requested compaction on.
    fn choose_rewrite(&mut self) -> Option<Range<usize>> {
        if self.reclaim.is_paused() {
            return None;
        }
        // No flush has been started, so the requested one is over or impossible.
        self.reclaim
            .start_requested_rewrites(self.tables.next_number());
        let chosen = self.picker().choose_rewrite();
        // No table is left that both needs a rewrite and fits.
        if chosen.is_none() {
            self.reclaim.end_request();
        }
        chosen
    }

    fn start_compaction(&mut self, run: Range<usize>) -> Result<Job, LsmError> {
        let number = self.tables.allocate_number();
        let (tables, dead) = (self.tables.live(), self.counts.dead());
        let inputs = &tables[run.clone()];
        let includes_oldest = run.start == 0;
        let job = Job::merge(
            &mut self.disk,
            number,
            cursors(inputs),
            dead.output_entries_max(tables, run),
            includes_oldest,
            dead.in_tables(inputs),
            &self.settings,
        );
        let job = job.map_err(|error| self.fail_job(error))?;
        Ok(self.with_format(job, includes_oldest))
    }

    /// Makes a new job write its key file, and the digest if this engine's tables have one.
    pub(super) fn with_format(&self, job: Job, is_oldest: bool) -> Job {
        let options = BuildOptions::new(&self.settings, is_oldest, margin(&self.settings));
        job.with_digest(self.identifies_files())
            .with_key_file(options)
    }

    /// Commits a job's table to the manifest and disposes of the job's inputs.
    pub(super) fn finish(&mut self, mut job: Job) -> Result<(), LsmError> {
        let Output { table, key_file } = match job.finish(&mut self.disk) {
            Ok(output) => output,
            Err(error) => {
                job.delete_files(&mut self.disk);
                return Err(self.fail_job(error));
            }
        };
        let tables = self.tables.with_output(table.clone(), job.inputs());
        let flushed = !job.is_merge();
        // Only a flush makes log segments obsolete: those before the active memtable's first.
        let first_log = if flushed {
            self.wal.memtable_segment()
        } else {
            self.wal.first_segment()
        };
        let written = self.write_manifest(first_log, &tables);
        if matches!(written, Err(LsmError::Disk(DiskError::Full))) {
            // The old manifest is still valid. Free the space used by this table and by paused
            // jobs.
            job.delete_files(&mut self.disk);
            self.fail_job(DiskError::Full.into());
        }
        self.stop_on_error(written)?;
        let input_bytes = self.tables.bytes_of(job.inputs());
        self.counts.count_output(&job, &table, self.tables.live());
        self.reclaim.count_success();
        // The manifest is durable, so the engine can switch to the new tables and give up the
        // inputs.
        self.tables.replace(tables);
        if flushed {
            self.garbage.set_memtable(self.memtables.take_frozen());
            for segment in self.wal.release_older_segments() {
                self.garbage.add_file(segment);
            }
        }
        self.counts
            .save(&mut self.disk, self.tables.live(), &self.settings);
        if let Some(file) = key_file {
            self.keys.get_mut().add_file(table.number(), file);
        }
        // An empty output is not in the manifest, so it is deleted with the inputs.
        let empty_output = (table.entries() == 0).then(|| table.number());
        for number in job.inputs().iter().copied().chain(empty_output) {
            self.forget_table(number);
            self.garbage.add_file(sstable::file_name(number));
        }
        // Larger inputs are freed in slices, so that requests do not wait for that.
        if input_bytes + self.garbage.memtable_bytes() <= SMALL_JOB_BYTES {
            self.garbage.free_all(&mut self.disk)?;
        }
        Ok(())
    }

    /// Replaces the manifest with one that lists `tables`, and the segments from `first_log` on.
    pub(super) fn write_manifest(
        &mut self,
        first_log: u64,
        tables: &[Arc<Table>],
    ) -> Result<(), LsmError> {
        let manifest = Manifest {
            log_format: self.wal.format(),
            first_log,
            next_table: self.tables.next_number(),
            tables: Listed::all(tables),
        };
        manifest.write(&mut self.disk)
    }

    /// Drops what the engine keeps for a table that is no longer live.
    pub(super) fn forget_table(&mut self, number: u64) {
        self.tables.forget(number);
        self.keys.get_mut().remove_table(number);
        self.garbage.add_file(key_file_name(number));
    }

    /// Aborts all jobs after `error`, and excludes a table that failed to read from compactions.
    pub(super) fn fail_job(&mut self, error: LsmError) -> LsmError {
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
        if let Some(number) = failed.and_then(sstable::number_of) {
            self.tables.mark_corrupt(number);
        }
        error
    }
}
