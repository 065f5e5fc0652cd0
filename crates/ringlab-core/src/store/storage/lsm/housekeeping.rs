//! What a node calls to have the engine manage space: its ticks, the admission of puts, and the counts.
//!
//! The rules are those of [`Space`] and [`Reclaim`](super::reclaim::Reclaim).

use crate::keyspace::Load;
use crate::store::storage::disk::Disk;

use super::counts::Counts;
use super::dead_bytes::DeadBytes;
use super::footprint::Footprint;
use super::key_index::BuildOptions;
use super::memtable::Memtable;
use super::space::{Measurement, Space, flush_bytes};
use super::{Lsm, LsmError, ballast};

impl<D: Disk> Lsm<D> {
    /// Tells an engine that manages space that about a second has passed.
    pub(crate) fn tick(&mut self) {
        self.reclaim.tick(!self.is_in_memory(), &self.settings);
        self.measure_space();
        let live_bytes = self.live_bytes();
        self.space
            .adjust_ballast(&mut self.disk, live_bytes, &self.settings);
    }

    /// Returns whether a tick could change what the engine does, even without another write.
    pub(crate) fn needs_tick(&self) -> bool {
        self.reclaim.needs_tick()
            || self.space.needs_tick()
            || self.keys.read().first_lost().is_some()
    }

    /// Tells the engine whether it is receiving a node's share of the data. Meanwhile it merges tables
    /// only once they are many, and then many at a time, which writes each record less often.
    pub(crate) const fn set_bulk_loading(&mut self, is_loading: bool) {
        self.reclaim.set_bulk_loading(is_loading);
    }

    /// Returns whether the last tick saw more than a trickle of writes.
    pub(crate) const fn is_busy(&self) -> bool {
        self.reclaim.is_busy()
    }

    /// Returns whether the node has written nothing for several ticks.
    pub(crate) const fn is_idle(&self) -> bool {
        self.reclaim.is_idle()
    }

    /// Records that the node is still writing. An engine in memory has no syncs to avoid.
    pub(crate) fn postpone_idle(&mut self) {
        if !self.is_in_memory() {
            self.reclaim.postpone_idle();
        }
    }

    /// Makes [`work`](super::StorageEngine::work) reclaim all bytes that are dead now, except in
    /// tables that there is no space to rewrite.
    pub(crate) const fn request_compaction(&mut self) {
        self.reclaim.start_request(self.wal.active().number());
    }

    /// Returns whether a requested compaction is unfinished.
    pub(crate) const fn is_compacting(&self) -> bool {
        self.reclaim.request().is_some()
    }

    /// Returns whether puts are refused to save the remaining space for deletes.
    pub(crate) const fn is_low_on_space(&self) -> bool {
        self.space.is_low()
    }

    /// Returns the size of a file that would leave the reserve untouched, or `None` if space is low.
    pub(crate) fn room_for_file(&mut self) -> Option<u64> {
        self.measure_space();
        (!self.space.is_low()).then_some(self.space.headroom())
    }

    /// Returns whether the caller may write `bytes` of new values. The engine itself accepts any
    /// write, because it cannot tell a put from a delete.
    pub(crate) fn admit(&mut self, bytes: u64) -> bool {
        let is_measurement_due = self.space.count_put(bytes, &self.settings);
        if is_measurement_due {
            self.measure_space();
        }
        self.space.admits(bytes, &self.settings)
    }

    /// Returns whether `bytes` of values that [`Self::admit`] has just refused would fit in the reserve.
    pub(crate) fn fits_in_reserve(&self, bytes: u64) -> bool {
        self.space.fits_in_reserve(bytes, &self.settings)
    }

    /// Returns the size of the current records, including their keys, version vectors and
    /// tombstones. An engine that does not manage space counts hidden records too. O(tables).
    pub(crate) fn live_bytes(&self) -> u64 {
        self.footprint().live_bytes()
    }

    /// Returns the space that the largest flush or rewrite of a table would take.
    pub(crate) fn largest_table_bytes(&self) -> u64 {
        self.footprint().largest_table_bytes(&self.keys.read())
    }

    /// Returns an upper bound on the size of a flushed record.
    pub(crate) fn largest_block_bytes(&self) -> u64 {
        let sizes = self
            .tables
            .live()
            .iter()
            .map(|table| table.largest_block_bytes());
        sizes.max().unwrap_or(0)
    }

    /// Returns the load of the records, if the engine knows it without a scan.
    pub(crate) const fn known_load(&self) -> Option<Load> {
        self.counts.load()
    }

    /// Counts the load and the dead entries of a newly opened engine. Calls `visitor` with the load of
    /// each record, and returns the total.
    pub(crate) fn count_records(&mut self, visitor: impl FnMut(Load)) -> Result<Load, LsmError> {
        debug_assert!(self.memtables.frozen().is_none());
        let (memtable, tables) = (self.memtables.active(), self.tables.live());
        let (dead, load) = DeadBytes::count(&self.disk, memtable, tables, visitor)?;
        self.counts = Counts::new(load, dead, memtable.len() == 0);
        self.counts.save(&mut self.disk, tables, &self.settings);
        Ok(load)
    }

    /// Writes the key files that are missing, as after an upgrade, if there is space for them.
    /// O(records in those tables), in bounded memory.
    pub(crate) fn write_missing_key_files(&mut self) {
        for position in 0..self.tables.len() {
            let table = self.tables.live()[position].clone();
            if self.keys.get_mut().has_file(table.number()) {
                continue;
            }
            // The previous key file has taken space, and this one must not use up the reserve.
            self.measure_space();
            let options = BuildOptions::new(&self.settings, position == 0, self.space.reserved());
            self.keys
                .get_mut()
                .write_file(&mut self.disk, table, options);
        }
    }

    pub(super) fn measure_space(&mut self) {
        let Some(available) = ballast::release_if_needed(&mut self.disk, &self.settings) else {
            self.space = Space::UNLIMITED;
            return;
        };
        let measured = Measurement {
            // These writes have been accepted, and the next sync needs room for them.
            available: available.saturating_sub(self.wal.active().buffered_bytes()),
            job_bytes: self.jobs.file_bytes(),
            stored_bytes: self.footprint().stats().bytes,
            largest_table_bytes: self.largest_table_bytes(),
        };
        self.space.update(&measured, &self.settings);
    }

    /// Returns whether the log may preallocate. Zeros would add to what a refill writes, and take
    /// space from a disk that is nearly full.
    pub(super) const fn may_preallocate(&self) -> bool {
        self.space.fits_preallocation() && !self.reclaim.is_bulk_loading()
    }

    pub(super) fn has_space_to_flush(&self, memtable: &Memtable) -> bool {
        self.space.fits_job(flush_bytes(memtable), &self.settings)
    }

    pub(super) fn footprint(&self) -> Footprint<'_> {
        Footprint::new(
            &self.wal,
            &self.memtables,
            self.tables.live(),
            self.counts.dead(),
        )
    }
}
