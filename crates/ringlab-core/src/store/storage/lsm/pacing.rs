//! Matches the pace of flushes and compactions to the backlog.
//!
//! Slices grow as the engine falls behind. If that is not enough, every write does a share of the
//! work, so that no single write has to wait for a whole job.

use crate::store::storage::StorageEngine;
use crate::store::storage::disk::Disk;
use crate::store::storage::engine::ENTRY_COST_BYTES;

use super::compaction::Job;
use super::memtable::Memtable;
use super::{Lsm, LsmError, TABLES_MAX};

/// The most work, in bytes, that is quick enough to do in one call.
pub(super) const SMALL_JOB_BYTES: u64 = 1 << 20;
/// The urgency rises by one for this many tables.
const TABLES_PER_URGENCY: u64 = 4;
/// The urgency that a pending flush adds by the time the next memtable is full.
const FLUSH_URGENCY: u64 = 8;
/// Bytes of background work per byte of a throttled write. This exceeds the number of times that a
/// byte is rewritten, so the backlog shrinks.
const THROTTLE_FACTOR: u64 = 16;

impl<D: Disk> Lsm<D> {
    /// Returns the factor by which to enlarge slices of background work, or `None` if there is too
    /// little work to hurry.
    pub(crate) fn urgency(&self) -> Option<u64> {
        let tables = self.tables.len() as u64 / TABLES_PER_URGENCY;
        self.has_backlog()
            .then(|| 1 + tables + self.flush_urgency())
    }

    /// Does background work for a write of `bytes` if the engine is halfway to a stall.
    pub(super) fn throttle(&mut self, bytes: u64) -> Result<(), LsmError> {
        let is_behind =
            self.flush_urgency() >= FLUSH_URGENCY / 2 || self.tables.len() >= TABLES_MAX / 2;
        if is_behind && self.has_backlog() {
            self.work((bytes + ENTRY_COST_BYTES) * THROTTLE_FACTOR)?;
        }
        Ok(())
    }

    /// Returns how close the memtable is to needing the place of the frozen one.
    fn flush_urgency(&self) -> u64 {
        if self.frozen.is_none() {
            return 0;
        }
        (self.fill_bytes() * FLUSH_URGENCY / self.settings.memtable_bytes).min(FLUSH_URGENCY)
    }

    fn has_backlog(&self) -> bool {
        let jobs = self.job.iter().chain(&self.paused_jobs);
        let inputs = jobs
            .map(Job::inputs)
            .chain(self.task.iter().map(|task| &task.inputs[..]));
        let compacting: u64 = inputs.map(|inputs| self.table_bytes(inputs)).sum();
        let flushing = self.frozen.as_deref().map_or(0, Memtable::bytes);
        !self.garbage.is_empty()
            || !self.leftovers.is_empty()
            || compacting + flushing > SMALL_JOB_BYTES
    }

    /// Returns the total size of the live tables with these numbers.
    pub(super) fn table_bytes(&self, numbers: &[u64]) -> u64 {
        let tables = self.tables.iter();
        let tables = tables.filter(|table| numbers.contains(&table.number()));
        tables.map(|table| table.bytes()).sum()
    }
}
