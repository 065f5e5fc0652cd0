//! Drives tombstone GC, and confirms to peers which tombstones are safe to purge.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::{Layout, Stage};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Message, TimerId, TombstoneGcMessage};
use crate::store::replica::{Replica, SLICE_INTERVAL};
use crate::store::storage::StorageEngine;
use crate::store::storage::disk::Disk;
use crate::store::tombstone_gc::{Collector, GcContext, RECORDS_PER_ROUND};

use super::Node;

impl<D: Disk> Node<D> {
    /// Scans one slice of storage. Starts a check of the tombstones in it, and replaces its expired
    /// values with tombstones.
    pub(super) fn run_tombstone_gc(&mut self, out: &mut Outbox<'_>) {
        // A `Cluster` has a collector of its own, which needs no grace period.
        if self.replica.is_in_memory() {
            return;
        }
        let unix_millis = self.agreed_clock(out.now);
        let mut expired = Vec::new();
        let (collector, context, replica) = self.gc_context();
        let scan = |from| replica.tombstones(from, RECORDS_PER_ROUND, unix_millis, &mut expired);
        collector.round(&context, scan, out);
        // Readers hide expired values anyway, so on a full disk they can wait for a later pass.
        if !expired.is_empty() && replica.has_room(None) {
            for (_, record) in &mut expired {
                collector.count_expired(record);
                record.drop_expired(unix_millis);
            }
            replica.repair(expired.into(), None, out);
        }
        // The scan has used up its slice. It continues shortly, after the requests that are
        // waiting.
        if context.layout.is_some() && replica.is_scanning_tombstones() {
            out.set_timer(TimerId::TombstoneGc, out.now + SLICE_INTERVAL);
        } else {
            let records = replica.storage().engine().stats().records;
            collector.hasten_if_behind(context.grace, records, out);
        }
    }

    pub(super) fn receive_tombstone_gc(
        &mut self,
        from: NodeId,
        message: TombstoneGcMessage,
        out: &mut Outbox<'_>,
    ) {
        if self.replica.is_in_memory() {
            return;
        }
        match message {
            TombstoneGcMessage::Check {
                number,
                stage,
                tombstones,
            } if self.is_settled_at(stage) => {
                self.confirm_tombstones(from, number, &tombstones, out)
            }
            TombstoneGcMessage::Confirm { number, indices } => {
                let (collector, context, _) = self.gc_context();
                collector.handle_confirmation(from, number, indices, &context, out);
            }
            TombstoneGcMessage::Purge { stage, tombstones } if self.is_settled_at(stage) => {
                self.replica.purge_tombstones(&tombstones, out);
            }
            // A node at a different stage may disagree with the sender about who owns the keys.
            TombstoneGcMessage::Check { .. } | TombstoneGcMessage::Purge { .. } => {}
        }
    }

    fn gc_context(&mut self) -> (&mut Collector, GcContext<'_>, &mut Replica<D>) {
        let context = GcContext {
            layout: self.membership.stable_layout(),
            grace: self.settings.tombstone_grace,
        };
        (&mut self.tombstone_gc, context, &mut self.replica)
    }

    /// Replies with the indices of the tombstones for which this node has no other version, no hint
    /// and no request in flight.
    fn confirm_tombstones(
        &mut self,
        from: NodeId,
        number: u64,
        tombstones: &Arc<[(Key, Siblings)]>,
        out: &mut Outbox<'_>,
    ) {
        if !self.replica.has_room(None) {
            // The reply would have to wait for a sync, and the disk has no capacity for it.
            return;
        }
        // A request in flight may hold an older version, and store it after the tombstone is gone.
        let in_flight = self.coordinator.keys();
        let mut indices = Vec::new();
        for (index, (key, record)) in tombstones.iter().enumerate() {
            if in_flight.binary_search(key).is_err() && self.has_only(key, record) {
                indices.push(index as u32);
            }
        }
        if !indices.is_empty() {
            // If this disk is ever rolled back to before now, the count shows that its values may
            // have been deleted without leaving a tombstone.
            self.recovery.count_gc_check();
            // The reply waits for a sync, or a crash could undo the tombstone and bring the value
            // back.
            let reply = TombstoneGcMessage::Confirm { number, indices };
            let reply = Message::TombstoneGc(reply);
            self.replica.send_after_sync(from, reply, out);
        }
    }

    /// Returns whether this node has no hint for `key` and, if it is a replica, exactly `record`.
    fn has_only(&mut self, key: &Key, record: &Siblings) -> bool {
        let owns = |layout: &Layout| layout.serves(self.id, key.token());
        let is_replica = self.membership.layout().is_some_and(owns);
        let is_identical = !is_replica || self.replica.has_exactly(key, record);
        is_identical && self.replica.hints().merged_versions(key).is_empty()
    }

    fn is_settled_at(&self, stage: Stage) -> bool {
        let layout = self.membership.layout();
        layout.is_some_and(|layout| layout.change().is_none() && layout.stage() == stage)
    }
}
