//! Builds a ring and a settled cluster from a spec.

use ringlab::ring::{NodeSpec, Ring, RingError, Weight, Zone};
use ringlab::store::model::pair::{Key, Value};
use ringlab::store::model::version::{Dot, Siblings, VersionVector};
use ringlab::time::Instant;

use super::contents::Contents;
use super::{COORDINATOR, COORDINATOR_NAME};
use crate::engine::protocol::ClusterSpec;
use crate::spec::Write;
use crate::world::cluster::{Cluster, InitialState, WorldOptions};

/// Builds the spec's ring and adds the coordinator.
pub(super) fn build_ring(spec: &ClusterSpec) -> Result<Ring, RingError> {
    let coordinator = NodeSpec {
        id: COORDINATOR,
        name: COORDINATOR_NAME.parse()?,
        weight: Weight::ZERO,
        zone: Zone::default(),
    };
    let nodes = spec.nodes.iter().cloned();
    Ring::with_nodes(spec.settings.virtual_nodes, nodes.chain([coordinator]))
}

/// Builds a cluster that holds the dataset and the spec's writes. The spec must be valid.
pub(super) fn build_cluster(
    spec: &ClusterSpec,
    ring: &Ring,
    contents: &Contents,
    now: Instant,
) -> Cluster {
    let settings = spec.settings.store();
    let origin = InitialState {
        ring: ring.clone(),
        settings: settings.unwrap_or_else(|_| unreachable!("the spec was validated")),
        keyspace: contents.keyspace().clone(),
        cells: spec.writes.iter().map(to_record).collect(),
        coordinators: vec![COORDINATOR],
    };
    Cluster::new(origin, WorldOptions::DATA_CENTRE, now, spec.seed)
}

/// Converts a write to a record with one version, which supersedes the preloaded row and has the
/// same actor.
fn to_record((key, value): &Write) -> (Key, Siblings) {
    let key = Key::new(key).unwrap_or_else(|_| unreachable!("the spec was validated"));
    let value = value.as_deref().map(Value::new).transpose();
    let value = value.unwrap_or_else(|_| unreachable!("the spec was validated"));
    let mut context = VersionVector::default();
    context.include(Dot::PRELOADED);
    let dot = Dot {
        counter: Dot::PRELOADED.counter + 1,
        ..Dot::PRELOADED
    };
    let mut siblings = Siblings::default();
    siblings.write(dot, context, value);
    (key, siblings)
}
