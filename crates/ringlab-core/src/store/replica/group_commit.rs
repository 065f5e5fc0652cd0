//! Tracks which of a replica's writes are durable, and holds back the replies that depend on the others.
//!
//! All writes until the driver answers a request for a sync share that sync. A reply leaves only
//! through the end of a commit that began after it was queued.

use std::collections::{BTreeSet, VecDeque};

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{AppendId, Message, Record};

/// Maximum number of replies waiting for a sync. At the limit, the replica declines writes.
pub(crate) const APPENDS_WAITING_MAX: usize = 65_536;

/// Messages and their receivers, oldest first.
pub(super) type Replies = VecDeque<(NodeId, Message)>;

/// The writes and replies that wait for a commit.
#[derive(Clone, Debug, Default)]
pub(super) struct GroupCommit {
    replies: Replies,
    /// Tokens of the records modified since the last sync began.
    unsynced: BTreeSet<Token>,
    appends: u64,
    /// The number of appends that have been synced.
    durable_appends: u64,
    /// Whether the driver has yet to answer a request for a sync.
    is_requested: bool,
    background: Option<BackgroundCommit>,
}

/// What a commit that runs in the background covers.
#[derive(Clone, Debug)]
struct BackgroundCommit {
    appends: u64,
    /// How many of the replies it releases, counted from the oldest.
    replies: usize,
    tokens: BTreeSet<Token>,
    /// Whether the replies must wait for the journal, because it has hints that they acknowledge.
    has_hints: bool,
    /// The end of the journal's entries, until their sync has started. Later entries must stay off the
    /// disk, because they may refer to records that this commit does not cover.
    journal_end: Option<u64>,
}

impl GroupCommit {
    /// Returns the number of appends since the node started.
    pub(super) const fn appends(&self) -> u64 {
        self.appends
    }

    pub(super) const fn is_durable(&self, append: AppendId) -> bool {
        append.0 < self.durable_appends
    }

    /// Returns whether a record at `token` has changes that are not durable.
    pub(super) fn is_unsynced(&self, token: Token) -> bool {
        let is_covered = |commit: &BackgroundCommit| commit.tokens.contains(&token);
        self.unsynced.contains(&token) || self.background.as_ref().is_some_and(is_covered)
    }

    pub(super) fn has_room_for_reply(&self) -> bool {
        self.replies.len() < APPENDS_WAITING_MAX
    }

    pub(super) const fn is_running_in_background(&self) -> bool {
        self.background.is_some()
    }

    /// Records that a record or hint at `token` has changed.
    pub(super) fn mark_unsynced(&mut self, token: Token) {
        self.unsynced.insert(token);
    }

    /// Reports an append, queues `ack` to be sent once it is durable, and requests a sync.
    pub(super) fn append(
        &mut self,
        record: Record,
        ack: Option<(NodeId, Message)>,
        out: &mut Outbox<'_>,
    ) -> AppendId {
        let id = AppendId(self.appends);
        out.append(id, record);
        self.appends += 1;
        self.replies.extend(ack);
        self.request_sync(out);
        id
    }

    /// Queues a reply that reveals unsynced changes, and requests a sync.
    pub(super) fn reply_after_sync(&mut self, to: NodeId, reply: Message, out: &mut Outbox<'_>) {
        self.replies.push_back((to, reply));
        self.request_sync(out);
    }

    /// Asks the driver for a sync, unless it has been asked already.
    pub(super) fn request_sync(&mut self, out: &mut Outbox<'_>) {
        if !self.is_requested {
            self.is_requested = true;
            out.sync();
        }
    }

    /// Records that the driver has answered, so that later writes request a sync of their own.
    pub(super) const fn begin(&mut self) {
        self.is_requested = false;
    }

    /// Ends a blocking commit, which covers every write, and returns all replies. It has also waited
    /// for any commit in the background.
    pub(super) fn finish(&mut self, out: &mut Outbox<'_>) -> Replies {
        self.mark_durable(self.appends, out);
        self.unsynced.clear();
        self.background = None;
        std::mem::take(&mut self.replies)
    }

    /// Takes back the emptied queue of a commit, so that the next write need not allocate one.
    pub(super) fn reuse_queue(&mut self, queue: Replies) {
        // A queue without capacity is empty, so replacing it loses no reply.
        if self.replies.capacity() == 0 {
            self.replies = queue;
        }
    }

    /// Records that a commit of the writes so far has started in the background. `journal_end` is set
    /// if the journal is to be synced up to there, after the file that is being synced now.
    pub(super) fn continue_in_background(&mut self, journal_end: Option<u64>, has_hints: bool) {
        self.background = Some(BackgroundCommit {
            appends: self.appends,
            replies: self.replies.len(),
            tokens: std::mem::take(&mut self.unsynced),
            has_hints,
            journal_end,
        });
    }

    /// Returns how far the background commit is to sync the journal, unless that has started.
    pub(super) fn pending_journal_end(&self) -> Option<u64> {
        self.background.as_ref()?.journal_end
    }

    /// Records that the background commit has synced one file, and has started on the journal if that
    /// was pending. Returns the replies that it releases, or `None` if they still wait.
    pub(super) fn finish_file(&mut self, out: &mut Outbox<'_>) -> Option<Replies> {
        let mut commit = self.background.take()?;
        let is_journal_next = commit.journal_end.take().is_some();
        // The records are durable now. A reply need not wait for the journal's checkpoints, but a
        // hint exists only in the journal.
        let released = (!is_journal_next || !commit.has_hints).then(|| {
            commit.tokens.clear();
            self.mark_durable(commit.appends, out);
            let count = std::mem::take(&mut commit.replies);
            self.replies.drain(..count).collect()
        });
        if is_journal_next {
            self.background = Some(commit);
        }
        released
    }

    /// Ends a background commit that has failed, and leaves its writes to a later commit.
    pub(super) fn fail_in_background(&mut self) {
        if let Some(mut commit) = self.background.take() {
            self.unsynced.append(&mut commit.tokens);
        }
    }

    /// Gives up on all writes that are not durable. Their requests time out.
    pub(super) fn abandon(&mut self) {
        self.replies.clear();
        self.unsynced.clear();
        self.background = None;
    }

    /// Records that the first `appends` appends are durable.
    fn mark_durable(&mut self, appends: u64, out: &mut Outbox<'_>) {
        if self.durable_appends < appends {
            self.durable_appends = appends;
            out.stored(AppendId(appends - 1));
        }
    }
}
