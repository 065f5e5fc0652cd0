//! What a `Cluster` does to a replica directly: it loads records, and drops expired values and tombstones.

use std::ops::ControlFlow;

use super::Replica;
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
#[cfg(feature = "serde")]
use crate::store::model::version::Dot;
use crate::store::model::version::Siblings;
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
                if record.drop_expired(unix_millis) {
                    records.push((key.clone(), record));
                }
                ControlFlow::Continue(())
            })?;
        for (key, record) in records {
            self.join(&key, &record);
        }
        let hints = self.hints.snapshot_all(out.now);
        for (key, mut hint) in Vec::from_iter(hints.map(|(key, hint)| (key.clone(), hint))) {
            if hint.siblings.drop_expired(unix_millis) {
                self.store_hint(key, &hint.siblings, hint.age, out);
            }
        }
        self.commit()
    }

    /// Replaces the expired values of the `needed` records with tombstones, and purges `garbage`.
    pub(crate) fn collect_garbage(
        &mut self,
        unix_millis: u64,
        needed: Vec<(Key, Siblings)>,
        garbage: &[(Key, Siblings)],
    ) -> Result<(), LsmError> {
        for (key, mut record) in needed {
            if record.drop_expired(unix_millis) {
                self.join(&key, &record);
            }
        }
        for (key, record) in garbage {
            self.purge(key, record);
        }
        // This also syncs the journal, so that a restart cannot bring back a delivered hint.
        self.commit()
    }
}

#[cfg(feature = "serde")]
impl<D: Disk> Replica<D> {
    /// Assigns the dot of a new version of `record`.
    pub(crate) fn next_dot(&mut self, record: &Siblings) -> Dot {
        self.counter = self.counter.max(record.counter_of(self.actor)) + 1;
        Dot {
            actor: self.actor,
            counter: self.counter,
        }
    }

    /// Merges a record while no request is in flight.
    pub(crate) fn load_record(&mut self, key: &Key, record: &Siblings) {
        self.join(key, record);
        // An engine in memory has nothing to sync, so reads need not wait.
        self.unsynced.remove(&key.token());
    }
}
