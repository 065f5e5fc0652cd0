//! Decides when to reclaim dead bytes, by flushing the memtable early or rewriting a single table.
//!
//! Size-tiered compaction alone never revisits a large table, whatever becomes of its records.
//! Reclaiming one dead byte in `n` rewrites `n` live ones, so a busy engine tolerates more dead bytes
//! than an idle one, and none tolerates more than it has room for. Between the two is a *trickle* of
//! writes. It is treated like idleness, except that small gains wait, because each job makes requests
//! wait for several syncs.

use std::ops::Range;
use std::sync::Arc;

use crate::store::storage::disk::Disk;

use super::sstable::Table;
use super::{LOG_SIZE_FACTOR_MAX, Lsm};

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
    /// See [`Lsm::set_bulk_loading`].
    pub(super) is_bulk_loading: bool,
    request: Option<Request>,
    /// The number of jobs in a row that ran out of space.
    failures: u32,
    /// The number of ticks until compactions may start again.
    pause: u32,
}

/// The phase of a compaction that an operator requested. Both phases ignore later writes.
#[derive(Clone, Copy, Debug)]
enum Request {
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
}

impl<D: Disk> Lsm<D> {
    /// Tells an engine that manages space that about a second has passed.
    pub(crate) fn tick(&mut self) {
        let written = std::mem::take(&mut self.reclaim.written);
        self.reclaim.is_busy = written > self.negligible_bytes();
        if written > 0 {
            self.postpone_idle();
        }
        self.reclaim.ticks_until_idle = self.reclaim.ticks_until_idle.saturating_sub(1);
        self.reclaim.pause = self.reclaim.pause.saturating_sub(1);
        self.measure_space();
        self.adjust_ballast();
    }

    /// Returns whether a tick could change what the engine does, even without another write.
    pub(crate) fn needs_tick(&self) -> bool {
        let reclaim = &self.reclaim;
        let is_waiting =
            reclaim.is_paused() || reclaim.request.is_some() || self.keys.read().has_lost_files();
        reclaim.written > 0 || !self.is_idle() || is_waiting || self.space.needs_tick()
    }

    /// Tells the engine whether it is receiving a node's share of the data. Meanwhile it merges tables
    /// only once they are many, and then many at a time, which writes each record less often.
    pub(crate) const fn set_bulk_loading(&mut self, is_loading: bool) {
        // A tick after the load must start the merges that were put off.
        self.reclaim.is_busy |= self.reclaim.is_bulk_loading && !is_loading;
        self.reclaim.is_bulk_loading = is_loading;
    }

    /// Returns whether the last tick saw more than a trickle of writes.
    pub(crate) const fn is_busy(&self) -> bool {
        self.reclaim.is_busy
    }

    /// Returns whether the node has written nothing for several ticks.
    pub(crate) const fn is_idle(&self) -> bool {
        !self.reclaim.is_busy && self.reclaim.ticks_until_idle == 0
    }

    /// Records that the node is still writing. An engine in memory has no syncs to avoid.
    pub(crate) fn postpone_idle(&mut self) {
        if !self.is_in_memory() {
            self.reclaim.ticks_until_idle = IDLE_TICKS;
        }
    }

    /// Makes [`work`](super::StorageEngine::work) reclaim all bytes that are dead now, except in
    /// tables that there is no space to rewrite.
    pub(crate) const fn request_compaction(&mut self) {
        self.reclaim.request = Some(Request::Flush(self.log.number()));
        self.reclaim.failures = 0;
        self.reclaim.pause = 0;
    }

    /// Returns whether a requested compaction is unfinished.
    pub(crate) const fn is_compacting(&self) -> bool {
        self.reclaim.request.is_some()
    }

    /// Returns whether to flush the memtable before it is full.
    pub(super) fn is_flush_worthwhile(&self) -> bool {
        if self.reclaim.is_paused() || self.memtable.len() == 0 {
            return false;
        }
        if let Some(Request::Flush(segment)) = self.reclaim.request {
            return self.first_log <= segment;
        }
        // Flushing first saves rewriting a table twice, and may be what lets its rewrite fit.
        let flushed = self.dead.in_tables(&self.tables).bytes;
        let enough = self.tolerated_dead_bytes().min(flushed / 4);
        self.is_reclaim_due() && self.unflushed_dead_bytes() >= enough
    }

    /// Selects a table to rewrite without its dead entries, once no flush is due. The oldest goes
    /// first, because deletion markers must stay as long as the records that they hide.
    pub(super) fn choose_rewrite(&mut self) -> Option<Range<usize>> {
        if self.reclaim.is_paused() {
            return None;
        }
        // The flush is over or impossible. Leaving out later tables lets the request end under
        // load.
        if let Some(Request::Flush(_)) = self.reclaim.request {
            self.reclaim.request = Some(Request::Rewrite(self.next_table));
        }
        let is_due = self.is_reclaim_due();
        let tolerated = self.tolerated_dead_bytes().max(1);
        let live_per_dead = self.live_bytes().div_ceil(tolerated).max(1);
        let is_worthwhile = |table: &Arc<Table>| {
            let dead = self.dead.in_tables(std::slice::from_ref(table)).bytes;
            if let Some(Request::Rewrite(end)) = self.reclaim.request {
                return table.number() < end && (dead > 0 || table.deletions() > 0);
            }
            // Half the overall threshold, so that some table always qualifies.
            let live = table.stored_bytes().saturating_sub(dead);
            is_due && 2 * dead * live_per_dead > live
        };
        let chosen = self.tables.iter().enumerate().position(|(index, table)| {
            is_worthwhile(table)
                && !self.corrupt_tables.contains(&table.number())
                && self.may_compact(index..index + 1)
        });
        // No table is left that both needs a rewrite and fits, so a requested compaction is
        // complete.
        if chosen.is_none() {
            self.reclaim.request = None;
        }
        chosen.map(|index| index..index + 1)
    }

    fn is_reclaim_due(&self) -> bool {
        let dead = self.dead.in_tables(&self.tables).bytes + self.unflushed_dead_bytes();
        dead > self.tolerated_dead_bytes()
    }

    fn tolerated_dead_bytes(&self) -> u64 {
        let live = self.live_bytes();
        let usual = if self.reclaim.is_busy {
            // The minimum keeps a small store under heavy load from being rewritten all the time.
            (live / BUSY_LIVE_PER_DEAD).max(self.settings.memtable_bytes * LOG_SIZE_FACTOR_MAX)
        } else if self.is_idle() {
            live / IDLE_LIVE_PER_DEAD
        } else {
            (live / IDLE_LIVE_PER_DEAD)
                .max(self.settings.memtable_bytes / TRICKLE_DEAD_PER_MEMTABLE)
        };
        // Without a lower limit, a nearly full disk would be rewritten for every overwritten
        // record.
        let least = (live / LOW_SPACE_LIVE_PER_DEAD).max(self.negligible_bytes());
        // Dead bytes must be reclaimed before they cause puts to be refused.
        usual.min(self.space.headroom).max(least)
    }

    /// Returns the bytes that only a flush can reclaim: what the log holds beyond the memtable's
    /// records, and what the memtable hides.
    fn unflushed_dead_bytes(&self) -> u64 {
        let live = self.memtable.stored_bytes() - self.memtable.markers().bytes;
        (self.logged + self.log.bytes()).saturating_sub(live) + self.dead.behind_memtable()
    }

    const fn negligible_bytes(&self) -> u64 {
        self.settings.memtable_bytes / NEGLIGIBLE_PER_MEMTABLE
    }
}
