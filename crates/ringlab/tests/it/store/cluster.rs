//! A minimal driver.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use ringlab::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
use ringlab::store::model::pair::{Key, Value};
use ringlab::store::model::settings::Settings;
use ringlab::store::model::version::ClusterId;
use ringlab::store::node::{NodeResources, StartOptions};
use ringlab::store::protocol::contents::{AntiEntropyMessage, Message};
use ringlab::store::protocol::layout::{Layout, MembershipChange};
use ringlab::store::storage::disk::MemoryDisk;
use ringlab::store::{
    AdminCommand, AdminError, Effect, Event, Input, Level, Node, Outcome, Parameter, Request,
    RequestId, Timer,
};
use ringlab::time::Instant;

type SharedDisk = Rc<RefCell<MemoryDisk>>;

const SETTINGS: Settings = Settings {
    gossips: true,
    compares: true,
    ..Settings::SMALL
};

pub(super) struct Cluster {
    nodes: Vec<Node<SharedDisk>>,
    disks: Vec<SharedDisk>,
    /// Nodes whose messages are dropped, in both directions.
    pub(super) isolated: BTreeSet<u32>,
    /// Nodes whose syncs never complete.
    pub(super) stalled: BTreeSet<u32>,
    /// The node of each resync so far.
    pub(super) resyncs: Vec<u32>,
    /// The number of records that resyncs have been sent so far.
    pub(super) fetched: usize,
    now: Instant,
    random: u64,
    inputs: VecDeque<(u32, Input)>,
    timers: BTreeMap<(u32, Timer), Instant>,
    outcomes: BTreeMap<RequestId, Outcome>,
    results: BTreeMap<u64, Result<(), AdminError>>,
    last_id: u64,
}

pub(super) fn spec(id: u32) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().unwrap(),
        weight: Weight::ONE,
        zone: Zone::default(),
    }
}

pub(super) fn key(text: &str) -> Key {
    Key::new(text.as_bytes()).unwrap()
}

pub(super) fn put(name: &str, value: &str) -> Request {
    Request::put(key(name), Value::new(value.as_bytes()).unwrap())
}

impl Cluster {
    pub(super) fn new(size: usize) -> Self {
        Self::with_levels(&vec![Level::LATEST; size])
    }

    pub(super) fn with_levels(levels: &[Level]) -> Self {
        let ids = 0..levels.len() as u32;
        let ring = Arc::new(Ring::with_nodes(8, ids.clone().map(spec)).unwrap());
        let mut cluster = Self {
            nodes: Vec::new(),
            disks: ids.clone().map(|_| SharedDisk::default()).collect(),
            isolated: BTreeSet::new(),
            stalled: BTreeSet::new(),
            resyncs: Vec::new(),
            fetched: 0,
            now: Instant::ZERO,
            random: 0,
            inputs: VecDeque::new(),
            timers: BTreeMap::new(),
            outcomes: BTreeMap::new(),
            results: BTreeMap::new(),
            last_id: 0,
        };
        for (id, &level) in ids.clone().zip(levels) {
            let layout = Layout::settled(1, ring.clone(), SETTINGS.quorum_config());
            let (options, resources) = cluster.startup(id, level);
            cluster
                .nodes
                .push(Node::create(&options, SETTINGS, layout, resources).unwrap());
        }
        ids.for_each(|id| cluster.start(id));
        cluster.run_for(Duration::from_millis(100));
        cluster
    }

    pub(super) fn node(&self, id: u32) -> &Node<SharedDisk> {
        &self.nodes[id as usize]
    }

    /// Restarts a node from its disk, at `level`.
    pub(super) fn restart(&mut self, id: u32, level: Level) {
        let (options, resources) = self.startup(id, level);
        self.nodes[id as usize] = Node::recover(&options, SETTINGS, resources).unwrap();
        self.timers.retain(|&(node, _), _| node != id);
        self.inputs.retain(|&(node, _)| node != id);
        self.start(id);
    }

    /// Starts a node with an empty disk, and returns the command that adds it.
    pub(super) fn start_joiner(&mut self, level: Level) -> AdminCommand {
        let id = self.disks.len() as u32;
        self.disks.push(SharedDisk::default());
        let (options, resources) = self.startup(id, level);
        self.nodes
            .push(Node::recover(&options, SETTINGS, resources).unwrap());
        self.start(id);
        AdminCommand::Change(Arc::new(MembershipChange {
            add: vec![spec(id)],
            ..MembershipChange::default()
        }))
    }

    /// Sets a node's wall clock `ahead` of the cluster's.
    pub(super) fn skew_clock(&mut self, id: u32, ahead: Duration) {
        let unix_time = self.now.since(Instant::ZERO) + ahead;
        self.nodes[id as usize].set_wall_clock(self.now, unix_time);
    }

    /// Tells each node that the clock of `peer` is `ahead` of the cluster's, or not yet known.
    pub(super) fn report_clock(&mut self, peer: u32, ahead: Option<Duration>) {
        let unix_time = ahead.map(|ahead| self.now.since(Instant::ZERO) + ahead);
        for id in (0..self.nodes.len() as u32).filter(|&id| id != peer) {
            let peer = NodeId(peer);
            self.step(id, Input::PeerClock { peer, unix_time });
        }
    }

    /// Changes a node's files while it runs.
    pub(super) fn edit_disk(&self, id: u32, edit: impl FnOnce(&mut MemoryDisk)) {
        edit(&mut self.disks[id as usize].borrow_mut());
    }

    pub(super) fn configure(&mut self, parameter: Parameter, value: u64) {
        let command = AdminCommand::Configure([(parameter, value)].into());
        assert_eq!(self.admin(0, command), Ok(()));
        self.run_for(Duration::from_secs(1));
    }

    /// Copies a node's disk while it runs.
    pub(super) fn snapshot(&self, id: u32) -> MemoryDisk {
        self.disks[id as usize].borrow().clone()
    }

    /// Replaces a node's disk with `snapshot` and restarts it, without setting `StartOptions::stale`.
    pub(super) fn restore(&mut self, id: u32, snapshot: &MemoryDisk) {
        self.disks[id as usize].replace(snapshot.clone());
        self.restart(id, Level::LATEST);
    }

    /// Returns the number of values of a key on one node.
    pub(super) fn copies(&self, id: u32, name: &str) -> usize {
        self.node(id).cell(&key(name)).unwrap().values().count()
    }

    /// Carries out a put or delete that replaces what the key has, and must succeed.
    pub(super) fn write(&mut self, coordinator: u32, request: Request) {
        let outcome = self.request(coordinator, request.replacing());
        assert!(matches!(outcome, Outcome::Stored(_)), "{outcome:?}");
    }

    /// Has tombstones purged within seconds.
    pub(super) fn shorten_grace(&mut self) {
        let values = [
            (Parameter::HINT_LIFETIME, 1_000),
            (Parameter::TOMBSTONE_GRACE, 2_000),
        ];
        assert_eq!(
            self.admin(0, AdminCommand::Configure(values.into())),
            Ok(())
        );
    }

    pub(super) fn request(&mut self, coordinator: u32, request: Request) -> Outcome {
        self.last_id += 1;
        let id = RequestId {
            number: self.last_id,
            leg: 0,
        };
        self.inputs
            .push_back((coordinator, Input::Request { id, request }));
        self.run_until(|cluster| cluster.outcomes.remove(&id))
    }

    /// Passes `requests` to a node as one input, and returns their IDs.
    pub(super) fn start_batch(&mut self, node: u32, requests: Vec<Request>) -> Vec<RequestId> {
        let ids = (self.last_id + 1..).map(|number| RequestId { number, leg: 0 });
        let batch: Vec<_> = ids.zip(requests).collect();
        self.last_id += batch.len() as u64;
        let ids = batch.iter().map(|&(id, _)| id).collect();
        self.step(node, Input::Requests(batch));
        ids
    }

    pub(super) fn await_outcomes(&mut self, ids: &[RequestId]) -> Vec<Outcome> {
        let outcome = |id| self.run_until(|cluster| cluster.outcomes.remove(id));
        ids.iter().map(outcome).collect()
    }

    pub(super) fn pending_timers(&self) -> BTreeSet<(u32, Timer)> {
        self.timers.keys().copied().collect()
    }

    /// Returns the number of a resync's requests that have been sent and not yet delivered.
    pub(super) fn queued_fetches(&self) -> usize {
        let is_fetch = |(_, input): &&(u32, Input)| {
            matches!(input, Input::Message { message, .. } if matches!(
                message.contents(),
                Message::AntiEntropy(AntiEntropyMessage::FetchIfDifferent { .. })
            ))
        };
        self.inputs.iter().filter(is_fetch).count()
    }

    /// Returns the nodes that replicate a key, in order of preference.
    pub(super) fn replicas(&self, name: &str) -> Vec<u32> {
        let placement = self.node(0).layout().unwrap().placement();
        let replicas = placement.replicas(key(name).token());
        replicas.iter().map(|node| node.0).collect()
    }

    /// Reads a key's values through a quorum, in sorted order.
    pub(super) fn values(&mut self, coordinator: u32, name: &str) -> Vec<String> {
        let outcome = self.request(coordinator, Request::get(key(name)));
        let Outcome::Values(answer) = outcome else {
            panic!("{outcome:?}");
        };
        let text = |value: &Value| String::from_utf8(value.bytes().to_vec()).unwrap();
        let mut values: Vec<_> = answer.siblings.values().map(text).collect();
        values.sort();
        values
    }

    /// Submits a command, and returns at the moment of its reply.
    pub(super) fn admin(&mut self, node: u32, command: AdminCommand) -> Result<(), AdminError> {
        self.last_id += 1;
        let id = self.last_id;
        self.inputs.push_back((
            node,
            Input::Admin {
                id: Some(id),
                command,
            },
        ));
        self.run_until(|cluster| cluster.results.remove(&id))
    }

    pub(super) fn run_for(&mut self, duration: Duration) {
        let end = self.now + duration;
        while self.advance(end) {}
        self.now = end;
    }

    pub(super) fn run_until<T>(&mut self, mut result: impl FnMut(&mut Self) -> Option<T>) -> T {
        let end = self.now + Duration::from_secs(60);
        loop {
            if let Some(result) = result(self) {
                return result;
            }
            assert!(self.advance(end), "no reply within a minute");
        }
    }

    fn startup(&mut self, id: u32, level: Level) -> (StartOptions, NodeResources<SharedDisk>) {
        let unix_time = self.now.since(Instant::ZERO);
        let mut options =
            StartOptions::new(NodeId(id), ClusterId(1), unix_time, next(&mut self.random));
        options.level = level;
        options.peers = (0..self.disks.len() as u32).map(NodeId).collect();
        (options, NodeResources::new(self.disks[id as usize].clone()))
    }

    fn start(&mut self, id: u32) {
        self.step(id, Input::Start);
        for other in (0..self.nodes.len() as u32).filter(|&other| other != id) {
            for (node, peer) in [(id, other), (other, id)] {
                let is_reached = !self.isolated.contains(&id) && !self.isolated.contains(&other);
                let (level, peer) = (self.node(peer).level(), NodeId(peer));
                let input = if is_reached {
                    Input::PeerLevel { peer, level }
                } else {
                    Input::PeerUnreached(peer)
                };
                self.inputs.push_back((node, input));
            }
        }
    }

    /// Handles one input, unless there is none before `end`.
    fn advance(&mut self, end: Instant) -> bool {
        if let Some((id, input)) = self.inputs.pop_front() {
            self.step(id, input);
            return true;
        }
        let first = self.timers.iter().min_by_key(|&(_, at)| at);
        let Some((&(id, timer), &at)) = first.filter(|&(_, &at)| at <= end) else {
            return false;
        };
        self.timers.remove(&(id, timer));
        self.now = self.now.max(at);
        self.step(id, Input::Timer(timer));
        true
    }

    fn step(&mut self, id: u32, input: Input) {
        let mut effects = Vec::new();
        self.nodes[id as usize].step(
            self.now,
            &mut || next(&mut self.random),
            input,
            &mut effects,
        );
        for effect in effects {
            match effect {
                Effect::Send {
                    to: NodeId(to),
                    message,
                } => {
                    if let Some(peer) = self.nodes.get(to as usize)
                        && !self.isolated.contains(&id)
                        && !self.isolated.contains(&to)
                        && let Some(message) = message.for_level(peer.level())
                    {
                        if let Message::AntiEntropy(AntiEntropyMessage::Fetched {
                            records, ..
                        }) = message.contents()
                        {
                            self.fetched += records.len();
                        }
                        self.inputs.push_back((
                            to,
                            Input::Message {
                                from: NodeId(id),
                                message,
                            },
                        ));
                    }
                }
                Effect::Reply { id, outcome } => {
                    assert!(self.outcomes.insert(id, outcome).is_none())
                }
                Effect::AdminReply { id, result } => {
                    assert!(self.results.insert(id, result).is_none())
                }
                Effect::SetTimer { id: timer, at } => drop(self.timers.insert((id, timer), at)),
                Effect::CancelTimer(timer) => drop(self.timers.remove(&(id, timer))),
                Effect::Observe(Event::DataLost { .. }) => self.resyncs.push(id),
                Effect::Sync if !self.stalled.contains(&id) => {
                    self.inputs.push_back((id, Input::Sync))
                }
                _ => {}
            }
        }
    }
}

fn next(state: &mut u64) -> u64 {
    *state += 1;
    ringlab::ring::hash::token(&state.to_le_bytes()).0
}
