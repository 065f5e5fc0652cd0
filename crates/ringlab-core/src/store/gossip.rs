//! Failure detection by gossip, following SWIM (Das, Gupta and Motivala, 2002).
//!
//! Each node classifies its peers as up, suspect or down. This never affects ownership, which
//! changes only with the layout.
//!
//! In every period a node probes one peer. If the probe times out, it asks other peers to probe
//! indirectly. Without an acknowledgement by the end of the period, the peer becomes suspect, and
//! it is marked down unless it refutes the suspicion in time. Status updates are piggybacked on
//! probes, so each node sends a few messages per period at any cluster size, and an update reaches
//! all nodes in O(log nodes) periods.
//!
//! Retransmission alone reaches nearly every node. Two more mechanisms make late joiners and the
//! rest converge: spare room in a message repeats the suspect and down nodes, and a reply corrects
//! outdated updates in the probe.
//!
//! A node also accounts for its own health, a simple form of Lifeguard (Dadgar, Phillips and
//! Currey, 2018). A late timer means that the process was paused, so that period is ignored. After
//! several unanswered probes the node may itself be isolated, so it stops marking suspects down.
//! Consequently, neither node of a two-node cluster ever marks the other down.

mod peer_states;
mod broadcasts;
mod probe_order;

use std::sync::Arc;
use std::time::Duration;

use crate::ring::NodeId;
use crate::store::model::health::{GossipUpdate, Health};
use crate::store::model::settings::{Epoch, GossipSettings};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Event, Message, Probe, TimerId};
use crate::time::Instant;

use self::broadcasts::BroadcastQueue;
use self::peer_states::PeerStates;
use self::probe_order::ProbeOrder;

/// Maximum number of status updates piggybacked on a message.
pub(crate) const UPDATES_PER_MESSAGE_MAX: usize = 8;
/// Each node retransmits an update about this many times log4(nodes).
pub(crate) const RETRANSMIT_MULTIPLIER: u32 = 4;
/// Consecutive unanswered probes after which a node stops marking peers down.
pub(crate) const ISOLATION_THRESHOLD: u32 = 3;
/// A timer that fires more than `probe_timeout / PAUSE_DIVISOR` late indicates a local pause.
const PAUSE_DIVISOR: u32 = 4;

/// A node's failure detector.
#[derive(Clone, Debug, Default)]
pub(crate) struct Gossip {
    /// The layout version of the member list.
    version: u64,
    /// Whether the node is waiting for another node to finish the change to `version`.
    awaiting_change: bool,
    /// The newest layout version that a peer has advertised.
    newest_version: u64,
    /// The epoch of the node's settings.
    epoch: Epoch,
    probe_order: ProbeOrder,
    states: PeerStates,
    broadcasts: BroadcastQueue,
    /// The sequence number of the last probe.
    probes: u64,
    pending_probe: Option<PendingProbe>,
    /// The number of consecutive unanswered probes.
    unanswered: u32,
    /// Whether a timer fired late in this period.
    was_paused: bool,
    /// The start of the next period, or `None` if gossip is stopped.
    due: Option<Instant>,
}

/// A probe that has not been acknowledged yet.
#[derive(Clone, Copy, Debug)]
struct PendingProbe {
    node: NodeId,
    number: u64,
    /// When to start indirect probes.
    due: Instant,
}

impl Gossip {
    /// Estimates the memory that a clone allocates. A status may also be queued for broadcast.
    pub(crate) fn clone_bytes(&self) -> usize {
        self.probe_order.len() * size_of::<NodeId>()
            + 2 * self.states.len() * size_of::<GossipUpdate>()
    }

    /// Sets the members, which must be sorted by ID. Gossip stops if the local node is alone or not
    /// a member. O(log nodes) if `nodes` is the same `Arc` as before, otherwise O(nodes).
    pub(crate) fn set_members(
        &mut self,
        version: u64,
        nodes: Arc<[NodeId]>,
        settings: &GossipSettings,
        out: &mut Outbox<'_>,
    ) {
        self.version = version;
        if nodes.len() < 2 || nodes.binary_search(&out.id).is_err() {
            return self.stop(out);
        }
        if self.probe_order.set_members(nodes, out) {
            self.pending_probe = self
                .pending_probe
                .filter(|pending| self.probe_order.contains(pending.node));
            self.states.retain(|node| self.probe_order.contains(node));
            self.broadcasts
                .retain(|node| self.probe_order.contains(node));
        }
        if self.due.is_none() {
            // Start at a random offset so that nodes do not probe in lockstep.
            let interval = settings.interval.as_micros() as u64;
            let offset = out.random_below(interval.max(1));
            self.schedule_period(Duration::from_micros(offset), out);
        }
    }

    /// Sets the settings epoch advertised in gossip messages.
    pub(crate) const fn set_epoch(&mut self, epoch: Epoch) {
        self.epoch = epoch;
    }

    /// Sets whether messages advertise that this node is waiting for a change to finish.
    pub(crate) const fn set_awaiting_change(&mut self, awaiting_change: bool) {
        self.awaiting_change = awaiting_change;
    }

    /// Stops probing and resets all peers to up.
    pub(crate) fn stop(&mut self, out: &mut Outbox<'_>) {
        if self.due.is_some() {
            out.cancel_timer(TimerId::Gossip);
            out.cancel_timer(TimerId::Probe);
        }
        self.due = None;
        self.pending_probe = None;
        self.probe_order = ProbeOrder::default();
        self.broadcasts = BroadcastQueue::default();
        self.states.retain(|node| node == out.id);
    }

    /// Evaluates the previous period and probes the next peer.
    pub(crate) fn start_period(&mut self, settings: &GossipSettings, out: &mut Outbox<'_>) {
        let Some(due) = self.due else {
            return;
        };
        self.detect_pause(due, settings, out.now);
        self.finish_period(settings, out);
        self.probe_next(settings, out);
        self.schedule_period(settings.interval, out);
    }

    /// Requests indirect probes after the direct probe timed out.
    pub(crate) fn handle_probe_timeout(&mut self, settings: &GossipSettings, out: &mut Outbox<'_>) {
        let Some(PendingProbe { node, number, due }) = self.pending_probe else {
            return;
        };
        self.detect_pause(due, settings, out.now);
        if self.was_paused || self.health(node) == Health::Down {
            return;
        }
        let others = self.probe_order.iter_from_random(out);
        let helpers = others.filter(|&other| other != node && self.is_up(other));
        let helpers: Vec<_> = helpers.take(settings.indirect_probes as usize).collect();
        for helper in helpers {
            self.send_probe(helper, Probe::PingRequest { node, number }, &[], out);
        }
    }

    /// Applies a message's status updates, then answers, relays or completes its probe.
    pub(crate) fn receive(
        &mut self,
        from: NodeId,
        probe: Probe,
        version: u64,
        updates: Vec<GossipUpdate>,
        out: &mut Outbox<'_>,
    ) {
        if version > self.version.max(self.newest_version) {
            self.newest_version = version;
            out.observe(Event::Behind { version });
        }
        let mut outdated = Vec::new();
        for update in updates {
            if self.handle_update(from, update, out) {
                outdated.push(update.node);
            }
        }
        let node = out.id;
        match probe {
            Probe::Ping { origin, number } => {
                let answer = Probe::Ack {
                    node,
                    origin,
                    number,
                };
                self.send_probe(from, answer, &outdated, out);
            }
            Probe::PingRequest { node, number } => {
                let origin = from;
                self.send_probe(node, Probe::Ping { origin, number }, &outdated, out);
            }
            Probe::Ack { origin, .. } if origin != out.id => {
                self.send_probe(origin, probe, &[], out)
            }
            Probe::Ack { number, .. } => self.handle_ack(number, out),
        }
    }

    /// Returns the health of `node`. Unknown nodes count as up.
    pub(crate) fn health(&self, node: NodeId) -> Health {
        self.states.status(node).health
    }

    /// Returns whether `node` is neither suspect nor down.
    pub(crate) fn is_up(&self, node: NodeId) -> bool {
        self.health(node) == Health::Up
    }

    fn schedule_period(&mut self, after: Duration, out: &mut Outbox<'_>) {
        let due = out.now + after;
        self.due = Some(due);
        out.set_timer(TimerId::Gossip, due);
    }

    /// Flags the period as paused if a timer fired well after `due`.
    fn detect_pause(&mut self, due: Instant, settings: &GossipSettings, now: Instant) {
        self.was_paused |= now.since(due) > settings.probe_timeout / PAUSE_DIVISOR;
    }

    fn finish_period(&mut self, settings: &GossipSettings, out: &mut Outbox<'_>) {
        let unresponsive = self.pending_probe.take().map(|pending| pending.node);
        if std::mem::take(&mut self.was_paused) {
            return;
        }
        // Silence from a peer that is already down is no evidence of local isolation.
        let unresponsive = unresponsive.filter(|&node| self.health(node) != Health::Down);
        if unresponsive.is_some() {
            self.unanswered += 1;
        }
        if self.unanswered < ISOLATION_THRESHOLD {
            let timeout = self.scale_by_cluster_size(settings.suspicion_multiplier);
            for node in self.states.age_suspects(timeout) {
                self.mark(node, Health::Down, out);
            }
        }
        if let Some(node) = unresponsive {
            self.mark(node, Health::Suspect, out);
        }
    }

    fn mark(&mut self, node: NodeId, health: Health, out: &mut Outbox<'_>) {
        let status = self.states.status(node).with_health(health);
        self.apply_update(out.id, GossipUpdate { node, status }, out);
    }

    fn probe_next(&mut self, settings: &GossipSettings, out: &mut Outbox<'_>) {
        let Some(node) = self.probe_order.next(out) else {
            return;
        };
        self.probes += 1;
        let origin = out.id;
        let number = self.probes;
        let due = out.now + settings.probe_timeout;
        self.pending_probe = Some(PendingProbe { node, number, due });
        out.set_timer(TimerId::Probe, due);
        self.send_probe(node, Probe::Ping { origin, number }, &[], out);
    }

    fn handle_ack(&mut self, number: u64, out: &mut Outbox<'_>) {
        if self
            .pending_probe
            .is_some_and(|pending| pending.number == number)
        {
            self.pending_probe = None;
            self.unanswered = 0;
            out.cancel_timer(TimerId::Probe);
        }
    }

    /// Applies an update, refuting it if it accuses the local node. Returns whether the sender
    /// needs a correction.
    fn handle_update(
        &mut self,
        source: NodeId,
        update: GossipUpdate,
        out: &mut Outbox<'_>,
    ) -> bool {
        let known = self.states.status(update.node);
        if update.status <= known {
            return update.status < known && update.status.health != Health::Up;
        }
        if update.node == out.id {
            let status = update.status.refuted();
            self.states.set(update.node, status);
            self.broadcasts.add(update.node);
            return status != update.status;
        }
        if self.probe_order.contains(update.node) {
            self.apply_update(source, update, out);
        }
        false
    }

    fn apply_update(&mut self, source: NodeId, update: GossipUpdate, out: &mut Outbox<'_>) {
        let GossipUpdate { node, status } = update;
        let before = self.states.status(node);
        let status = before.join(status);
        if status == before {
            return;
        }
        self.states.set(node, status);
        self.broadcasts.add(node);
        if status.health != before.health {
            out.observe(match status.health {
                Health::Up => Event::Cleared { node, by: source },
                Health::Suspect => Event::Suspected { node, by: source },
                Health::Down => Event::Down { node, by: source },
            });
        }
    }

    /// Sends a probe with piggybacked updates. In priority order, these are the recipient's own
    /// status if it is not up, corrections, recent changes, and other suspect or down nodes.
    fn send_probe(&mut self, to: NodeId, probe: Probe, outdated: &[NodeId], out: &mut Outbox<'_>) {
        let unhealthy_recipient = (!self.is_up(to)).then_some(to);
        let transmit_limit = self.scale_by_cluster_size(RETRANSMIT_MULTIPLIER);
        let candidates = unhealthy_recipient
            .into_iter()
            .chain(outdated.iter().copied())
            .chain(
                self.broadcasts
                    .next_batch(UPDATES_PER_MESSAGE_MAX, transmit_limit),
            )
            .chain(self.states.next_unhealthy(UPDATES_PER_MESSAGE_MAX));
        let mut updates = Vec::<GossipUpdate>::new();
        for node in candidates {
            if updates.len() < UPDATES_PER_MESSAGE_MAX
                && updates.iter().all(|update| update.node != node)
            {
                let status = self.states.status(node);
                updates.push(GossipUpdate { node, status });
            }
        }
        let message = Message::Gossip {
            probe,
            version: self.version,
            is_waiting: self.awaiting_change,
            epoch: self.epoch,
            updates,
        };
        out.send(to, message);
    }

    /// Returns about `multiplier * log4(nodes)`.
    fn scale_by_cluster_size(&self, multiplier: u32) -> u32 {
        let nodes = self.probe_order.len().max(1);
        let bits = usize::BITS - nodes.leading_zeros();
        (multiplier * bits).div_ceil(2)
    }
}

#[cfg(test)]
mod tests;
