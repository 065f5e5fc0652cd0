//! Connects [hinted handoff](super::handoff) to the replica's storage and journal.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::Stage;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{HintId, Message, Record};
use crate::store::replica::handoff::HintKey;
use crate::store::replica::journal::Entry;
use crate::store::storage::disk::Disk;

use super::Replica;

/// A hint received in a [`Message::Hint`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct HintDelivery<'a> {
    /// The sender's ID for the hint, echoed in the acknowledgement.
    pub(crate) hint: HintId,
    pub(crate) key: &'a Key,
    /// The intended replica, if it is not the receiver.
    pub(crate) intended: Option<NodeId>,
    pub(crate) siblings: &'a Siblings,
    pub(crate) age: Duration,
}

impl<D: Disk> Replica<D> {
    /// Stores a delivered hint: as a local record, or as a hint again if `intended` is set.
    pub(crate) fn receive_hint(
        &mut self,
        from: NodeId,
        delivery: HintDelivery<'_>,
        out: &mut Outbox<'_>,
    ) {
        let HintDelivery {
            hint,
            key,
            intended,
            siblings,
            age,
        } = delivery;
        // A hint that is not stored gets no reply, so its holder keeps it and sends it again.
        if self.hints.admit(siblings, out.now)
            && let Some((record, _)) = self.store_with_age(key, intended, siblings, age, out)
        {
            self.append(record, Some((from, Message::HintStored { hint })), out);
        }
    }

    /// Runs a [delivery round](super::handoff::Hints::deliver) and journals the removed hints.
    pub(crate) fn deliver_hints(
        &mut self,
        stage: Stage,
        receivers: impl Fn(&HintKey) -> Vec<NodeId>,
        successors: impl Fn(&HintKey) -> Vec<NodeId>,
        out: &mut Outbox<'_>,
    ) {
        for hint_key in self.hints.deliver(stage, receivers, successors, out) {
            self.journal_hint_removal(hint_key, out);
        }
        if self.journal_needs_compaction(out.now) {
            // The journal is compacted after a sync, which an idle node would never request.
            self.commit.request_sync(out);
        }
    }

    /// Moves all hints to a file for the operator, undelivered. Returns `false`, and keeps them, if the
    /// file cannot be written.
    pub(crate) fn set_hints_aside(&mut self, out: &mut Outbox<'_>) -> bool {
        // A table has one record for each key, but a key can have hints for several replicas.
        let mut merged = BTreeMap::<Key, Siblings>::new();
        for ((key, _), hint) in self.hints.snapshot_all(out.now) {
            merged.entry(key.clone()).or_default().join(&hint.siblings);
        }
        let mut records = BTreeMap::new();
        for (key, siblings) in merged {
            siblings.encode(records.entry(key).or_default());
        }
        let written = self.storage.engine_mut().write_aside(&records);
        if self.ok_or_queue_error(written).is_none() {
            return false;
        }
        for hint_key in self.hints.expire_all(out) {
            self.journal_hint_removal(hint_key, out);
        }
        true
    }

    /// Handles the acknowledgement of a hint by a replica or successor.
    pub(crate) fn handle_hint_ack(
        &mut self,
        from: NodeId,
        hint: HintId,
        owners: impl Fn(&Key) -> Vec<NodeId>,
        out: &mut Outbox<'_>,
    ) {
        if let Some(hint_key) = self.hints.handle_ack(from, hint, owners, out) {
            self.journal_hint_removal(hint_key, out);
        }
    }

    /// Redirects hints to the current owners after a membership change.
    pub(crate) fn retarget_hints(
        &mut self,
        owners: impl Fn(&Key) -> Vec<NodeId>,
        out: &mut Outbox<'_>,
    ) {
        self.hints.reset_acks();
        self.apply_own_orphans(owners, out);
    }

    /// Stores orphaned hints whose keys this node now owns. If storing fails, the hint is kept,
    /// because it may be the only copy of a write.
    pub(crate) fn apply_own_orphans(
        &mut self,
        owners: impl Fn(&Key) -> Vec<NodeId>,
        out: &mut Outbox<'_>,
    ) {
        for (hint, key, siblings) in self.hints.own_orphans(&owners) {
            if let Some((record, _)) = self.store(&key, None, &siblings, out) {
                self.append(record, None, out);
                // This need not wait for the sync: the journal, which records the hint's removal,
                // is synced after the record.
                self.handle_hint_ack(out.id, hint, &owners, out);
            }
        }
    }

    /// Stores and journals a hint.
    pub(super) fn store_hint(
        &mut self,
        hint_key: HintKey,
        siblings: &Siblings,
        age: Duration,
        out: &mut Outbox<'_>,
    ) -> Record {
        // A fallback answers reads from its hints, and those must wait for the sync too.
        self.commit.mark_unsynced(hint_key.0.token());
        self.hints.insert(&hint_key, siblings, age, out);
        // A journal entry replaces the earlier one of its hint, so it must hold the merged
        // versions.
        if let Some(hint) = self.hints.snapshot(&hint_key, out.now) {
            self.add_to_journal(&Entry::Hint(hint_key.clone(), hint));
        }
        Record::Hint(hint_key, siblings.clone())
    }

    fn journal_hint_removal(&mut self, hint_key: HintKey, out: &mut Outbox<'_>) {
        self.add_to_journal(&Entry::HintRemoved(hint_key.clone()));
        self.append(Record::HintGone(hint_key), None, out);
    }
}
