//! Holds a cluster's observations until the engine, and the lab above it, have read them.

use ringlab_core::ring::NodeId;
use ringlab_core::store::Event;
use ringlab_core::time::Instant;

use crate::world::cluster::{Cluster, Detail, Observed};

/// An event with its time and source.
#[derive(Clone, Debug)]
pub(super) struct NodeEvent {
    pub(super) at: Instant,
    pub(super) node: NodeId,
    pub(super) event: Event,
}

/// The lab reads right after each command, and the engine only after the next step, so each has a queue.
#[derive(Clone, Debug, Default)]
pub(super) struct Inbox {
    /// What the engine has yet to handle.
    pub(super) events: Vec<NodeEvent>,
    /// What the lab has yet to take.
    observations: Vec<Observed>,
}

impl Inbox {
    /// Takes in the cluster's new observations. Call it before the cluster's time advances.
    pub(super) fn collect(&mut self, cluster: &mut Cluster) {
        let known = self.observations.len();
        cluster.move_observations(&mut self.observations);
        for observation in &self.observations[known..] {
            if let Observed::Event(node, event) = observation {
                self.events.push(NodeEvent {
                    at: cluster.now(),
                    node: *node,
                    event: event.clone(),
                });
            }
        }
        if cluster.detail() == Detail::Events {
            self.observations.clear();
        }
    }

    /// Replaces the contents of `buffer` with the observations since the last call. The first call
    /// on a cluster starts the recording of its packets.
    pub(super) fn take(&mut self, cluster: &mut Cluster, buffer: &mut Vec<Observed>) {
        self.collect(cluster);
        cluster.set_detail(Detail::Packets);
        buffer.clear();
        std::mem::swap(&mut self.observations, buffer);
    }
}
