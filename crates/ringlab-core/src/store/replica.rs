//! The replica: serves reads and writes for the keys that a node owns.
//!
//! It assigns dots to new versions, merges versions from other nodes, and acknowledges a write only
//! after it is synced. Methods with an `intended` parameter also serve the fallback role: when it
//! is set, they operate on the hint held for that replica. Callers are responsible for checking
//! ownership.

pub(crate) mod handoff;
pub(crate) mod journal;

mod background_sync;
mod damage;
mod data_loss;
mod dedup;
mod disk_health;
mod disk_timer;
mod durability;
mod group_commit;
pub(super) mod hint_storage;
mod in_memory;
mod issuer;
mod read_failures;
mod salvage_queue;
mod storage_errors;
mod unmerged;
mod upkeep;
mod watermarks;

use std::sync::Arc;
use std::time::Duration;

use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::model::pair::Key;
use crate::store::model::settings::{BucketCount, Merge};
use crate::store::model::version::{Actor, Siblings};
use crate::store::protocol::layout::Step;
use crate::store::protocol::merkle::{self, Tree, TreeCache};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{
    AppendId, Event, MembershipMessage, Message, NewVersion, Record, RequestId,
};
use crate::store::replica::handoff::Hints;
use crate::store::replica::journal::{Entry, Journal};
use crate::store::storage::disk::Disk;
use crate::store::storage::{
    Batch, Joined, Lsm, RangeSet, SLICE_BYTES, Storage, StorageEngine, TombstoneScan, Tombstones,
    Work,
};
use crate::time::Instant;

pub(crate) use self::damage::Damage;
pub(crate) use self::data_loss::{millionths, single_token};
pub(crate) use self::dedup::DEDUP_WINDOW;
use self::dedup::WriteDedup;
use self::disk_health::DiskHealth;
use self::disk_timer::DiskTimer;
pub(crate) use self::durability::{DISK_FULL_RETRY_INTERVAL, RESYNC_RETRY_INTERVAL, WORK_INTERVAL};
pub(crate) use self::durability::{SLICE_INTERVAL, lsm_settings};
use self::group_commit::GroupCommit;
use self::issuer::Issuer;
pub(crate) use self::issuer::actor_epoch;
use self::read_failures::ReadRetries;
pub(crate) use self::read_failures::{ReadFailure, Retry};
use self::salvage_queue::SalvageQueue;
use self::upkeep::Upkeep;
pub(crate) use self::watermarks::Watermarks;

/// A replica and its data.
#[derive(Clone, Debug)]
pub(crate) struct Replica<D> {
    storage: Storage<Lsm<D>>,
    journal: Journal,
    /// Writes held for unreachable replicas.
    hints: Hints,
    /// When the ages of all hints were last written to the journal.
    hint_ages_journaled_at: Instant,
    /// Cached Merkle trees for anti-entropy.
    trees: TreeCache,
    /// The unfinished scan of the current tombstone GC round.
    tombstone_scan: Option<TombstoneScan>,
    issuer: Issuer,
    dedup: WriteDedup,
    commit: GroupCommit,
    health: DiskHealth,
    read_retries: ReadRetries,
    damage: Damage,
    salvage: SalvageQueue,
    timer: DiskTimer,
    upkeep: Upkeep,
}

impl<D: Disk> Replica<D> {
    pub(crate) fn new(
        actor: Actor,
        generation: u64,
        storage: Storage<Lsm<D>>,
        journal: Journal,
        corrupt_ranges: RangeSet,
    ) -> Self {
        Self {
            storage,
            journal,
            hints: Hints::new(actor.node, generation),
            hint_ages_journaled_at: Instant::ZERO,
            trees: TreeCache::default(),
            tombstone_scan: None,
            issuer: Issuer::new(actor, generation),
            dedup: WriteDedup::default(),
            commit: GroupCommit::default(),
            health: DiskHealth::default(),
            read_retries: ReadRetries::default(),
            damage: Damage::new(corrupt_ranges),
            salvage: SalvageQueue::default(),
            timer: DiskTimer::default(),
            upkeep: Upkeep::default(),
        }
    }

    pub(crate) const fn storage(&self) -> &Storage<Lsm<D>> {
        &self.storage
    }

    /// Returns whether the node has [no disk](crate::store::storage::disk::NoDisk). Its storage then
    /// never fails, fills up or loses a write.
    pub(crate) fn is_in_memory(&self) -> bool {
        self.storage.engine().is_in_memory()
    }

    /// Estimates the memory that a clone allocates.
    pub(crate) fn clone_bytes(&self) -> u64 {
        let indexes =
            self.hints.clone_bytes() + self.trees.clone_bytes() + self.dedup.clone_bytes();
        self.storage.engine().memtable_stats().bytes + indexes as u64
    }

    /// Switches to a new actor before receiving ranges. The transferred data may lack dots that
    /// this node assigned when it last owned them.
    pub(crate) const fn renew_actor(&mut self, version: u64) {
        self.issuer.renew_actor(version);
    }

    /// Adds 31 random bits to this run's actors. An older copy of the disk repeats generations, and
    /// would otherwise repeat their dots. Call this once, before storing anything.
    pub(crate) const fn randomize_actors(&mut self, entropy: u64) {
        let salt = self.issuer.replace_salt(entropy);
        self.hints.skip_ids(salt);
    }

    /// Replaces those random bits in a running replica.
    pub(crate) fn replace_actors(&mut self, entropy: u64) {
        let salt = self.issuer.replace_salt(entropy);
        self.hints.replace_actors(salt);
    }

    /// Makes the counters of all later dots exceed `floor`.
    pub(crate) fn advance_counter(&mut self, floor: u64) {
        self.issuer.advance_counter(floor);
    }

    pub(crate) const fn storage_mut(&mut self) -> &mut Storage<Lsm<D>> {
        &mut self.storage
    }

    pub(crate) const fn hints(&self) -> &Hints {
        &self.hints
    }

    pub(crate) const fn hints_mut(&mut self) -> &mut Hints {
        &mut self.hints
    }

    pub(crate) const fn generation(&self) -> u64 {
        self.issuer.generation()
    }

    /// Returns the versions of `key`, or `None` after a storage error.
    pub(crate) fn get(&mut self, key: &Key) -> Option<Siblings> {
        let siblings = self.storage.try_get(key);
        self.ok_or_queue_error(siblings)
    }

    /// Returns the versions of `key`, if [`Self::read`] would send them at once, and without reading the disk.
    pub(crate) fn synced_record(&self, key: &Key) -> Option<Siblings> {
        if self.commit.is_unsynced(key.token()) {
            return None;
        }
        self.storage.get_cached(key)
    }

    /// Replies with the versions of `key`.
    ///
    /// If the key has unsynced changes, the reply waits for the next sync, so that a crash cannot
    /// undo a value that a client has read.
    pub(crate) fn read(
        &mut self,
        from: NodeId,
        request: RequestId,
        key: &Key,
        intended: Option<NodeId>,
        out: &mut Outbox<'_>,
    ) {
        let siblings = match intended {
            None => self.get(key),
            Some(_) => Some(self.hints.merged_versions(key)),
        };
        let reply = match siblings {
            Some(siblings) => Message::ReadReply { request, siblings },
            // An empty record would count towards R, although the key may have a value here.
            None => Message::Declined { request },
        };
        if !self.commit.is_unsynced(key.token()) {
            out.send(from, reply);
        } else if self.commit.has_room_for_reply() {
            self.commit.reply_after_sync(from, reply, out);
        } else {
            out.send(from, Message::Declined { request });
        }
    }

    /// Records a write and returns whether it is new in this generation.
    ///
    /// The caller must drop duplicates even if the original was declined, because another node may
    /// have assigned it a dot since.
    pub(crate) fn register_write(&mut self, from: NodeId, request: RequestId) -> bool {
        // Nodes in memory serve one request at a time, so only the latest write can arrive again.
        let window = if self.is_in_memory() { 1 } else { DEDUP_WINDOW };
        self.dedup.insert(from, request, window)
    }

    /// Drops the deduplication state of coordinators that have left the cluster.
    pub(crate) fn retain_coordinators(&mut self, is_member: impl Fn(NodeId) -> bool) {
        self.dedup.retain(is_member);
    }

    /// Assigns a dot to `write`, stores it, and replies with the resulting record after the next
    /// sync. Returns that record at once, or `None` if the write was declined or refused.
    pub(crate) fn write(
        &mut self,
        from: NodeId,
        request: RequestId,
        key: &Key,
        intended: Option<NodeId>,
        write: &NewVersion,
        out: &mut Outbox<'_>,
    ) -> Option<Siblings> {
        // A delete needs no admission, because it is how a client frees space.
        if let Some(value) = &write.value
            && !self.admits_value(value.bytes().len() as u64)
        {
            out.send(from, Message::Declined { request });
            return None;
        }
        let existing = match intended {
            None => self.get(key).map(|record| (record, self.issuer.actor())),
            Some(intended) => Some(self.hints.record_and_actor(key, intended)),
        };
        // A write must not supersede one with a higher fencing token.
        let existing = existing.filter(|(record, _)| {
            write
                .context
                .fencing
                .is_none_or(|it| record.fencing_token_above(it.token).is_none())
        });
        let Some((mut siblings, actor)) = existing else {
            out.send(from, Message::Declined { request });
            return None;
        };
        // A refusal is final for the request. After `Declined`, the coordinator tries another
        // issuer.
        let added = self
            .issuer
            .add_version(request, &mut siblings, actor, write);
        let (dot, unread) = added.map_err(|refusal| out.send(from, refusal)).ok()?;
        out.trace(|| Event::DotAssigned { request, dot });
        let Some((record, _)) = self.store(key, intended, &siblings, out) else {
            out.send(from, Message::Declined { request });
            return None;
        };
        // The write has replaced versions that its client never saw.
        if write.merge == Merge::LastWriterWins && !unread.is_empty() {
            let versions = unread.into_vec();
            out.observe(Event::Dropped { request, versions });
        }
        let written = Message::Written {
            request,
            siblings: siblings.clone(),
        };
        self.append(record, Some((from, written)), out);
        Some(siblings)
    }

    /// Limits the total size of a key's siblings. There is no limit until this is called.
    pub(crate) const fn limit_sibling_bytes(&mut self, limit: u64) {
        self.issuer.limit_sibling_bytes(limit);
    }

    /// Requests a sync, and returns an ID that is durable once all earlier writes are.
    pub(crate) fn barrier(&mut self, out: &mut Outbox<'_>) -> AppendId {
        // Appends become durable in order, so an empty one stands for all before it.
        self.append(Record::Merge([].into()), None, out)
    }

    /// Stores versions whose dots another node assigned, and acknowledges after the next sync. A write
    /// that a fence from an earlier run has dropped is declined.
    pub(crate) fn replicate(
        &mut self,
        from: NodeId,
        request: RequestId,
        key: &Key,
        intended: Option<NodeId>,
        siblings: &Siblings,
        out: &mut Outbox<'_>,
    ) {
        match self.store(key, intended, siblings, out) {
            Some((record, stored)) => {
                // The merge has dropped the write, so an acknowledgement would count a copy that
                // does not exist.
                let is_dropped = stored.is_some_and(|it| it.drops_from_later_epoch(siblings));
                let reply = if is_dropped {
                    Message::Declined { request }
                } else {
                    Message::Replicated { request }
                };
                self.append(record, Some((from, reply)), out);
            }
            None => out.send(from, Message::Declined { request }),
        }
    }

    /// Stores a transfer batch from an old owner. Idempotent. `gains` are the ranges that are new to this node.
    pub(crate) fn receive_batch(
        &mut self,
        from: NodeId,
        batch: Arc<Batch>,
        gains: Option<&RangeSet>,
        out: &mut Outbox<'_>,
    ) {
        if let Some((keyspace, held)) = &batch.loaded {
            let hold = self.storage.try_hold(keyspace, held);
            if self.ok_or_queue_error(hold).is_none() {
                return;
            }
            // Preloaded rows are not on the disk, so only the journal remembers that they arrived.
            self.add_to_journal(&Entry::Received(held.clone()));
        }
        for (key, siblings) in &batch.records {
            // Another source may have sent the record, or this node may already be a replica.
            if self.is_duplicate(key, siblings) {
                continue;
            }
            // The last writes before a disk filled are on only some replicas. The others take them into
            // their reserve, or a change that would free space could never finish.
            let is_missed_write = || gains.is_none_or(|gains| !gains.contains(key.token()));
            let has_space = self.admits(key, siblings)
                || (is_missed_write() && self.storage.engine().fits_in_reserve(siblings.bytes()));
            // Without an acknowledgement, the source sends the whole batch again.
            if !has_space || self.join(key, siblings).is_none() {
                return;
            }
        }
        let stored = Message::Membership(MembershipMessage::BatchStored {
            version: batch.version,
            number: batch.number,
        });
        self.append(Record::Batch(batch), Some((from, stored)), out);
    }

    /// Merges records from another replica and sends `ack` after the next sync. Returns `false`
    /// after a storage error, or if there is no space for some of them.
    pub(crate) fn repair(
        &mut self,
        records: Arc<[(Key, Siblings)]>,
        ack: Option<(NodeId, Message)>,
        out: &mut Outbox<'_>,
    ) -> bool {
        let is_complete = self.join_all(&records, out);
        if is_complete {
            self.append(Record::Merge(records), ack, out);
        }
        is_complete
    }

    /// Returns whether `siblings` would leave the stored record of `key` as it is. Without this check,
    /// a record that several peers send would need room for all the copies.
    fn is_duplicate(&self, key: &Key, siblings: &Siblings) -> bool {
        let is_unchanged = || {
            let stored = self.storage.engine().get(key).ok().flatten();
            stored.is_some_and(|stored| {
                let mut joined = Siblings::clone(&stored);
                joined.join(siblings);
                joined == *stored
            })
        };
        // A record in a table that awaits its salvage may be dropped with its block.
        !self.has_files_to_salvage() && is_unchanged()
    }

    /// Merges the records that there is space for, and returns whether that was all of them.
    fn join_all(&mut self, records: &[(Key, Siblings)], out: &mut Outbox<'_>) -> bool {
        let mut is_complete = true;
        for (key, siblings) in records {
            if self.is_duplicate(key, siblings) {
                continue;
            }
            if !self.admits(key, siblings) {
                // The tombstones among the other records are what frees space.
                is_complete = false;
            } else if self.join(key, siblings).is_none() {
                return false;
            }
        }
        // The caller appends nothing in this case, but the records that did fit must still be
        // synced.
        if !is_complete {
            self.commit.request_sync(out);
        }
        is_complete
    }

    /// Returns the Merkle tree for `peer`, or `None` after a storage error or if one more slice did
    /// not complete it. On a cache miss, `shared` supplies the ranges that both nodes hold in layout
    /// `version`.
    pub(crate) fn tree(
        &mut self,
        peer: NodeId,
        version: u64,
        buckets: BucketCount,
        shared: impl FnOnce() -> RangeSet,
    ) -> Option<&Tree> {
        match self
            .trees
            .get_or_build(peer, version, buckets, shared, &self.storage, SLICE_BYTES)
        {
            Ok(tree) => tree,
            Err(error) => {
                self.health.queue_error(error);
                None
            }
        }
    }

    /// Returns whether the tree for `peer` needs more calls to [`Self::tree`].
    pub(crate) fn is_building_tree(&self, peer: NodeId) -> bool {
        self.trees.is_building(peer)
    }

    /// Drops all cached Merkle trees.
    pub(crate) fn clear_merkle_trees(&mut self) {
        self.trees.clear();
    }

    /// Scans up to `limit` records starting at `from` and returns the tombstones among them.
    /// Returns `None` after a storage error, or if the call must be repeated for another slice.
    ///
    /// Records with values that have expired at `unix_millis` are appended to `expired`.
    pub(crate) fn tombstones(
        &mut self,
        from: Token,
        limit: usize,
        unix_millis: u64,
        expired: &mut Vec<(Key, Siblings)>,
    ) -> Option<Tombstones> {
        let scan = self.tombstone_scan.take();
        let mut scan = scan.unwrap_or_else(|| TombstoneScan::new(from, limit));
        let advanced = scan.advance(&self.storage, SLICE_BYTES, &mut |key, record| {
            let is_expired = record.has_expired_values(unix_millis);
            // A damaged range may lack later versions, so nothing there is dropped before its
            // resync.
            if is_expired && self.damage.is_intact_at(key.token()) {
                expired.push((key.clone(), record.clone()));
            }
        });
        if self.ok_or_queue_error(advanced)? == Work::Idle {
            return Some(scan.finish());
        }
        self.tombstone_scan = Some(scan);
        None
    }

    /// Returns whether [`Self::tombstones`] has a scan to continue.
    pub(crate) const fn is_scanning_tombstones(&self) -> bool {
        self.tombstone_scan.is_some()
    }

    /// Returns whether `key` is intact and has exactly these versions, counting any preloaded row.
    pub(crate) fn has_exactly(&mut self, key: &Key, siblings: &Siblings) -> bool {
        self.damage.is_intact_at(key.token()) && self.get(key).as_ref() == Some(siblings)
    }

    /// Sends `message` once all earlier writes are durable.
    pub(crate) fn send_after_sync(&mut self, to: NodeId, message: Message, out: &mut Outbox<'_>) {
        self.append(Record::Merge([].into()), Some((to, message)), out);
    }

    /// Purges the given tombstones, skipping any whose record has changed.
    pub(crate) fn purge_tombstones(
        &mut self,
        records: &Arc<[(Key, Siblings)]>,
        out: &mut Outbox<'_>,
    ) {
        let purged = records
            .iter()
            .filter(|(key, siblings)| self.purge(key, siblings));
        let keys = purged.count() as u64;
        if keys > 0 {
            out.observe(Event::TombstonesPurged { keys });
            self.append(Record::Forgotten(records.clone()), None, out);
        }
    }

    /// Purges `key` if its record still equals `siblings`, and returns whether it did.
    fn purge(&mut self, key: &Key, siblings: &Siblings) -> bool {
        // The Merkle trees need the digest that the record had.
        let Some(before) = self.get(key) else {
            return false;
        };
        let purged = self.storage.try_purge(key, siblings);
        let is_purged = self.ok_or_queue_error(purged) == Some(true);
        if is_purged {
            let before = merkle::record_digest(key, &before);
            let after = self
                .get(key)
                .map(|siblings| merkle::record_digest(key, &siblings));
            self.update_trees(key, Some(before), after);
        }
        is_purged
    }

    /// Deletes a slice of `ranges`. Returns [`Work::Idle`] once releasing them takes no more than a
    /// slice, or `None` after a storage error.
    pub(crate) fn sweep(&mut self, ranges: &RangeSet, out: &mut Outbox<'_>) -> Option<Work> {
        // The release that follows deletes a small store in one step.
        if self.storage.fits_in(SLICE_BYTES) {
            return Some(Work::Idle);
        }
        let ranges = self.prepare_to_delete(ranges)?;
        // Deleting ranges does not update the Merkle trees, which would go on describing the
        // records.
        self.trees.clear();
        let swept = self.storage.sweep(&ranges, SLICE_BYTES);
        self.set_work_timer(out);
        self.ok_or_queue_error(swept)
    }

    /// Deletes ranges that the node does not own in layout `version`, and sends `ack` after the
    /// next sync. Returns `false` after a storage error, which may leave them partly deleted.
    pub(crate) fn release(
        &mut self,
        ranges: &RangeSet,
        version: u64,
        ack: Option<(NodeId, Message)>,
        out: &mut Outbox<'_>,
    ) -> bool {
        let Some(ranges) = self.prepare_to_delete(ranges) else {
            return false;
        };
        self.trees.clear();
        let released = self.storage.try_release(&ranges);
        let Some(load) = self.ok_or_queue_error(released) else {
            return false;
        };
        // A commit syncs the engine before the journal, so this entry is never durable before the
        // deletions.
        self.add_to_journal(&Entry::Step(Step::Released));
        out.observe(Event::Released { version, load });
        self.append(Record::Released(version), ack, out);
        true
    }

    /// Gives up all data, after the cluster has gone on without this node. The members may never have
    /// received some of it, so the files are kept for an operator.
    pub(crate) fn release_all(&mut self, version: u64, out: &mut Outbox<'_>) {
        let set_aside = self.storage.set_records_aside();
        if self.ok_or_queue_error(set_aside).is_none() {
            // The next start tries again.
            return;
        }
        self.release(&RangeSet::default().complement(), version, None, out);
    }

    /// Merges `siblings` into the local record or hint. Returns the log record and, unless it is a
    /// hint, the result of the merge. Returns `None` after a storage error or for lack of space.
    fn store(
        &mut self,
        key: &Key,
        intended: Option<NodeId>,
        siblings: &Siblings,
        out: &mut Outbox<'_>,
    ) -> Option<(Record, Option<Siblings>)> {
        self.store_with_age(key, intended, siblings, Duration::ZERO, out)
    }

    /// Stores like [`Self::store`], carrying over the `age` of a hint from another holder.
    fn store_with_age(
        &mut self,
        key: &Key,
        intended: Option<NodeId>,
        siblings: &Siblings,
        age: Duration,
        out: &mut Outbox<'_>,
    ) -> Option<(Record, Option<Siblings>)> {
        match intended {
            None if !self.admits(key, siblings) => None,
            // A get stores these, and a get must never be what fills the disk.
            None if siblings.has_only_expiry_tombstones() && !self.has_space_to_spare() => None,
            Some(_) if !self.admits_hint(siblings) => None,
            None => {
                let merged = self.join(key, siblings)?;
                Some((Record::Write(key.clone(), siblings.clone()), Some(merged)))
            }
            Some(intended) => {
                let record = self.store_hint((key.clone(), intended), siblings, age, out);
                Some((record, None))
            }
        }
    }

    fn join(&mut self, key: &Key, siblings: &Siblings) -> Option<Siblings> {
        // Reads of this token now wait for the next sync, so that none returns what a crash could
        // undo.
        self.commit.mark_unsynced(key.token());
        self.merge(key, siblings)
    }

    fn merge(&mut self, key: &Key, siblings: &Siblings) -> Option<Siblings> {
        let joined = self.storage.join_record(key, siblings);
        let joined = self.ok_or_queue_error(joined)?;
        Some(self.track_merge(key, joined))
    }

    /// Brings the Merkle trees up to date with a merge, and returns the new record.
    fn track_merge(&mut self, key: &Key, joined: Joined) -> Siblings {
        // A digest hashes the whole record, which is wasted while no tree is cached.
        if !self.trees.is_empty() {
            let digest = |record: &Siblings| {
                merkle::record_digest(key, &self.storage.merge_preloaded(key, record))
            };
            let before = joined.before.as_ref().map_or(0, digest);
            self.trees
                .update(key.token(), before, digest(&joined.after));
        }
        joined.after
    }

    /// Replaces a record's digest in the Merkle trees, or drops the trees if a digest is unknown.
    fn update_trees(&mut self, key: &Key, before: Option<u64>, after: Option<u64>) {
        match (before, after) {
            (Some(before), Some(after)) => self.trees.update(key.token(), before, after),
            _ => self.trees.clear(),
        }
    }
}
