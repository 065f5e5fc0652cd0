//! A replica's care of its disk: refusing values when space is low, reclaiming space and keeping
//! watermarks.

use crate::store::model::pair::Key;
use crate::store::model::version::{Siblings, Version};
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::disk::{Disk, DiskError, ignore_full};

use super::Replica;
use super::watermarks::{WatermarkWriter, Watermarks};

/// The free space below which a replica that refuses puts also stores nothing on behalf of a read.
const SPARE_BYTES_MIN: u64 = 1 << 20;
/// The length up to which an idle node leaves its journal alone. A rewrite would free no disk block.
const IDLE_JOURNAL_BYTES_MAX: u64 = 4 << 10;

#[derive(Clone, Debug, Default)]
pub(super) struct Upkeep {
    watermarks: WatermarkWriter,
    /// Whether to compact the journal after the next sync, however short it is.
    is_journal_due: bool,
    /// Whether the node is the only member, and no change is in progress.
    is_alone: bool,
}

impl Upkeep {
    /// Returns whether the journal is to be compacted early.
    pub(super) const fn is_journal_due(&self) -> bool {
        self.is_journal_due
    }
}

impl<D: Disk> Replica<D> {
    /// Tells the replica whether its node is the only member, with no change in progress.
    pub(crate) const fn set_alone(&mut self, is_alone: bool) {
        self.upkeep.is_alone = is_alone;
    }

    /// Runs the tick if it is due, and sets a timer for the next one unless all is quiet. Any input
    /// drives this, so an idle node needs no timer.
    pub(crate) fn run_upkeep(&mut self, is_joining: bool, out: &mut Outbox<'_>) {
        if self.is_in_memory() || self.health.has_failed() {
            return;
        }
        let is_loading = is_joining || self.damage.needs_resync();
        self.storage.engine_mut().set_bulk_loading(is_loading);
        if self.timer.take_due_tick(out.now) {
            self.tick(out);
        }
        let engine = self.storage.engine();
        self.timer.schedule_tick(|| engine.needs_tick(), out);
    }

    /// Starts a compaction that frees the disk space of overwritten and deleted records.
    pub(crate) fn request_compaction(&mut self, out: &mut Outbox<'_>) {
        self.storage.engine_mut().request_compaction();
        self.shrink_metadata(true, out);
        self.schedule_work(out);
    }

    /// Returns whether there is space to merge `siblings` into the record of `key`. There always is
    /// if that adds no value, as with a delete.
    pub(super) fn admits(&mut self, key: &Key, siblings: &Siblings) -> bool {
        let is_admitted = siblings.values().next().is_none()
            || self.admits_value(key.bytes().len() as u64 + siblings.bytes());
        if is_admitted {
            return true;
        }
        // A delete's record also carries the siblings that it leaves. If the replica has those
        // already, declining would only keep the delete from freeing space.
        self.get(key).is_some_and(|stored| {
            let is_new = |new: &Version| {
                new.value.is_some() && !stored.knows(new.dot) && !stored.has_fenced_off(new)
            };
            !siblings.versions().iter().any(is_new)
        })
    }

    /// Returns whether there is space for what a read wants to store. A write that finds the disk full
    /// leaves its keys without a quorum, which no read may cause.
    pub(crate) fn has_space_to_spare(&mut self) -> bool {
        let engine = self.storage.engine_mut();
        let available = engine.disk().available_bytes();
        available.is_none_or(|bytes| bytes >= SPARE_BYTES_MIN) || engine.room_for_file().is_some()
    }

    /// Returns whether there is space to hold `siblings` as a hint, which the journal stores twice.
    pub(super) fn admits_hint(&mut self, siblings: &Siblings) -> bool {
        siblings.values().next().is_none()
            || self.admits_value(self.journal.buffered_bytes() + 2 * siblings.bytes())
    }

    pub(super) fn admits_value(&mut self, bytes: u64) -> bool {
        self.storage.engine_mut().admit(bytes)
    }

    /// Records the synced ends of the write-ahead log and the journal.
    pub(super) fn write_watermarks(&mut self) -> Result<(), DiskError> {
        let engine = self.storage.engine_mut();
        let marks = Watermarks {
            wal: engine.watermark(),
            journal: self.journal.watermark(),
            is_sole_copy: self.upkeep.is_alone
                && !self.damage.needs_resync()
                && engine.identifies_files(),
        };
        ignore_full(self.upkeep.watermarks.write(engine.disk_mut(), marks))
    }

    /// Returns whether the journal is to be compacted early, and withdraws that request.
    pub(crate) fn take_journal_request(&mut self) -> bool {
        std::mem::take(&mut self.upkeep.is_journal_due)
    }

    fn tick(&mut self, out: &mut Outbox<'_>) {
        let engine = self.storage.engine_mut();
        let was_active = engine.needs_tick();
        engine.tick();
        // The tick in which the engine becomes idle is the one that makes small compactions due.
        let is_active = was_active || engine.needs_tick();
        // Rewriting the journal and the watermarks blocks the node for several syncs, and further
        // writes would soon make them grow again.
        let may_shrink = engine.is_idle() || (engine.is_low_on_space() && !engine.is_busy());
        if !self.health.is_healthy() {
            return;
        }
        if is_active {
            self.schedule_work(out);
        }
        if may_shrink {
            let is_long = self.journal.entry_bytes() > IDLE_JOURNAL_BYTES_MAX;
            // With hints, the snapshot could be much larger than the log that it replaces.
            self.shrink_metadata(is_long && self.hints.len() == 0, out);
        }
    }

    /// Rewrites the watermarks, and perhaps the journal, after the next sync.
    fn shrink_metadata(&mut self, includes_journal: bool, out: &mut Outbox<'_>) {
        // The new snapshot is written before the old one is deleted, and only hints can make it
        // large.
        let has_space = !self.storage.engine().is_low_on_space() || self.hints.len() == 0;
        self.upkeep.is_journal_due |=
            includes_journal && has_space && self.journal.entry_bytes() > 0;
        if self.upkeep.watermarks.shrink() || self.upkeep.is_journal_due {
            self.commit.request_sync(out);
        }
    }
}
