//! Repair: an anti-entropy exchange with every peer that shares a range, without waiting for the
//! periodic ones.
//!
//! A node repairs when it starts, at an operator's request, and when a coordinator reports that it
//! has missed a write. The coordinator repeats that report until it arrives, so a node catches up
//! as soon as a partition heals, however short it was.

use std::collections::VecDeque;
use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::{self, SortedMap, SortedSet};
use crate::store::anti_entropy::sharing_peers;
use crate::store::model::health::Health;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Message, NodeState, TimerId};
use crate::store::storage::disk::Disk;
use crate::time::Instant;

use super::Node;

/// The time between reports of missed writes, and between attempts to repair with a peer.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The progress of a node's repairs. Times count from the Unix epoch, on the node's clock.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RepairStatus {
    /// When the current or last repair was requested.
    pub requested_at: Option<Duration>,
    /// The node has compared its data with every peer since this time. `None` until it has done so
    /// in this run. An operator's repair advances it only once the tables are verified too.
    pub completed_through: Option<Duration>,
    /// The number of peers that share a range with the node.
    pub peers: usize,
    /// The peers that the current repair has yet to finish with.
    pub remaining: Vec<NodeId>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Repair {
    /// The layout version that `peers` was computed for.
    version: Option<u64>,
    /// The start of the last completed exchange with each peer that shares a range.
    peers: SortedMap<NodeId, Option<Instant>>,
    completed_through: Option<Instant>,
    requested_at: Option<Instant>,
    /// Whether a request waits for the next timer, or for the node to be able to repair.
    is_requested: bool,
    /// The peers that need an exchange which has not started yet.
    due: SortedSet<NodeId>,
    /// The `due` peers to try before the next timer.
    queue: VecDeque<NodeId>,
    /// The peer of the exchange that this repair is running.
    current: Option<NodeId>,
    /// The replicas that have missed writes of this coordinator, with the number of the latest.
    stale_replicas: SortedMap<NodeId, u64>,
    missed_writes: u64,
    is_timer_set: bool,
}

impl Repair {
    fn is_complete(&self) -> bool {
        // `None` is less than any time, so a repair that was never requested is complete.
        self.completed_through >= self.requested_at
    }

    fn record_exchange(&mut self, peer: NodeId, began: Instant) {
        if let Some(last) = self.peers.get_mut(&peer) {
            *last = Some(began);
            // This is `None` while any peer has had no exchange. The maximum keeps a peer that has
            // just joined from taking back earlier progress.
            let oldest = self.peers.values().copied().min().flatten();
            self.completed_through = self.completed_through.max(oldest);
        }
    }

    fn set_timer(&mut self, delay: Duration, out: &mut Outbox<'_>) {
        if !std::mem::replace(&mut self.is_timer_set, true) {
            out.set_timer(TimerId::Repair, out.now + delay);
        }
    }
}

impl<D: Disk> Node<D> {
    /// Returns the progress of repair.
    #[must_use]
    #[doc(hidden)]
    pub fn repair_status(&self) -> RepairStatus {
        let repair = &self.repair;
        let peers = repair.peers.iter();
        let remaining =
            peers.filter(|&(_, &last)| last < repair.requested_at && !repair.is_complete());
        // Exchanges compare cached trees, and miss corruption. So an operator's repair does not
        // count as complete before its scrub has ended.
        let completed_through = match self.recovery.scrub() {
            Some(scrub) => scrub.completed_through,
            None => repair.completed_through.map(|at| self.unix_time(at)),
        };
        RepairStatus {
            requested_at: repair.requested_at.map(|at| self.unix_time(at)),
            completed_through,
            peers: repair.peers.len(),
            remaining: remaining.map(|(&peer, _)| peer).collect(),
        }
    }

    /// Starts a repair, whose progress replaces that of any earlier one.
    pub(super) fn request_repair(&mut self, out: &mut Outbox<'_>) {
        self.repair.requested_at = Some(out.now);
        self.repair.is_requested = true;
        self.handle_repair_timeout(out);
    }

    /// Notes the replicas that did not acknowledge writes which this node coordinated.
    pub(super) fn note_missed_writes(&mut self, out: &mut Outbox<'_>) {
        while let Some(replica) = out.next_stale_replica() {
            // No peer repairs without anti-entropy.
            if self.settings.compares {
                self.repair.missed_writes += 1;
                let number = self.repair.missed_writes;
                self.repair.stale_replicas.insert(replica, number);
                self.repair.set_timer(RETRY_INTERVAL, out);
            }
        }
    }

    pub(super) fn handle_missed_writes(&mut self, from: NodeId, number: u64, out: &mut Outbox<'_>) {
        out.send(from, Message::MissedWritesAck { number });
        // A running repair keeps its start time. Otherwise a stream of reports would keep it from
        // ever showing as complete.
        if self.repair.is_complete() {
            self.repair.requested_at = Some(out.now);
        }
        self.repair.is_requested = true;
        // If the timer is already set, this report shares the next round with others.
        self.repair.set_timer(Duration::ZERO, out);
    }

    pub(super) fn handle_missed_writes_ack(&mut self, from: NodeId, number: u64) {
        // The repair that an earlier report has started may not include a write that was missed
        // since.
        if self.repair.stale_replicas.get(&from) == Some(&number) {
            self.repair.stale_replicas.remove(&from);
        }
    }

    pub(super) fn handle_repair_timeout(&mut self, out: &mut Outbox<'_>) {
        self.repair.is_timer_set = false;
        if self.state() == NodeState::Removed {
            return;
        }
        self.report_missed_writes(out);
        self.with_recovery(out, |recovery, cx, out| recovery.continue_scrub(cx, out));
        if self.can_repair() {
            self.update_repair_peers();
            let repair = &mut self.repair;
            if std::mem::take(&mut repair.is_requested) {
                repair.due.extend(repair.peers.keys().copied());
                // No exchange will ever end, so nothing else would complete this repair.
                if repair.peers.is_empty() {
                    repair.completed_through = Some(out.now);
                }
            }
            // Peers that have waited longest go first, unless they are likely to time out.
            let health = |peer: &NodeId| self.gossip.health(*peer);
            let mut queue: Vec<_> = repair.due.iter().copied().collect();
            queue.retain(|peer| health(peer) != Health::Down);
            sorted::sort_by_key(&mut queue, |peer| {
                (health(peer) != Health::Up, repair.peers.get(peer).copied())
            });
            repair.queue = queue.into();
            self.continue_repair(out);
        }
        let repair = &mut self.repair;
        let is_running = repair.is_requested || repair.current.is_some() || !repair.due.is_empty();
        if is_running || self.recovery.scrub().is_some() || !repair.stale_replicas.is_empty() {
            repair.set_timer(RETRY_INTERVAL, out);
        }
    }

    /// Records the end of an exchange, and starts the next one that is due.
    pub(super) fn continue_repair(&mut self, out: &mut Outbox<'_>) {
        while !self.anti_entropy.is_busy() {
            let mut completed = self.anti_entropy.take_completed();
            if self.is_low_on_space() {
                // Such a node drops the values that it receives, so the exchange must be repeated.
                completed = None;
            }
            if let Some((peer, began)) = completed {
                self.update_repair_peers();
                self.repair.record_exchange(peer, began);
            }
            // A failed exchange becomes due again but is not queued, so its retry waits for the
            // timer.
            if let Some(peer) = self.repair.current.take()
                && completed.is_none()
                && self.repair.peers.contains_key(&peer)
            {
                self.repair.due.insert(peer);
            }
            let Some(peer) = self.repair.queue.pop_front() else {
                return;
            };
            if self.can_repair() && self.repair.due.remove(&peer) {
                self.repair.current = Some(peer);
                let (anti_entropy, context) = self.repair_context();
                anti_entropy.start_exchange_with(peer, context, out);
            }
        }
    }

    fn report_missed_writes(&mut self, out: &mut Outbox<'_>) {
        let mut stale = std::mem::take(&mut self.repair.stale_replicas);
        // A former member never acknowledges, and would be sent reports forever.
        stale.retain(|&replica, _| !self.membership.is_non_member(replica));
        for (&replica, &number) in &stale {
            out.send(replica, Message::MissedWrites { number });
        }
        self.repair.stale_replicas = stale;
    }

    /// Returns whether exchanges can run, and would not repeat the work of a resync.
    fn can_repair(&self) -> bool {
        let may_exchange = self.settings.compares && self.membership.stable_layout().is_some();
        let can_store = self.replica.is_storage_healthy() && !self.is_low_on_space();
        let is_resyncing = self.corrupt_ranges() != self.unrecoverable_ranges();
        may_exchange && can_store && !is_resyncing
    }

    fn update_repair_peers(&mut self) {
        let Some(layout) = self.membership.stable_layout() else {
            return;
        };
        let repair = &mut self.repair;
        let version = Some(layout.stage().version);
        if std::mem::replace(&mut repair.version, version) == version {
            return;
        }
        let peers = sharing_peers(layout.placement(), self.id).into_iter();
        let peers = peers.map(|peer| (peer, repair.peers.get(&peer).copied().flatten()));
        repair.peers = peers.collect();
        repair.due.retain(|peer| repair.peers.contains_key(peer));
        // The change may have brought new peers. An unfinished repair cannot complete without them.
        repair.is_requested |= !repair.is_complete();
    }
}
