//! A wrapper around the simulator's [`Cluster`] that adds a random workload and checks invariants
//! after every step.

mod actions;
mod bugs;
mod checks;
mod filter;
mod seeds;
mod setup;

use std::cell::RefMut;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::node::Identity;
use ringlab_core::internal::protocol::{Message, NodeState, TimerId};
use ringlab_core::keyspace::Keyspace;
use ringlab_core::ring::{NodeId, Ring};
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::node::{NodeResources, StartOptions};
use ringlab_core::store::{Event, Input, Outcome, Random, Request, RequestId};
use ringlab_core::time::Instant;
pub(crate) use ringlab_sim::internal::world::cluster::Node;
use ringlab_sim::internal::world::cluster::{Cluster, Detail, InitialState, NodeDisk, Observed};
use ringlab_sim::internal::world::disk::{DiskFaults, MILLION, SimulatedDisk};
use ringlab_sim::internal::world::random::SimRng;

pub(crate) use self::bugs::{Bug, FIRST_JOINER, InjectedBug, LOST};
use self::checks::Checks;
pub(crate) use self::checks::{Check, Invariant};
use self::filter::Filter;
pub(crate) use self::seeds::{assert_caught, for_each_seed, replayed_seed};
pub(crate) use self::setup::{HARDWARE, PRELOADED, RARE_LOSS, Setup, key, value};
use self::setup::{STORE, keyspace, spec};

pub(crate) const CLIENTS: usize = 3;
/// The number of keys in the random workload, half of them preloaded. Few keys cause conflicts.
const HOT_KEYS: u64 = 24;
/// One acknowledgement in this many is verified by simulating a crash of the disks.
const CRASH_CHECK_INTERVAL: u64 = 16;
/// How far [`TestCluster::step`] looks ahead for an event.
const STEP_HORIZON: Duration = Duration::from_secs(24 * 60 * 60);
/// The number of steps after which a test is considered stuck.
const STEPS_MAX: u64 = 2_000_000;

pub(crate) struct TestCluster {
    pub(crate) checks: Checks,
    pub(crate) filter: Rc<Filter>,
    /// The events that nodes have emitted.
    pub(crate) events: Vec<(NodeId, Event)>,
    /// The outcomes of the requests that were answered, by request number.
    pub(crate) outcomes: BTreeMap<u64, Outcome>,
    inner: Cluster,
    settings: Settings,
    keyspace: Arc<Keyspace>,
    rng: SimRng,
    steps: u64,
    next_node_id: u32,
    /// The client of each request, by request number.
    request_clients: Vec<usize>,
    timeouts: usize,
    acknowledgements: u64,
    cut_links: BTreeSet<(NodeId, NodeId)>,
    isolated: BTreeSet<NodeId>,
    killed: BTreeSet<NodeId>,
}

impl TestCluster {
    pub(crate) fn new(setup: Setup) -> Self {
        let settings = setup.settings();
        let keyspace = Arc::new(keyspace());
        let specs = (0..)
            .zip(&setup.weights)
            .map(|(id, &weight)| spec(id, weight));
        let origin = InitialState {
            ring: Ring::with_nodes(16, specs).unwrap(),
            settings,
            keyspace: keyspace.clone(),
            records: Vec::new(),
            coordinators: Vec::new(),
        };
        let mut rng = SimRng::new(setup.seed);
        let filter = Rc::new(Filter::new(&setup, rng.next_u64()));
        let mut inner = Cluster::for_testing(origin, HARDWARE, STORE, CLIENTS, rng.next_u64());
        inner.set_interceptor(filter.clone());
        inner.set_detail(Detail::Protocol);
        let mut cluster = Self {
            checks: Checks::new(&keyspace, settings, setup.loss > 0),
            filter,
            events: Vec::new(),
            outcomes: BTreeMap::new(),
            inner,
            settings,
            keyspace,
            rng,
            steps: 0,
            next_node_id: setup.weights.len() as u32,
            request_clients: Vec::new(),
            timeouts: 0,
            acknowledgements: 0,
            cut_links: BTreeSet::new(),
            isolated: BTreeSet::new(),
            killed: BTreeSet::new(),
        };
        cluster.node_ids().for_each(|id| cluster.configure_disk(id));
        cluster.heal();
        cluster
    }

    pub(crate) fn now(&self) -> Instant {
        self.inner.now()
    }

    pub(crate) fn node(&self, id: NodeId) -> &Node {
        self.inner.node(id).unwrap()
    }

    /// Iterates over all nodes, including crashed and removed ones.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.inner.nodes()
    }

    pub(crate) fn node_ids(&self) -> impl Iterator<Item = NodeId> {
        self.nodes().map(Node::id)
    }

    pub(crate) fn disk(&self, id: NodeId) -> RefMut<'_, SimulatedDisk> {
        self.inner.disk(id).unwrap().borrow_mut()
    }

    /// Returns the replicas that reads of `key` go to.
    pub(crate) fn owners(&self, key: &Key) -> Vec<NodeId> {
        let layout = self.nodes().find_map(Node::layout).unwrap();
        layout.placement().replicas(key.token()).to_vec()
    }

    pub(crate) fn has_timer(&self, node: NodeId, timer: TimerId) -> bool {
        self.inner.pending_timers(node).any(|id| id == timer)
    }

    pub(crate) fn has_violation(&self, check: impl Into<Check>) -> bool {
        let check = check.into();
        self.checks
            .violations
            .iter()
            .any(|(violated, _)| *violated == check)
    }

    /// Returns whether all nodes have the same layout and settings, with no change in progress.
    pub(crate) fn has_converged(&self) -> bool {
        let mut states = self.nodes().map(|node| {
            let layout = node.layout().filter(|layout| layout.change().is_none())?;
            Some((layout.stage(), node.epoch()))
        });
        let first = states.next().flatten();
        first.is_some() && states.all(|state| state == first)
    }

    pub(crate) fn random_below(&mut self, limit: u64) -> u64 {
        self.rng.next_u64() % limit
    }

    /// Submits a request through a client and returns its number.
    pub(crate) fn submit(&mut self, client: usize, request: Request) -> u64 {
        let number = self.request_clients.len() as u64;
        self.request_clients.push(client);
        self.drive(|cluster| cluster.submit(client, number, request));
        number
    }

    /// Submits a random get, put or delete of a hot key.
    pub(crate) fn submit_random(&mut self) {
        let client = self.random_below(CLIENTS as u64) as usize;
        let key = key(self.random_below(HOT_KEYS) + PRELOADED - HOT_KEYS / 2);
        let request = match self.random_below(5) {
            0 | 1 => Request::get(key),
            2 | 3 => Request::put(key, value(self.random_below(1_000_000))),
            _ => Request::delete(key),
        };
        self.submit(client, request);
    }

    /// Processes the next event, if any.
    pub(crate) fn step(&mut self) {
        self.step_until(self.now() + STEP_HORIZON);
    }

    pub(crate) fn run_for(&mut self, duration: Duration) {
        let until = self.now() + duration;
        while self.step_until(until) {}
    }

    /// Submits `count` random requests a few steps apart, so that many are in flight during each
    /// step of a change. Then runs until the cluster is idle.
    pub(crate) fn run_requests(&mut self, mut count: u64) {
        while count > 0 {
            if self.inner.pending_inputs().next().is_none() || self.random_below(8) == 0 {
                count -= 1;
                self.submit_random();
            }
            self.step();
        }
        self.run_until_idle();
    }

    /// Runs until only gossip and the tombstone GC timer remain.
    pub(crate) fn run_until_idle(&mut self) {
        while !self.is_idle() {
            self.step();
        }
    }

    /// Runs under light load until [`has_converged`](Self::has_converged) holds.
    pub(crate) fn run_until_converged(&mut self) {
        while !self.has_converged() {
            // A request takes about twenty steps. Submit less often, or requests would pile up.
            if self.random_below(64) == 0 {
                self.submit_random();
            }
            self.step();
        }
    }

    /// Checks the invariants that hold once the cluster is idle.
    pub(crate) fn check_final_state(&mut self) {
        self.checks.check_final_state(&self.inner);
    }

    fn is_idle(&self) -> bool {
        let is_gossip = |input: &Input| match input {
            Input::Message { message, .. } => {
                matches!(message.contents(), Message::Gossip { .. })
            }
            _ => false,
        };
        // Settings are sent again and again to a member that is dead.
        let mut layouts = self
            .nodes()
            .filter(|node| !self.killed.contains(&node.id()))
            .filter_map(Node::layout);
        let has_dead = layouts.any(|layout| self.killed.iter().any(|&dead| layout.has(dead)));
        let is_background = |id| match id {
            TimerId::Gossip | TimerId::Probe | TimerId::TombstoneGc => true,
            // No test waits for what these do.
            TimerId::Admin
            | TimerId::Checkpoint
            | TimerId::Repair
            | TimerId::LossLog
            | TimerId::SharedDeadline(_)
            | TimerId::ReadRetry
            | TimerId::Announcement => true,
            TimerId::Settings => has_dead,
            _ => false,
        };
        // A node that no change has added keeps asking for the layout.
        let members = self.nodes().filter(|node| node.layout().is_some());
        let mut timers = members.flat_map(|node| self.inner.pending_timers(node.id()));
        self.outcomes.len() + self.timeouts == self.request_clients.len()
            && self.inner.pending_inputs().all(is_gossip)
            && timers.all(is_background)
    }

    fn step_until(&mut self, until: Instant) -> bool {
        self.steps += 1;
        let timers = || {
            Vec::from_iter(
                self.node_ids()
                    .map(|id| Vec::from_iter(self.inner.pending_timers(id))),
            )
        };
        assert!(
            self.steps < STEPS_MAX,
            "the cluster makes no progress, with the timers {:?}",
            timers()
        );
        let stepped = self.drive(|cluster| cluster.step(until));
        if stepped {
            self.checks.after_step(&self.inner);
        }
        stepped
    }

    /// Applies `action` to the cluster and passes the resulting observations to the checks.
    fn drive<T>(&mut self, action: impl FnOnce(&mut Cluster) -> T) -> T {
        let result = action(&mut self.inner);
        for observation in self.inner.take_observations() {
            self.observe(observation);
        }
        for reply in self.inner.take_replies() {
            match reply.outcome {
                Some(outcome) => _ = self.outcomes.insert(reply.number, outcome),
                None => self.timeouts += 1,
            }
        }
        result
    }

    fn observe(&mut self, observation: Observed) {
        let client_of = |id: RequestId| self.request_clients[id.number as usize];
        self.checks.observe(&observation, &self.inner, client_of);
        match observation {
            Observed::Event(node, event) => {
                if matches!(event, Event::State(_)) {
                    self.update_coordinators();
                }
                self.events.push((node, event));
            }
            Observed::Replied(_, id, Outcome::Stored(_)) => self.check_crash_safety(id),
            _ => {}
        }
    }

    /// Points all clients at the live nodes that are neither isolated nor killed.
    fn update_coordinators(&mut self) {
        let live = self.nodes().filter(|node| node.state() == NodeState::Live);
        let mut ids: Vec<NodeId> = live.map(Node::id).collect();
        ids.retain(|id| !self.isolated.contains(id) && !self.killed.contains(id));
        for client in 0..CLIENTS {
            self.inner
                .client(client)
                .set_coordinators(ids.iter().copied());
        }
    }

    /// Checks, for a sample of acknowledged writes, that W nodes would recover them after a crash.
    fn check_crash_safety(&mut self, id: RequestId) {
        self.acknowledgements += 1;
        if !self.acknowledgements.is_multiple_of(CRASH_CHECK_INTERVAL) {
            return;
        }
        let (key, w) = (self.checks.key_of(id), self.checks.write_quorum());
        let has_write = |node: &Node| {
            let mut records = node
                .cell(key)
                .into_iter()
                .chain([node.hinted_versions(key)]);
            records.any(|record| self.checks.covers(&record, id))
        };
        let recovered = self.node_ids().filter_map(|id| self.recover_copy(id));
        // A damaged replica deletes its ranges before it fetches them again, which may fall between its
        // copy of the write and the acknowledgement.
        let will_fetch = |node: &Node| node.needs_resync() && self.owners(key).contains(&node.id());
        let holders = recovered.filter(|node| has_write(node) || will_fetch(node));
        let copies = holders.take(w).count();
        if copies < w {
            let detail = format!("{key:?} {id:?} would survive a crash on only {copies} disks");
            self.checks.violate(Invariant::AcknowledgedIsStored, detail);
        }
    }

    /// Opens a node on a copy of its disk that has lost all unsynced data.
    fn recover_copy(&self, id: NodeId) -> Option<Node> {
        let mut disk = self.disk(id).clone();
        disk.set_faults(DiskFaults {
            lost_sector: MILLION,
            ..DiskFaults::NONE
        });
        disk.crash();
        let resources = NodeResources {
            disk: NodeDisk::new(disk.into()),
            store: STORE,
            keyspace: Some(self.keyspace.clone()),
        };
        let cluster = Identity::read(&resources.disk).ok()??.cluster?;
        let options = StartOptions::new(id, cluster, Duration::ZERO, 0);
        Node::recover(&options, self.settings, resources).ok()
    }
}
