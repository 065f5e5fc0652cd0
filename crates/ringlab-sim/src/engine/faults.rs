//! User-injected faults. They act on the simulated environment, so nodes must detect them.

use ringlab_core::internal::model::Health;
use ringlab_core::internal::node::NodeHealth;
use ringlab_core::internal::protocol::ExchangeEnd;
use ringlab_core::internal::sorted::{SortedMap, SortedSet};
use ringlab_core::keyspace::Load;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::storage::RangeSet;

use super::{COORDINATOR, Engine};
use crate::engine::protocol::{CommandError, Condition, Fault};
use crate::world::cluster::Node;
use crate::world::fault::Fault as WorldFault;
use crate::world::network::NetworkFault;

/// Network fault id of the partition. Only one partition exists at a time.
const PARTITION: u32 = 0;

/// The injected faults and each node's progress in recovering from them.
///
/// A node keeps its entries when it leaves the cluster, because undo or redo may bring it back.
#[derive(Clone, Debug, Default)]
pub(super) struct Faults {
    /// The side of the partition without the coordinator; empty when there is none.
    isolated: SortedSet<NodeId>,
    crashed: SortedSet<NodeId>,
    paused: SortedSet<NodeId>,
    /// Nodes that were removed or replaced while down.
    lost: SortedSet<NodeId>,
    /// Nodes whose disk was wiped and has not been refilled.
    wiped: SortedSet<NodeId>,
    /// Nodes that have not completed an anti-entropy exchange since becoming reachable again.
    returned: SortedSet<NodeId>,
    /// Number of differing buckets in each node's latest anti-entropy exchange.
    differing: SortedMap<NodeId, u64>,
    /// Whether any disk has been wiped or declared lost. Until then, no data can be lost.
    has_erased: bool,
}

impl Faults {
    pub(super) fn is_wiped(&self, node: NodeId) -> bool {
        self.wiped.contains(&node)
    }

    pub(super) fn is_lost(&self, node: NodeId) -> bool {
        self.lost.contains(&node)
    }

    pub(super) const fn has_erased(&self) -> bool {
        self.has_erased
    }

    pub(super) fn record_refill(&mut self, node: NodeId) {
        self.wiped.remove(&node);
    }

    /// Drops the faults of an earlier node with this id.
    pub(super) fn forget(&mut self, node: NodeId) {
        for nodes in [
            &mut self.isolated,
            &mut self.crashed,
            &mut self.paused,
            &mut self.lost,
            &mut self.wiped,
        ] {
            nodes.remove(&node);
        }
    }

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
        self.check_for_loss(&[]);
        self.revisions.nodes += 1;
        self.revisions.settings += 1;
        Ok(())
    }

    /// Returns the node's actual condition, regardless of what its peers have detected.
    pub(crate) fn condition(&self, node: NodeId) -> Condition {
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
        } else if is_wiped && !is_complete(in_cluster) {
            Condition::Blank
        } else if self.is_partitioned(node) {
            Condition::Apart
        } else {
            Condition::Well
        }
    }

    /// Describes what a node can do for the coordinator's requests.
    pub(crate) fn node_health(&self, id: NodeId) -> NodeHealth {
        let mut health = NodeHealth::default();
        match self.cluster.node(id) {
            Some(node) if self.condition(id) != Condition::Wiped => {
                health.is_up = self.is_reachable(id) && !node.is_verifying();
                health.has_layout = node.layout().is_some();
                health.missing = node.corrupt_ranges().clone();
            }
            _ => health.missing = RangeSet::default().complement(),
        }
        health
    }

    /// Returns whether `node` exists and has its data. A wiped node has none until it has refilled.
    pub(crate) fn has_data(&self, node: NodeId) -> bool {
        self.cluster.node(node).is_some_and(|in_cluster| {
            !self.faults.is_wiped(node) || self.cluster.is_up(node) && is_complete(in_cluster)
        })
    }

    /// Returns whether `node` was removed or replaced while it was down, and so handed nothing over.
    pub(crate) fn is_dead(&self, node: NodeId) -> bool {
        self.faults.is_lost(node)
    }

    /// Returns the load of all replicas on `node`. A stopped node reports its last state.
    pub(crate) fn held_by(&self, node: NodeId) -> Load {
        let holder = self.cluster.node(node).filter(|_| self.has_data(node));
        holder.map_or(Load::default(), Node::load)
    }

    /// Returns whether `node` is partitioned from the coordinator.
    pub(crate) fn is_partitioned(&self, node: NodeId) -> bool {
        self.faults.isolated.contains(&node)
    }

    /// Returns the node's health according to the coordinator's failure detector.
    pub(crate) fn detected_health(&self, node: NodeId) -> Health {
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
            let is_replicated = is_replicated && self.rings.current().virtual_nodes_of(id) > 0;
            let may_differ = anti_entropy_enabled && is_replicated && self.faults.may_differ(id);
            let is_busy = node.hints() > 0 || node.is_verifying();
            !is_healthy || may_differ || is_busy || self.detected_health(id) != Health::Up
        };
        up_to_date < nodes || self.cluster.nodes().any(needs_recovery)
    }

    /// Returns whether `node` can answer the coordinator.
    pub(crate) fn is_reachable(&self, node: NodeId) -> bool {
        self.cluster.is_up(node) && !self.cluster.is_paused(node) && !self.is_partitioned(node)
    }

    /// Returns whether a wiped node is fetching its data from its peers.
    pub(crate) fn is_refilling(&self) -> bool {
        let mut wiped = self.faults.wiped.iter();
        wiped.any(|&node| self.is_reachable(node) && self.condition(node) == Condition::Blank)
    }

    /// Removes a node that was declared lost from the simulation.
    pub(super) fn destroy(&mut self, node: NodeId) {
        self.cluster.inject(WorldFault::Destroy(node));
        self.faults.lost.insert(node);
        self.faults.has_erased = true;
        self.revisions.nodes += 1;
    }

    /// Injects the current faults into a rebuilt cluster.
    ///
    /// The new ring may assign a key to wiped nodes alone. The last of them then keeps its data and
    /// is only crashed, because a rebuild must lose nothing.
    pub(super) fn reapply_faults(&mut self) {
        let faults = &mut self.faults;
        let mut wiped = Vec::new();
        faults.returned.clear();
        faults.differing.clear();
        for node in self.spec.nodes.iter().map(|node| node.id) {
            faults.lost.remove(&node);
            let was_wiped = faults.wiped.contains(&node);
            faults.wiped.remove(&node);
            if faults.crashed.contains(&node) {
                self.cluster.inject(WorldFault::Crash(node));
                wiped.extend(was_wiped.then_some(node));
            } else if faults.paused.contains(&node) {
                self.cluster.inject(WorldFault::Pause(node));
            }
        }
        for node in wiped {
            if !self.holds_last_copy(&[node]) {
                self.wipe(node);
            }
        }
        self.apply_partition();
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
            return self.cluster.inject(WorldFault::EndNetwork(PARTITION));
        }
        let others = self.cluster.nodes().map(Node::id);
        let others = others.filter(|node| !isolated.contains(node));
        let links = others.flat_map(|other| {
            let both_directions = move |&node| [(node, other), (other, node)];
            isolated.iter().flat_map(both_directions)
        });
        let cut = NetworkFault::Cuts(links.collect());
        self.cluster.inject(WorldFault::Network(PARTITION, cut));
    }

    fn crash(&mut self, node: NodeId) {
        let running = self.cluster.node(node).filter(|_| self.cluster.is_up(node));
        if running.is_some_and(is_complete) {
            self.faults.wiped.remove(&node);
        }
        self.cluster.inject(WorldFault::Crash(node));
        self.faults.crashed.insert(node);
        self.faults.paused.remove(&node);
    }

    fn pause(&mut self, node: NodeId) -> Result<(), CommandError> {
        if !self.cluster.is_up(node) {
            return Err(CommandError::Crashed(node));
        }
        self.cluster.inject(WorldFault::Pause(node));
        self.faults.paused.insert(node);
        Ok(())
    }

    fn resume(&mut self, node: NodeId) {
        if self.cluster.is_paused(node) {
            self.cluster.inject(WorldFault::Resume(node));
            self.faults.paused.remove(&node);
            self.faults.returned.insert(node);
        }
    }

    fn restart(&mut self, node: NodeId) -> Result<(), CommandError> {
        if self.cluster.is_up(node) {
            return Ok(());
        }
        let restarted = self.cluster.apply(WorldFault::Restart(node));
        restarted.map_err(|error| CommandError::CannotRestart(node, error.to_string()))?;
        self.faults.crashed.remove(&node);
        self.faults.returned.insert(node);
        if self.cluster.node(node).is_some_and(is_complete) {
            self.faults.wiped.remove(&node);
        } else if self.faults.is_wiped(node) && self.is_changing() {
            // The node has forgotten its part in the change, and can refill only after it.
            self.active_change.take_over_without(&[node], &self.spec);
            self.drive_takeover();
        }
        Ok(())
    }

    fn wipe(&mut self, node: NodeId) {
        self.crash(node);
        self.cluster.inject(WorldFault::Wipe(node));
        self.faults.wiped.insert(node);
        self.faults.has_erased = true;
        self.faults.differing.remove(&node);
    }

    fn heal(&mut self) -> Result<(), CommandError> {
        self.cluster.inject(WorldFault::HealNetwork);
        let isolated = std::mem::take(&mut self.faults.isolated);
        self.faults.returned.extend(isolated);
        let nodes: Vec<NodeId> = self.cluster.nodes().map(|node| node.id()).collect();
        let recover = |result: Result<(), CommandError>, node| {
            self.resume(node);
            result.and(self.restart(node))
        };
        nodes.into_iter().fold(Ok(()), recover)?;
        self.faults.crashed.clone_from(&self.faults.lost);
        self.faults.paused.clear();
        Ok(())
    }

    /// Checks that `node` exists and is not the coordinator, which must stay up to serve clients.
    pub(crate) fn check_target(&self, node: NodeId) -> Result<NodeId, CommandError> {
        let is_valid = self.cluster.node(node).is_some() && node != COORDINATOR;
        is_valid
            .then_some(node)
            .ok_or(CommandError::NoSuchNode(node))
    }
}

/// Returns whether a running node has a layout and all the data that it owns.
fn is_complete(node: &Node) -> bool {
    node.layout().is_some() && node.corrupt_ranges().is_empty()
}
