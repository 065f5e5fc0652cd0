//! Syncs the node's logs, and sends the replies that were waiting for that.

use std::collections::VecDeque;

use crate::ring::NodeId;
use crate::store::model::settings::Epoch;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Event, MembershipMessage, Message};
use crate::store::replica::journal::Entry;
use crate::store::storage::disk::Disk;

use super::Node;

impl<D: Disk> Node<D> {
    /// Syncs the disk, sends the replies that were waiting for it and compacts the journal if due.
    pub(super) fn sync(&mut self, out: &mut Outbox<'_>) {
        let Some(replies) = self.replica.sync(out) else {
            return;
        };
        // This sync has covered the whole journal, so the witnesses may be told of the latest
        // checkpoint.
        self.recovery.include_checkpoint_in_commit();
        self.send_synced_replies(replies, out);
        self.with_recovery(out, |recovery, cx, out| {
            recovery.publish_checkpoint(cx, out)
        });
        // The snapshot is taken from memory. Right after a sync, it cannot refer to records that a
        // crash would lose.
        if self.replica.take_journal_request() || self.replica.journal_needs_compaction(out.now) {
            // A wiped node stores no settings until a peer has sent them.
            let is_versioned = self.epoch > Epoch::default();
            let settings = is_versioned.then(|| Entry::Settings(self.versioned_settings()));
            let mut entries = self.replica.journal_entries(out.now);
            entries.extend(self.membership.journal_entries(settings));
            entries.push(self.heartbeat(out.now));
            entries.extend(self.recovery.journal_entries());
            self.replica.compact_journal(&entries, out.now);
        }
    }

    /// Starts a sync in the background if that is possible, and otherwise syncs at once.
    pub(super) fn start_sync(&mut self, out: &mut Outbox<'_>) {
        if self.replica.may_sync_in_background(out.now) {
            self.recovery.include_checkpoint_in_commit();
            self.replica.start_sync(out);
        } else {
            self.sync(out);
        }
    }

    pub(super) fn finish_sync(&mut self, out: &mut Outbox<'_>) {
        let Some(replies) = self.replica.finish_sync(out) else {
            return;
        };
        self.send_synced_replies(replies, out);
        // The checkpoint is in the journal, which is synced last. A witness that learned of it
        // earlier would take a crash for a rollback of the disk.
        if !self.replica.is_syncing() {
            self.with_recovery(out, |recovery, cx, out| {
                recovery.publish_checkpoint(cx, out)
            });
        }
    }

    fn send_synced_replies(
        &mut self,
        mut replies: VecDeque<(NodeId, Message)>,
        out: &mut Outbox<'_>,
    ) {
        while let Some((to, message)) = replies.pop_front() {
            match &message {
                Message::Written { request, .. } | Message::Replicated { request } => {
                    out.observe(Event::Stored { request: *request });
                }
                // Only the acknowledgement of `Released` waits in this queue, for its deletions.
                Message::Membership(MembershipMessage::AdvanceAck(stage)) => {
                    self.membership.handle_release_synced(*stage, out)
                }
                _ => {}
            }
            out.send(to, message);
        }
        self.replica.reuse_reply_queue(replies);
    }
}
