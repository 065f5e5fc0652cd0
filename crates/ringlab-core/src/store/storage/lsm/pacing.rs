//! Matches the pace of flushes and compactions to the backlog.
//!
//! Slices grow as the engine falls behind. If that is not enough, every write does a share of the
//! work, so that no single write has to wait for a whole job.

use crate::store::storage::engine::ENTRY_COST_BYTES;

use super::{LsmSettings, TABLES_MAX};

/// The most work, in bytes, that is quick enough to do in one call.
pub(super) const SMALL_JOB_BYTES: u64 = 1 << 20;
/// The urgency rises by one for this many tables.
const TABLES_PER_URGENCY: u64 = 4;
/// The urgency that a pending flush adds by the time the next memtable is full.
const FLUSH_URGENCY: u64 = 8;
/// Bytes of background work per byte of a throttled write. This exceeds the number of times that a
/// byte is rewritten, so the backlog shrinks.
const THROTTLE_FACTOR: u64 = 16;

/// How close the engine is to stalling writes, for either of the two reasons.
pub(super) struct Pressure {
    tables: usize,
    /// How close the memtable is to needing the place of the frozen one, up to [`FLUSH_URGENCY`].
    flush: u64,
}

impl Pressure {
    /// `fill_bytes` is how much of its size limit the active memtable has used, if another is frozen.
    pub(super) fn new(tables: usize, fill_bytes: Option<u64>, settings: &LsmSettings) -> Self {
        let flush = fill_bytes.map_or(0, |bytes| bytes * FLUSH_URGENCY / settings.memtable_bytes);
        Self {
            tables,
            flush: flush.min(FLUSH_URGENCY),
        }
    }

    /// Returns the factor by which to enlarge slices of background work.
    pub(super) const fn urgency(&self) -> u64 {
        1 + self.tables as u64 / TABLES_PER_URGENCY + self.flush
    }

    /// Returns the bytes of background work that a write of `bytes` must do, if the engine is halfway to
    /// a stall.
    pub(super) fn throttle_budget(&self, bytes: u64) -> Option<u64> {
        let is_behind = self.flush >= FLUSH_URGENCY / 2 || self.tables >= TABLES_MAX / 2;
        is_behind.then(|| (bytes + ENTRY_COST_BYTES) * THROTTLE_FACTOR)
    }
}
