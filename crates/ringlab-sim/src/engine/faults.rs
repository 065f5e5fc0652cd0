//! User-injected faults. They act on the simulated environment, so nodes must detect them.

use ringlab::ring::NodeId;
use ringlab::sorted::{SortedMap, SortedSet};
use ringlab::store::model::health::Health;
use ringlab::store::model::settings::Setting;
use ringlab::store::protocol::message::ExchangeEnd;

use super::{COORDINATOR, Engine};
use crate::engine::protocol::{CommandError, Condition, Fault};
use crate::world::cluster::Node;
use crate::world::network::NetworkFault;

/// Network fault id of the partition. Only one partition exists at a time.
const PARTITION: u32 = 0;

/// The injected faults and each node's progress in recovering from them.
#[derive(Clone, Debug, Default)]
pub(super) struct Faults {
    /// The side of the partition without the coordinator; empty when there is none.
    isolated: SortedSet<NodeId>,
    /// Nodes whose disk was wiped.
    wiped: SortedSet<NodeId>,
    /// Nodes that have not completed an anti-entropy exchange since becoming reachable again.
    returned: SortedSet<NodeId>,
    /// Number of differing buckets in each node's latest anti-entropy exchange.
    differing: SortedMap<NodeId, u64>,
}

impl Faults {
    /// Records the result of an anti-entropy exchange. Aborted exchanges are ignored.
    pub(super) fn record_exchange(&mut self, node: NodeId, end: ExchangeEnd, differing: u64) {
        if end == ExchangeEnd::Done {
            self.differing.insert(node, differing);
            self.returned.remove(&node);
        }
    }

    /// Returns whether `node` found differences in its last exchange, or has had none since an
    /// outage.
    fn may_differ(&self, node: NodeId) -> bool {
        self.returned.contains(&node) || self.differing(node).unwrap_or_default() > 0
    }

    /// Returns the number of differing buckets in the node's last exchange, if it has had one.
    pub(super) fn differing(&self, node: NodeId) -> Option<u64> {
        self.differing.get(&node).copied()
    }
}

impl Engine {
    pub(super) fn apply_fault(&mut self, fault: Fault) -> Result<(), CommandError> {
        match fault {
            Fault::Pause(node) => self.pause(self.check_target(node)?)?,
            Fault::Resume(node) => self.resume(self.check_target(node)?),
            Fault::Partition(nodes) => self.partition(nodes)?,
            Fault::Crash(node) => self.crash(self.check_target(node)?),
            Fault::Restart(node) => self.restart(self.check_target(node)?)?,
            Fault::Wipe(node) => self.wipe(self.check_target(node)?),
            Fault::Heal => self.heal()?,
        }
        self.revisions.nodes += 1;
        self.revisions.settings += 1;
        Ok(())
    }

    /// Returns the node's actual condition, regardless of what its peers have detected.
    pub(super) fn condition(&self, node: NodeId) -> Condition {
        let Some(in_cluster) = self.cluster.node(node) else {
            return Condition::Well;
        };
        let is_wiped = self.faults.wiped.contains(&node);
        if !self.cluster.is_up(node) {
            if is_wiped {
                Condition::Wiped
            } else {
                Condition::Crashed
            }
        } else if self.cluster.is_paused(node) {
            Condition::Paused
        } else if is_wiped && in_cluster.layout().is_none() {
            Condition::Blank
        } else if self.is_partitioned(node) {
            Condition::Apart
        } else {
            Condition::Well
        }
    }

    /// Returns whether `node` is partitioned from the coordinator.
    pub(super) fn is_partitioned(&self, node: NodeId) -> bool {
        self.faults.isolated.contains(&node)
    }

    /// Returns the node's health according to the coordinator's failure detector.
    pub(super) fn detected_health(&self, node: NodeId) -> Health {
        let coordinator = self.cluster.node(COORDINATOR);
        coordinator.map_or(Health::Up, |coordinator| coordinator.health(node))
    }

    /// Returns whether a fault is active or suspected, or hints, anti-entropy or settings are still
    /// pending. Takes O(nodes log nodes).
    pub(super) fn is_recovering(&self) -> bool {
        let (up_to_date, nodes) = self.settings_adoption();
        let anti_entropy_enabled = self.spec.settings.get(Setting::AntiEntropy) == 1;
        let is_replicated = self.effective_quorum().0 > 1;
        let needs_recovery = |node: &Node| {
            let id = node.id();
            let is_healthy = self.condition(id) == Condition::Well;
            // A node that shares no range with another never runs anti-entropy.
            let is_replicated = is_replicated && self.ring.virtual_nodes_of(id) > 0;
            let may_differ = anti_entropy_enabled && is_replicated && self.faults.may_differ(id);
            !is_healthy || may_differ || node.hints() > 0 || self.detected_health(id) != Health::Up
        };
        up_to_date < nodes || self.cluster.nodes().any(needs_recovery)
    }

    /// Checks that `nodes` can be declared lost: each is down, and no change is waiting for it.
    pub(super) fn check_lost(&self, nodes: &[NodeId]) -> Result<(), CommandError> {
        for &node in nodes {
            let spec = self.ring.node(node).ok_or(CommandError::NoSuchNode(node))?;
            if self.cluster.is_up(node) {
                return Err(CommandError::Runs(spec.name.clone()));
            }
            if self
                .progress
                .as_ref()
                .is_some_and(|progress| progress.waits_for(node))
            {
                return Err(CommandError::IsWaitedFor(spec.name.clone()));
            }
        }
        Ok(())
    }

    fn partition(&mut self, nodes: Vec<NodeId>) -> Result<(), CommandError> {
        let isolated = nodes.into_iter().map(|node| self.check_target(node));
        let isolated = isolated.collect::<Result<SortedSet<_>, _>>()?;
        let reconnected = self.faults.isolated.difference(&isolated);
        self.faults.returned.extend(reconnected.copied());
        self.faults.isolated = isolated;
        self.apply_partition();
        Ok(())
    }

    /// Applies the current partition, if any, to the network. Must be called again when nodes join,
    /// to put them on the coordinator's side.
    pub(super) fn apply_partition(&mut self) {
        let isolated = &self.faults.isolated;
        if isolated.is_empty() {
            return self.cluster.network_mut().remove_fault(PARTITION);
        }
        let others = self.cluster.nodes().map(Node::id);
        let others = others.filter(|node| !isolated.contains(node));
        let links = others.flat_map(|other| {
            let both_directions = move |&node| [(node, other), (other, node)];
            isolated.iter().flat_map(both_directions)
        });
        let cut = NetworkFault::Cuts(links.collect());
        self.cluster.network_mut().add_fault(PARTITION, cut);
    }

    /// Crashes a node. A wiped node that has a layout again has rejoined, so it no longer counts as
    /// wiped.
    fn crash(&mut self, node: NodeId) {
        let running = self.cluster.node(node).filter(|_| self.cluster.is_up(node));
        if running.is_some_and(|running| running.layout().is_some()) {
            self.faults.wiped.remove(&node);
        }
        self.cluster.crash(node);
    }

    fn pause(&mut self, node: NodeId) -> Result<(), CommandError> {
        if !self.cluster.is_up(node) {
            return Err(CommandError::Crashed(node));
        }
        self.cluster.pause(node);
        Ok(())
    }

    fn resume(&mut self, node: NodeId) {
        if self.cluster.is_paused(node) {
            self.cluster.resume(node);
            self.faults.returned.insert(node);
        }
    }

    fn restart(&mut self, node: NodeId) -> Result<(), CommandError> {
        if !self.cluster.is_up(node) {
            let restarted = self.cluster.restart(node);
            restarted.map_err(|error| CommandError::CannotRestart(node, error.to_string()))?;
            self.faults.returned.insert(node);
        }
        Ok(())
    }

    fn wipe(&mut self, node: NodeId) {
        self.cluster.wipe(node);
        self.faults.wiped.insert(node);
        self.faults.differing.remove(&node);
    }

    fn heal(&mut self) -> Result<(), CommandError> {
        self.cluster.network_mut().heal();
        let isolated = std::mem::take(&mut self.faults.isolated);
        self.faults.returned.extend(isolated);
        let nodes: Vec<NodeId> = self.cluster.nodes().map(|node| node.id()).collect();
        let recover = |result: Result<(), CommandError>, node| {
            self.resume(node);
            result.and(self.restart(node))
        };
        nodes.into_iter().fold(Ok(()), recover)
    }

    /// Checks that `node` exists and is not the coordinator, which must stay up to serve clients.
    fn check_target(&self, node: NodeId) -> Result<NodeId, CommandError> {
        let is_valid = self.cluster.node(node).is_some() && node != COORDINATOR;
        is_valid
            .then_some(node)
            .ok_or(CommandError::NoSuchNode(node))
    }
}
