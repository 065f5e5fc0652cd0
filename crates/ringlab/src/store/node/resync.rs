//! Resync: restores token ranges that were lost to corruption or a wiped disk.
//!
//! The node cannot tell which records it lost, so it fetches the affected ranges from every other
//! replica, and serves them again only after all have replied.

use std::collections::VecDeque;

use crate::ring::NodeId;
use crate::sorted::SortedMap;
use crate::store::anti_entropy;
use crate::store::membership::ownership::{held_ranges, hold_preloaded, owned_ranges};
use crate::store::membership::recovery::schedule_resync;
use crate::store::protocol::layout::{Layout, Placement, Stage};
use crate::store::protocol::message::{AntiEntropyMessage, Message, NodeState};
use crate::store::protocol::outbox::Outbox;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use super::Node;

/// The progress of a resync.
#[derive(Clone, Debug, Default)]
pub(super) struct Resync {
    /// The stage and generation that `sources` was computed for. The resync restarts if either
    /// changes, and newly found corruption always starts a new generation.
    scope: Option<(Stage, u64)>,
    /// Replicas that still have data to send. The first is the one being fetched from.
    sources: VecDeque<Source>,
    /// The number of the latest request, unique across generations.
    number: u64,
}

#[derive(Clone, Debug)]
struct Source {
    node: NodeId,
    /// Ranges not yet received from this replica.
    tokens: RangeSet,
    /// The number of the unanswered request, if any. Retries reuse it.
    pending: Option<u64>,
}

impl<D: Disk> Node<D> {
    /// Starts a resync, or moves on to the next source after a timeout.
    pub(super) fn handle_resync_timeout(&mut self, out: &mut Outbox<'_>) {
        self.replica.retry_salvage(out);
        let corrupt = self.replica.corrupt_ranges();
        let Some(layout) = self.membership.layout() else {
            return;
        };
        if corrupt.is_empty() || self.membership.state() == NodeState::Removed {
            return;
        }
        let scope = Some((layout.stage(), self.replica.generation()));
        let is_member = |source: &Source| !layout.has_lost(source.node);
        self.resync.sources.retain(is_member);
        if self.resync.scope == scope {
            // The current source may be down for a long time, so try the next one meanwhile.
            let first = self.resync.sources.pop_front();
            self.resync.sources.extend(first);
        } else {
            let mut owners = owners(layout);
            let missing = owners.remove(&self.id).unwrap_or_default();
            let missing = missing.intersection(corrupt);
            let peers = owners
                .into_iter()
                .filter(|(node, _)| !layout.has_lost(*node));
            let shared = peers.map(|(node, tokens)| Source {
                node,
                tokens: tokens.intersection(&missing),
                pending: None,
            });
            let sources = shared.filter(|source| !source.tokens.is_empty());
            self.resync.sources = sources.collect();
            self.resync.scope = scope;
        }
        self.fetch_next(out);
    }

    /// Replies to a peer's resync request with the first page of records in `tokens`.
    pub(super) fn handle_fetch(
        &mut self,
        from: NodeId,
        number: u64,
        tokens: &RangeSet,
        out: &mut Outbox<'_>,
    ) {
        // A node that cannot read stays silent, and the peer retries. One with corruption of its
        // own sends what it has, since the peer also fetches from every other replica.
        if self.membership.layout().is_none() || !self.replica.can_read() {
            return;
        }
        let page = anti_entropy::record_page(self.replica.storage(), tokens);
        if let Some((cells, until)) = self.replica.ok_or_queue_error(page) {
            let fetched = AntiEntropyMessage::Fetched {
                number,
                cells,
                until,
            };
            out.send(from, Message::AntiEntropy(fetched));
        }
    }

    /// Stores a page of resynced records and requests the next one.
    pub(super) fn handle_fetch_reply(
        &mut self,
        from: NodeId,
        reply: AntiEntropyMessage,
        out: &mut Outbox<'_>,
    ) {
        let AntiEntropyMessage::Fetched {
            number,
            cells,
            until,
        } = reply
        else {
            return;
        };
        let mut sources = self.resync.sources.iter_mut();
        let source = sources.find(|source| (source.node, source.pending) == (from, Some(number)));
        let Some(source) = source.filter(|_| self.membership.state() != NodeState::Removed) else {
            return;
        };
        source.pending = None;
        source.tokens = until.map_or_else(RangeSet::default, |until| {
            source.tokens.difference(&anti_entropy::up_to(until))
        });
        self.resync
            .sources
            .retain(|source| !source.tokens.is_empty());
        if !self.replica.repair(cells, None, out) {
            // The records could not be written, so start over.
            self.resync.scope = None;
            return schedule_resync(out);
        }
        self.fetch_next(out);
    }

    /// Sends the next fetch request, or completes the resync if no source remains.
    fn fetch_next(&mut self, out: &mut Outbox<'_>) {
        let Some(layout) = self.membership.layout() else {
            return;
        };
        let generation = self.replica.generation();
        let scope = Some((layout.stage(), generation));
        let Some(source) = self.resync.sources.front_mut() else {
            if self.resync.scope != scope {
                // More corruption was found in the meantime, or the owners changed.
                return self.handle_resync_timeout(out);
            }
            let owned = owned_ranges(self.id, layout.last_settled().1);
            if !hold_preloaded(&mut self.replica, &owned) {
                // This uncovered more corruption.
                return schedule_resync(out);
            }
            self.resync = Resync {
                number: self.resync.number,
                ..Resync::default()
            };
            self.membership.delete_unowned(&mut self.replica);
            self.replica.finish_resync(out);
            return self.membership.send_batches(&mut self.replica, out);
        };
        let number = source.pending.unwrap_or_else(|| {
            self.resync.number = (self.resync.number + 1).max(generation << 32);
            self.resync.number
        });
        source.pending = Some(number);
        let fetch = AntiEntropyMessage::Fetch {
            number,
            tokens: source.tokens.clone(),
        };
        out.send(source.node, Message::AntiEntropy(fetch));
        schedule_resync(out);
    }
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
