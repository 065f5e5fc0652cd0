//! Tracks a file that cannot be read, and tries it again until it can.
//!
//! A failed read says nothing about the bytes, so nothing is given up because of it. The requests that
//! need them are declined, and other replicas answer. Only the node, which can ask those replicas,
//! [gives up](Replica::give_up_sectors) sectors that stay unreadable.

use std::time::Duration;

use crate::store::protocol::TimerId;
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::disk::{Disk, DiskError};
use crate::store::storage::{Corruption, RangeSet};
use crate::time::{Instant, doubled};

use super::Replica;

const FIRST_RETRY_DELAY: Duration = Duration::from_millis(250);
/// Maximum doublings of the delay, which reaches four seconds.
const DOUBLINGS_MAX: u32 = 4;
/// The number of failed retries, about eight seconds' worth, after which sectors count as bad.
const RETRIES_BEFORE_REPAIR: u32 = 5;

/// The first read that failed, while its cause lasts.
#[derive(Clone, Debug)]
pub(crate) struct ReadFailure {
    pub(crate) error: DiskError,
    /// The tokens whose records may be unavailable.
    pub(crate) ranges: RangeSet,
    file: String,
    /// The block that failed, if the rest of the file is readable.
    block: Option<Corruption>,
    retries: u32,
    retry_at: Instant,
}

/// The outcome of trying a failed read again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Retry {
    /// The bytes were read. If they are corrupt, that is now being handled.
    Readable,
    Unreadable,
    /// One block has failed for so long that it should be replaced.
    BadSectors,
}

/// Tracks one failed read at a time, and the recount that it has interrupted.
#[derive(Clone, Debug, Default)]
pub(super) struct ReadRetries {
    failure: Option<ReadFailure>,
    /// Whether an error has ended a recount.
    has_recount_failed: bool,
}

impl ReadRetries {
    const fn failure(&self) -> Option<&ReadFailure> {
        self.failure.as_ref()
    }

    /// Schedules the first retry of a read, unless another one is being retried. Replacing that would
    /// reset its retries, and a bad sector might never be given up.
    fn start(
        &mut self,
        error: DiskError,
        file: &str,
        block: Option<&Corruption>,
        out: &mut Outbox<'_>,
    ) {
        if self.failure.is_some() {
            return;
        }
        let retry_at = out.now + FIRST_RETRY_DELAY;
        out.set_timer(TimerId::ReadRetry, retry_at);
        self.failure = Some(ReadFailure {
            error,
            ranges: block.map_or_else(|| RangeSet::default().complement(), |at| at.range.into()),
            file: file.to_owned(),
            block: block.cloned(),
            retries: 0,
            retry_at,
        });
    }

    fn due(&mut self, now: Instant) -> Option<&mut ReadFailure> {
        self.failure
            .as_mut()
            .filter(|failure| failure.retry_at <= now)
    }

    /// Stops the retries, and returns the block that had failed.
    fn stop(&mut self) -> Option<Corruption> {
        self.failure.take()?.block
    }

    /// Like [`Self::stop`], but goes on retrying a whole file.
    fn give_up_block(&mut self) -> Option<Corruption> {
        self.failure
            .take_if(|failure| failure.block.is_some())?
            .block
    }

    pub(super) const fn set_recount_failed(&mut self, has_failed: bool) {
        self.has_recount_failed = has_failed;
    }

    fn take_failed_recount(&mut self) -> bool {
        std::mem::take(&mut self.has_recount_failed)
    }
}

impl ReadFailure {
    /// Counts a failed retry, and schedules the next.
    fn back_off(&mut self, out: &mut Outbox<'_>) {
        self.retries = self.retries.saturating_add(1);
        self.retry_at = out.now + doubled(FIRST_RETRY_DELAY, self.retries.min(DOUBLINGS_MAX));
        out.set_timer(TimerId::ReadRetry, self.retry_at);
    }
}

impl<D: Disk> Replica<D> {
    pub(crate) const fn read_failure(&self) -> Option<&ReadFailure> {
        self.read_retries.failure()
    }

    /// Returns whether the bytes of a block that the engine has reported were read and failed their
    /// check. The engine reports a bad sector in the same way.
    pub(super) fn confirm_corruption(&mut self, block: &Corruption, out: &mut Outbox<'_>) -> bool {
        match self.storage.engine().scrubber().is_block_intact(block) {
            Ok(false) => return true,
            // The read failed only for a moment, so the work that it interrupted can continue.
            Ok(true) if self.read_failure().is_none() => self.resume_after_read_failure(out),
            Ok(true) => self.keep_recounting(),
            Err(error) => self.note_read_failure(error, &block.file, Some(block), out),
        }
        false
    }

    pub(super) fn note_read_failure(
        &mut self,
        error: DiskError,
        file: &str,
        block: Option<&Corruption>,
        out: &mut Outbox<'_>,
    ) {
        self.keep_recounting();
        self.read_retries.start(error, file, block, out);
    }

    /// Tries the failed read again, if there is one and that is due.
    pub(crate) fn retry_read(&mut self, out: &mut Outbox<'_>) -> Option<Retry> {
        let failure = self.read_retries.due(out.now)?;
        let engine = self.storage.engine();
        let result = match &failure.block {
            Some(block) => engine.scrubber().is_block_intact(block),
            None => engine
                .scrubber()
                .check_readable(&failure.file)
                .map(|()| true),
        };
        let Ok(is_intact) = result else {
            failure.back_off(out);
            // A disk with one bad sector tends to have more, and waiting for each would take too
            // long.
            let has_lasted =
                self.damage.has_bad_sectors() || failure.retries >= RETRIES_BEFORE_REPAIR;
            return Some(match failure.block {
                // Only a block can be given up. A whole file that fails has usually lost its
                // permissions or its device, and its bytes may be intact.
                Some(_) if has_lasted => Retry::BadSectors,
                _ => Retry::Unreadable,
            });
        };
        match self.read_retries.stop() {
            Some(block) if !is_intact => self.handle_corruption(block, out),
            _ => self.resume_after_read_failure(out),
        }
        Some(Retry::Readable)
    }

    /// Treats the unreadable block as corrupt. Other replicas must be known to have its records.
    pub(crate) fn give_up_sectors(&mut self, out: &mut Outbox<'_>) {
        if let Some(block) = self.read_retries.give_up_block() {
            self.damage.mark_bad_sectors();
            self.handle_corruption(block, out);
        }
    }

    fn resume_after_read_failure(&mut self, out: &mut Outbox<'_>) {
        self.keep_recounting();
        self.storage.engine_mut().retry_compactions();
        self.schedule_work(out);
    }

    /// Starts over a recount that the failure has ended.
    fn keep_recounting(&mut self) {
        if self.read_retries.take_failed_recount() {
            self.storage.start_recount();
        }
    }
}
