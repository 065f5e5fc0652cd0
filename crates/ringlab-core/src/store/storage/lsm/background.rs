//! Runs slices of a flush or compaction on another thread, if the disk has one.
//!
//! The slice takes the job with it and only writes the job's own files. The engine commits them
//! on its own thread, and waits for the slice whenever it needs the job back.

use std::sync::Arc;

use crate::store::storage::disk::Disk;

use super::LsmError;
use super::compaction::Job;
use super::memtable::Memtable;
use super::neighbours::Neighbours;
use super::sstable::Table;

/// How much larger a slice is on another thread, where no request waits for it.
pub(super) const BUDGET_FACTOR: u64 = 8;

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

impl Task {
    pub(super) const fn new(
        job: Job,
        frozen: Option<Arc<Memtable>>,
        tables: Vec<Arc<Table>>,
        budget: u64,
    ) -> Self {
        Self {
            job,
            frozen,
            tables,
            budget,
            result: Ok(false),
        }
    }

    /// Returns the job, and whether it is complete.
    pub(super) fn into_job(self) -> (Job, Result<bool, LsmError>) {
        (self.job, self.result)
    }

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
