//! Limits destructive disk faults to those that the store guarantees to survive.

use ringlab_core::internal::protocol::NodeState;
use ringlab_core::ring::{NodeId, NodeSpec, Ring, Weight};
use ringlab_core::store::model::settings::Setting;
use ringlab_core::store::protocol::layout::Layout;

use super::Run;
use crate::fault::{NodeIndex, ScriptedFault};
use crate::script::MembershipAction;
use ringlab_sim::internal::world::cluster::Node;

/// The most nodes that one scripted change removes.
const REMOVED_MAX: usize = 1;

impl Run<'_> {
    /// Returns the fault to inject, or `None` if it must be skipped.
    pub(super) fn admit_fault(&mut self, fault: ScriptedFault) -> Option<ScriptedFault> {
        let Some(index) = fault.data_loss_target() else {
            return Some(fault);
        };
        let victim = self.choose_victim(index)?;
        if self.dead.is_some_and(|dead| dead != victim) {
            // The operator has only one spare machine.
            return None;
        }
        let loses_synced_data = matches!(
            fault,
            ScriptedFault::LyingSyncs(_) | ScriptedFault::MisdirectedWrites(..)
        );
        if loses_synced_data && self.may_lead(victim, 0) {
            return None;
        }
        let index = self.cluster.nodes().position(|node| node.id() == victim)?;
        Some(fault.with_data_loss_target(NodeIndex(u32::try_from(index).ok()?)))
    }

    /// Returns a node whose data may be destroyed now, preferably the one at `index`.
    pub(super) fn choose_victim(&mut self, index: NodeIndex) -> Option<NodeId> {
        self.admit_victim(self.node_at(index))
    }

    /// Returns `wanted` if its data may be destroyed now.
    ///
    /// Without widespread damage, the first call selects the only such node, and later calls return
    /// that one. Every acknowledged write must then have at least two copies.
    pub(super) fn admit_victim(&mut self, wanted: NodeId) -> Option<NodeId> {
        if self.trial.has_widespread_damage {
            self.victim.get_or_insert(wanted);
            return self.has_survivor(wanted).then_some(wanted);
        }
        let layouts = self.cluster.nodes().filter_map(Node::layout);
        let stored_on = layouts.map(|layout| {
            let next = layout.change().map(|change| &change.after.ring);
            let rings = [Some(layout.reads()), next].into_iter().flatten();
            rings
                .map(|ring| self.remaining_storage_nodes(ring))
                .min()
                .unwrap_or(0)
        });
        let copies = self
            .settings_bounds
            .min(Setting::W)
            .min(stored_on.min()? as u64);
        if copies < 2 {
            return None;
        }
        Some(*self.victim.get_or_insert(wanted))
    }

    /// Returns whether a running member other than `victim` is intact, knows the latest layout and
    /// stays in the cluster. Nothing could rebuild a cluster in which every node has lost its layout.
    fn has_survivor(&self, victim: NodeId) -> bool {
        let state = self.cluster_state();
        let stage = state.layout.stage();
        let is_only_peer = self.cluster.nodes().count() == 2;
        state.serving().any(|(id, _)| {
            let node = self.cluster.node(id);
            let is_current = node.and_then(Node::layout).map(Layout::stage) == Some(stage);
            let is_settled_member = state.layout.last_settled().1.ring.node(id).is_some();
            let stays = id != victim && !self.operator.is_removal_requested(id);
            // A refilled node whose disk has failed may know the layout only until it restarts.
            let may_forget = is_only_peer && !node.is_some_and(Node::is_storage_healthy);
            stays && is_current && is_settled_member && !may_forget && state.problem(id).is_none()
        })
    }

    /// Counts the storage nodes of `ring`, excluding any whose removal has been requested and may
    /// still be in flight.
    fn remaining_storage_nodes(&self, ring: &Ring) -> usize {
        let stays = |node: &&NodeSpec| {
            node.weight > Weight::ZERO && !self.operator.is_removal_requested(node.id)
        };
        ring.nodes().filter(stays).count()
    }

    /// Counts the live nodes that are neither the victim nor due for removal.
    fn healthy_nodes(&self) -> usize {
        let is_healthy = |node: &&Node| {
            let stays =
                node.state() == NodeState::Live && !self.operator.is_removal_requested(node.id());
            stays && self.victim != Some(node.id())
        };
        self.cluster.nodes().filter(is_healthy).count()
    }

    /// Returns whether a membership action is safe given the victim's faulty disk.
    pub(super) fn is_change_safe(&self, action: MembershipAction) -> bool {
        let Some(victim) = self.victim else {
            return true;
        };
        // The victim must not be left with the only copy of any data.
        let is_last = action.may_shrink() && self.healthy_nodes() <= 2;
        let may_become_leader = match action {
            MembershipAction::LeadOn(_) => true,
            _ => action.may_shrink() && self.may_lead(victim, REMOVED_MAX),
        };
        !(is_last || may_become_leader && self.may_lose_synced_data(victim))
    }

    /// Returns whether a node's disk may lose data that it reported as synced.
    fn may_lose_synced_data(&self, node: NodeId) -> bool {
        self.cluster.disk(node).is_some_and(|disk| {
            let faults = disk.borrow().faults();
            faults.lying_sync > 0 || faults.misdirected > 0
        })
    }

    /// Returns whether `node` leads a change, or could once `removed` other nodes have left.
    ///
    /// A leader's decision exists only on its own disk until others learn of it. If that disk loses
    /// synced data, the leader may decide a second time.
    fn may_lead(&self, node: NodeId, removed: usize) -> bool {
        let leads = |layout: &Layout| layout.lead().is_some_and(|lead| lead.leader == node);
        let is_next = |layout: &Layout| {
            let before = layout.reads().nodes().filter(|other| other.id < node);
            before
                .filter(|other| !self.operator.is_removal_requested(other.id))
                .count()
                <= removed
        };
        let mut layouts = self.cluster.nodes().filter_map(Node::layout);
        layouts.any(|layout| leads(layout) || is_next(layout))
    }
}
