//! Computes the ranges that a node owns, and keeps its stored data in line with them.

use crate::ring::hash::Token;
use crate::ring::{NodeId, Replication, Ring, TokenRange};
use crate::sorted::SortedMap;
use crate::store::model::pair::Key;
use crate::store::protocol::NodeState;
use crate::store::protocol::layout::{Layout, Placement, Stage, Step};
use crate::store::protocol::outbox::Outbox;
use crate::store::replica::Replica;
use crate::store::replica::handoff::HintKey;
use crate::store::replica::journal::Entry;
use crate::store::storage::disk::Disk;
use crate::store::storage::{RangeSet, Work};

use super::MembershipState;

impl MembershipState {
    /// Records that an accepted write may leave an unowned record. A sender at a later stage may
    /// know of a change that assigns `key` to this node, but that change may never commit.
    pub(crate) fn track_unowned(
        &mut self,
        key: &Key,
        intended: Option<NodeId>,
        stage: Stage,
        replica: &mut Replica<impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let layout = self.layout.as_ref();
        let is_ahead = layout.is_none_or(|layout| stage > layout.stage());
        // A hint is no record, and a sender that is not ahead writes only ranges that this node
        // serves.
        if intended.is_some() || !is_ahead {
            return;
        }
        // The replies so far may be older than the sender's change.
        self.forgotten_change_poll = None;
        // One journal entry covers all writes for that version.
        if self.unowned_version >= Some(stage.version) {
            return;
        }
        let owns = |layout: &Layout| layout.serves(self.id, key.token());
        if !layout.is_some_and(owns) {
            self.unowned_version = Some(stage.version);
            // Without this entry, a restart would delete the record although its write was
            // acknowledged.
            replica.write_journal(&Entry::UnownedRecords(stage.version), out);
            self.await_announcement(out);
        }
    }

    /// Deletes unowned records once the change that might have assigned them to this node is over.
    /// Corruption can also create such records, by undoing a deletion. A failed attempt is repeated
    /// during the next change.
    pub(crate) fn delete_unowned(&mut self, replica: &mut Replica<impl Disk>) {
        let Some(layout) = &self.layout else {
            return;
        };
        if self.state == NodeState::Removed {
            // Whatever is left could not be set aside, and may be the last copy.
            return;
        }
        let stage = layout.stage();
        let deleted = self.is_cleanup_due(stage, replica)
            && retain_ranges(replica, &allowed_ranges(self.id, layout));
        // The version is kept even if it stems from corruption, so that the deletion is still due
        // after the resync has ended.
        self.unowned_version = if deleted {
            None
        } else {
            self.cleanup_version(stage, replica)
        };
    }

    /// Does a slice of the work of [`Self::delete_unowned`]. Returns `None` after a storage error.
    pub(crate) fn sweep_unowned(
        &self,
        replica: &mut Replica<impl Disk>,
        out: &mut Outbox<'_>,
    ) -> Option<Work> {
        match &self.layout {
            Some(layout) if self.is_cleanup_due(layout.stage(), replica) => {
                replica.sweep(&allowed_ranges(self.id, layout).complement(), out)
            }
            _ => Some(Work::Idle),
        }
    }

    /// Does a slice of the deletions that a restored node has postponed. Returns `false` if it must wait.
    pub(crate) fn delete_postponed_slice(
        &mut self,
        replica: &mut Replica<impl Disk>,
        out: &mut Outbox<'_>,
    ) -> bool {
        // This also removes the writes for a change that has not been announced here.
        self.missed_version = self.missed_version.max(self.unowned_version);
        self.layout.as_ref().is_some_and(|layout| {
            replica.delete_postponed_slice(&allowed_ranges(self.id, layout), out)
        })
    }

    /// Returns whether unowned records may exist and can be deleted at `stage`.
    pub(super) fn is_cleanup_due(&self, stage: Stage, replica: &Replica<impl Disk>) -> bool {
        let Stage { version, step } = stage;
        let is_over = |until| until < version || (until == version && step == Step::Released);
        self.cleanup_version(stage, replica).is_some_and(is_over)
    }

    /// Returns the version whose change must end before unowned records are deleted.
    fn cleanup_version(&self, stage: Stage, replica: &Replica<impl Disk>) -> Option<u64> {
        let is_corrupt = replica.damage().needs_resync();
        self.unowned_version
            .max(is_corrupt.then_some(stage.version))
    }

    /// Returns whether hints must be handed off before `step` is acknowledged. This applies to
    /// hints that would become a second copy on this disk and, on a leaving node, to all hints
    /// before the old owners delete their data.
    pub(super) fn has_blocking_hints(&self, step: Step, replica: &Replica<impl Disk>) -> bool {
        let Some(layout) = &self.layout else {
            return false;
        };
        let is_leaving = self.state == NodeState::Leaving && step == Step::Retired;
        let must_hand_off = |hint: &HintKey| is_leaving || is_second_copy(self.id, layout, hint);
        let hints = replica.hints();
        matches!(step, Step::Announced | Step::Retired) && hints.any(must_hand_off)
    }
}

/// Returns the token ranges that each node replicates, in one pass over the ring. O(virtual nodes x
/// N).
///
/// Nodes of weight 0 store nothing and are omitted.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::HashRing;
/// use ringlab::internal::node::held_ranges;
/// use ringlab::ring::NodeId;
/// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
/// let held = held_ranges(ring.ring(), 1.into());
/// assert_eq!(held[&NodeId(0)].complement(), held[&NodeId(1)]);
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[must_use]
pub fn held_ranges(ring: &Ring, replication: Replication) -> SortedMap<NodeId, RangeSet> {
    // Each page of a listing calls this, and the usual cluster has every key on every node.
    if ring.storage_nodes() <= replication.replica_count() {
        let nodes = ring.preference_list(Token(0), replication);
        let everything = |&node| (node, RangeSet::default().complement());
        return nodes.iter().map(everything).collect();
    }
    let mut held = SortedMap::<NodeId, Vec<TokenRange>>::new();
    for (range, _) in ring.ranges() {
        for &node in &*ring.preference_list(range.to, replication) {
            held.entry(node).or_default().push(range);
        }
    }
    let sets = held.into_iter();
    sets.map(|(node, ranges)| (node, ranges.into_iter().collect()))
        .collect()
}

/// Returns the ranges that a node replicates under `placement`.
pub(crate) fn owned_ranges(id: NodeId, placement: &Placement) -> RangeSet {
    let mut held = held_ranges(&placement.ring, placement.sizes.replication);
    held.remove(&id).unwrap_or_default()
}

/// Returns the ranges a node may store: those it owns before or after the change in progress.
pub(crate) fn allowed_ranges(id: NodeId, layout: &Layout) -> RangeSet {
    let before = owned_ranges(id, layout.last_settled().1);
    let after = layout
        .change()
        .map(|change| owned_ranges(id, &change.after));
    before.union(&after.unwrap_or_default())
}

/// Returns whether the change in progress makes node `id` an owner of a hint's key while the
/// intended replica remains one. Two copies of the write would then share a disk.
pub(crate) fn is_second_copy(id: NodeId, layout: &Layout, (key, intended): &HintKey) -> bool {
    if layout.stage().step == Step::Withdrawn {
        return false;
    }
    let gains = layout.change().and_then(|change| change.gains.get(&id));
    gains.is_some_and(|gains| gains.contains(key.token()))
        && layout.will_keep(*intended, key.token())
}

/// Marks the preloaded rows in `ranges` as held. Returns `false` on a storage error.
pub(crate) fn hold_preloaded(replica: &mut Replica<impl Disk>, ranges: &RangeSet) -> bool {
    replica
        .storage()
        .keyspace()
        .cloned()
        .is_none_or(|keyspace| {
            let result = replica.storage_mut().try_hold(&keyspace, ranges);
            replica.ok_or_queue_error(result).is_some()
        })
}

/// Deletes every record outside `ranges`, or has a restored node do so before its resync ends. Returns
/// `false` on a storage error.
pub(crate) fn retain_ranges(replica: &mut Replica<impl Disk>, ranges: &RangeSet) -> bool {
    let Some(others) = replica.prepare_to_delete(&ranges.complement()) else {
        return false;
    };
    replica.clear_merkle_trees();
    let result = replica.storage_mut().try_release(&others);
    replica.ok_or_queue_error(result).is_some()
}
