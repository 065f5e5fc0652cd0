//! What a run begins with: numbered nodes on a ring, and loaded keys.

use std::sync::Arc;

use ringlab::keyspace::{Keyspace, KeyspaceBuilder};
use ringlab::ring::{NodeId, NodeSpec, Ring, Weight, Zone};
use ringlab::store::model::settings::Settings;

use super::BEGINNING;
use crate::campaign::workload::key_name;
use crate::world::cluster::{Cluster, Origin, WorldOptions};
use crate::world::disk::DiskOptions;
use crate::world::network::NetworkOptions;

/// A node as runs have it.
pub(crate) fn spec(id: u32, weight: Weight) -> NodeSpec {
    NodeSpec {
        id: NodeId(id),
        name: format!("node-{id}").parse().expect("a number is a name"),
        weight,
        zone: Zone::default(),
    }
}

pub(crate) fn ring_of(nodes: u32, virtual_nodes: u32) -> Ring {
    let specs = (0..nodes).map(|id| spec(id, Weight::ONE));
    Ring::with_nodes(virtual_nodes, specs).expect("a few nodes of different names make a ring")
}

/// A cluster without keys, on a network where every message takes equally long, and watched.
pub(crate) fn steady(ring: Ring, settings: Settings) -> Cluster {
    let origin = Origin {
        ring,
        settings,
        keyspace: Arc::new(keyspace_of(0)),
        cells: Vec::new(),
        coordinators: Vec::new(),
    };
    let world = WorldOptions {
        network: NetworkOptions::STEADY,
        disk: DiskOptions::SOLID_STATE,
    };
    let mut cluster = Cluster::new(origin, world, BEGINNING, 1);
    cluster.watch();
    cluster
}

/// What a loaded key has for a value.
pub(super) fn requests_of(row: u32) -> u64 {
    u64::from(row) + 1
}

pub(super) fn keyspace_of(rows: u32) -> Keyspace {
    let mut builder = KeyspaceBuilder::new(rows.into());
    for row in 0..rows {
        let pushed = builder.push(key_name(row).as_bytes(), requests_of(row), None);
        pushed.expect("a few different keys fit");
    }
    builder.finish()
}
