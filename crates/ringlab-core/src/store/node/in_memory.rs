//! What a node needs to run in a `Cluster`, whose disks are in memory and whose clock may stand still
//! or jump.

use super::Node;
use crate::ring::hash::Token;
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::disk::MemoryDisk;
use crate::time::Instant;

impl Node<MemoryDisk> {
    /// Makes the node's memory follow its data: it reclaims overwritten records as it writes, and
    /// remembers no finished writes. The driver must finish each request before it starts the next,
    /// and never duplicate a message.
    pub(crate) const fn set_in_memory(&mut self) {
        self.replica.storage_mut().engine_mut().set_in_memory();
    }

    /// Drops the values that have expired at `unix_millis`, so that the clock can go back without
    /// reviving them. The node need not be running.
    pub(crate) fn drop_expired(&mut self, now: Instant, unix_millis: u64) {
        // This adds no hint and answers no request, so the driver has nothing to carry out.
        let mut effects = Vec::new();
        let mut rng = || 0;
        let out = &mut Outbox::new(self.id, now, &mut rng, &mut effects);
        let dropped = self.replica.drop_expired(unix_millis, out);
        dropped.expect("a disk in memory cannot fail");
    }

    /// Returns where the next round of tombstone GC starts, or `None` in the middle of one.
    pub(crate) fn gc_cursor(&self) -> Option<Token> {
        (!self.replica.is_scanning_tombstones()).then_some(self.tombstone_gc.cursor())
    }

    /// Returns whether tombstone GC has waited long enough to check one of its tombstones.
    pub(crate) fn is_gc_due(&self, now: Instant) -> bool {
        let grace = self.config.settings().tombstone_grace;
        self.tombstone_gc.has_due_candidate(grace, now)
    }
}
