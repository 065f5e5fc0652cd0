//! The operator commands and faults that tests apply to a cluster.

use std::time::Duration;

use ringlab_core::internal::node::Identity;
use ringlab_core::internal::protocol::TimerId;
use ringlab_core::ring::{NodeId, NodeSpec};
use ringlab_core::store::model::settings::{AntiEntropy, Setting};
use ringlab_core::store::node::{StartError, StartOptions};
use ringlab_core::store::protocol::layout::MembershipChange;
use ringlab_sim::internal::world::disk::{MILLION, SimulatedDisk};
use ringlab_sim::internal::world::network::NetworkFault;

use super::setup::{DISK_JITTER, TAIL_LATENCY, spec};
use super::{Bug, Invariant, TestCluster};
use ringlab_sim::internal::world::fault::Fault;

const LATENCY_FAULT_ID: u32 = 0;
const PARTITION_FAULT_ID: u32 = 1;

impl TestCluster {
    /// Starts empty nodes with these weights in thousandths, for a later change to add.
    pub(crate) fn new_nodes(&mut self, weights: &[u32]) -> Vec<NodeSpec> {
        let start = |&weight| {
            let spec = spec(self.next_node_id, weight);
            self.next_node_id += 1;
            self.drive(|cluster| cluster.start_joining_node(spec.id));
            self.configure_disk(spec.id);
            spec
        };
        weights.iter().map(start).collect()
    }

    pub(super) fn configure_disk(&self, node: NodeId) {
        let mut faults = DISK_JITTER;
        if self.filter.bug == Bug::DiskLies {
            faults.lying_sync = MILLION;
        }
        self.disk(node).set_faults(faults);
    }

    pub(crate) fn request_change(&mut self, contact: NodeId, change: MembershipChange) {
        self.drive(|cluster| cluster.admin(contact, change));
    }

    /// Requests that a new node of the same name replace `lost`, and returns its id.
    pub(crate) fn replace(&mut self, contact: NodeId, lost: NodeId) -> NodeId {
        let mut replacement = self.new_nodes(&[1_000]).remove(0);
        replacement.name = spec(lost.0, 0).name;
        let id = replacement.id;
        self.drive(|cluster| cluster.replace(contact, lost, replacement));
        id
    }

    pub(crate) fn abort(&mut self, contact: NodeId, lost: &[NodeId]) {
        self.drive(|cluster| cluster.abort_change(contact, lost));
    }

    pub(crate) fn take_over(&mut self, contact: NodeId, lost: &[NodeId]) {
        self.drive(|cluster| cluster.take_over(contact, lost));
    }

    pub(crate) fn request_settings(&mut self, contact: NodeId, values: &[(Setting, u64)]) {
        self.checks.allow_settings(values);
        self.drive(|cluster| cluster.request_settings(contact, values));
    }

    /// Delivers new settings directly to `recipients`. Other nodes learn of them only by gossip.
    pub(crate) fn push_settings(&mut self, recipients: &[NodeId], values: &[(Setting, u64)]) {
        self.checks.allow_settings(values);
        self.drive(|cluster| cluster.push_settings(recipients, values).unwrap());
    }

    pub(crate) fn set_anti_entropy(&mut self, node: NodeId, config: Option<AntiEntropy>) {
        self.push_settings(&[node], &AntiEntropy::setting_values(config));
    }

    /// Enables anti-entropy for about `exchanges` exchanges per node, then runs until idle.
    pub(crate) fn repair(&mut self, config: AntiEntropy, exchanges: u32) {
        let nodes: Vec<NodeId> = self.node_ids().collect();
        self.push_settings(&nodes, &AntiEntropy::setting_values(Some(config)));
        self.run_for(config.interval() * exchanges);
        self.push_settings(&nodes, &AntiEntropy::setting_values(None));
        self.run_until_idle();
    }

    pub(crate) fn crash(&mut self, node: NodeId) {
        self.drive(|cluster| cluster.inject(Fault::Crash(node)));
    }

    /// Restarts a crashed node. A failed recovery counts as a loss of acknowledged data.
    pub(crate) fn restart(&mut self, node: NodeId) {
        if let Err(error) = self.recover(node) {
            let detail = format!("{node:?} failed to restart: {error}");
            self.checks.violate(Invariant::AcknowledgedIsStored, detail);
        }
    }

    /// Restarts a crashed node with the same entropy every time.
    pub(crate) fn restart_without_entropy(&mut self, node: NodeId) {
        let identity = Identity::read(&*self.disk(node)).unwrap().unwrap();
        let options = StartOptions::new(node, identity.cluster.unwrap(), Duration::ZERO, 0);
        // Its peers would otherwise notice an older copy.
        self.filter.drop_checkpoints.set(true);
        self.drive(|cluster| cluster.recover_with(&options))
            .unwrap();
    }

    pub(crate) fn recover(&mut self, node: NodeId) -> Result<(), StartError> {
        self.drive(|cluster| cluster.apply(Fault::Restart(node)))
    }

    pub(crate) fn roll_back(&mut self, node: NodeId, copy: SimulatedDisk) {
        self.drive(|cluster| cluster.roll_back(node, copy));
    }

    pub(crate) fn wipe(&mut self, node: NodeId) {
        self.drive(|cluster| cluster.inject(Fault::Wipe(node)));
    }

    /// Crashes a node permanently. Clients and checks ignore it from now on.
    pub(crate) fn kill(&mut self, node: NodeId) {
        self.crash(node);
        self.killed.insert(node);
        self.checks.lost.insert(node);
        self.update_coordinators();
    }

    /// Removes a node from the simulation.
    pub(crate) fn destroy(&mut self, node: NodeId) {
        self.drive(|cluster| cluster.inject(Fault::Destroy(node)));
    }

    pub(crate) fn pause(&mut self, node: NodeId) {
        self.inner.inject(Fault::Pause(node));
    }

    pub(crate) fn resume(&mut self, node: NodeId) {
        self.drive(|cluster| cluster.inject(Fault::Resume(node)));
    }

    pub(crate) fn drop_timer(&mut self, node: NodeId, timer: TimerId) {
        self.inner.drop_timer(node, timer);
    }

    pub(crate) const fn leave_losses(&mut self) {
        self.inner.leave_losses();
    }

    /// Ends the random message loss that the setup asked for.
    pub(crate) fn stop_loss(&mut self) {
        self.filter.loss.set(0);
    }

    /// Cuts a link in one direction.
    pub(crate) fn cut(&mut self, from: NodeId, to: NodeId) {
        self.cut_links.insert((from, to));
        let fault = NetworkFault::Cuts(self.cut_links.iter().copied().collect());
        self.inner.inject(Fault::Network(PARTITION_FAULT_ID, fault));
    }

    /// Disconnects each of `nodes` from clients and existing nodes, and restores all other links.
    pub(crate) fn isolate(&mut self, nodes: &[NodeId]) {
        self.heal();
        for peer in self.node_ids().collect::<Vec<_>>() {
            for &node in nodes {
                self.cut(node, peer);
                self.cut(peer, node);
            }
        }
        self.isolated.extend(nodes);
        self.update_coordinators();
    }

    /// Resets the network to its initial state: fully connected, with tail latency.
    pub(crate) fn heal(&mut self) {
        self.cut_links.clear();
        self.isolated.clear();
        self.inner.inject(Fault::HealNetwork);
        self.inner
            .inject(Fault::Network(LATENCY_FAULT_ID, TAIL_LATENCY));
        self.update_coordinators();
    }
}
