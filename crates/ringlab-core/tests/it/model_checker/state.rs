//! The model's state: nodes, messages in flight and client progress.
//!
//! Nodes and messages are compared by a hash of their `Debug` output.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::protocol::TimerId;
use ringlab_core::ring::{NodeId, NodeSpec, Replication, Ring, Spread, Weight, Zone};
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::{ClusterId, Dot, Siblings, VersionVector};
use ringlab_core::store::node::{Node, NodeResources, StartOptions};
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::storage::disk::MemoryDisk;
use ringlab_core::store::{Effect, Event, Input, Outcome, PeerMessage, Request, RequestId, Timer};

use super::hashed::Hashed;
use super::transitions::Delivery;
use super::{Bug, Config, N, Operation};

/// One state of the cluster and its clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct System {
    nodes: BTreeMap<NodeId, Hashed<Node>>,
    /// The multiset of deliverable messages and timers.
    pending: BTreeMap<Delivery, u32>,
    clients: Vec<Client>,
    writes: BTreeMap<RequestId, Write>,
    reads: BTreeMap<RequestId, Read>,
    deadlines_expire: bool,
}

/// A client's progress through its operations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Client {
    begun: usize,
    ended: usize,
    /// The dots that the client has read, in order.
    read: Vec<Dot>,
}

/// The recorded state of a put.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Write {
    /// The dots that its client had actually read.
    pub(crate) read: Vec<Dot>,
    pub(crate) dot: Option<Dot>,
    pub(crate) is_acknowledged: bool,
    pub(crate) has_failed: bool,
    /// Whether a fallback counted towards the quorum.
    pub(crate) was_sloppy: bool,
}

/// The recorded state of a get.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Read {
    /// The writes acknowledged before it began.
    pub(crate) acknowledged: Vec<Dot>,
    pub(crate) returned: Option<Vec<Dot>>,
    /// Whether a fallback counted towards the quorum.
    pub(crate) was_sloppy: bool,
}

/// A state transition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// The client with this index starts its next operation.
    Begin(usize),
    /// A message or timer is delivered.
    Deliver(Delivery),
}

impl System {
    pub(super) fn new(config: &Config) -> Self {
        let w = match config.bug {
            Bug::EarlyAcknowledgement => config.w - 1,
            _ => config.w,
        };
        let settings = Settings {
            replication: Replication {
                n: N,
                spread: Spread::Any,
            },
            r: config.r,
            w,
            strictness: config.strictness,
            ..Settings::default()
        };
        let specs = (0..config.nodes).map(|id| NodeSpec {
            id: NodeId(id),
            name: format!("node-{id}").parse().unwrap(),
            weight: Weight::ONE,
            zone: Zone::default(),
        });
        let ring = Arc::new(Ring::with_nodes(1, specs).unwrap());
        let node = |id| {
            let layout = Layout::settled(1, ring.clone(), settings.quorum_config());
            let options = StartOptions::new(id, ClusterId(1), Duration::ZERO, 0);
            let resources = NodeResources::new(MemoryDisk::default());
            let node = Node::create(&options, settings, layout, resources).unwrap();
            (id, Hashed::new(node))
        };
        Self {
            nodes: ring.nodes().map(|spec| spec.id).map(node).collect(),
            pending: BTreeMap::new(),
            clients: vec![Client::default(); config.clients.len()],
            writes: BTreeMap::new(),
            reads: BTreeMap::new(),
            deadlines_expire: config.deadlines_expire,
        }
    }

    pub(super) fn actions(&self, config: &Config) -> Vec<Action> {
        let clients = self.clients.iter().zip(&config.clients).enumerate();
        let can_begin = |(_, (client, operations)): &(usize, (&Client, &Vec<Operation>))| {
            client.begun == client.ended && client.begun < operations.len()
        };
        let begin = clients
            .filter(can_begin)
            .map(|(index, _)| Action::Begin(index));
        let deliver = self.pending.keys().cloned().map(Action::Deliver);
        begin.chain(deliver).collect()
    }

    pub(super) fn after(&self, config: &Config, action: Action) -> Self {
        let mut next = self.clone();
        match action {
            Action::Begin(client) => next.begin(config, client),
            Action::Deliver(delivery) => {
                next.dequeue(&delivery);
                next.deliver(config, &delivery);
            }
        }
        next
    }

    pub(super) fn writes(&self) -> impl Iterator<Item = &Write> {
        self.writes.values()
    }

    pub(super) fn reads(&self) -> impl Iterator<Item = &Read> {
        self.reads.values()
    }

    /// Iterates over each node's record of the key, merged with its hints.
    pub(super) fn records(&self) -> impl Iterator<Item = Siblings> {
        self.nodes.values().map(|node| record_of(&node.value()))
    }

    pub(super) fn has_siblings(&self) -> bool {
        self.records().any(|record| record.versions().len() > 1)
    }

    pub(super) fn has_ended(&self, config: &Config) -> bool {
        let mut clients = self.clients.iter().zip(&config.clients);
        clients.all(|(client, operations)| client.ended == operations.len())
    }

    fn begin(&mut self, config: &Config, index: usize) {
        let operation = config.clients[index][self.clients[index].begun];
        let client = &mut self.clients[index];
        let id = RequestId {
            number: index as u64,
            leg: client.begun as u8,
        };
        client.begun += 1;
        let read = client.read.clone();
        let (coordinator, request) = match operation {
            Operation::Get(coordinator) => {
                let acknowledged = self.writes().filter(|write| write.is_acknowledged);
                let acknowledged = acknowledged.filter_map(|write| write.dot).collect();
                let read = Read {
                    acknowledged,
                    ..Read::default()
                };
                self.reads.insert(id, read);
                (coordinator, Request::get(key()))
            }
            Operation::Put(coordinator) => {
                let context = match config.bug {
                    Bug::ForgedContext => self.full_context(),
                    _ => context_of(&read),
                };
                let write = Write {
                    read,
                    ..Write::default()
                };
                self.writes.insert(id, write);
                let value = Value::new(&[index as u8]).unwrap();
                (
                    coordinator,
                    Request::put(key(), value).with_context(&context),
                )
            }
        };
        let input = Input::Request { id, request };
        self.deliver(config, &Hashed::new((NodeId(coordinator), input)));
    }

    fn full_context(&self) -> VersionVector {
        let mut all = Siblings::default();
        for record in self.records() {
            all.join(&record);
        }
        all.context()
    }

    fn deliver(&mut self, config: &Config, delivery: &Delivery) {
        let id = delivery.value().0;
        let transition = config.transitions.get(&self.nodes[&id], delivery);
        for effect in &transition.effects {
            self.apply_effect(id, effect.clone());
        }
        self.nodes.insert(id, transition.node.clone());
    }

    fn apply_effect(&mut self, node: NodeId, effect: Effect) {
        match effect {
            Effect::Send { to, message } => self.enqueue(to, node, message),
            Effect::Reply { id, outcome } => self.handle_reply(id, &outcome),
            Effect::Observe(Event::DotAssigned { request, dot, .. }) => {
                if let Some(write) = self.writes.get_mut(&request) {
                    write.dot = Some(dot);
                }
            }
            Effect::SetTimer { id, .. } if self.can_fire(id) => {
                self.pending
                    .insert(Hashed::new((node, Input::Timer(id))), 1);
            }
            Effect::CancelTimer(id) => {
                self.pending.remove(&Hashed::new((node, Input::Timer(id))));
            }
            _ => {}
        }
    }

    /// Returns whether the model explores this timer. Deadlines are optional because they can end a
    /// request in any state, which multiplies the state space.
    fn can_fire(&self, timer: Timer) -> bool {
        match timer.id() {
            TimerId::Fallback(_) => true,
            TimerId::Request(_) => self.deadlines_expire,
            _ => false,
        }
    }

    fn handle_reply(&mut self, id: RequestId, outcome: &Outcome) {
        let client = &mut self.clients[id.number as usize];
        client.ended += 1;
        match outcome {
            Outcome::Values(answer) => {
                let dots = dots_of(&answer.siblings);
                client.read.extend(&dots);
                if let Some(read) = self.reads.get_mut(&id) {
                    read.returned = Some(dots);
                    read.was_sloppy = !answer.fallbacks.is_empty();
                }
            }
            Outcome::Stored(answer) => {
                if let Some(write) = self.writes.get_mut(&id) {
                    write.is_acknowledged = true;
                    write.was_sloppy = !answer.fallbacks.is_empty();
                }
            }
            Outcome::QuorumUnreachable { .. } => {
                if let Some(write) = self.writes.get_mut(&id) {
                    write.has_failed = true;
                }
            }
            _ => {}
        }
    }

    fn enqueue(&mut self, to: NodeId, from: NodeId, message: PeerMessage) {
        let deliver = Hashed::new((to, Input::Message { from, message }));
        *self.pending.entry(deliver).or_default() += 1;
    }

    fn dequeue(&mut self, delivery: &Delivery) {
        if let Some(left) = self.pending.get_mut(delivery) {
            *left -= 1;
            if *left == 0 {
                self.pending.remove(delivery);
            }
        }
    }
}

fn key() -> Key {
    Key::new(b"key").unwrap()
}

fn record_of(node: &Node) -> Siblings {
    let mut record = node.cell(&key()).unwrap();
    record.join(&node.hinted_versions(&key()));
    record
}

fn dots_of(record: &Siblings) -> Vec<Dot> {
    record
        .versions()
        .iter()
        .map(|version| version.dot)
        .collect()
}

fn context_of(dots: &[Dot]) -> VersionVector {
    let mut context = VersionVector::default();
    for &dot in dots {
        context.include(dot);
    }
    context
}
