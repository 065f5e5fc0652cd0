//! A replica's group commit and its handling of storage errors.
//!
//! Writes are buffered in the logs. One sync commits all of them and then releases their
//! acknowledgements. Storage errors are queued and handled after each input:
//!
//! - A full disk suspends writes until space is available.
//! - Corruption affects only the ranges involved, which are resynced from other replicas.
//! - A failed read affects only the operation that issued it, and is [retried](super::read_failures).
//! - Any other failure leaves the disk's contents uncertain, so the node stops serving as a replica
//!   until it restarts.

use std::collections::VecDeque;
use std::time::Duration;

use crate::ring::hash::Token;
use crate::ring::{NodeId, TokenRange};
use crate::sorted::SortedSet;
use crate::store::model::settings::Settings;
use crate::store::protocol::layout::Stage;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{AppendId, Event, Message, Record, TimerId};
use crate::store::replica::journal::{Entry, JournalError};
use crate::store::storage::disk::{Disk, DiskError};
use crate::store::storage::{
    Corruption, LsmError, LsmSettings, Part, RangeSet, SLICE_BYTES, ScrubCursor, StorageEngine,
    Work,
};
use crate::time::{Instant, doubled};

use super::{APPENDS_WAITING_MAX, Damage, Replica};

/// Bytes processed per slice of a flush or compaction. A backlog multiplies it.
pub const WORK_BYTES: u64 = 64 << 10;
/// The delay between slices of background work when there is no backlog.
pub const WORK_INTERVAL: Duration = Duration::from_millis(10);
/// The delay between the slices of a long task.
pub(crate) const SLICE_INTERVAL: Duration = Duration::from_millis(1);
/// The delay before retrying a sync on a full disk.
pub const DISK_FULL_RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum doublings of the backoff for salvaging a file on a full disk, reaching over an hour.
const SALVAGE_DOUBLINGS_MAX: u32 = 12;
/// The delay before a resync request is retried.
pub const RESYNC_RETRY_INTERVAL: Duration = Duration::from_secs(5);
/// Maximum number of storage errors queued per input. Further ones are redundant and dropped.
const QUEUED_ERRORS_MAX: usize = 16;
/// Shares of the ring are reported in parts per million.
const MILLION: u128 = 1_000_000;
/// A wiped node picks a random generation between this value and twice this value. Ordinary
/// generations count up from 0 and stay far below it.
const FIRST_GENERATION_AFTER_WIPE: u64 = 1 << 30;
/// The bound on the random number of generations skipped when such a node loses data again.
const GENERATION_SKIP_MAX: u64 = 1 << 20;

/// The health of the replica's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DiskState {
    Healthy,
    /// Reads work, but writes are suspended.
    Full,
    /// The disk is unusable until the node restarts.
    Failed,
}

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
        let can_queue_reply = self.pending_replies.len() < APPENDS_WAITING_MAX;
        let fits_hint_limits = intended.is_none() || self.hints.has_room();
        self.state == DiskState::Healthy && can_queue_reply && fits_hint_limits
    }

    /// Returns whether storage is readable, even if it is full.
    pub(crate) fn can_read(&self) -> bool {
        self.state != DiskState::Failed
    }

    /// Returns whether storage is readable and writable.
    pub(crate) fn is_storage_healthy(&self) -> bool {
        self.state == DiskState::Healthy
    }

    pub(crate) const fn damage(&self) -> &Damage {
        &self.damage
    }

    /// Commits all buffered writes. Returns the messages that were waiting for the commit, which
    /// the caller must send, or `None` if it failed.
    pub(crate) fn sync(&mut self, out: &mut Outbox<'_>) -> Option<VecDeque<(NodeId, Message)>> {
        self.sync_requested = false;
        // After a failed sync, a later one can succeed although the earlier bytes were lost.
        if self.state == DiskState::Failed {
            return None;
        }
        if let Err(error) = self.commit() {
            self.queue_error(error);
            return None;
        }
        // The buffered writes have fitted, which is the only proof that there is room again.
        if self.state == DiskState::Full {
            self.state = DiskState::Healthy;
            out.observe(Event::DiskHasRoom);
        }
        self.mark_durable(self.appends, out);
        self.unsynced.clear();
        // The commit has also waited for any background sync, and takes over its replies.
        self.background_sync = None;
        self.salvage_corrupt_files(out);
        self.set_work_timer(out);
        Some(std::mem::take(&mut self.pending_replies))
    }

    /// Takes back the emptied queue of a sync, so that the next write need not allocate one.
    pub(crate) fn reuse_reply_queue(&mut self, queue: VecDeque<(NodeId, Message)>) {
        // A queue without capacity is empty, so replacing it loses no reply.
        if self.pending_replies.capacity() == 0 {
            self.pending_replies = queue;
        }
    }

    /// Records that the first `appends` appends are durable.
    pub(super) fn mark_durable(&mut self, appends: u64, out: &mut Outbox<'_>) {
        if self.durable_appends < appends {
            self.durable_appends = appends;
            out.stored(AppendId(appends - 1));
        }
    }

    /// Runs a slice of background storage work, or retries the sync if the disk was full.
    pub(crate) fn run_background_work(&mut self, out: &mut Outbox<'_>) {
        self.work_scheduled = false;
        self.clear_upkeep_timer();
        match self.state {
            DiskState::Failed => {}
            DiskState::Full => {
                // Discard partly written tables to free space for the log.
                self.storage.engine_mut().abort_jobs();
                self.request_sync(out);
            }
            DiskState::Healthy => {
                if std::mem::take(&mut self.salvage_paused) {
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

    /// Appends a journal entry and requests a sync.
    pub(crate) fn write_journal(&mut self, entry: &Entry, out: &mut Outbox<'_>) {
        if matches!(entry, Entry::Checkpoint(_)) {
            // A witness journals these even if all the writes are for other nodes' keys.
            self.storage.engine_mut().postpone_idle();
        }
        self.journal.write(entry);
        self.request_sync(out);
    }

    /// Journals a membership step. Returns an ID to check with [`Self::is_durable`].
    pub(crate) fn journal_step(
        &mut self,
        entry: &Entry,
        stage: Stage,
        out: &mut Outbox<'_>,
    ) -> AppendId {
        self.journal.write(entry);
        self.append(Record::Step(stage), None, out);
        AppendId(self.appends - 1)
    }

    /// Returns the number of appends since the node started.
    pub(crate) const fn appends(&self) -> u64 {
        self.appends
    }

    /// Returns whether `append` has been synced.
    pub(crate) const fn is_durable(&self, append: AppendId) -> bool {
        append.0 < self.durable_appends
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
        let disk = self.storage.engine_mut().disk_mut();
        if let Err(error) = self.journal.compact(disk, entries) {
            // A compaction only writes, so it cannot find corruption or invalid settings.
            self.queue_error(match error {
                JournalError::Disk(error) => error.into(),
                JournalError::Damaged { .. } | JournalError::Settings(_) => LsmError::Stopped,
            });
        }
    }

    /// Returns the replica's part of a journal snapshot: generation, hints and corrupt ranges.
    pub(crate) fn journal_entries(&self, now: Instant) -> Vec<Entry> {
        let mut entries = vec![Entry::Generation(self.generation)];
        let hints = self.hints.snapshot_all(now);
        entries.extend(hints.map(|(hint_key, hint)| Entry::Hint(hint_key.clone(), hint)));
        if self.damage.needs_resync() {
            entries.push(Entry::Corrupt(self.damage.ranges().clone()));
        }
        entries
    }

    /// Schedules a resync of all `owned` ranges after the disk was wiped or lost synced writes.
    pub(crate) fn reset_after_data_loss(
        &mut self,
        owned: &RangeSet,
        reason: &str,
        out: &mut Outbox<'_>,
    ) {
        // Peers may know dots of this node that its disk has forgotten.
        self.skip_generations(out);
        self.damage.add(owned);
        self.journal.write(&Entry::Corrupt(owned.clone()));
        out.observe(Event::DataLost {
            cause: reason.into(),
            millionths: millionths(owned),
        });
        out.set_timer(TimerId::Resync, out.now + WORK_INTERVAL);
    }

    /// Records that the disk may be an older copy, whose journal cannot be trusted until the resync.
    pub(crate) fn mark_restored(&mut self, out: &mut Outbox<'_>) {
        self.damage.mark_restored();
        self.skip_generations(out);
    }

    /// Marks every range for resync, before the node starts.
    pub(crate) fn distrust_all_ranges(&mut self, out: &mut Outbox<'_>) {
        self.damage.add(&RangeSet::default().complement());
        self.write_journal(&Entry::Corrupt(self.damage.ranges().clone()), out);
    }

    /// Resyncs every range of a running node, whose disk has turned out to be an older copy.
    pub(crate) fn restart_as_restored(&mut self, reason: &str, out: &mut Outbox<'_>) {
        self.mark_restored(out);
        self.mark_corrupt(&RangeSet::default().complement(), reason.into(), out);
        out.set_timer(TimerId::Resync, out.now + WORK_INTERVAL);
    }

    /// Returns whether the disk was ever wiped or restored, in this run or an earlier one.
    pub(crate) const fn was_ever_reset(&self) -> bool {
        self.generation >= FIRST_GENERATION_AFTER_WIPE
    }

    /// Picks a random generation because the previous one is unknown. Reusing it would repeat dots,
    /// hint IDs and settings epochs.
    fn skip_generations(&mut self, out: &mut Outbox<'_>) {
        self.generation = match self.generation {
            ..FIRST_GENERATION_AFTER_WIPE => {
                FIRST_GENERATION_AFTER_WIPE + out.random_below(FIRST_GENERATION_AFTER_WIPE)
            }
            // Two restores of one copy start from the same generation, so this skip is random too.
            generation => generation + 1 + out.random_below(GENERATION_SKIP_MAX),
        };
        self.move_actor_to_generation();
        self.hints.start_generation(self.generation);
        self.journal.write(&Entry::Generation(self.generation));
    }

    /// Lets peers tell the dots that follow a loss from those before it.
    fn move_actor_to_generation(&mut self) {
        // The lower half is the layout version plus the salt, which `renew_actor` adds again.
        self.renew_actor((self.actor.since & u64::from(u32::MAX)) - self.actor_salt);
    }

    /// Serves all ranges again except `remaining`. This is not journaled, so a restart may resync
    /// the others once more.
    pub(crate) fn narrow_corrupt_ranges(&mut self, remaining: RangeSet) {
        self.damage.narrow_to(remaining);
    }

    /// Records that all corrupt ranges have been resynced.
    pub(crate) fn finish_resync(&mut self, out: &mut Outbox<'_>) {
        self.damage.finish_resync();
        self.journal.write(&Entry::Resynced);
        self.append(Record::Cells([].into()), None, out);
        out.observe(Event::Resynced);
    }

    /// Converts `result` to an `Option`, queueing any error to be handled after the current input.
    pub(crate) fn ok_or_queue_error<T>(&mut self, result: Result<T, LsmError>) -> Option<T> {
        result.map_err(|error| self.queue_error(error)).ok()
    }

    pub(super) fn queue_error(&mut self, error: LsmError) {
        push_error(&mut self.storage_errors, error);
    }

    /// Handles queued storage errors.
    pub(crate) fn handle_storage_errors(&mut self, out: &mut Outbox<'_>) {
        if self.storage_errors.is_empty() {
            return;
        }
        for queued in std::mem::take(&mut self.storage_errors) {
            match queued {
                LsmError::Damaged(corruption) => {
                    // The engine also reports a block that merely failed to read. Dropping that
                    // could destroy intact records, so the block is read once more first.
                    let is_certain = corruption.part != Part::Block
                        || self.files_to_salvage.contains(&corruption.file);
                    if is_certain || self.confirm_corruption(&corruption, out) {
                        self.handle_corruption(corruption, out);
                    }
                }
                LsmError::Malformed(token) if self.to_erase.insert(token) => {
                    let reason = LsmError::Malformed(token).to_string();
                    self.mark_corrupt(&single_token(token), reason, out);
                }
                // This token is already marked. Marking it again would restart the resync.
                LsmError::Malformed(_) => {}
                LsmError::Disk(DiskError::Full) => self.handle_disk_full(out),
                // A failed read has changed nothing on the disk, so the replica keeps running.
                LsmError::Disk(error) if !self.is_uncertain(&error) => {
                    let file = error.unreadable_file().unwrap_or_default().to_owned();
                    self.note_read_failure(error, &file, None, out);
                }
                error => self.mark_failed(&error, out),
            }
        }
    }

    /// Reports an append, queues `ack` to be sent once it is durable, and requests a sync.
    pub(super) fn append(
        &mut self,
        record: Record,
        ack: Option<(NodeId, Message)>,
        out: &mut Outbox<'_>,
    ) {
        out.append(AppendId(self.appends), record);
        self.appends += 1;
        // A failed disk never syncs again, so the acknowledgement would only pile up.
        if self.state != DiskState::Failed {
            self.pending_replies.extend(ack);
        }
        self.request_sync(out);
    }

    pub(super) fn request_sync(&mut self, out: &mut Outbox<'_>) {
        // All writes until the driver answers share one sync. This is the group commit.
        if !self.sync_requested {
            self.sync_requested = true;
            out.sync();
        }
    }

    /// Records how far the recovered logs reach. After a power failure the watermarks lag, and the
    /// node may not commit anything for seconds.
    pub(crate) fn commit_recovery(&mut self) {
        let committed = self.commit();
        self.ok_or_queue_error(committed);
    }

    /// Syncs the engine before the journal, so that the journal never refers to unsynced records.
    pub(super) fn commit(&mut self) -> Result<(), LsmError> {
        let engine = self.storage.engine_mut();
        engine.sync()?;
        self.journal.sync(engine.disk_mut())?;
        if engine.is_in_memory() {
            // Memory cannot lose the end of a log, so it needs no watermarks.
            return Ok(());
        }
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
        self.schedule_after(urgency.map_or(WORK_INTERVAL, |_| SLICE_INTERVAL), out);
    }

    /// Schedules the next slice of a long task, unless background work is already scheduled.
    pub(crate) fn schedule_slice(&mut self, out: &mut Outbox<'_>) {
        self.schedule_after(SLICE_INTERVAL, out);
    }

    fn schedule_after(&mut self, delay: Duration, out: &mut Outbox<'_>) {
        if !self.work_scheduled {
            self.work_scheduled = true;
            out.set_timer(TimerId::Disk, out.now + delay);
        }
    }

    fn continue_recount(&mut self, out: &mut Outbox<'_>) {
        // The scan would fail on the same file. It continues once that can be read.
        if self.read_failure.is_some() {
            return;
        }
        let counted = self.storage.continue_recount(SLICE_BYTES);
        self.has_recount_failed = counted.is_err();
        if self.ok_or_queue_error(counted) == Some(Work::More) {
            self.schedule_slice(out);
        }
    }

    fn handle_disk_full(&mut self, out: &mut Outbox<'_>) {
        if self.state == DiskState::Healthy {
            self.state = DiskState::Full;
            out.observe(Event::DiskFull);
        }
        out.set_timer(TimerId::Disk, out.now + DISK_FULL_RETRY_INTERVAL);
    }

    /// Returns whether `error` leaves the disk's contents uncertain.
    fn is_uncertain(&self, error: &DiskError) -> bool {
        error.unreadable_file().is_none() || self.storage.engine().is_stopped()
    }

    fn mark_failed(&mut self, error: &LsmError, out: &mut Outbox<'_>) {
        if self.state != DiskState::Failed {
            self.state = DiskState::Failed;
            // These replies promise durability, which can no longer be given. Their requests time
            // out.
            self.pending_replies.clear();
            self.unsynced.clear();
            self.background_sync = None;
            let reason = error.to_string();
            out.observe(Event::DiskFailed { reason });
        }
    }

    pub(super) fn handle_corruption(&mut self, corruption: Corruption, out: &mut Outbox<'_>) {
        // Each report starts a new generation, and so restarts the resync. One for each file is
        // enough, because its salvage finds any other corrupt blocks.
        if self.files_to_salvage.insert(corruption.file.clone()) {
            let range = corruption.range;
            self.mark_corrupt(
                &range.into(),
                LsmError::Damaged(corruption).to_string(),
                out,
            );
            self.damage.has_new_corrupt_file = true;
        }
    }

    /// Returns whether a file has been found corrupt since the last call. The next sync drops its
    /// corrupt blocks, and with them any deletion markers that hide older values.
    pub(crate) fn take_new_corrupt_file(&mut self) -> bool {
        std::mem::take(&mut self.damage.has_new_corrupt_file)
    }

    /// Marks ranges as corrupt and switches to a new actor, because the lost records may include
    /// dots that this node assigned.
    fn mark_corrupt(&mut self, lost: &RangeSet, reason: String, out: &mut Outbox<'_>) {
        self.damage.add(lost);
        self.generation += 1;
        self.move_actor_to_generation();
        // The corrupt data is removed only after the sync that this requests. Otherwise a crash
        // could leave a store that looks intact and lacks records.
        self.journal.write(&Entry::Generation(self.generation));
        self.journal.write(&Entry::Corrupt(lost.clone()));
        self.append(Record::Cells([].into()), None, out);
        out.observe(Event::DataLost {
            cause: reason,
            millionths: millionths(lost),
        });
    }

    /// Schedules a resync of transferred ranges that the disk has lost.
    pub(crate) fn mark_transfer_lost(&mut self, received: &RangeSet, out: &mut Outbox<'_>) {
        // History digests hash this text, so its wording is frozen.
        let reason = "the disk has forgotten what was copied to it";
        self.mark_corrupt(received, reason.to_owned(), out);
        out.set_timer(TimerId::Resync, out.now + WORK_INTERVAL);
    }

    /// Rewrites corrupt files without their unreadable parts and erases malformed records.
    ///
    /// This runs after a sync, when the corruption is already journaled. Corruption found along the
    /// way is also journaled before it is removed. If the disk is full, the file stays in use and
    /// is retried with exponential backoff, because each attempt costs as much as copying it.
    /// A large file takes many calls, one slice each.
    fn salvage_corrupt_files(&mut self, out: &mut Outbox<'_>) {
        let backoff = match self.salvage_failures {
            0 => Duration::ZERO,
            failures => doubled(
                DISK_FULL_RETRY_INTERVAL,
                failures.min(SALVAGE_DOUBLINGS_MAX),
            ),
        };
        let retry_at = *self.salvage_retry_at.get_or_insert(out.now + backoff);
        let files = if out.now < retry_at {
            SortedSet::new()
        } else {
            std::mem::take(&mut self.files_to_salvage)
        };
        let mut is_changed = false;
        let mut files = files.into_iter();
        while let Some(file) = files.next() {
            let salvaged =
                self.storage
                    .engine_mut()
                    .salvage_step(&file, self.damage.ranges(), SLICE_BYTES);
            if salvaged == Ok(Work::More) {
                // The engine salvages one file at a time, and starting another would abort this
                // one.
                self.files_to_salvage.extend(files.chain([file]));
                self.salvage_paused = true;
                self.schedule_slice(out);
                break;
            }
            if matches!(salvaged, Err(LsmError::Disk(DiskError::Full))) {
                self.files_to_salvage.insert(file);
                self.salvage_failures += 1;
                self.salvage_retry_at = None;
                out.set_timer(TimerId::Resync, out.now + RESYNC_RETRY_INTERVAL);
                continue;
            }
            // If the salvage has found further corruption, handling that error lists the file
            // again.
            is_changed = true;
            self.ok_or_queue_error(salvaged);
        }
        if self.files_to_salvage.is_empty() {
            self.salvage_failures = 0;
            self.salvage_retry_at = None;
        }
        let tokens = std::mem::take(&mut self.to_erase);
        for &token in &tokens {
            let erased = self.storage.engine_mut().erase_malformed(token);
            self.ok_or_queue_error(erased);
            self.request_sync(out);
        }
        if is_changed || !tokens.is_empty() {
            // Records have vanished inside the engine, so the Merkle trees and the load are wrong.
            self.trees.clear();
            self.storage.start_recount();
            self.continue_recount(out);
            out.set_timer(TimerId::Resync, out.now + WORK_INTERVAL);
        }
    }

    /// Requests a sync, and with it another salvage attempt, if any corrupt files remain.
    pub(crate) fn retry_salvage(&mut self, out: &mut Outbox<'_>) {
        if self.has_files_to_salvage() {
            self.request_sync(out);
        }
    }

    pub(crate) fn has_files_to_salvage(&self) -> bool {
        !self.files_to_salvage.is_empty()
    }

    /// Verifies a slice of the tables, and has what is corrupt restored.
    pub(crate) fn scrub(&mut self, cursor: &mut ScrubCursor, out: &mut Outbox<'_>) -> Work {
        match self.storage.engine().scrub_step(cursor, SLICE_BYTES) {
            Ok(work) => return work,
            // The table's index and filter are also in memory, so rewriting it loses nothing.
            Err(LsmError::Damaged(corruption))
                if corruption.part != Part::Block && !corruption.is_foreign_file() =>
            {
                // The rewrite reports no corrupt block in the ranges that are already marked.
                if self.damage.needs_resync() {
                    let reason = LsmError::Damaged(corruption.clone()).to_string();
                    self.mark_corrupt(&self.damage.ranges().clone(), reason, out);
                    self.damage.has_new_corrupt_file = true;
                }
                self.files_to_salvage.insert(corruption.file);
                self.request_sync(out);
            }
            Err(error) => self.queue_error(error),
        }
        Work::More
    }
}

/// Returns the set that contains only `token`.
pub(crate) fn single_token(token: Token) -> RangeSet {
    let after = Token(token.0.wrapping_sub(1));
    TokenRange { after, to: token }.into()
}

/// Returns the share of the ring that `tokens` covers, in parts per million.
pub(crate) fn millionths(tokens: &RangeSet) -> u64 {
    (tokens.width() * MILLION / (u128::from(u64::MAX) + 1)) as u64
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

pub(super) fn push_error(errors: &mut Vec<LsmError>, error: LsmError) {
    if errors.len() < QUEUED_ERRORS_MAX {
        errors.push(error);
    }
}
