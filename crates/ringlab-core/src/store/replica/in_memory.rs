//! What a `Cluster` does to a replica directly: it stores records, and drops expired values and tombstones.

use std::ops::ControlFlow;

use super::Replica;
use super::journal::{Entry, Journal, RecoveredState};
use crate::ring::TokenRange;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{NewVersion, RequestId};
use crate::store::storage::LsmError;
use crate::store::storage::disk::NoDisk;

impl Replica<NoDisk> {
    /// Returns the journal and the state with which this replica restarts.
    pub(crate) fn reopen_journal(&mut self) -> (Journal, RecoveredState) {
        self.journal.reopen()
    }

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
        self.sync_logs()
    }

    /// Deletes all hints, and syncs the journal so that a restart does not restore them.
    pub(crate) fn discard_hints(&mut self, out: &mut Outbox<'_>) -> Result<(), LsmError> {
        if self.hints.len() == 0 {
            return Ok(());
        }
        for hint_key in self.hints.expire_all(out) {
            self.add_to_journal(&Entry::HintRemoved(hint_key));
        }
        self.sync_logs()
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
        self.sync_logs()
    }

    /// Returns `record` with `write` as a new version of this node's actor, unless it is refused.
    pub(crate) fn add_own_version(
        &mut self,
        mut record: Siblings,
        write: &NewVersion,
    ) -> Option<Siblings> {
        let actor = self.issuer.actor();
        let added = self
            .issuer
            .add_version(RequestId::default(), &mut record, actor, write);
        added.is_ok().then_some(record)
    }

    /// Merges a record into an engine in memory, which has nothing to sync.
    #[cfg(feature = "serde")]
    pub(crate) fn store_synced(&mut self, key: &Key, record: &Siblings) {
        self.merge(key, record);
    }

    /// Like [`Self::store_synced`], but saves looking up the key's record, which must be `before`.
    pub(crate) fn store_over(&mut self, key: &Key, before: &Siblings, record: &Siblings) {
        debug_assert_eq!(self.synced_record(key).as_ref(), Some(before));
        // The engine has no entry for a key without versions.
        let before = (!before.is_empty()).then(|| before.clone());
        let joined = self.storage.join_known_record(key, before, record);
        self.track_merge(key, joined.expect("an engine in memory cannot fail"));
    }
}
