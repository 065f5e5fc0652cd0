//! The driver of `ringlab_core::Cluster`, with faults and with access to the nodes and their disks.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::{Deref, DerefMut};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::cluster::{Driver, Interceptor};
use ringlab_core::internal::protocol::{AntiEntropyMessage, Message};
use ringlab_core::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::settings::{Setting, Settings};
use ringlab_core::store::node::{NodeResources, StartOptions};
use ringlab_core::store::protocol::layout::{Layout, MembershipChange};
use ringlab_core::store::storage::disk::MemoryDisk;
use ringlab_core::store::{
    AdminCommand, AdminError, Effect, Event, Input, Node, Outcome, Request, RequestId, Timer,
};
use ringlab_core::time::Instant;

type SharedDisk = Rc<RefCell<MemoryDisk>>;

const SETTINGS: Settings = Settings::SMALL;

const TIMEOUT: Duration = Duration::from_secs(60);

/// Dereferences to its [`Faults`].
pub(super) struct Cluster {
    driver: Driver<SharedDisk, Faults>,
    disks: Vec<SharedDisk>,
}

/// The faults to inject, and what the nodes have done under them.
#[derive(Default)]
pub(super) struct Faults {
    /// Nodes whose messages are dropped, in both directions.
    pub(super) isolated: BTreeSet<u32>,
    /// Nodes whose syncs never complete.
    pub(super) stalled: BTreeSet<u32>,
    /// The node of each resync so far.
    pub(super) resyncs: Vec<u32>,
    /// The number of records that resyncs have been sent so far.
    pub(super) fetched: usize,
    /// The numbers of the requests and commands that have had their reply.
    answered: BTreeSet<u64>,
}

impl Interceptor for Faults {
    fn connects(&self, one: NodeId, other: NodeId) -> bool {
        !self.isolated.contains(&one.0) && !self.isolated.contains(&other.0)
    }

    fn permits(&mut self, node: NodeId, effect: &Effect) -> bool {
        match effect {
            Effect::Send { to, message } if self.connects(node, *to) => {
                if let Message::AntiEntropy(AntiEntropyMessage::Fetched { records, .. }) =
                    message.contents()
                {
                    self.fetched += records.len();
                }
            }
            Effect::Reply { id, .. } => assert!(self.answered.insert(id.number)),
            Effect::AdminReply { id, .. } => assert!(self.answered.insert(*id)),
            Effect::Observe(Event::DataLost { .. }) => self.resyncs.push(node.0),
            Effect::Sync => return !self.stalled.contains(&node.0),
            _ => {}
        }
        true
    }
}

impl Deref for Cluster {
    type Target = Faults;

    fn deref(&self) -> &Faults {
        &self.driver.interceptor
    }
}

impl DerefMut for Cluster {
    fn deref_mut(&mut self) -> &mut Faults {
        &mut self.driver.interceptor
    }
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
        let ids = 0..size as u32;
        let ring = Arc::new(Ring::with_nodes(8, ids.clone().map(spec)).unwrap());
        let mut cluster = Self {
            driver: Driver::default(),
            disks: ids.clone().map(|_| SharedDisk::default()).collect(),
        };
        let create = |id| {
            let layout = Layout::settled(1, ring.clone(), SETTINGS.quorum_config());
            let (options, resources) = cluster.startup(id);
            Node::create(&options, SETTINGS, layout, resources).unwrap()
        };
        let nodes: Vec<_> = ids.map(create).collect();
        cluster.driver.start(nodes);
        cluster.run_for(Duration::from_millis(100));
        cluster
    }

    pub(super) fn node(&self, id: u32) -> &Node<SharedDisk> {
        &self.driver.nodes()[&NodeId(id)]
    }

    /// Restarts a node from its disk.
    pub(super) fn restart(&mut self, id: u32) {
        let (options, resources) = self.startup(id);
        let node = Node::recover(&options, SETTINGS, resources).unwrap();
        self.driver.start([node]);
    }

    /// Starts a node with an empty disk, and returns the command that adds it.
    pub(super) fn start_joiner(&mut self) -> AdminCommand {
        let id = self.disks.len() as u32;
        self.disks.push(SharedDisk::default());
        self.restart(id);
        AdminCommand::Change(Arc::new(MembershipChange {
            add: vec![spec(id)],
            ..MembershipChange::default()
        }))
    }

    /// Sets a node's wall clock `ahead` of the cluster's.
    pub(super) fn skew_clock(&mut self, id: u32, ahead: Duration) {
        let now = self.driver.now();
        let node = self.driver.nodes_mut().nth(id as usize).unwrap();
        node.set_wall_clock(now, now.since(Instant::ZERO) + ahead);
    }

    /// Tells each node that the clock of `peer` is `ahead` of the cluster's, or not yet known.
    pub(super) fn report_clock(&mut self, peer: u32, ahead: Option<Duration>) {
        let unix_time = ahead.map(|ahead| self.driver.now().since(Instant::ZERO) + ahead);
        for id in (0..self.disks.len() as u32).filter(|&id| id != peer) {
            let peer = NodeId(peer);
            self.driver
                .step(NodeId(id), Input::PeerClock { peer, unix_time });
        }
    }

    /// Changes a node's files while it runs.
    pub(super) fn edit_disk(&self, id: u32, edit: impl FnOnce(&mut MemoryDisk)) {
        edit(&mut self.disks[id as usize].borrow_mut());
    }

    pub(super) fn configure(&mut self, setting: Setting, value: u64) {
        let command = AdminCommand::Configure([(setting, value)].into());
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
        self.restart(id);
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
            (Setting::HintLifetime, 1_000),
            (Setting::TombstoneGrace, 2_000),
        ];
        assert_eq!(
            self.admin(0, AdminCommand::Configure(values.into())),
            Ok(())
        );
    }

    pub(super) fn request(&mut self, coordinator: u32, request: Request) -> Outcome {
        let id = self.next_id();
        self.driver
            .send(NodeId(coordinator), Input::Request { id, request });
        self.await_outcomes(&[id]).remove(0)
    }

    /// Passes `requests` to a node as one input, and returns their IDs.
    pub(super) fn start_batch(&mut self, node: u32, requests: Vec<Request>) -> Vec<RequestId> {
        let ids = Vec::from_iter(requests.iter().map(|_| self.next_id()));
        let batch = ids.iter().copied().zip(requests).collect();
        self.driver.step(NodeId(node), Input::Requests(batch));
        ids
    }

    pub(super) fn await_outcomes(&mut self, ids: &[RequestId]) -> Vec<Outcome> {
        let outcome = |&id| self.driver.await_outcome(id, TIMEOUT).expect("no reply");
        ids.iter().map(outcome).collect()
    }

    pub(super) fn pending_timers(&self) -> BTreeSet<(NodeId, Timer)> {
        self.driver.timers().collect()
    }

    /// Returns the number of a resync's requests that have been sent and not yet delivered.
    pub(super) fn queued_fetches(&self) -> usize {
        let is_fetch = |input: &&Input| {
            matches!(input, Input::Message { message, .. } if matches!(
                message.contents(),
                Message::AntiEntropy(AntiEntropyMessage::FetchIfDifferent { .. })
            ))
        };
        self.driver.queued_inputs().filter(is_fetch).count()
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
        let result = self.driver.administer(NodeId(node), command, TIMEOUT);
        result.expect("no reply")
    }

    pub(super) fn run_for(&mut self, duration: Duration) {
        self.driver.run_for(duration);
    }

    pub(super) fn run_until<T>(&mut self, mut result: impl FnMut(&mut Self) -> Option<T>) -> T {
        let end = self.driver.now() + TIMEOUT;
        loop {
            if let Some(result) = result(self) {
                return result;
            }
            assert!(self.driver.handle_next(end), "no result within a minute");
        }
    }

    fn next_id(&mut self) -> RequestId {
        let number = self.driver.next_number();
        RequestId { number, leg: 0 }
    }

    fn startup(&mut self, id: u32) -> (StartOptions, NodeResources<SharedDisk>) {
        let mut options = self.driver.start_options(NodeId(id));
        options.peers = (0..self.disks.len() as u32).map(NodeId).collect();
        (options, NodeResources::new(self.disks[id as usize].clone()))
    }
}
