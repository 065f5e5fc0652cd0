//! Builds a cluster from its initial state.
//!
//! The *founders* are the members of the initial ring. Each is created with the layout and its share of
//! the data, so none has to join. The constructors differ in how the founders then start.

use std::sync::Arc;

use ringlab_core::internal::node::held_ranges;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::internal::storage::LsmSettings;
use ringlab_core::ring::NodeId;
use ringlab_core::store::Input;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::time::Instant;

use super::callers::Callers;
use super::clocks::Clocks;
use super::disks::Disks;
use super::hosts::records_by_owner;
use super::operator::Operator;
use super::pauses::Pauses;
use super::preloaded::Preloaded;
use super::timers::Timers;
use super::{Cluster, Detail, InitialState, USERS, WorldOptions};
use crate::world::history::History;
use crate::world::network::Network;
use crate::world::random::SimRng;
use crate::world::schedule::Schedule;

impl Cluster {
    /// Starts a cluster as the server does, on disks of `disk_bytes` each. A node gives up unrecoverable
    /// data only when the caller tells it to.
    pub fn like_server(
        origin: InitialState,
        world: WorldOptions,
        now: Instant,
        seed: u64,
        disk_bytes: u64,
    ) -> Self {
        let store = LsmSettings::SMALL;
        let mut cluster = Self::without_nodes(&origin, world, now, seed, store);
        cluster.disks = Disks::new(world.disk, disk_bytes);
        cluster.operator = Operator::LeavesLosses;
        cluster.start_founders(origin, 1);
        cluster
    }

    /// Starts a cluster for an engine, as if it had been running for a while: its nodes do not begin
    /// by comparing their data.
    pub(crate) fn running(origin: InitialState, now: Instant, seed: u64) -> Self {
        let (world, store) = (WorldOptions::DATA_CENTRE, LsmSettings::SMALL);
        let mut cluster = Self::without_nodes(&origin, world, now, seed, store);
        for id in cluster.add_founders(origin, 0) {
            // This takes the place of `Input::Start`, after which a node would compare its data.
            let mut effects = Vec::new();
            if let Some(host) = cluster.hosts.get_mut(&id) {
                host.node
                    .start_preloaded(now, &mut cluster.rng, &mut effects);
            }
            for effect in effects {
                cluster.apply_effect(id, effect);
            }
        }
        cluster
    }

    /// Starts a cluster on unlimited disks, with the storage settings `store`. Its first layout has
    /// `layout_version`.
    pub(crate) fn build(
        origin: InitialState,
        world: WorldOptions,
        now: Instant,
        seed: u64,
        store: LsmSettings,
        layout_version: u64,
    ) -> Self {
        let mut cluster = Self::without_nodes(&origin, world, now, seed, store);
        cluster.start_founders(origin, layout_version);
        cluster
    }

    /// Creates and starts the founders, and connects them once all are running.
    fn start_founders(&mut self, origin: InitialState, layout_version: u64) {
        let founders = self.add_founders(origin, layout_version);
        for &id in &founders {
            self.handle(id, Input::Start);
        }
        for id in founders {
            self.connect(id);
        }
    }

    /// Creates the founders with their data, and returns their ids. They have yet to be started.
    fn add_founders(&mut self, origin: InitialState, layout_version: u64) -> Vec<NodeId> {
        let (ring, settings) = (Arc::new(origin.ring), origin.settings);
        let mut held = held_ranges(&ring, settings.replication);
        let mut records = records_by_owner(origin.records, &ring, settings);
        let layout = Layout::settled(layout_version, ring.clone(), settings.quorum_config());
        let founders: Vec<NodeId> = ring.nodes().map(|node| node.id).collect();
        for &id in &founders {
            let mut host = self.founding_host(id, layout.clone());
            let ranges = held.remove(&id).unwrap_or_default();
            let records = records.remove(&id).unwrap_or_default();
            let records = records.iter().map(|(key, record)| (key, record));
            let rows = self.preloaded.rows().map(|keyspace| (keyspace, &ranges));
            host.node
                .preload(rows, records)
                .expect("a new disk has no faults");
            self.hosts.insert(id, Box::new(host));
        }
        founders
    }

    /// Creates the network and the clients, to which the founders have yet to be added.
    fn without_nodes(
        origin: &InitialState,
        world: WorldOptions,
        now: Instant,
        seed: u64,
        store: LsmSettings,
    ) -> Self {
        Self {
            now,
            settings: origin.settings,
            store,
            schedule: Schedule::default(),
            timers: Timers::default(),
            rng: SimRng::new(seed),
            history: History::default(),
            effects: Vec::new(),
            hosts: SortedMap::new(),
            seed,
            network: Network::new(world.network),
            disks: Disks::new(world.disk, u64::MAX),
            preloaded: Preloaded::new(origin.keyspace.clone()),
            operator: Operator::Automatic,
            callers: Callers::new(USERS, &origin.coordinators),
            pauses: Pauses::default(),
            clocks: Clocks::default(),
            wall_clocks: Default::default(),
            batches: None,
            detail: Detail::Events,
            observations: Vec::new(),
            interceptor: None,
            holding: Default::default(),
        }
    }
}
