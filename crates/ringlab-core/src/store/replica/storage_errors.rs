//! A replica's handling of storage errors, which are queued and handled after each input.
//!
//! - A full disk suspends writes until space is available.
//! - Corruption affects only the ranges involved, which are resynced from other replicas.
//! - A failed read affects only the operation that issued it, and is [retried](super::read_failures).
//! - Any other failure leaves the disk's contents uncertain, so the node stops serving as a replica
//!   until it restarts.

use crate::store::protocol::TimerId;
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::disk::{Disk, DiskError};
use crate::store::storage::{Corruption, LsmError, Part, SLICE_BYTES, ScrubCursor, Work};

use super::{
    DISK_FULL_RETRY_INTERVAL, RESYNC_RETRY_INTERVAL, Replica, WORK_INTERVAL, single_token,
};

impl<D: Disk> Replica<D> {
    /// Converts `result` to an `Option`, queueing any error to be handled after the current input.
    pub(crate) fn ok_or_queue_error<T>(&mut self, result: Result<T, LsmError>) -> Option<T> {
        result.map_err(|error| self.health.queue_error(error)).ok()
    }

    /// Handles queued storage errors.
    pub(crate) fn handle_storage_errors(&mut self, out: &mut Outbox<'_>) {
        if self.is_in_memory() || !self.health.has_errors() {
            return;
        }
        for queued in self.health.take_errors() {
            match queued {
                LsmError::Damaged(corruption) => {
                    // The engine also reports a block that merely failed to read. Dropping that
                    // could destroy intact records, so the block is read once more first.
                    let is_certain =
                        corruption.part != Part::Block || self.salvage.has_file(&corruption.file);
                    if is_certain || self.confirm_corruption(&corruption, out) {
                        self.handle_corruption(corruption, out);
                    }
                }
                LsmError::Malformed(token) if self.salvage.add_token(token) => {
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

    fn handle_disk_full(&mut self, out: &mut Outbox<'_>) {
        self.health.mark_full(out);
        out.set_timer(TimerId::Disk, out.now + DISK_FULL_RETRY_INTERVAL);
    }

    /// Returns whether `error` leaves the disk's contents uncertain.
    fn is_uncertain(&self, error: &DiskError) -> bool {
        error.unreadable_file().is_none() || self.storage.engine().is_stopped()
    }

    fn mark_failed(&mut self, error: &LsmError, out: &mut Outbox<'_>) {
        if self.health.mark_failed(error, out) {
            // The waiting replies promise durability, which can no longer be given.
            self.commit.abandon();
        }
    }

    pub(super) fn handle_corruption(&mut self, corruption: Corruption, out: &mut Outbox<'_>) {
        // Each report starts a new generation, and so restarts the resync. One for each file is
        // enough, because its salvage finds any other corrupt blocks.
        if self.salvage.add_file(corruption.file.clone()) {
            let range = corruption.range;
            self.mark_corrupt(
                &range.into(),
                LsmError::Damaged(corruption).to_string(),
                out,
            );
            self.damage.mark_new_corrupt_file();
        }
    }

    /// Returns whether a file has been found corrupt since the last call. The next sync drops its
    /// corrupt blocks, and with them any deletion markers that hide older values.
    pub(crate) fn take_new_corrupt_file(&mut self) -> bool {
        self.damage.take_new_corrupt_file()
    }

    /// Rewrites corrupt files without their unreadable parts and erases malformed records.
    ///
    /// This runs after a sync, when the corruption is already journaled. Corruption found along the
    /// way is also journaled before it is removed. If the disk is full, the file stays in use and
    /// is retried later. A large file takes many calls, one slice each.
    pub(super) fn salvage_corrupt_files(&mut self, out: &mut Outbox<'_>) {
        let mut is_changed = false;
        let mut files = self.salvage.take_due_files(out.now).into_iter();
        while let Some(file) = files.next() {
            let salvaged =
                self.storage
                    .engine_mut()
                    .salvage_step(&file, self.damage.ranges(), SLICE_BYTES);
            if salvaged == Ok(Work::More) {
                // The engine salvages one file at a time, and starting another would abort this
                // one.
                self.salvage.pause(files.chain([file]));
                self.schedule_slice(out);
                break;
            }
            if matches!(salvaged, Err(LsmError::Disk(DiskError::Full))) {
                self.salvage.back_off(file);
                out.set_timer(TimerId::Resync, out.now + RESYNC_RETRY_INTERVAL);
                continue;
            }
            // If the salvage has found further corruption, handling that error lists the file
            // again.
            is_changed = true;
            self.ok_or_queue_error(salvaged);
        }
        self.salvage.finish_attempt();
        let tokens = self.salvage.take_tokens();
        for &token in &tokens {
            let erased = self.storage.engine_mut().erase_malformed(token);
            self.ok_or_queue_error(erased);
            self.commit.request_sync(out);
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
            self.commit.request_sync(out);
        }
    }

    pub(crate) fn has_files_to_salvage(&self) -> bool {
        self.salvage.has_files()
    }

    /// Verifies a slice of the tables, and has what is corrupt restored.
    pub(crate) fn scrub(&mut self, cursor: &mut ScrubCursor, out: &mut Outbox<'_>) -> Work {
        if self.is_in_memory() {
            return Work::Idle;
        }
        match self.storage.engine().scrubber().step(cursor, SLICE_BYTES) {
            Ok(work) => return work,
            // The table's index and filter are also in memory, so rewriting it loses nothing.
            Err(LsmError::Damaged(corruption))
                if corruption.part != Part::Block && !corruption.is_foreign_file() =>
            {
                // The rewrite reports no corrupt block in the ranges that are already marked.
                if self.damage.needs_resync() {
                    let reason = LsmError::Damaged(corruption.clone()).to_string();
                    self.mark_corrupt(&self.damage.ranges().clone(), reason, out);
                    self.damage.mark_new_corrupt_file();
                }
                self.salvage.add_file(corruption.file);
                self.commit.request_sync(out);
            }
            Err(error) => self.health.queue_error(error),
        }
        Work::More
    }
}
