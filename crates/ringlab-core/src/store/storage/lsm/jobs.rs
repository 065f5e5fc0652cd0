//! The flushes and compactions that have started and are not yet committed.

use std::sync::Arc;

use crate::store::storage::disk::Disk;

use super::LsmError;
use super::background::Task;
use super::compaction::Job;
use super::memtable::Memtable;
use super::neighbours::Neighbours;
use super::sstable::Table;

/// The unfinished jobs. The manifest lists none of their files, so aborting one loses nothing.
#[derive(Clone, Default)]
pub(super) struct Jobs {
    current: Option<Job>,
    /// Present in place of `current` while another thread runs a slice of it.
    task: Option<RunningTask>,
    /// A stack of compactions paused in favour of flushes. The last one has the newest inputs and
    /// resumes first.
    paused: Vec<Job>,
    /// The rewrite of a corrupt table, which runs alongside the other jobs.
    salvage: Option<Job>,
}

/// The input tables and output size of a flush or compaction that is running on another thread.
#[derive(Clone)]
struct RunningTask {
    inputs: Vec<u64>,
    /// The length of the output files when the task started.
    file_bytes: u64,
}

impl Jobs {
    /// Returns whether a flush or compaction is unfinished. A salvage does not count.
    pub(super) const fn has_unfinished(&self) -> bool {
        self.current.is_some() || self.task.is_some() || !self.paused.is_empty()
    }

    /// Returns the job that the next slice advances, unless another thread has it.
    pub(super) const fn current(&self) -> Option<&Job> {
        self.current.as_ref()
    }

    pub(super) fn start(&mut self, job: Job) {
        debug_assert!(
            self.current.is_none(),
            "the job's files would be left behind"
        );
        self.current = Some(job);
    }

    pub(super) const fn take_current(&mut self) -> Option<Job> {
        self.current.take()
    }

    /// Advances the current job, if any, by about `budget` bytes. Returns whether it is complete.
    pub(super) fn step(
        &mut self,
        disk: &mut impl Disk,
        frozen: Option<&Memtable>,
        tables: &[Arc<Table>],
        budget: u64,
    ) -> Option<Result<bool, LsmError>> {
        let job = self.current.as_mut()?;
        let neighbours = Some(Neighbours::of(job.inputs(), tables));
        Some(job.step(disk, frozen, neighbours, budget))
    }

    /// Pauses the current job if it is a compaction.
    pub(super) fn pause_compaction(&mut self) {
        self.paused
            .extend(self.current.take_if(|job| job.is_merge()));
    }

    /// Removes the compaction that was paused last.
    pub(super) fn take_paused(&mut self) -> Option<Job> {
        self.paused.pop()
    }

    /// Returns the number of the newest table that a paused compaction reads.
    pub(super) fn newest_paused_input(&self) -> Option<u64> {
        self.paused.last()?.inputs().last().copied()
    }

    #[cfg(test)]
    pub(super) fn paused(&self) -> &[Job] {
        &self.paused
    }

    /// Returns the input tables of each job except the salvage.
    pub(super) fn inputs(&self) -> impl Iterator<Item = &[u64]> {
        let jobs = self.current.iter().chain(&self.paused).map(Job::inputs);
        jobs.chain(self.task.iter().map(|task| &task.inputs[..]))
    }

    /// Returns the length of the files of all jobs except the salvage.
    pub(super) fn file_bytes(&self) -> u64 {
        let jobs = self.current.iter().chain(&self.paused).map(Job::file_bytes);
        jobs.chain(self.task.iter().map(|task| task.file_bytes))
            .sum()
    }

    /// Hands the next slice of the current job to the disk's thread. Returns whether it took it.
    pub(super) fn start_task(
        &mut self,
        disk: &mut impl Disk,
        frozen: Option<&Arc<Memtable>>,
        tables: &[Arc<Table>],
        budget: u64,
    ) -> bool {
        let Some(job) = self.current.take() else {
            return false;
        };
        let running = RunningTask {
            inputs: job.inputs().to_vec(),
            file_bytes: job.file_bytes(),
        };
        let task = Task::new(job, frozen.cloned(), tables.to_vec(), budget);
        match disk.start_task(Box::new(task)) {
            Ok(()) => self.task = Some(running),
            Err(refused) => self.current = Some(refused.into_job().0),
        }
        self.task.is_some()
    }

    /// Returns whether [`Self::finish_task`] would have to wait.
    pub(super) fn is_task_running(&self, disk: &mut impl Disk) -> bool {
        debug_assert!(
            self.task.is_none() || self.current.is_none(),
            "a task takes the job with it"
        );
        self.task.is_some() && !disk.is_task_finished()
    }

    /// Waits for the running task, if any, and takes its job back. Returns whether that job is complete.
    pub(super) fn finish_task(&mut self, disk: &mut impl Disk) -> Result<bool, LsmError> {
        let Some(task) = self.task.take().and_then(|_| disk.finish_task()) else {
            return Ok(false);
        };
        let (job, result) = task.into_job();
        self.current = Some(job);
        result
    }

    pub(super) const fn salvage(&self) -> Option<&Job> {
        self.salvage.as_ref()
    }

    /// Removes the unfinished salvage, if it is that of `table`.
    pub(super) fn take_salvage(&mut self, table: u64) -> Option<Job> {
        self.salvage.take_if(|job| job.inputs() == [table])
    }

    pub(super) fn keep_salvage(&mut self, job: Job) {
        self.salvage = Some(job);
    }

    /// Drops all jobs and deletes their files.
    pub(super) fn abort(&mut self, disk: &mut impl Disk) {
        // The slice's output is about to be deleted, so its result does not matter.
        let _ = self.finish_task(disk);
        let jobs = self.current.take().into_iter().chain(self.paused.drain(..));
        for job in jobs.chain(self.salvage.take()) {
            job.delete_files(disk);
        }
    }
}
