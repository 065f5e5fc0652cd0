//! A replica's commits, its journal, and the background work of its storage engine.
//!
//! Writes are buffered in the logs. One sync commits all of them and then releases their
//! acknowledgements.

use std::time::Duration;

use crate::ring::NodeId;
use crate::store::model::settings::Settings;
use crate::store::protocol::layout::Stage;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{AppendId, Message, Record};
use crate::store::replica::journal::{Entry, Journal, JournalError};
use crate::store::storage::disk::{Disk, DiskError};
use crate::store::storage::{LsmError, LsmSettings, SLICE_BYTES, StorageEngine, Work};
use crate::time::Instant;

use super::Replica;
use super::disk_health::DiskState;
use super::group_commit::Replies;

/// Bytes processed per slice of a flush or compaction. A backlog multiplies it.
pub(crate) const WORK_BYTES: u64 = 64 << 10;
/// The delay between slices of background work when there is no backlog.
pub(crate) const WORK_INTERVAL: Duration = Duration::from_millis(10);
/// The delay between the slices of a long task.
pub(crate) const SLICE_INTERVAL: Duration = Duration::from_millis(1);
/// The delay before retrying a sync on a full disk.
pub(crate) const DISK_FULL_RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The delay before a resync request is retried.
pub(crate) const RESYNC_RETRY_INTERVAL: Duration = Duration::from_secs(5);

impl<D: Disk> Replica<D> {
    /// Applies new limits to the hints and the storage engine. They affect files created from now
    /// on, and a memtable that exceeds the new limit is flushed.
    pub(crate) fn configure(&mut self, settings: &Settings) {
        self.hints
            .set_limits(settings.hints, settings.tombstone_grace);
        let engine = self.storage.engine_mut();
        let result = engine.set_settings(lsm_settings(engine.settings(), settings));
        result.unwrap_or_else(|_| {
            unreachable!("validated settings are within the storage engine's bounds")
        });
    }

    /// Returns whether the replica can accept a write, or a hint if `intended` is set.
    pub(crate) fn has_room(&self, intended: Option<NodeId>) -> bool {
        let can_queue_reply = self.commit.has_room_for_reply();
        let fits_hint_limits = intended.is_none() || self.hints.has_room();
        self.health.is_healthy() && can_queue_reply && fits_hint_limits
    }

    /// Returns whether storage is readable, even if it is full.
    pub(crate) fn can_read(&self) -> bool {
        !self.health.has_failed()
    }

    /// Returns whether storage is readable and writable.
    pub(crate) fn is_storage_healthy(&self) -> bool {
        self.health.is_healthy()
    }

    /// Commits all buffered writes. Returns the messages that were waiting for the commit, which
    /// the caller must send, or `None` if it failed.
    pub(crate) fn sync(&mut self, out: &mut Outbox<'_>) -> Option<Replies> {
        self.commit.begin();
        // After a failed sync, a later one can succeed although the earlier bytes were lost.
        if self.health.has_failed() {
            return None;
        }
        if let Err(error) = self.sync_logs() {
            self.health.queue_error(error);
            return None;
        }
        // The buffered writes have fitted, which is the only proof that there is room again.
        self.health.mark_has_room(out);
        let replies = self.commit.finish(out);
        if !self.is_in_memory() {
            self.salvage_corrupt_files(out);
        }
        self.set_work_timer(out);
        Some(replies)
    }

    /// Takes back the emptied queue of a sync, so that the next write need not allocate one.
    pub(crate) fn reuse_reply_queue(&mut self, queue: Replies) {
        self.commit.reuse_queue(queue);
    }

    /// Runs a slice of background storage work, or retries the sync if the disk was full.
    pub(crate) fn run_background_work(&mut self, out: &mut Outbox<'_>) {
        self.timer.expire();
        if self.is_in_memory() {
            return;
        }
        match self.health.state() {
            DiskState::Failed => {}
            DiskState::Full => {
                // Discard partly written tables to free space for the log.
                self.storage.engine_mut().abort_jobs();
                self.commit.request_sync(out);
            }
            DiskState::Healthy => {
                if self.salvage.resume() {
                    self.retry_salvage(out);
                }
                self.continue_recount(out);
                let engine = self.storage.engine_mut();
                let result = engine.work_in_background(WORK_BYTES * engine.urgency().unwrap_or(1));
                let is_full = matches!(result, Err(LsmError::Disk(DiskError::Full)));
                if is_full && !engine.has_pending_work() {
                    // Only a compaction failed. It can wait, and writes have as much space as
                    // before.
                    return;
                }
                // The engine discovers compactions only when polled, so keep polling.
                if self.ok_or_queue_error(result) == Some(Work::More) {
                    self.schedule_work(out);
                }
            }
        }
    }

    /// Appends a journal entry, which the next sync makes durable.
    pub(super) fn add_to_journal(&mut self, entry: &Entry) {
        if self.is_in_memory() {
            self.journal.apply(entry.clone());
        } else {
            self.journal.write(entry);
        }
    }

    /// Appends a journal entry and requests a sync.
    pub(crate) fn write_journal(&mut self, entry: &Entry, out: &mut Outbox<'_>) {
        if matches!(entry, Entry::Checkpoint(_)) {
            // A witness journals these even if all the writes are for other nodes' keys.
            self.storage.engine_mut().postpone_idle();
        }
        self.add_to_journal(entry);
        self.commit.request_sync(out);
    }

    /// Journals a membership step. Returns an ID to check with [`Self::is_durable`].
    pub(crate) fn journal_step(
        &mut self,
        entry: &Entry,
        stage: Stage,
        out: &mut Outbox<'_>,
    ) -> AppendId {
        self.add_to_journal(entry);
        self.append(Record::Step(stage), None, out)
    }

    /// Returns the number of appends since the node started.
    pub(crate) const fn appends(&self) -> u64 {
        self.commit.appends()
    }

    /// Returns whether `append` has been synced.
    pub(crate) const fn is_durable(&self, append: AppendId) -> bool {
        self.commit.is_durable(append)
    }

    /// Returns whether a change of the node's generation, layout or other state is not yet durable.
    pub(crate) const fn has_unsynced_state(&self) -> bool {
        self.journal.has_unsynced_state()
    }

    /// Returns whether the journal is too long or its hint ages are out of date.
    pub(crate) fn journal_needs_compaction(&self, now: Instant) -> bool {
        self.journal.needs_compaction()
            || self.hints.have_aged_since(self.hint_ages_journaled_at, now)
    }

    /// Replaces the journal with a snapshot of `entries`.
    pub(crate) fn compact_journal(&mut self, entries: &[Entry], now: Instant) {
        self.hint_ages_journaled_at = now;
        if self.is_in_memory() {
            self.journal = Journal::in_memory(entries.to_vec());
            return;
        }
        let disk = self.storage.engine_mut().disk_mut();
        if let Err(error) = self.journal.compact(disk, entries) {
            // A compaction only writes, so it cannot find corruption or invalid settings.
            self.health.queue_error(match error {
                JournalError::Disk(error) => error.into(),
                JournalError::Damaged { .. } | JournalError::Settings(_) => LsmError::Stopped,
            });
        }
    }

    /// Returns the replica's part of a journal snapshot: generation, hints and corrupt ranges.
    pub(crate) fn journal_entries(&self, now: Instant) -> Vec<Entry> {
        let mut entries = vec![Entry::Generation(self.generation())];
        let hints = self.hints.snapshot_all(now);
        entries.extend(hints.map(|(hint_key, hint)| Entry::Hint(hint_key.clone(), hint)));
        if self.damage.needs_resync() {
            entries.push(Entry::Corrupt(self.damage.ranges().clone()));
        }
        entries
    }

    /// Reports an append, queues `ack` to be sent once it is durable, and requests a sync.
    pub(super) fn append(
        &mut self,
        record: Record,
        ack: Option<(NodeId, Message)>,
        out: &mut Outbox<'_>,
    ) -> AppendId {
        // A failed disk never syncs again, so the acknowledgement would only pile up.
        let ack = if self.health.has_failed() { None } else { ack };
        self.commit.append(record, ack, out)
    }

    /// Records how far the recovered logs reach. After a power failure the watermarks lag, and the
    /// node may not commit anything for seconds.
    pub(crate) fn commit_recovery(&mut self) {
        let committed = self.sync_logs();
        self.ok_or_queue_error(committed);
    }

    /// Syncs the engine before the journal, so that the journal never refers to unsynced records.
    pub(super) fn sync_logs(&mut self) -> Result<(), LsmError> {
        let engine = self.storage.engine_mut();
        engine.sync()?;
        if engine.is_in_memory() {
            return Ok(());
        }
        self.journal.sync(engine.disk_mut())?;
        Ok(self.write_watermarks()?)
    }

    /// Schedules background work if the engine has deferred any.
    pub(crate) fn set_work_timer(&mut self, out: &mut Outbox<'_>) {
        if self.storage.engine().has_pending_work() || self.storage.is_recounting() {
            self.schedule_work(out);
        }
    }

    /// Schedules background work unless it is already scheduled.
    pub(crate) fn schedule_work(&mut self, out: &mut Outbox<'_>) {
        let urgency = self.storage.engine().urgency();
        self.timer
            .schedule_work(urgency.map_or(WORK_INTERVAL, |_| SLICE_INTERVAL), out);
    }

    /// Schedules the next slice of a long task, unless background work is already scheduled.
    pub(crate) fn schedule_slice(&mut self, out: &mut Outbox<'_>) {
        self.timer.schedule_work(SLICE_INTERVAL, out);
    }

    pub(super) fn continue_recount(&mut self, out: &mut Outbox<'_>) {
        // The scan would fail on the same file. It continues once that can be read.
        if self.read_failure().is_some() {
            return;
        }
        let counted = self.storage.continue_recount(SLICE_BYTES);
        self.read_retries.set_recount_failed(counted.is_err());
        if self.ok_or_queue_error(counted) == Some(Work::More) {
            self.schedule_slice(out);
        }
    }
}

/// Overrides `base` with the engine options from the cluster settings.
pub(crate) const fn lsm_settings(base: LsmSettings, settings: &Settings) -> LsmSettings {
    LsmSettings {
        memtable_bytes: settings.memtable_bytes,
        log_segment_bytes: settings.log_segment_bytes,
        filter_one_in: settings.filter_one_in,
        ..base
    }
}
