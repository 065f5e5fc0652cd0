//! Keeps enough free space to log deletes and to reclaim what they free.
//!
//! Reclaiming needs room for a new copy of one table. So tables are limited to a share of the disk,
//! and puts are refused while the free space is less than the largest table plus a few *margins*. A
//! margin is what a job leaves free for the log, the journal and the manifest.

use crate::store::storage::disk::Disk;
use crate::store::storage::disk::log::PREALLOCATION_BYTES_MAX;

use super::compaction::Job;
use super::memtable::Memtable;
use super::{LsmSettings, ballast};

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
    headroom: u64,
    /// Whether puts are refused.
    is_low: bool,
    table_bytes_max: u64,
    is_ballast_growing: bool,
}

/// The sizes from which a [`Space`] follows, in bytes.
pub(super) struct Measurement {
    /// The disk's free space, less what the next sync will write.
    pub(super) available: u64,
    /// The output of unfinished jobs.
    pub(super) job_bytes: u64,
    pub(super) stored_bytes: u64,
    /// What the largest flush or rewrite of a table would take.
    pub(super) largest_table_bytes: u64,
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

    /// Returns whether puts are refused.
    pub(super) const fn is_low(&self) -> bool {
        self.is_low
    }

    /// Returns how much of the free space puts may take.
    pub(super) const fn headroom(&self) -> u64 {
        self.headroom
    }

    /// Returns the size up to which a table can still be rewritten on this disk.
    pub(super) const fn table_bytes_max(&self) -> u64 {
        self.table_bytes_max
    }

    pub(super) fn update(&mut self, measured: &Measurement, settings: &LsmSettings) {
        let (available, margin) = (measured.available, margin(settings));
        // An unfinished job's output will replace its input, so that space is only borrowed.
        let free = available + measured.job_bytes;
        let share = (free + measured.stored_bytes) / TABLES_PER_CAPACITY;
        // A table from a time when the disk had more room must not claim most of what is left.
        let largest = measured.largest_table_bytes.min(2 * share);
        let reserved = largest + RESERVED_MARGINS * margin;
        // Without this, a disk near the limit would alternate between accepting and refusing puts.
        let hysteresis = if self.is_low { margin } else { 0 };
        let is_low = free < reserved + hysteresis || available < UNTOUCHED_MARGINS * margin;
        *self = Self {
            available: Some(available),
            accepted: 0,
            headroom: if is_low { 0 } else { free - reserved },
            is_low,
            table_bytes_max: share.max(margin),
            ..*self
        };
    }

    /// Counts a put of `bytes`. Returns whether to measure again before deciding on it.
    pub(super) fn count_put(&mut self, bytes: u64, settings: &LsmSettings) -> bool {
        self.accepted += bytes;
        // Measuring takes a system call, so it is rare while there is room. When space is low,
        // every put measures, to notice at once that some has been freed.
        self.is_low || self.accepted >= margin(settings) / MEASUREMENTS_PER_MARGIN
    }

    /// Returns whether there is room for `bytes` of new values.
    pub(super) fn admits(&self, bytes: u64, settings: &LsmSettings) -> bool {
        !self.is_low && self.has_free(bytes + margin(settings))
    }

    /// Returns whether `bytes` of values would fit if they could use the reserve.
    pub(super) fn fits_in_reserve(&self, bytes: u64, settings: &LsmSettings) -> bool {
        self.has_free(bytes + UNTOUCHED_MARGINS * margin(settings))
    }

    /// Returns whether there is room for a job that writes `bytes`.
    pub(super) fn fits_job(&self, bytes: u64, settings: &LsmSettings) -> bool {
        has_space_for(self.available, bytes, settings)
    }

    /// Returns whether the log's preallocated zeros would take no space that is needed.
    pub(super) const fn fits_preallocation(&self) -> bool {
        self.headroom >= 4 * PREALLOCATION_BYTES_MAX
    }

    /// Returns whether `job` has taken space that the log needs, because the disk has filled since
    /// the job started.
    pub(super) fn is_crowded_by(&self, job: &Job, settings: &LsmSettings) -> bool {
        !self.has_free(margin(settings).min(job.file_bytes()) / 2)
    }

    /// Moves the size of the ballast a step towards what suits the live data.
    pub(super) fn adjust_ballast(
        &mut self,
        disk: &mut impl Disk,
        live_bytes: u64,
        settings: &LsmSettings,
    ) {
        let Some(available) = self.available else {
            return;
        };
        let spare = available
            .min(self.headroom)
            .saturating_sub(margin(settings));

        // The ballast is optional, and a failing disk also fails the next write that matters.
        let is_growing = ballast::adjust(disk, live_bytes, spare, settings);
        self.is_ballast_growing = is_growing.unwrap_or(false);
    }

    fn has_free(&self, bytes: u64) -> bool {
        self.available.is_none_or(|available| bytes <= available)
    }
}

/// Returns the size of a margin: 1 MiB by default, and less with small memtables.
pub(crate) fn margin(settings: &LsmSettings) -> u64 {
    (settings.memtable_bytes / 16).clamp(16 << 10, 1 << 20)
}

/// Returns free space with which an engine accepts values until it has grown to `stored` bytes, even if
/// it has refused some before. `largest` is its present [largest table](super::Lsm::largest_table_bytes), and
/// `capacity` does not include the result.
pub(crate) fn reserve_after_growth(
    largest: u64,
    stored: u64,
    capacity: u64,
    settings: &LsmSettings,
) -> u64 {
    // Both limits in `Space::update` are shares of a total that includes the reserve itself.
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
