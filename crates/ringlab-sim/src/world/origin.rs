//! The starting state shared by campaigns, scenarios and tests.

use std::sync::Arc;

use ringlab_core::internal::storage::LsmSettings;
use ringlab_core::keyspace::KeyspaceBuilder;
use ringlab_core::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
use ringlab_core::store::model::settings::Settings;
use ringlab_core::time::Instant;

use crate::world::cluster::{Cluster, Detail, InitialState, WorldOptions};
use crate::world::disk::DiskOptions;
use crate::world::network::NetworkOptions;

/// The start time of every run, late enough that a node's clock can be set back.
pub const START_TIME: Instant = Instant(1_000_000_000);

/// Returns the spec of a node named `node-{id}` in the default zone.
pub fn node_spec(id: u32, weight: Weight) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().expect("valid node name"),
        weight,
        zone: Zone::default(),
    }
}

/// Builds a ring of equally weighted nodes with ids `0..nodes`.
pub fn uniform_ring(nodes: u32, virtual_nodes: u32) -> Ring {
    let specs = (0..nodes).map(|id| node_spec(id, Weight::ONE));
    Ring::with_nodes(virtual_nodes, specs).expect("node ids and names are distinct")
}

/// Creates an empty cluster with constant network latency, and starts recording observations.
pub fn steady_cluster(ring: Ring, settings: Settings) -> Cluster {
    let origin = InitialState {
        ring,
        settings,
        keyspace: Arc::new(KeyspaceBuilder::new(0).finish()),
        records: Vec::new(),
        coordinators: Vec::new(),
    };
    let world = WorldOptions {
        network: NetworkOptions::STEADY,
        disk: DiskOptions::SOLID_STATE,
    };
    let mut cluster = Cluster::build(origin, world, START_TIME, 1, LsmSettings::SMALL, 0);
    cluster.set_detail(Detail::Protocol);
    cluster
}
