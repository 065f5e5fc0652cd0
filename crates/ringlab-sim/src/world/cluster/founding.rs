//! Builds a cluster from its initial state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ringlab::ring::NodeId;
use ringlab::sorted::SortedMap;
use ringlab::store::client::Client;
use ringlab::store::node::{format, held_ranges};
use ringlab::store::protocol::layout::Layout;
use ringlab::store::storage::{LsmSettings, RangeSet};
use ringlab::store::{Input, Level};
use ringlab::time::Instant;

use super::hosts::cells_by_owner;
use super::timers::Timers;
use super::{Cluster, InitialState, Startup, USERS, WorldOptions};
use crate::world::disk::{DiskFaults, SimulatedDisk};
use crate::world::history::History;
use crate::world::network::Network;
use crate::world::random::SimRng;
use crate::world::schedule::Schedule;

impl Cluster {
    /// Starts a cluster whose nodes already agree on the layout and hold their data. O(ring points
    /// x replicas).
    ///
    /// # Panics
    ///
    /// Panics if the settings fail [`Settings::check`].
    #[must_use]
    pub fn new(origin: InitialState, world: WorldOptions, now: Instant, seed: u64) -> Self {
        let store = LsmSettings::SMALL;
        Self::build(origin, world, now, seed, store, 0, Startup::Legacy)
    }

    /// Starts a cluster as the server does. Its nodes share no dataset, so all initial data must be
    /// in `origin.cells`.
    pub(crate) fn like_server(
        origin: InitialState,
        world: WorldOptions,
        now: Instant,
        seed: u64,
        old_releases: SortedMap<NodeId, Level>,
    ) -> Self {
        let store = LsmSettings::SMALL;
        let startup = Startup::Server { old_releases };
        Self::build(origin, world, now, seed, store, 1, startup)
    }

    pub(super) fn build(
        origin: InitialState,
        world: WorldOptions,
        now: Instant,
        seed: u64,
        store: LsmSettings,
        layout_version: u64,
        startup: Startup,
    ) -> Self {
        let InitialState {
            ring,
            settings,
            keyspace,
            cells,
            coordinators,
        } = origin;
        let mut held = held_ranges(&ring, settings.replication);
        let mut cells = cells_by_owner(cells, &ring, settings);
        let ring = Arc::new(ring);
        let mut cluster = Self {
            now,
            world,
            settings,
            store,
            startup,
            schedule: Schedule::default(),
            timers: Timers::default(),
            rng: SimRng::new(seed),
            history: History::default(),
            events: Vec::new(),
            replies: Vec::new(),
            effects: Vec::new(),
            hosts: SortedMap::new(),
            keeps_removed_nodes: false,
            keyspace,
            destroyed_rows: RangeSet::default(),
            seed,
            network: Network::new(world.network),
            clocks: SortedMap::new(),
            paused: SortedMap::new(),
            slow_disks: SortedMap::new(),
            clients: vec![Client::default(); USERS],
            direct: BTreeSet::new(),
            unwritten: BTreeMap::new(),
            writing: BTreeSet::new(),
            replaced: BTreeMap::new(),
            outcomes: BTreeMap::new(),
            observations: None,
            tapped: None,
            interceptor: None,
        };
        for client in &mut cluster.clients {
            client.set_coordinators(coordinators.iter().copied());
        }
        let layout = Layout::settled(layout_version, ring.clone(), settings.quorum_config());
        let mut image = SimulatedDisk::new(world.disk, DiskFaults::NONE, seed);
        format(&mut image, &layout).expect("a new disk has no faults");
        for id in ring.nodes().map(|node| node.id) {
            let mut host = cluster.founding_host(id, &image, layout.clone());
            let ranges = held.remove(&id).unwrap_or_default();
            let cells = cells.remove(&id).unwrap_or_default();
            let cells = cells.iter().map(|(key, cell)| (key, cell));
            let rows = (!cluster.is_server()).then_some((&cluster.keyspace, &ranges));
            host.node
                .preload(rows, cells)
                .expect("a new disk has no faults");
            cluster.hosts.insert(id, Box::new(host));
        }
        for id in ring.nodes().map(|node| node.id) {
            cluster.handle(id, Input::Start);
        }
        for id in ring.nodes().map(|node| node.id) {
            cluster.connect(id);
        }
        cluster
    }
}
