//! Wiped and restored disks, and the server's response to them.

use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab::store::protocol::NodeState;
use ringlab::store::protocol::layout::Layout;
use ringlab::time::Instant;

use super::Run;
use crate::campaign::fault::{ActiveFault, NodeIndex};
use crate::world::cluster::Node;
use crate::world::disk::SimulatedDisk;
use crate::world::fault::Fault;

/// How often the server checks whether a change is stuck.
const SUPERVISION_INTERVAL: Duration = Duration::from_millis(250);
/// The age of a copy by which peers have heard of the writes that it lacks.
const UNNOTICED_AGE_MAX: Duration = Duration::from_millis(500);

/// A copy of the victim's disk.
pub(super) struct Backup {
    node: NodeId,
    taken: Instant,
    disk: SimulatedDisk,
}

impl Run<'_> {
    pub(super) fn wipe_and_refill(&mut self, step: usize, index: NodeIndex, downtime: Duration) {
        if let Some(node) = self.choose_victim(index) {
            self.cluster.inject(Fault::Wipe(node));
            self.restart_after(step, node, downtime);
        }
    }

    pub(super) fn back_up(&mut self, index: NodeIndex) {
        if let Some(node) = self.choose_victim(index)
            && let Some(disk) = self.cluster.disk(node)
        {
            self.backup = Some(Backup {
                node,
                taken: self.cluster.now(),
                disk: disk.borrow().clone(),
            });
        }
    }

    pub(super) fn restore(&mut self, step: usize, is_flagged: bool, downtime: Duration) {
        let Some(Backup { node, taken, disk }) = &self.backup else {
            return;
        };
        let (node, copy) = (*node, Box::new(disk.clone()));
        let age = self.cluster.now().since(*taken);
        let is_unsafe = self.trial.has_unsafe_restores;
        let is_upgraded = self.cluster.is_upgraded();
        let may_resurrect = age >= self.trial.setup.settings.tombstone_grace && !is_upgraded;
        if may_resurrect && !is_unsafe || self.choose_victim(NodeIndex(0)).is_none() {
            return;
        }
        // Peers must have heard of a later checkpoint, and be reachable when the node starts.
        let is_noticed = is_upgraded && age >= UNNOTICED_AGE_MAX && self.ongoing.is_empty();
        let is_flagged = is_flagged || !(is_noticed || is_unsafe);
        self.cluster.restore(node, &copy, is_flagged);
        let downtime = if is_flagged || is_unsafe {
            downtime
        } else {
            Duration::ZERO
        };
        self.restart_after(step, node, downtime);
    }

    pub(super) fn restart_after(&mut self, step: usize, node: NodeId, downtime: Duration) {
        let restart = self.cluster.now() + downtime;
        self.ongoing
            .insert((restart, step), ActiveFault::Down(node));
        self.next_supervision.get_or_insert(restart);
    }

    /// Does what the server's supervisor does: has a change taken over if its leader has forgotten
    /// it or a participant was wiped. It would otherwise never end, nor let the wiped node refill.
    pub(super) fn supervise(&mut self) {
        let now = self.cluster.now();
        if self.next_supervision.is_none_or(|due| due > now) {
            return;
        }
        self.next_supervision = Some(now + SUPERVISION_INTERVAL);
        let cluster = &self.cluster;
        let is_running = |node: &&Node| cluster.is_up(node.id()) && !cluster.is_paused(node.id());
        let running = || cluster.nodes().filter(is_running);
        let progress = |layout: &&Layout| (layout.stage(), layout.lead().map(|lead| lead.term));
        let latest = running().filter_map(Node::layout).max_by_key(progress);
        let Some((latest, lead)) = latest.and_then(|layout| Some((layout, layout.lead()?))) else {
            return;
        };
        let version = latest.stage().version;
        let members = || running().filter(|node| latest.has(node.id()));
        let layouts = || {
            let serving = members().filter(|node| node.state() != NodeState::Removed);
            serving.filter_map(|node| Some((node.id(), node.layout()?)))
        };
        let is_forgotten =
            layouts().any(|(id, layout)| id == lead.leader && layout.stage().version < version);
        let is_wiped = |node: &&Node| node.layout().is_none() && !node.corrupt_ranges().is_empty();
        let wiped: Vec<NodeId> = members().filter(is_wiped).map(Node::id).collect();
        let knows_change =
            |layout: &Layout| layout.change().is_some() && layout.stage().version == version;
        let successor = layouts().find(|(_, layout)| knows_change(layout));
        if let Some((successor, _)) = successor.filter(|_| is_forgotten || !wiped.is_empty()) {
            self.cluster.take_over(successor, &wiped);
        }
    }
}

#[cfg(test)]
mod tests;
