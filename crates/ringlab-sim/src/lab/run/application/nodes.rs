//! What the simulated server sees of an engine: the nodes that it can reach, and a coordinator among them.

use ringlab_core::internal::api::{ApiResult, Deployment, Listing, Presentation};
use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::{Client, Fitness};

use super::encoding::to_simulated_time;
use super::history::Success;
use crate::engine::{COORDINATOR, Engine};
use crate::server::{self, Host};
use crate::world::cluster::Cluster;

impl Host for Engine {
    fn cluster(&self) -> &Cluster {
        self.cluster()
    }

    fn layout(&self) -> Option<&Layout> {
        Some(self.layout())
    }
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

pub(super) fn list(
    listing: Listing,
    deployment: Deployment,
    engine: &Engine,
) -> ApiResult<Success> {
    let cluster = engine.cluster();
    let coordinator = cluster.node(COORDINATOR);
    let presentation = Presentation {
        deployment,
        merge: (coordinator.expect("the coordinator never fails").settings()).merge,
        unix_millis: engine.unix_millis(),
    };
    let reach = |id| cluster.node(id).filter(|_| is_reachable(id, engine));
    let (mut entries, cursor) = server::list(listing, presentation, engine.layout(), &reach)?;
    for entry in &mut entries {
        to_simulated_time(&mut entry.objects, engine);
    }
    Ok(Success::Page(entries, cursor))
}

/// A paused node counts, because it would answer late.
fn is_reachable(id: NodeId, engine: &Engine) -> bool {
    engine.cluster().is_up(id) && !engine.is_partitioned(id)
}
