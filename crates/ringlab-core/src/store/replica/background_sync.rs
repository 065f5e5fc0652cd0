//! A commit during which the replica keeps serving requests.
//!
//! It covers the writes made before it started, and later ones wait for the next commit. It syncs the
//! write-ahead log and then the journal, and skips a file that has nothing new. Only the rare commit of
//! a change to the node's own state blocks the node, because drivers report that state at once.

use crate::store::protocol::outbox::Outbox;
use crate::store::storage::LsmError;
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::Replica;
use super::group_commit::Replies;

impl<D: Disk> Replica<D> {
    /// Returns whether the next commit only has to sync records, hints and checkpoints.
    pub(crate) fn may_sync_in_background(&self, now: Instant) -> bool {
        let has_unsynced_data =
            self.storage.engine().has_unsynced_writes() || self.journal.unsynced_end().is_some();
        let has_journal_work = self.has_unsynced_state()
            || self.upkeep.is_journal_due()
            || self.journal_needs_compaction(now);
        // Only the blocking sync goes on to salvage files and to erase malformed records.
        let has_repairs = !self.salvage.is_empty();
        !self.is_in_memory()
            && self.is_storage_healthy()
            && !self.is_syncing()
            && has_unsynced_data
            && !has_journal_work
            && !has_repairs
    }

    /// Returns whether a commit is running in the background.
    pub(crate) fn is_syncing(&self) -> bool {
        !self.is_in_memory() && self.commit.is_running_in_background()
    }

    /// Starts to commit the buffered writes. [`Self::may_sync_in_background`] must be true.
    pub(crate) fn start_sync(&mut self, out: &mut Outbox<'_>) {
        debug_assert!(!self.is_syncing(), "only one commit runs at a time");
        self.commit.begin();
        let engine = self.storage.engine_mut();
        let mut journal_end = self.journal.unsynced_end();
        // The journal may refer to records, so it goes first only if all of those are durable.
        let started = if !engine.has_unsynced_writes()
            && let Some(end) = journal_end.take()
        {
            self.start_journal_sync(end)
        } else {
            engine.start_sync()
        };
        if let Err(error) = started {
            return self.health.queue_error(error);
        }
        let has_hints = self.journal.has_unsynced_hints();
        self.commit.continue_in_background(journal_end, has_hints);
        out.sync_started();
    }

    /// Waits for the file that is being synced, and starts on the journal if that is still to come.
    /// Returns the messages that need wait no longer, which the caller must send, or `None` if the
    /// commit failed or none is running.
    pub(crate) fn finish_sync(&mut self, out: &mut Outbox<'_>) -> Option<Replies> {
        if !self.is_syncing() {
            return None;
        }
        if let Err(error) = self.advance_sync(self.commit.pending_journal_end()) {
            self.commit.fail_in_background();
            self.health.queue_error(error);
            return None;
        }
        let released = self.commit.finish_file(out);
        if released.is_some() {
            self.set_work_timer(out);
        }
        // `advance_sync` has started on the journal, so the driver must call this once more.
        if self.is_syncing() {
            out.sync_started();
        }
        Some(released.unwrap_or_default())
    }

    fn advance_sync(&mut self, journal_end: Option<u64>) -> Result<(), LsmError> {
        let engine = self.storage.engine_mut();
        engine.finish_sync()?;
        self.journal.finish_sync(engine.disk_mut())?;
        self.write_watermarks()?;
        journal_end.map_or(Ok(()), |end| self.start_journal_sync(end))
    }

    fn start_journal_sync(&mut self, end: u64) -> Result<(), LsmError> {
        let disk = self.storage.engine_mut().disk_mut();
        Ok(self.journal.start_sync(disk, end)?)
    }
}
