//! A test cluster of gossip-only nodes on a network with latency and message loss.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::*;
use crate::ring::hash::token;
use crate::store::model::health::Status;
use crate::store::protocol::{Effect, Random};
use crate::store::protocol::{PeerMessage, Timer};

/// An RNG that hashes a counter.
pub(super) struct HashRng(pub(super) u64);

impl HashRng {
    pub(super) fn below(&mut self, limit: u64) -> u64 {
        self.next_u64() % limit
    }
}

impl Random for HashRng {
    fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(1);
        token(&self.0.to_le_bytes()).0
    }
}

enum ScheduledEvent {
    Timer(NodeId, TimerId),
    Delivery(NodeId, NodeId, Message),
}

pub(super) struct GossipCluster {
    pub(super) now: Instant,
    pub(super) nodes: BTreeMap<NodeId, Gossip>,
    pub(super) settings: GossipSettings,
    /// All events so far, each with the node that emitted it.
    pub(super) events: Vec<(NodeId, Event)>,
    pub(super) messages: u64,
    /// Decides whether to drop a message, given its sender and recipient.
    pub(super) should_drop: fn(&mut HashRng, NodeId, NodeId) -> bool,
    crashed: BTreeSet<NodeId>,
    random: HashRng,
    timers: BTreeMap<(NodeId, TimerId), Instant>,
    queue: BTreeMap<(Instant, u64), ScheduledEvent>,
    queued: u64,
}

impl GossipCluster {
    pub(super) fn new(nodes: u32, seed: u64) -> Self {
        let mut cluster = Self {
            now: Instant::ZERO,
            nodes: (0..nodes)
                .map(|id| (NodeId(id), Gossip::default()))
                .collect(),
            settings: GossipSettings::default(),
            events: Vec::new(),
            messages: 0,
            should_drop: |_, _, _| false,
            crashed: BTreeSet::new(),
            random: HashRng(token(&seed.to_le_bytes()).0),
            timers: BTreeMap::new(),
            queue: BTreeMap::new(),
            queued: 0,
        };
        let ids: Arc<[_]> = cluster.nodes.keys().copied().collect();
        for &id in &*ids {
            let settings = cluster.settings;
            cluster.with_node(id, |gossip, out| {
                gossip.set_members(1, Arc::clone(&ids), &settings, out)
            });
        }
        cluster
    }

    pub(super) fn crash(&mut self, node: u32) {
        self.crashed.insert(NodeId(node));
    }

    /// Restarts a node with empty state.
    pub(super) fn restart(&mut self, node: u32) {
        let id = NodeId(node);
        let ids = self.nodes.keys().copied().collect();
        self.crashed.remove(&id);
        self.nodes.insert(id, Gossip::default());
        let settings = self.settings;
        self.with_node(id, |gossip, out| gossip.set_members(1, ids, &settings, out));
    }

    /// Delivers an update to `node` that claims it has the given health.
    pub(super) fn accuse(&mut self, node: u32, health: Health) {
        let node = NodeId(node);
        let status = self.nodes[&node].states.status(node).with_health(health);
        self.with_node(node, |gossip, out| {
            gossip.handle_update(NodeId(u32::MAX), GossipUpdate { node, status }, out);
        });
    }

    pub(super) fn run(&mut self, periods: u32) {
        let until = self.now + self.settings.interval * periods;
        while let Some((&(at, order), _)) = self.queue.first_key_value()
            && at <= until
        {
            self.now = at;
            match self.queue.remove(&(at, order)).unwrap() {
                ScheduledEvent::Timer(node, timer)
                    if self.timers.get(&(node, timer)) == Some(&at) =>
                {
                    self.timer(node, timer);
                }
                ScheduledEvent::Timer(..) => {}
                ScheduledEvent::Delivery(from, to, message) => self.deliver(from, to, message),
            }
        }
        self.now = until;
    }

    /// Returns the nodes that have not crashed.
    pub(super) fn alive(&self) -> impl Iterator<Item = (NodeId, &Gossip)> {
        let nodes = self.nodes.iter().map(|(id, gossip)| (*id, gossip));
        nodes.filter(|(id, _)| !self.crashed.contains(id))
    }

    /// Returns whether all other running nodes see `node` with this health.
    pub(super) fn all_see_health(&self, node: u32, health: Health) -> bool {
        let node = NodeId(node);
        let mut others = self.alive().filter(|(id, _)| *id != node);
        others.all(|(_, gossip)| gossip.health(node) == health)
    }

    /// Returns the status of `node` as seen by `observer`.
    pub(super) fn status(&self, observer: u32, node: u32) -> Status {
        self.nodes[&NodeId(observer)].states.status(NodeId(node))
    }

    pub(super) fn all_see_status(&self, node: u32, status: Status) -> bool {
        self.alive()
            .all(|(_, gossip)| gossip.states.status(NodeId(node)) == status)
    }

    /// Runs until `condition` holds and returns the periods elapsed, or `None` after `limit`.
    pub(super) fn periods_until(
        &mut self,
        limit: u32,
        condition: impl Fn(&Self) -> bool,
    ) -> Option<u32> {
        (0..=limit).find(|periods| {
            if *periods > 0 {
                self.run(1);
            }
            condition(self)
        })
    }

    fn timer(&mut self, node: NodeId, timer: TimerId) {
        let settings = self.settings;
        self.with_node(node, |gossip, out| match timer {
            TimerId::Probe => gossip.handle_probe_timeout(&settings, out),
            _ => gossip.start_period(&settings, out),
        });
    }

    fn deliver(&mut self, from: NodeId, to: NodeId, message: Message) {
        let Message::Gossip {
            probe,
            version,
            updates,
            ..
        } = message
        else {
            panic!("{message:?}")
        };
        assert!(updates.len() <= UPDATES_PER_MESSAGE_MAX);
        let subjects: Vec<NodeId> = updates.iter().map(|update| update.node).collect();
        let statuses = |cluster: &Self| -> Vec<Status> {
            let states = &cluster.nodes[&to].states;
            subjects.iter().map(|&node| states.status(node)).collect()
        };
        let before = statuses(self);
        self.with_node(to, |gossip, out| {
            gossip.receive(from, probe, version, updates, out);
        });
        let after = statuses(self);
        let is_monotonic = before
            .iter()
            .zip(&after)
            .all(|(before, after)| before <= after);
        assert!(
            is_monotonic,
            "statuses on {to:?} regressed from {before:?} to {after:?}"
        );
    }

    fn with_node(&mut self, id: NodeId, action: impl FnOnce(&mut Gossip, &mut Outbox<'_>)) {
        if self.crashed.contains(&id) {
            return;
        }
        let mut effects = Vec::new();
        let mut out = Outbox::new(id, self.now, &mut self.random, &mut effects);
        action(self.nodes.get_mut(&id).unwrap(), &mut out);
        for effect in effects {
            self.execute(id, effect);
        }
    }

    fn execute(&mut self, id: NodeId, effect: Effect) {
        match effect {
            Effect::Send {
                to,
                message: PeerMessage(message),
            } => {
                self.messages += 1;
                if !(self.should_drop)(&mut self.random, id, to) {
                    let latency = Duration::from_micros(250 + self.random.next_u64() % 5_000);
                    self.push(
                        self.now + latency,
                        ScheduledEvent::Delivery(id, to, message),
                    );
                }
            }
            Effect::SetTimer {
                id: Timer(timer),
                at,
            } => {
                self.timers.insert((id, timer), at);
                self.push(at, ScheduledEvent::Timer(id, timer));
            }
            Effect::CancelTimer(Timer(timer)) => {
                self.timers.remove(&(id, timer));
            }
            Effect::Observe(event) => self.events.push((id, event)),
            other => panic!("{other:?}"),
        }
    }

    fn push(&mut self, at: Instant, event: ScheduledEvent) {
        self.queued += 1;
        self.queue.insert((at, self.queued), event);
    }
}
