//! Decides how many dead bytes an engine keeps before it flushes early or rewrites a single table.
//!
//! Size-tiered compaction alone never revisits a large table, whatever becomes of its records.
//! Reclaiming one dead byte in `n` rewrites `n` live ones, so a busy engine tolerates more dead bytes
//! than an idle one, and none tolerates more than it has room for. Between the two is a *trickle* of
//! writes. It is treated like idleness, except that small gains wait, because each job makes requests
//! wait for several syncs.

use super::LsmSettings;
use super::space::Space;
use super::wal::LOG_SIZE_FACTOR_MAX;

/// Live bytes per tolerated dead byte in a busy engine.
const BUSY_LIVE_PER_DEAD: u64 = 1;
/// Live bytes per tolerated dead byte in an idle engine.
const IDLE_LIVE_PER_DEAD: u64 = 8;
/// Live bytes per tolerated dead byte in an engine that is short of space.
const LOW_SPACE_LIVE_PER_DEAD: u64 = 32;
/// Up to the memtable size divided by this, dead bytes and the writes of one tick are negligible.
const NEGLIGIBLE_PER_MEMTABLE: u64 = 1_024;
/// Up to the memtable size divided by this, dead bytes wait until a trickle of writes has ended.
const TRICKLE_DEAD_PER_MEMTABLE: u64 = 4;
/// The number of ticks from the last write until an engine is idle.
pub(super) const IDLE_TICKS: u32 = 8;
/// Maximum doublings of the pause after a job ran out of space, which starts at one tick.
const PAUSE_DOUBLINGS_MAX: u32 = 6;
/// How many jobs in a row may run out of space before a requested compaction gives up.
const REQUEST_FAILURES_MAX: u32 = 3;

#[derive(Clone, Debug, Default)]
pub(super) struct Reclaim {
    /// Bytes written since the last tick.
    written: u64,
    is_busy: bool,
    ticks_until_idle: u32,
    /// See [`Lsm::set_bulk_loading`](super::Lsm::set_bulk_loading).
    is_bulk_loading: bool,
    request: Option<Request>,
    /// The number of jobs in a row that ran out of space.
    failures: u32,
    /// The number of ticks until compactions may start again.
    pause: u32,
}

/// The phase of a compaction that an operator requested. Both phases ignore later writes.
#[derive(Clone, Copy, Debug)]
pub(super) enum Request {
    /// The log must be flushed up to this segment.
    Flush(u64),
    /// The tables with lower numbers must be rewritten if they have dead entries.
    Rewrite(u64),
}

impl Reclaim {
    pub(super) const fn count_write(&mut self, bytes: usize) {
        self.written += bytes as u64;
    }

    pub(super) const fn count_success(&mut self) {
        self.failures = 0;
    }

    /// Pauses compactions after one ran out of space. A retry may cost as much as the whole job.
    pub(super) fn back_off(&mut self) {
        self.pause = 1 << self.failures.min(PAUSE_DOUBLINGS_MAX);
        self.failures += 1;
        if self.failures > REQUEST_FAILURES_MAX {
            self.request = None;
        }
    }

    pub(super) const fn is_paused(&self) -> bool {
        self.pause > 0
    }

    /// Records that about a second has passed. Only an engine that `has_disk` waits to become idle.
    pub(super) fn tick(&mut self, has_disk: bool, settings: &LsmSettings) {
        let written = std::mem::take(&mut self.written);
        self.is_busy = written > negligible_bytes(settings);
        if written > 0 && has_disk {
            self.postpone_idle();
        }
        self.ticks_until_idle = self.ticks_until_idle.saturating_sub(1);
        self.pause = self.pause.saturating_sub(1);
    }

    pub(super) const fn needs_tick(&self) -> bool {
        self.written > 0 || !self.is_idle() || self.is_paused() || self.request.is_some()
    }

    pub(super) const fn is_bulk_loading(&self) -> bool {
        self.is_bulk_loading
    }

    pub(super) const fn set_bulk_loading(&mut self, is_loading: bool) {
        // A tick after the load must start the merges that were put off.
        self.is_busy |= self.is_bulk_loading && !is_loading;
        self.is_bulk_loading = is_loading;
    }

    pub(super) const fn is_busy(&self) -> bool {
        self.is_busy
    }

    pub(super) const fn is_idle(&self) -> bool {
        !self.is_busy && self.ticks_until_idle == 0
    }

    pub(super) const fn postpone_idle(&mut self) {
        self.ticks_until_idle = IDLE_TICKS;
    }

    /// Returns the phase of the requested compaction, if one is unfinished.
    pub(super) const fn request(&self) -> Option<Request> {
        self.request
    }

    /// Starts a requested compaction of all writes up to the log's `segment`.
    pub(super) const fn start_request(&mut self, segment: u64) {
        self.request = Some(Request::Flush(segment));
        self.failures = 0;
        self.pause = 0;
    }

    /// Moves a requested compaction on from its flush to the tables before `next_table`. Leaving out
    /// later tables lets it end under load.
    pub(super) const fn start_requested_rewrites(&mut self, next_table: u64) {
        if let Some(Request::Flush(_)) = self.request {
            self.request = Some(Request::Rewrite(next_table));
        }
    }

    pub(super) const fn end_request(&mut self) {
        self.request = None;
    }

    /// Returns how many dead bytes a store with `live` bytes may keep.
    pub(super) fn tolerated_dead_bytes(
        &self,
        live: u64,
        space: &Space,
        settings: &LsmSettings,
    ) -> u64 {
        let usual = if self.is_busy {
            // The minimum keeps a small store under heavy load from being rewritten all the time.
            (live / BUSY_LIVE_PER_DEAD).max(settings.memtable_bytes * LOG_SIZE_FACTOR_MAX)
        } else if self.is_idle() {
            live / IDLE_LIVE_PER_DEAD
        } else {
            (live / IDLE_LIVE_PER_DEAD).max(settings.memtable_bytes / TRICKLE_DEAD_PER_MEMTABLE)
        };
        // Without a lower limit, a nearly full disk would be rewritten for every overwritten
        // record.
        let least = (live / LOW_SPACE_LIVE_PER_DEAD).max(negligible_bytes(settings));
        // Dead bytes must be reclaimed before they cause puts to be refused.
        usual.min(space.headroom()).max(least)
    }
}

const fn negligible_bytes(settings: &LsmSettings) -> u64 {
    settings.memtable_bytes / NEGLIGIBLE_PER_MEMTABLE
}
