//! Keeps enough free space to log deletes and to reclaim what they free.
//!
//! Reclaiming needs room for a new copy of one table. So tables are limited to a share of the disk,
//! and puts are refused while the free space is less than the largest table plus a few *margins*. A
//! margin is what a job leaves free for the log, the journal and the manifest.

use std::ops::Range;
use std::sync::Arc;

use crate::store::storage::disk::Disk;
use crate::store::storage::disk::log::PREALLOCATION_BYTES_MAX;

use super::compaction::Job;
use super::memtable::Memtable;
use super::sstable::Table;
use super::{Lsm, LsmSettings, StorageEngine, WAL, ballast};

/// A table may grow to the engine's capacity divided by this. The capacity is the space that the
/// engine uses or could use.
const TABLES_PER_CAPACITY: u64 = 8;
/// The number of margins that puts must leave free. Several nodes may share a disk.
const RESERVED_MARGINS: u64 = 4;
/// The number of those margins that no value may ever take.
pub(crate) const UNTOUCHED_MARGINS: u64 = 2;
/// Free space is measured at least this often while one margin's worth of puts is accepted.
const MEASUREMENTS_PER_MARGIN: u64 = 32;
/// Allows for a table's footer and the new manifest, each of which takes a file system block.
const JOB_OVERHEAD_BYTES: u64 = 8 << 10;

/// The latest measurement, and what follows from it.
#[derive(Clone, Debug)]
pub(super) struct Space {
    available: Option<u64>,
    /// Bytes of puts accepted since.
    accepted: u64,
    /// How much of the free space puts may take.
    pub(super) headroom: u64,
    /// Whether puts are refused.
    pub(super) is_low: bool,
    pub(super) table_bytes_max: u64,
    is_ballast_growing: bool,
}

impl Space {
    /// The state for a disk that does not report its free space.
    pub(super) const UNLIMITED: Self = Self {
        available: None,
        accepted: 0,
        headroom: u64::MAX,
        is_low: false,
        table_bytes_max: u64::MAX,
        is_ballast_growing: false,
    };

    /// Returns the free space that puts may not take.
    pub(super) fn reserved(&self) -> u64 {
        self.available.unwrap_or(0).saturating_sub(self.headroom)
    }

    pub(super) const fn needs_tick(&self) -> bool {
        self.is_low || self.is_ballast_growing
    }
}

impl<D: Disk> Lsm<D> {
    /// Returns whether puts are refused to save the remaining space for deletes.
    pub(crate) const fn is_low_on_space(&self) -> bool {
        self.space.is_low
    }

    /// Returns the size of a file that would leave the reserve untouched, or `None` if space is low.
    pub(crate) fn room_for_file(&mut self) -> Option<u64> {
        self.measure_space();
        (!self.space.is_low).then_some(self.space.headroom)
    }

    /// Returns whether the caller may write `bytes` of new values. The engine itself accepts any
    /// write, because it cannot tell a put from a delete.
    pub(crate) fn admit(&mut self, bytes: u64) -> bool {
        let margin = margin(&self.settings);
        self.space.accepted += bytes;
        // Measuring takes a system call, so it is rare while there is room. When space is low,
        // every put measures, to notice at once that some has been freed.
        if self.space.is_low || self.space.accepted >= margin / MEASUREMENTS_PER_MARGIN {
            self.measure_space();
        }
        let fits = |available| bytes + margin <= available;
        !self.space.is_low && self.space.available.is_none_or(fits)
    }

    /// Returns whether `bytes` of values that [`Self::admit`] has just refused would fit in the reserve.
    pub(crate) fn fits_in_reserve(&self, bytes: u64) -> bool {
        let needed = bytes + UNTOUCHED_MARGINS * margin(&self.settings);
        self.space.available.is_none_or(|free| needed <= free)
    }

    pub(super) fn measure_space(&mut self) {
        let margin = margin(&self.settings);
        let Some(available) = ballast::release_if_needed(&mut self.disk, &self.settings) else {
            self.space = Space::UNLIMITED;
            return;
        };
        // These writes have been accepted, and the next sync needs room for them.
        let available = available.saturating_sub(self.log.buffered_bytes());
        // An unfinished job's output will replace its input, so that space is only borrowed.
        let jobs = self.job.iter().chain(&self.paused_jobs);
        let outputs = jobs.map(|job| job.file_bytes());
        let outputs = outputs.chain(self.task.iter().map(|task| task.file_bytes));
        let free = available + outputs.sum::<u64>();
        let share = (free + self.stats().bytes) / TABLES_PER_CAPACITY;
        // A table from a time when the disk had more room must not claim most of what is left.
        let largest = self.largest_table_bytes().min(2 * share);
        let reserved = largest + RESERVED_MARGINS * margin;
        // Without this, a disk near the limit would alternate between accepting and refusing puts.
        let hysteresis = if self.space.is_low { margin } else { 0 };
        let is_low = free < reserved + hysteresis || available < UNTOUCHED_MARGINS * margin;
        self.space = Space {
            available: Some(available),
            accepted: 0,
            headroom: if is_low { 0 } else { free - reserved },
            is_low,
            table_bytes_max: share.max(margin),
            ..self.space
        };
    }

    /// Returns the space that the largest flush or rewrite of a table would take.
    pub(crate) fn largest_table_bytes(&self) -> u64 {
        let memtables = self
            .frozen
            .as_deref()
            .into_iter()
            .chain([&self.memtable])
            .map(flush_bytes);
        // A key file is written twice, as sorted runs and merged.
        let key_bytes = |table: &Table| 2 * self.keys.read().file_bytes(table.number());
        let tables = self.tables.iter();
        let tables = tables.map(|table| self.rewritten_bytes(table) + key_bytes(table));
        memtables.chain(tables).max().unwrap_or(0)
    }

    /// Moves the size of the ballast a step towards what suits the live data.
    pub(super) fn adjust_ballast(&mut self) {
        let Some(available) = self.space.available else {
            return;
        };
        let spare = available
            .min(self.space.headroom)
            .saturating_sub(margin(&self.settings));
        let live = self.live_bytes();
        // The ballast is optional, and a failing disk also fails the next write that matters.
        let is_growing = ballast::adjust(&mut self.disk, live, spare, &self.settings);
        self.space.is_ballast_growing = is_growing.unwrap_or(false);
    }

    /// Returns whether the log may preallocate. Zeros would add to what a refill writes, and take
    /// space from a disk that is nearly full.
    pub(super) fn may_preallocate(&self) -> bool {
        let has_current_log = self.log_format.suffix == WAL.suffix;
        let has_room = self.space.headroom >= 4 * PREALLOCATION_BYTES_MAX;
        has_current_log && has_room && !self.reclaim.is_bulk_loading
    }

    pub(super) fn has_space_to_flush(&self, memtable: &Memtable) -> bool {
        has_space_for(self.space.available, flush_bytes(memtable), &self.settings)
    }

    /// Returns whether a compaction of these tables may start. A single table does not grow, so it
    /// may be of any size.
    pub(super) fn may_compact(&self, run: Range<usize>) -> bool {
        let inputs = &self.tables[run];
        let bytes = inputs.iter().map(|table| self.rewritten_bytes(table)).sum();
        let has_allowed_size = inputs.len() == 1 || bytes <= self.space.table_bytes_max;
        let fits = has_space_for(self.space.available, bytes, &self.settings);
        has_allowed_size && fits && !self.reclaim.is_paused()
    }

    /// Returns whether `job` has taken space that the log needs, because the disk has filled since
    /// the job started.
    pub(super) fn is_crowding(&self, job: &Job) -> bool {
        let needed = margin(&self.settings).min(job.file_bytes()) / 2;
        self.space.available.is_some_and(|left| left < needed)
    }

    /// Estimates the length of a table's file without its dead entries.
    pub(super) fn rewritten_bytes(&self, table: &Arc<Table>) -> u64 {
        let dead = self.dead.in_tables(std::slice::from_ref(table));
        let overhead = table.bytes().saturating_sub(table.stored_bytes()) / table.entries().max(1);
        let dead = dead.bytes + dead.entries * overhead;
        table.bytes().saturating_sub(dead)
    }
}

/// Returns the size of a margin: 1 MiB by default, and less with small memtables.
pub(crate) fn margin(settings: &LsmSettings) -> u64 {
    (settings.memtable_bytes / 16).clamp(16 << 10, 1 << 20)
}

/// Returns free space with which an engine accepts values until it has grown to `stored` bytes, even if
/// it has refused some before. `largest` is its present [largest table](Lsm::largest_table_bytes), and
/// `capacity` does not include the result.
pub(crate) fn reserve_after_growth(
    largest: u64,
    stored: u64,
    capacity: u64,
    settings: &LsmSettings,
) -> u64 {
    // Both limits in `measure_space` are shares of a total that includes the reserve itself.
    let merged = capacity / (TABLES_PER_CAPACITY - 1);
    let margins = (RESERVED_MARGINS + 1) * margin(settings);
    let claim_max = (stored + margins) / (TABLES_PER_CAPACITY / 2 - 1);
    let new_table = merged.max(settings.memtable_bytes).min(stored);
    largest.max(new_table).min(claim_max) + margins
}

/// Estimates the length of the table that `memtable` becomes, with its index and filter.
pub(super) fn flush_bytes(memtable: &Memtable) -> u64 {
    memtable.stored_bytes() + memtable.stored_bytes() / 128 + 4 * memtable.len()
}

/// Returns whether a job that writes `bytes` leaves a margin. A small job may leave less, since it
/// may be the only way to free anything.
pub(super) fn has_space_for(available: Option<u64>, bytes: u64, settings: &LsmSettings) -> bool {
    let needed = bytes + bytes.min(margin(settings)) + JOB_OVERHEAD_BYTES;
    available.is_none_or(|available| needed <= available)
}
