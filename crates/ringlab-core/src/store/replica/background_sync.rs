//! A sync of the write-ahead log during which the replica keeps serving requests.
//!
//! It covers the writes made before it started, and later ones wait for the next sync. Only a commit
//! of records alone runs in the background. One that involves the journal blocks the node, because the
//! journal must be synced after the log.

use std::collections::{BTreeSet, VecDeque};

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::protocol::Message;
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::disk::Disk;
use crate::store::storage::disk::log::LogPosition;
use crate::time::Instant;

use super::Replica;

/// What a running sync covers.
#[derive(Clone, Debug)]
pub(super) struct BackgroundSync {
    appends: u64,
    /// How many of the pending replies it releases, counted from the oldest.
    replies: usize,
    tokens: BTreeSet<Token>,
    /// The end of the journal at the start, up to which the journal is durable.
    journal_end: LogPosition,
}

impl<D: Disk> Replica<D> {
    /// Returns whether the next commit only has to sync the write-ahead log.
    pub(crate) fn may_sync_in_background(&self, now: Instant) -> bool {
        let has_journal_work = !self.is_journal_synced()
            || self.has_journal_request()
            || self.journal_needs_compaction(now);
        let has_repairs = self.has_files_to_salvage() || !self.to_erase.is_empty();
        self.is_storage_healthy()
            && self.background_sync.is_none()
            && self.storage.engine().has_unsynced_writes()
            && !has_journal_work
            && !has_repairs
    }

    /// Starts to commit the buffered writes. [`Self::may_sync_in_background`] must be true.
    pub(crate) fn start_sync(&mut self, out: &mut Outbox<'_>) {
        self.sync_requested = false;
        if let Err(error) = self.storage.engine_mut().start_sync() {
            return self.queue_error(error);
        }
        self.background_sync = Some(BackgroundSync {
            appends: self.appends,
            replies: self.pending_replies.len(),
            tokens: std::mem::take(&mut self.unsynced),
            journal_end: self.journal.watermark(),
        });
        out.sync_started();
    }

    /// Waits for the background sync. Returns the messages that were waiting for it, which the
    /// caller must send, or `None` if it failed or none is running.
    pub(crate) fn finish_sync(
        &mut self,
        out: &mut Outbox<'_>,
    ) -> Option<VecDeque<(NodeId, Message)>> {
        let sync = self.background_sync.take()?;
        let finished = self.storage.engine_mut().finish_sync();
        let recorded = finished.and_then(|()| Ok(self.write_watermarks(sync.journal_end)?));
        self.ok_or_queue_error(recorded)?;
        self.mark_durable(sync.appends, out);
        self.set_work_timer(out);
        Some(self.pending_replies.drain(..sync.replies).collect())
    }

    /// Returns whether a record at `token` has changes that are not durable.
    pub(super) fn is_unsynced(&self, token: Token) -> bool {
        let is_covered = |sync: &BackgroundSync| sync.tokens.contains(&token);
        self.unsynced.contains(&token) || self.background_sync.as_ref().is_some_and(is_covered)
    }
}
