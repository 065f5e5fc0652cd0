//! The nodes that the simulated server can reach, and its choice of a coordinator among them.

use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::ring::NodeId;
use ringlab_core::store::{Client, Fitness};

use crate::engine::{COORDINATOR, Engine};

/// A paused node counts, because it would answer late.
pub(super) fn is_reachable(id: NodeId, engine: &Engine) -> bool {
    engine.cluster().is_up(id) && !engine.is_partitioned(id)
}

/// In a cluster of `processes`, the one that a client calls coordinates whatever the key. The
/// engine's coordinator stands for it, because it stores no key and faults spare it.
pub(super) fn pick_coordinator(
    client: &Client,
    processes: bool,
    engine: &Engine,
) -> Option<NodeId> {
    let fitness = |id| match engine.cluster().node(id) {
        Some(node) if id == COORDINATOR => NodeReport::fitness_of(node, true),
        Some(node) if !processes => NodeReport::fitness_of(node, is_reachable(id, engine)),
        _ => Fitness::NotServing,
    };
    let placement = engine.layout().placement();
    client.pick_coordinator(placement, [COORDINATOR].into_iter(), fitness)
}
