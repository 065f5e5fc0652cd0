//! Unblocks a change that waits for a lost or wiped node.
//!
//! The coordinator takes the change over without that node, which completes it if it was committed
//! and aborts it otherwise. A single further change then leads from wherever the cluster ended up
//! to the spec, so it includes both the blocked change and the one that unblocked it.

use std::sync::Arc;

use ringlab_core::internal::protocol::Placement;
use ringlab_core::internal::sorted;
use ringlab_core::ring::{NodeId, NodeSpec};
use ringlab_core::store::protocol::layout::MembershipChange;

use super::active_change::Takeover;
use super::rings::Rings;
use super::{COORDINATOR, Engine};
use crate::engine::protocol::ClusterSpec;
use crate::world::fault::Fault as WorldFault;

impl Engine {
    /// Returns the nodes that keep the change in progress from finishing, because they are down,
    /// paused or partitioned. Healing them unblocks it, as does removing or replacing those that
    /// are down.
    #[must_use]
    pub fn blocking_nodes(&self) -> Vec<NodeId> {
        let layout = self.layout();
        let participants = layout
            .change()
            .into_iter()
            .flat_map(|change| &*change.nodes);
        let blocks = |&node: &NodeId| !layout.has_lost(node) && !self.is_reachable(node);
        participants.copied().filter(blocks).collect()
    }

    /// Submits the takeover once the change is announced, and continues once it has ended.
    pub(super) fn drive_takeover(&mut self) {
        if let Some(takeover) = self.active_change.advance_takeover(&mut self.cluster) {
            self.continue_after(&takeover);
        }
    }

    fn continue_after(&mut self, takeover: &Takeover) {
        let settled = self.layout().placement().clone();
        let is_outside = |id: &&NodeId| settled.ring.node(**id).is_none();
        for &id in takeover.joining.iter().filter(is_outside) {
            self.renumber(id);
        }
        for &id in takeover.excluded.iter().filter(is_outside) {
            self.cluster.inject(WorldFault::Destroy(id));
        }
        let change = self.report_from(&settled, &takeover.target);
        if change != MembershipChange::default() {
            self.submit_change(change);
        } else {
            self.last_change.record_end(self.cluster.now());
        }
    }

    /// Restates the report of a change that waits for a takeover. The ring that it was planned from
    /// may never serve.
    pub(super) fn report_takeover(&mut self) {
        if let Some(target) = self.active_change.takeover().map(|it| it.target.clone()) {
            self.report_from(&self.layout().placement().clone(), &target);
        }
    }

    /// Reports the change that leads from `serving` to the spec, and returns it. `target` is where
    /// the blocked change leads.
    fn report_from(&mut self, serving: &Placement, target: &ClusterSpec) -> MembershipChange {
        let change = self.change_from(serving);
        let Some(action) = self
            .last_change
            .report()
            .map(|report| report.action.clone())
        else {
            return change;
        };
        let members = serving.ring.nodes().filter(|node| node.id != COORDINATOR);
        let is_committed = serving.sizes == target.settings.quorum_config()
            && members.count() == target.nodes.len()
            && (target.nodes.iter()).all(|node| serving.ring.node(node.id) == Some(node));
        if is_committed && *self.spec == *target {
            // The blocked change was the only one, and its report stands.
            return change;
        }
        if is_committed {
            self.last_change.exclude_merged();
        }
        self.rings = Rings::new(serving.ring.clone(), &self.contents);
        self.bump_all_revisions();
        let previous = self.track(action, &change, serving.sizes);
        self.rings.set_previous(previous);
        change
    }

    /// Returns the change that leads from `settled` to the spec.
    fn change_from(&self, settled: &Placement) -> MembershipChange {
        let mut change = MembershipChange::default();
        for node in &self.spec.nodes {
            let Some(old) = settled.ring.node(node.id) else {
                change.add.push(node.clone());
                continue;
            };
            if old.weight != node.weight {
                change.reweight.push((node.id, node.weight));
            }
            if old.zone != node.zone {
                change.rezone.push((node.id, node.zone.clone()));
            }
        }
        let members = settled.ring.nodes().map(|node| node.id);
        let leaving = members.filter(|&id| id != COORDINATOR && !self.is_in_spec(id));
        (change.lost, change.remove) = leaving.partition(|&id| self.faults.is_lost(id));
        let quorum = self.spec.settings.quorum_config();
        change.sizes = (quorum != settled.sizes).then_some(quorum);
        change
    }

    /// Gives a node whose join was aborted a new id, wherever the old one is mentioned.
    fn renumber(&mut self, old: NodeId) {
        let mut nodes = self.spec.nodes.iter();
        let Some(node) = nodes.find(|node| node.id == old).cloned() else {
            return;
        };
        let new = NodeId(self.spec.next_id);
        renumber_in(&mut self.spec, &node, new);
        for state in self.undo.states_mut() {
            renumber_in(&mut state.spec, &node, new);
        }
        self.queue.renumber(old, new);
    }
}

fn renumber_in(spec: &mut Arc<ClusterSpec>, node: &NodeSpec, new: NodeId) {
    let is_same = |other: &NodeSpec| other.id == node.id && other.name == node.name;
    if let Some(index) = spec.nodes.iter().position(is_same)
        && spec.next_id <= new.0
    {
        let spec = Arc::make_mut(spec);
        spec.nodes[index].id = new;
        sorted::sort_by_key(&mut spec.nodes, |node| node.id);
        spec.next_id = new.0 + 1;
    }
}
