//! What a node needs to run in a `Cluster`, where it has no disk and its clock may stand still or jump.
//!
//! Such a node remembers no finished writes. Its driver must finish each request before it starts the
//! next, never duplicate a message, and [purge the tombstones](Node::collect_garbage) itself.

use super::startup::{FOUNDING_EPOCH, founding_entries, latest_settings};
use super::{Node, StartOptions};
use crate::store::model::pair::Key;
use crate::store::model::settings::{Settings, VersionedSettings};
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::Layout;
use crate::store::protocol::outbox::Outbox;
use crate::store::replica::journal::{Journal, RecoveredState};
use crate::store::storage::disk::NoDisk;
use crate::store::storage::{Lsm, Storage};
use crate::time::Instant;

/// A node that keeps its records and its journal in memory.
pub(crate) type MemoryNode = Node<NoDisk>;

impl MemoryNode {
    /// Creates a founding member of a new cluster.
    pub(crate) fn founder(options: &StartOptions, settings: Settings, layout: &Layout) -> Self {
        let epoch = FOUNDING_EPOCH;
        let entries = founding_entries(layout, VersionedSettings { epoch, settings });
        Self::open(options, Journal::in_memory(entries.into()).reopen())
    }

    /// Creates a node that waits to join.
    pub(crate) fn joiner(options: &StartOptions) -> Self {
        let journal = Journal::in_memory(Vec::new());
        Self::open(options, (journal, RecoveredState::default()))
    }

    /// Returns the next run of a stopped node. It keeps only what a disk would have kept.
    pub(crate) fn restart(mut self, options: &StartOptions) -> Self {
        let mut node = Self::open(options, self.replica.reopen_journal());
        let storage = node.replica.storage_mut();
        storage.take_records_of(self.replica.storage_mut());
        node.recovery.take_losses_of(self.recovery);
        node
    }

    fn open(options: &StartOptions, (journal, mut recovered): (Journal, RecoveredState)) -> Self {
        let settings = latest_settings(Settings::DEFAULT.into(), recovered.settings.take());
        let layout = recovered.layout();
        let layout = layout.expect("a journal in memory has only changes that were planned before");
        let storage = Storage::uncounted(Lsm::in_memory());
        Self::restore(options, settings, layout, recovered, storage, journal)
    }

    /// Frees some records of a node that is about to be dropped. Returns `false` if none were left.
    #[cfg(feature = "serde")]
    pub(crate) fn free_some(&mut self) -> bool {
        self.replica.storage_mut().engine_mut().free_some()
    }

    /// Tells the node whether every replica has had every write. If so, it starts no periodic exchanges,
    /// and on the direct path it takes its own record for that of the other replicas.
    pub(crate) fn set_replicas_agree(&mut self, agree: bool) {
        self.replicas_agree = agree;
        if agree {
            self.replica.clear_merkle_trees();
        }
    }

    /// Drops the values that have expired at `unix_millis`, so that the clock can go back without
    /// reviving them. The node need not be running.
    pub(crate) fn drop_expired(&mut self, now: Instant, unix_millis: u64) {
        // This adds no hint and answers no request, so the driver has nothing to carry out.
        let mut effects = Vec::new();
        let mut rng = || 0;
        let out = &mut Outbox::new(self.id, now, &mut rng, &mut effects);
        let dropped = self.replica.drop_expired(unix_millis, out);
        dropped.expect("an engine in memory cannot fail");
    }

    /// Deletes all hints without delivering them. Their replicas must already have what they hold.
    pub(crate) fn discard_hints(&mut self, now: Instant) {
        // The only effect is an event, which no driver needs.
        let mut effects = Vec::new();
        let mut rng = || 0;
        let out = &mut Outbox::new(self.id, now, &mut rng, &mut effects);
        let discarded = self.replica.discard_hints(out);
        discarded.expect("an engine in memory cannot fail");
    }

    /// Drops the expired values of the `needed` records, and purges the records in `garbage`. The node
    /// need not be running.
    pub(crate) fn collect_garbage(
        &mut self,
        unix_millis: u64,
        needed: Vec<(Key, Siblings)>,
        garbage: Vec<(Key, Siblings)>,
    ) {
        let collected = self.replica.collect_garbage(unix_millis, needed, &garbage);
        collected.expect("an engine in memory cannot fail");
    }

    /// Makes later dots differ from those of any copy of this node that has other `entropy`.
    pub(crate) fn replace_actors(&mut self, entropy: u64) {
        self.replica.replace_actors(entropy);
    }
}
