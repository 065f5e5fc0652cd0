//! The latest pings, and each change in what one node believes about another.

use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

use ringlab_core::internal::model::Health;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::time::Instant;

use super::activity::push_bounded;
use crate::engine::Engine;
use crate::lab::protocol::{Belief, GossipLane, GossipTrace, Ping};
use crate::world::cluster::Node;

/// The most pings, and changes of belief, that are kept.
const ENTRIES_MAX: usize = 1_024;
const OBSERVERS_MAX: usize = 7;
/// How much a trace shows before a failure, and after the last change of belief.
const MARGIN: Duration = Duration::from_secs(1);
const SPAN_MIN: Duration = Duration::from_secs(8);
const SPAN_MAX: Duration = Duration::from_secs(24);

#[derive(Clone, Debug, Default)]
pub(crate) struct GossipLog {
    pings: VecDeque<Ping>,
    /// Each with its believer and its subject. Where those are one node, it is whether that can be reached.
    beliefs: VecDeque<(NodeId, NodeId, Belief)>,
    unreachable: Vec<NodeId>,
    /// The pings up to just after the last change of belief, which outlast those since.
    kept: Option<Rc<VecDeque<Ping>>>,
}

impl GossipLog {
    pub(super) fn memory_bytes(&self) -> u64 {
        (self.pings.len() * size_of::<Ping>()
            + self.beliefs.len() * size_of::<(NodeId, NodeId, Belief)>()) as u64
    }

    pub(super) fn record_ping(&mut self, ping: Ping) {
        if self
            .beliefs
            .back()
            .is_some_and(|(.., last)| ping.at > last.at + MARGIN)
        {
            self.kept.get_or_insert_with(|| Rc::new(self.pings.clone()));
        }
        push_bounded(&mut self.pings, ping, ENTRIES_MAX);
    }

    pub(super) fn record_event(&mut self, believer: NodeId, at: Instant, event: &Event) {
        let (subject, source, health) = match *event {
            Event::Suspected { node, by } => (node, by, Health::Suspect),
            Event::Down { node, by } => (node, by, Health::Down),
            Event::Cleared { node, by } => (node, by, Health::Up),
            _ => return,
        };
        if subject != believer {
            self.push(believer, subject, Belief { at, health, source });
        }
    }

    /// Notes the nodes that an action has silenced or brought back.
    pub(super) fn record_faults(&mut self, engine: &Engine) {
        let before = std::mem::take(&mut self.unreachable);
        for node in engine.cluster().nodes().map(Node::id) {
            let health = truth(engine, node);
            self.unreachable
                .extend((health == Health::Down).then_some(node));
            if before.contains(&node) != (health == Health::Down) {
                self.push(
                    node,
                    node,
                    Belief {
                        at: engine.now(),
                        health,
                        source: node,
                    },
                );
            }
        }
    }

    fn push(&mut self, believer: NodeId, subject: NodeId, belief: Belief) {
        self.kept = None;
        push_bounded(&mut self.beliefs, (believer, subject, belief), ENTRIES_MAX);
    }

    /// Returns `None` if there is no such node.
    pub(crate) fn trace(&self, engine: &Engine, subject: NodeId) -> Option<GossipTrace> {
        let cluster = engine.cluster();
        cluster.node(subject)?;
        let observers = cluster
            .nodes()
            .filter(|node| node.id() != subject && cluster.is_up(node.id()));
        let mut current: Vec<_> = observers
            .map(|node| (node.id(), node.health(subject)))
            .collect();
        let tally = [Health::Up, Health::Suspect, Health::Down]
            .map(|health| current.iter().filter(|it| it.1 == health).count() as u32);
        let truth = truth(engine, subject);
        let is_agreed = current.iter().all(|it| it.1 == truth);
        let (pings, end) = match (&self.kept, self.beliefs.back()) {
            (Some(kept), Some(&(_, about, last))) if is_agreed && about == subject => {
                (&**kept, last.at + MARGIN)
            }
            _ => (&self.pings, engine.now()),
        };
        let silenced = self
            .changes(subject, subject)
            .rfind(|it| it.health == Health::Down);
        let span = silenced
            .map(|it| end.since(it.at) + MARGIN)
            .filter(|&span| span <= SPAN_MAX)
            .unwrap_or(SPAN_MIN);
        let mut start = Instant::ZERO + end.since(Instant::ZERO).saturating_sub(span);
        if pings.len() == ENTRIES_MAX {
            start = start.max(pings[0].at);
        }

        current.truncate(OBSERVERS_MAX);
        current.insert(
            current.partition_point(|it| it.0 < subject),
            (subject, truth),
        );
        let has_lane = |node| current.iter().any(|it| it.0 == node);
        let pings = pings
            .iter()
            .filter(|it| it.at >= start && has_lane(it.from) && has_lane(it.to));
        let lanes = current.iter().map(|&(node, now)| {
            let own = |at, health| Belief {
                at,
                health,
                source: node,
            };
            let mut beliefs: Vec<_> = self
                .changes(node, subject)
                .filter(|it| it.at >= start)
                .collect();
            let earlier = self.changes(node, subject).rfind(|it| it.at < start);
            let first = if beliefs.is_empty() {
                now
            } else {
                earlier.map_or(Health::Up, |it| it.health)
            };
            beliefs.insert(0, own(start, first));
            // A restart forgets a belief without an event.
            if beliefs.last().is_some_and(|last| last.health != now) {
                beliefs.push(own(end, now));
            }
            GossipLane { node, beliefs }
        });
        Some(GossipTrace {
            subject,
            start,
            end,
            lanes: lanes.collect(),
            pings: pings.copied().collect(),
            tally,
        })
    }

    fn changes(
        &self,
        believer: NodeId,
        subject: NodeId,
    ) -> impl DoubleEndedIterator<Item = Belief> {
        self.beliefs
            .iter()
            .filter(move |it| (it.0, it.1) == (believer, subject))
            .map(|it| it.2)
    }
}

fn truth(engine: &Engine, node: NodeId) -> Health {
    if engine.is_reachable(node) {
        Health::Up
    } else {
        Health::Down
    }
}
