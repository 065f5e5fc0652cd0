//! Drops all expired values at once, which tombstone GC otherwise does a slice at a time.

use std::ops::ControlFlow;

use super::Replica;
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::LsmError;
use crate::store::storage::disk::Disk;

impl<D: Disk> Replica<D> {
    /// Replaces the values that have expired at `unix_millis` with tombstones, in records and in hints,
    /// and syncs that. O(records + hints).
    pub(crate) fn drop_expired(
        &mut self,
        unix_millis: u64,
        out: &mut Outbox<'_>,
    ) -> Result<(), LsmError> {
        let mut records = Vec::new();
        self.storage
            .visit(TokenRange::whole(Token(0)), &mut |key, record| {
                let mut record = record.clone();
                if record.expire(unix_millis) {
                    records.push((key.clone(), record));
                }
                ControlFlow::Continue(())
            })?;
        for (key, record) in records {
            self.join(&key, &record);
        }
        let hints = self.hints.snapshot_all(out.now);
        for (key, mut hint) in Vec::from_iter(hints.map(|(key, hint)| (key.clone(), hint))) {
            if hint.siblings.expire(unix_millis) {
                self.store_hint(key, &hint.siblings, hint.age, out);
            }
        }
        self.commit()
    }
}
