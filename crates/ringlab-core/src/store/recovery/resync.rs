//! Resync: restores token ranges that were lost to corruption or a wiped disk.
//!
//! The node cannot tell which records it lost, so it fetches the affected ranges from every other
//! replica, and serves them again only after all have replied. A range of which no replica has an
//! intact copy stays unavailable until an operator accepts the loss. If the damaged replicas may have
//! been the only holders of a write, the range is served but reported as a
//! [possible loss](super::possible_loss).
//!
//! An older copy of a disk may predate a layout, and then names the wrong ranges and the wrong
//! replicas. A restored node therefore fetches only from peers that know no later layout.
//!
//! Such a copy may also hold values whose tombstones have been purged since. So may a node that has
//! lost part of a log or table, which may have hidden older values. The node then resyncs twice, and
//! between the passes deletes the ranges that the first found intact on all other replicas. Before
//! that, it sets aside its values in those ranges that the other replicas lack.

mod lanes;

use std::collections::VecDeque;
use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::membership::MembershipState;
use crate::store::membership::ownership::{
    held_ranges, hold_preloaded, owned_ranges, retain_ranges,
};
use crate::store::membership::recovery::schedule_resync;
use crate::store::protocol::layout::{Layout, Placement, Stage, Step};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{AntiEntropyMessage, MembershipMessage, NodeState, TimerId};
use crate::store::replica::journal::CheckpointEntry;
use crate::store::replica::{RESYNC_RETRY_INTERVAL, Replica, SLICE_INTERVAL};
use crate::store::storage::disk::Disk;
use crate::store::storage::{RangeSet, Work};
use crate::time::Instant;

use super::fetch::{INCOMPLETE, page_tokens};
use super::{Context, Recovery};

/// How often a resync that has run out of space checks whether it can continue.
const SPACE_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The progress of a resync.
#[derive(Clone, Debug, Default)]
pub(super) struct Resync {
    /// The stage and generation that `sources` was computed for. The resync restarts if either
    /// changes, and newly found corruption always starts a new generation.
    scope: Option<(Stage, u64)>,
    /// Replicas that still have data to send. The first is the one being fetched from, and may be
    /// listed twice: see [`lanes`].
    sources: VecDeque<Source>,
    /// All replicas that this pass fetches from.
    replicas: Vec<NodeId>,
    /// Whether the pass has all its data, and waits for `replicas` to learn of a possible loss.
    awaits_replicas: bool,
    /// The latest change that a peer has reported as committed. A restored node may have forgotten that.
    committed_version: Option<u64>,
    /// The latest generation in which an intact replica has sent a page.
    confirmed_generation: Option<u64>,
    /// The layout version that each peer last reported. Recorded only after a restore or a wipe.
    peer_versions: SortedMap<NodeId, u64>,
    /// When a page last could not be stored.
    refused_at: Option<Instant>,
    /// The number of the latest request, unique across generations.
    number: u64,
    /// Owned, corrupt ranges of which no intact copy has been received.
    missing: RangeSet,
    /// Owned, corrupt ranges that no source has reported as incomplete.
    undamaged: RangeSet,
    /// For each replica, including this node, the owned, corrupt ranges in which it has lost data.
    damaged: SortedMap<NodeId, RangeSet>,
    /// What remained of `missing` after all sources had replied.
    unrecoverable: RangeSet,
    /// Ranges whose loss an operator has accepted.
    accepted: RangeSet,
}

#[derive(Clone, Debug)]
struct Source {
    node: NodeId,
    /// Ranges not yet received from this replica.
    tokens: RangeSet,
    /// The ranges of which this replica should have a full copy.
    complete: RangeSet,
    /// Whether this replica has confirmed that the local layout is the latest.
    is_confirmed: bool,
    /// The number of the unanswered request, if any. Retries reuse it.
    pending: Option<u64>,
}

impl Resync {
    /// Stops fetching from the nodes that were declared lost. Their copies count as damaged.
    fn drop_lost_sources(&mut self, layout: &Layout) {
        let is_lost = |source: &Source| layout.has_lost(source.node);
        for source in self.sources.iter().filter(|source| is_lost(source)) {
            let damaged = self.damaged.entry(source.node).or_default();
            *damaged = damaged.union(&source.tokens);
        }
        self.sources.retain(|source| !is_lost(source));
    }
}

impl Recovery {
    /// Returns the corrupt ranges of which no other replica had an intact copy.
    pub(crate) const fn unrecoverable_ranges(&self) -> &RangeSet {
        &self.resync.unrecoverable
    }

    /// Returns a placement in which every acknowledged write has its quorum of copies. During a change,
    /// that is the old one until this node commits or, after a restore, hears that a peer has.
    pub(super) fn complete_placement<'a>(&self, layout: &'a Layout) -> &'a Placement {
        match layout.change() {
            Some(change) if self.resync.committed_version == Some(change.version) => &change.after,
            _ => layout.placement(),
        }
    }

    /// Serves the unrecoverable ranges again. Returns `false` if there are none.
    pub(crate) fn accept_loss(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) -> bool {
        let lost = std::mem::take(&mut self.resync.unrecoverable);
        if lost.is_empty() {
            return false;
        }
        self.resync.accepted = self.resync.accepted.union(&lost);
        self.fetch_next(cx, out);
        true
    }

    /// Starts a resync, or moves on to the next source after a timeout.
    pub(crate) fn handle_resync_timeout(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        if cx.replica.is_in_memory() {
            return;
        }
        // A flush may make room at any moment. If none does, a page may still bring deletes.
        let is_recent = |at: Instant| out.now < at + RESYNC_RETRY_INTERVAL;
        let has_room =
            cx.replica.is_storage_healthy() && !cx.replica.storage().engine().is_low_on_space();
        if !has_room && self.resync.refused_at.is_some_and(is_recent) {
            return out.set_timer(TimerId::Resync, out.now + SPACE_POLL_INTERVAL);
        }
        cx.replica.retry_salvage(out);
        let corrupt = cx.replica.damage().ranges();
        let Some(layout) = cx.membership.layout() else {
            return;
        };
        if corrupt.is_empty() || cx.membership.state() == NodeState::Removed {
            return;
        }
        // These values are moved aside first, which also frees the space that the refill needs.
        if cx.replica.has_postponed_deletions() {
            let has_progressed = cx.membership.delete_postponed_slice(cx.replica, out);
            let delay = match has_progressed {
                true => SLICE_INTERVAL,
                false => SPACE_POLL_INTERVAL,
            };
            return out.set_timer(TimerId::Resync, out.now + delay);
        }
        let scope = Some((layout.stage(), cx.replica.generation()));
        self.resync.drop_lost_sources(layout);
        // The rotation below moves one entry, and would separate the two lanes of a source.
        self.resync.merge_lanes();
        if self.resync.scope == scope {
            // The current source may be down for a long time, so try the next one meanwhile.
            let first = self.resync.sources.pop_front();
            self.resync.sources.extend(first);
        } else {
            // The owners or the damage have changed, so the pages received so far may not be
            // enough.
            let mut owners = owners(layout);
            let missing = owners.remove(&cx.id).unwrap_or_default();
            let missing = missing.intersection(corrupt);
            let mut complete = complete_copies(layout);
            self.resync.damaged = [(cx.id, missing.clone())].into_iter().collect();
            let shared = owners.into_iter().map(|(node, tokens)| Source {
                node,
                tokens: tokens.intersection(&missing),
                complete: complete.remove(&node).unwrap_or_default(),
                // A restored node may have an outdated layout, and so ask nodes that no longer own
                // the ranges.
                is_confirmed: !cx.replica.damage().is_restored(),
                pending: None,
            });
            let sources = shared.filter(|source| !source.tokens.is_empty());
            self.resync.sources = sources.collect();
            self.resync.drop_lost_sources(layout);
            self.resync.replicas = self
                .resync
                .sources
                .iter()
                .map(|source| source.node)
                .collect();
            self.resync.awaits_replicas = false;
            self.resync.scope = scope;
            self.resync.undamaged = missing.clone();
            self.resync.missing = missing;
            self.resync.unrecoverable = RangeSet::default();
        }
        self.fetch_next(cx, out);
    }

    /// Continues a resync that waits for the other replicas to learn of a possible loss, once they
    /// all have.
    pub(super) fn resume_waiting_resync(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        if self.resync.awaits_replicas
            && self.uninformed_peers(&self.resync.replicas, cx).is_empty()
        {
            self.handle_resync_timeout(cx, out);
        }
    }

    /// Returns whether this node was restored, and no intact replica has confirmed its layout yet.
    ///
    /// The node may have streamed its ranges in a change that it has forgotten, and would then fail to fence
    /// a write that goes only to the old owners. One intact replica rules that out, because streaming
    /// starts only after every member has stored the change.
    pub(super) fn may_have_forgotten_change(
        &self,
        membership: &MembershipState,
        replica: &Replica<impl Disk>,
    ) -> bool {
        let is_restored = replica.damage().is_restored();
        let is_confirmed = self.resync.confirmed_generation == Some(replica.generation());
        is_restored && membership.layout().is_some() && !is_confirmed
    }

    /// Starts fetching from `from` if `message` shows that it knows no later layout.
    pub(crate) fn confirm_source(
        &mut self,
        from: NodeId,
        message: &MembershipMessage,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let MembershipMessage::PollReply { generation, stage } = *message else {
            return;
        };
        if cx.replica.damage().is_restored() {
            let version = stage.map_or(0, |stage| stage.version);
            self.resync.peer_versions.insert(from, version);
            if stage.is_some_and(|stage| matches!(stage.step, Step::Committed | Step::Retired)) {
                self.resync.committed_version = self.resync.committed_version.max(Some(version));
            }
        }
        let (Some(stage), Some((local, local_generation))) = (stage, self.resync.scope) else {
            return;
        };
        // A reply to an earlier generation may predate a change, and so confirms nothing.
        if generation != local_generation || stage.has_later_layout_than(local) {
            return;
        }
        let is_awaited = |source: &&mut Source| source.node == from && !source.is_confirmed;
        let Some(source) = self.resync.sources.front_mut().filter(is_awaited) else {
            return;
        };
        source.is_confirmed = true;
        if let Some(change) = cx.membership.layout().and_then(Layout::change) {
            let has_committed = stage.version == change.version && stage.step >= Step::Committed;
            if has_committed {
                // The source then also has a full copy of the ranges that it has gained.
                source.complete = source.complete.union(&owned_ranges(from, &change.after));
            }
        }
        self.fetch_next(cx, out);
    }

    /// Returns whether this pass only finds out which ranges are intact, and which local values the other
    /// replicas lack. The second pass stores their records.
    pub(super) fn is_first_of_two_passes(&self, cx: &Context<'_, impl Disk>) -> bool {
        let has_peers = |layout: &Layout| layout.last_settled().1.ring.len() > 1;
        self.checkpoints.journaled.may_resurrect && cx.membership.layout().is_some_and(has_peers)
    }

    /// Stores a page of resynced records and requests the next one.
    pub(crate) fn handle_fetch_reply(
        &mut self,
        from: NodeId,
        reply: AntiEntropyMessage,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let AntiEntropyMessage::Fetched {
            number,
            records,
            until,
        } = reply
        else {
            return;
        };
        if self.handle_probe_reply(from, number, until, cx, out) {
            return;
        }
        let is_intact = number & INCOMPLETE == 0;
        let number = number & !INCOMPLETE;
        let has_second_pass = self.is_first_of_two_passes(cx);
        if cx.membership.state() == NodeState::Removed {
            return;
        }
        // A duplicate or late reply describes other tokens than the source's remaining ones.
        let is_awaited =
            |source: &&mut Source| source.node == from && source.pending == Some(number);
        let Some(source) = self.resync.sources.iter_mut().find(is_awaited) else {
            return;
        };
        source.pending = None;
        let mut received = page_tokens(&source.tokens, until);
        let is_stored = if !has_second_pass {
            cx.replica.repair(records, None, out)
        } else {
            // A page may cover more local records than one step can examine.
            let remaining = cx.replica.collect_unmerged(&received, &records);
            remaining.is_some_and(|remaining| {
                received = received.difference(&remaining);
                true
            })
        };
        if !is_stored {
            // The next attempt starts with this page.
            self.resync.refused_at = Some(out.now);
            return out.set_timer(TimerId::Resync, out.now + SPACE_POLL_INTERVAL);
        }
        source.tokens = source.tokens.difference(&received);
        if is_intact {
            self.resync.confirmed_generation = self.resync.scope.map(|(_, generation)| generation);
            // A new owner that is still receiving its ranges is intact, but need not have every
            // record.
            let expected = received.intersection(&source.complete);
            self.resync.missing = self.resync.missing.difference(&expected);
        } else {
            self.resync.undamaged = self.resync.undamaged.difference(&received);
            let damaged = self.resync.damaged.entry(from).or_default();
            *damaged = damaged.union(&received);
        }
        self.resync
            .sources
            .retain(|source| !source.tokens.is_empty());
        let is_source_finished = until.is_none() && !self.resync.is_awaiting(from);
        if is_source_finished {
            return self.fetch_next(cx, out);
        }
        self.fetch_in_lanes(from, cx, out);
    }

    /// Sends the next fetch request, or completes the resync if no source remains.
    fn fetch_next(&mut self, cx: &mut Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        if cx.replica.is_in_memory() {
            return;
        }
        let Some(layout) = cx.membership.layout() else {
            return;
        };
        let generation = cx.replica.generation();
        let scope = Some((layout.stage(), generation));
        let Some(source) = self.resync.sources.front_mut() else {
            if self.resync.scope != scope {
                // More corruption was found in the meantime, or the owners changed.
                return self.handle_resync_timeout(cx, out);
            }
            return self.finish_pass(&layout.last_settled().1.clone(), cx, out);
        };
        if !source.is_confirmed {
            cx.membership.inquire(source.node, cx.replica, out);
            return schedule_resync(out);
        }
        self.request_page(0, cx, out);
    }

    /// Requests the next page of records from the replica at `index` in `resync.sources`. If an earlier
    /// request to it is unanswered, sends that one again.
    fn request_page(
        &mut self,
        index: usize,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let source = &mut self.resync.sources[index];
        let number = source.pending.unwrap_or_else(|| {
            // The random generation after a wipe can reach the flag's bit.
            let first = (cx.replica.generation() << 32) & !INCOMPLETE;
            self.resync.number = (self.resync.number + 1).max(first);
            self.resync.number
        });
        source.pending = Some(number);
        let node = source.node;
        let tokens = source.tokens.clone();
        self.send_fetch(node, number, tokens, cx, out);
        schedule_resync(out);
    }

    /// Takes the next step after all sources have replied. `settled` is the last settled placement.
    fn finish_pass(
        &mut self,
        settled: &Placement,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        if cx.replica.storage().engine().is_salvaging() {
            // The rewrite is about to drop blocks, which is safe only in corrupt ranges.
            return schedule_resync(out);
        }
        if cx.replica.has_postponed_deletions() {
            // The node may own those ranges again one day, and must not trust their values then.
            return out.set_timer(TimerId::Resync, out.now + SLICE_INTERVAL);
        }
        // With N = 1 there is no source to confirm the layout. The node would resume on an old one,
        // and acknowledge writes for ranges that have moved.
        if let Some(peer) = self.take_peer_ahead(cx) {
            cx.membership.inquire(peer, cx.replica, out);
            return schedule_resync(out);
        }
        let doubtful = self.take_doubtful_ranges(cx);
        self.note_possible_loss(&doubtful, cx, out);
        // Other replicas are about to trust this copy, so they must know what it may lack.
        let replicas = self.resync.replicas.clone();
        self.resync.awaits_replicas = !self.secure_possible_loss(&replicas, cx, out);
        if self.resync.awaits_replicas {
            return schedule_resync(out);
        }
        // A copy from when the node was alone has yet to learn which peers can replace its values.
        let may_gain_peers = settled.ring.len() == 1 && self.resync.accepted.is_empty();
        let awaits_peers = may_gain_peers && !self.resync.missing.is_empty();
        if self.checkpoints.journaled.may_resurrect && !awaits_peers {
            return self.discard_replaceable_ranges(cx, out);
        }
        // Dropping a corrupt block can drop deletion markers, and bring back records of released
        // ranges.
        if cx.membership.sweep_unowned(cx.replica, out) == Some(Work::More) {
            return out.set_timer(TimerId::Resync, out.now + SLICE_INTERVAL);
        }
        if !hold_preloaded(cx.replica, &owned_ranges(cx.id, settled)) {
            // This uncovered more corruption.
            return schedule_resync(out);
        }
        self.resync.unrecoverable = self.resync.missing.difference(&self.resync.accepted);
        // Serving these ranges would report lost keys as absent, which only an operator may decide.
        if !self.resync.unrecoverable.is_empty() {
            let remaining = self.resync.unrecoverable.clone();
            return cx.replica.narrow_corrupt_ranges(remaining);
        }
        cx.membership.delete_unowned(cx.replica);
        if cx.replica.has_postponed_deletions() {
            return out.set_timer(TimerId::Resync, out.now + SLICE_INTERVAL);
        }
        // The request number goes on, so that a late reply cannot match a request of the next
        // resync.
        self.resync = Resync {
            number: self.resync.number,
            ..Resync::default()
        };
        if cx.replica.damage().is_restored() {
            self.restored_version = cx.membership.layout().map(|layout| layout.stage().version);
        }
        cx.replica.finish_resync(out);
        // A transfer from this node has waited for the resync.
        cx.membership.send_batches(cx.replica, out);
    }

    /// Returns a peer that has reported a later layout, if no replica could confirm the local one. The
    /// report is forgotten, so that a peer which has since gone cannot hold the resync up.
    fn take_peer_ahead(&mut self, cx: &Context<'_, impl Disk>) -> Option<NodeId> {
        if !self.resync.replicas.is_empty() {
            return None;
        }
        let local = cx.membership.layout()?.stage().version;
        let mut versions = self.resync.peer_versions.iter();
        let peer = versions.find_map(|(&peer, &version)| (version > local).then_some(peer))?;
        self.resync.peer_versions.remove(&peer);
        Some(peer)
    }

    /// Returns the ranges that this pass restored from a copy which may lack acknowledged writes, or
    /// in which it must keep values that may have been deleted. A second call returns none.
    fn take_doubtful_ranges(&mut self, cx: &mut Context<'_, impl Disk>) -> RangeSet {
        let damaged = std::mem::take(&mut self.resync.damaged);
        let mut doubtful = RangeSet::default();
        let Some(layout) = cx.membership.layout() else {
            return doubtful;
        };
        // Only the resync that follows a restore asks its sources whether they have committed.
        let is_commit_unknown = !cx.replica.damage().is_restored()
            && self.may_have_missed_commit(layout.stage(), cx.replica);
        for placement in written_placements(layout) {
            // `too_many` is the number of damaged replicas that may have had all copies of a write.
            // Only the placement that has every write counts, so for any other it starts out of
            // reach.
            let mut too_many = placement.effective_quorum().replication.n + 1;
            if is_commit_unknown || placement == self.complete_placement(layout) {
                too_many = layout.min_copies_in(placement).max(1);
            }
            if self.checkpoints.journaled.may_resurrect {
                // Local values are discarded only where no second replica is damaged.
                too_many = too_many.min(2);
            }
            let owners = held_ranges(&placement.ring, placement.sizes.replication).into_iter();
            let lost =
                owners.filter_map(|(node, held)| Some(damaged.get(&node)?.intersection(&held)));
            doubtful = doubtful.union(&RangeSet::in_at_least(too_many, lost));
        }
        // Ranges without any intact copy are not served, and accepted ones are known to the
        // operator.
        doubtful
            .difference(&self.resync.missing)
            .difference(&self.resync.accepted)
    }

    /// Deletes a slice of the ranges that the other replicas have intact, then starts the second pass.
    fn discard_replaceable_ranges(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let ranges = self.resync.undamaged.difference(&self.resync.missing);
        match cx.replica.sweep(&ranges, out) {
            Some(Work::More) => out.set_timer(TimerId::Resync, out.now + SLICE_INTERVAL),
            Some(Work::Idle) if retain_ranges(cx.replica, &ranges.complement()) => {
                if cx.replica.has_postponed_deletions() {
                    // The first pass has not examined these values, and they must not be merged.
                    cx.replica.delete_postponed_slice(&ranges.complement(), out);
                    return out.set_timer(TimerId::Resync, out.now + SPACE_POLL_INTERVAL);
                }
                self.journal_checkpoint_entry(CheckpointEntry::MayResurrect(false), cx, out);
                // Without a scope, the resync starts over. This time it stores the records.
                self.resync.scope = None;
                self.handle_resync_timeout(cx, out);
            }
            _ => schedule_resync(out),
        }
    }
}

/// Returns the placements whose replicas receive writes.
///
/// The new placement counts from the announcement on, because this node may have forgotten that the
/// change has got further.
fn written_placements(layout: &Layout) -> impl Iterator<Item = &Placement> {
    let step = layout.stage().step;
    let before = (step != Step::Retired).then(|| layout.last_settled().1);
    let after = match layout.change() {
        Some(change) if step != Step::Withdrawn => Some(&change.after),
        _ => None,
    };
    before.into_iter().chain(after)
}

/// Returns the ranges of which each node should have a full copy. A new owner has one from the
/// commit on, and an old owner until its placement is retired.
fn complete_copies(layout: &Layout) -> SortedMap<NodeId, RangeSet> {
    let placement = match (layout.stage().step, layout.change()) {
        (Step::Committed, _) => return owners(layout),
        (Step::Retired, Some(change)) => &change.after,
        _ => layout.last_settled().1,
    };
    held_ranges(&placement.ring, placement.sizes.replication)
}

/// Returns the ranges that each node replicates. During a change both placements count, because the
/// old owners still have data that was corrupted on a new owner.
fn owners(layout: &Layout) -> SortedMap<NodeId, RangeSet> {
    let held = |placement: &Placement| held_ranges(&placement.ring, placement.sizes.replication);
    let mut owners = held(layout.last_settled().1);
    for (node, tokens) in layout
        .change()
        .into_iter()
        .flat_map(|change| held(&change.after))
    {
        let before = owners.entry(node).or_default();
        *before = before.union(&tokens);
    }
    owners
}
