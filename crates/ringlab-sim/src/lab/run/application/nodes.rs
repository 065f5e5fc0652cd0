//! The nodes that the simulated server can reach, and its choice of a coordinator among them.

use ringlab_core::ring::NodeId;
use ringlab_core::store::api::pick_coordinator;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::supervision::{LocalReport, NodeReport};

use crate::engine::{COORDINATOR, Engine};

/// A paused node counts, because it would answer late.
pub(super) fn is_reachable(id: NodeId, engine: &Engine) -> bool {
    engine.cluster().is_up(id) && !engine.is_partitioned(id)
}

/// In a cluster of `processes`, the one that a client calls coordinates whatever the key. The
/// engine's coordinator stands for it, because it stores no key and faults spare it.
pub(super) fn coordinator(key: &Key, processes: bool, engine: &Engine) -> NodeId {
    let is_serving = |id| !processes && is_reachable(id, engine);
    let is_fit = |node| {
        LocalReport::new(node, true)
            .summary()
            .is_fit_to_coordinate()
    };
    let is_healthy = |id| engine.cluster().node(id).is_some_and(is_fit);
    let (placement, others) = (engine.layout().placement(), [COORDINATOR].into_iter());
    pick_coordinator(placement, key.token(), others, is_serving, is_healthy).unwrap_or(COORDINATOR)
}
