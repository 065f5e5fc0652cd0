//! Runs slices of a flush or compaction on another thread, if the disk has one.
//!
//! The slice takes the job with it and only writes the job's own files. The engine commits them
//! on its own thread, and waits for the slice whenever it needs the job back.

use std::sync::Arc;

use crate::store::storage::Work;
use crate::store::storage::disk::Disk;

use super::compaction::Job;
use super::memtable::Memtable;
use super::neighbours::Neighbours;
use super::sstable::Table;
use super::{Lsm, LsmError};

/// How much larger a slice is on another thread, where no request waits for it.
const BUDGET_FACTOR: u64 = 8;

/// A slice of a flush or compaction, for [`Disk::start_task`].
#[derive(Clone, Debug)]
pub struct Task {
    job: Job,
    frozen: Option<Arc<Memtable>>,
    /// All live tables. They do not change while the task runs.
    tables: Vec<Arc<Table>>,
    budget: u64,
    /// Whether the job's input is exhausted.
    result: Result<bool, LsmError>,
}

/// The input tables and output size of a flush or compaction that is running on another thread.
#[derive(Clone)]
pub(super) struct RunningTask {
    pub(super) inputs: Vec<u64>,
    /// The length of the output files when the task started.
    pub(super) file_bytes: u64,
}

impl Task {
    /// Does the work. This reads tables, and appends to and syncs the [`output`](Self::output). It
    /// then creates that table's key file, which the engine can also do without.
    pub fn run(&mut self, disk: &mut impl Disk) {
        let neighbours = Some(Neighbours::of(self.job.inputs(), &self.tables));
        self.result = self
            .job
            .step(disk, self.frozen.as_deref(), neighbours, self.budget);
    }

    /// Returns the name of the table that the task writes.
    #[must_use]
    pub fn output(&self) -> &str {
        self.job.writer.name()
    }
}

impl<D: Disk> Lsm<D> {
    /// Like [`work`](super::StorageEngine::work), but does not wait for a slice that another thread can do.
    pub(crate) fn work_in_background(&mut self, budget: u64) -> Result<Work, LsmError> {
        if self.task.is_some() && !self.disk.is_task_finished() {
            return Ok(Work::More);
        }
        debug_assert!(
            self.task.is_none() || self.job.is_none(),
            "a task takes the job with it"
        );
        self.run_slice(budget, true)
    }

    /// Hands the next slice of the current job to the disk's thread. Returns whether it took it.
    pub(super) fn start_task(&mut self, budget: u64) -> bool {
        let budget = budget.saturating_mul(BUDGET_FACTOR);
        // A job on a nearly full disk must be checked between small slices. A salvage changes the tables.
        let may_start = self.space.headroom / 2 >= budget && !self.is_salvaging();
        if !may_start {
            return false;
        }
        let Some(job) = self.job.take() else {
            return false;
        };
        let running = RunningTask {
            inputs: job.inputs().to_vec(),
            file_bytes: job.file_bytes(),
        };
        let task = Task {
            job,
            frozen: self.frozen.clone(),
            tables: self.tables.clone(),
            budget,
            result: Ok(false),
        };
        match self.disk.start_task(Box::new(task)) {
            Ok(()) => self.task = Some(running),
            Err(refused) => self.job = Some(refused.job),
        }
        self.task.is_some()
    }

    /// Waits for the running task, if any, and takes its job back. Returns whether that job is complete.
    pub(super) fn finish_task(&mut self) -> Result<bool, LsmError> {
        let Some(task) = self.task.take().and_then(|_| self.disk.finish_task()) else {
            return Ok(false);
        };
        self.job = Some(task.job);
        task.result
    }
}
