//! What a run may do to the node whose disk does not keep what it is given: no more than the store
//! promises to bear.

use ringlab::ring::{NodeId, NodeSpec, Ring, Weight};
use ringlab::store::model::settings::{Setting, TOMBSTONE_GRACE};
use ringlab::store::protocol::layout::Layout;
use ringlab::store::protocol::message::NodeState;

use super::Run;
use crate::campaign::fault::{Fault, Place};
use crate::campaign::script::Move;
use crate::world::cluster::Node;

/// Nodes that one wish of an operator removes at most.
const REMOVED_MAX: usize = 1;

impl Run<'_> {
    /// A fault that takes what is stored may only do so where another copy is left: at one node in a
    /// run, and where two have acknowledged each write.
    pub(super) fn allowed(&mut self, fault: Fault) -> Option<Fault> {
        let Some(Place(place)) = fault.damages() else {
            return Some(fault);
        };
        let spoils = matches!(fault, Fault::FlippedBits(..) | Fault::MisdirectedWrites(..));
        if spoils && self.script.setup.settings.tombstone_grace < TOMBSTONE_GRACE {
            // The mark of a forgotten key has no other copy.
            return None;
        }
        let nodes: Vec<NodeId> = self.cluster.nodes().map(Node::id).collect();
        let layouts = self.cluster.nodes().filter_map(Node::layout);
        let stored_on = layouts.map(|layout| {
            let soon = layout.change().map(|change| &change.after.ring);
            let rings = [Some(layout.reads()), soon].into_iter().flatten();
            rings.map(|ring| self.staying_in(ring)).min().unwrap_or(0)
        });
        let copies = self.chosen.least(Setting::W).min(stored_on.min()? as u64);
        if copies < 2 {
            return None;
        }
        let victim = *self
            .victim
            .get_or_insert(nodes[place as usize % nodes.len()]);
        let may_forget = matches!(fault, Fault::LyingSyncs(_) | Fault::MisdirectedWrites(..));
        if may_forget && self.may_lead(victim, 0) {
            return None;
        }
        let place = nodes.iter().position(|&node| node == victim)?;
        Some(fault.damaging(Place(u32::try_from(place).ok()?)))
    }

    /// How many nodes of a ring store, and no operator wants to be without: such a wish may be on
    /// its way.
    fn staying_in(&self, ring: &Ring) -> usize {
        let stays =
            |node: &&NodeSpec| node.weight > Weight::ZERO && !self.operator.parts_with(node.id);
        ring.nodes().filter(stays).count()
    }

    /// How many nodes are live, have no damage of their own, and are to stay.
    fn sound_nodes(&self) -> usize {
        let is_sound = |node: &&Node| {
            let stays = node.state() == NodeState::Live && !self.operator.parts_with(node.id());
            stays && self.victim != Some(node.id())
        };
        self.cluster.nodes().filter(is_sound).count()
    }

    /// Whether an operator may want this now, with the damage there is.
    pub(super) fn bears(&self, wanted: Move) -> bool {
        let Some(victim) = self.victim else {
            return true;
        };
        // One who has damage of its own must not be left with the only copies.
        let is_last = wanted.takes_away() && self.sound_nodes() <= 2;
        let comes_to_lead = match wanted {
            Move::LeadOn(_) => true,
            _ => wanted.takes_away() && self.may_lead(victim, REMOVED_MAX),
        };
        !(is_last || comes_to_lead && self.forgets(victim))
    }

    /// Whether a node's disk loses what it says that it has synced.
    fn forgets(&self, node: NodeId) -> bool {
        self.cluster.disk(node).is_some_and(|disk| {
            let faults = disk.borrow().faults();
            faults.lying_sync > 0 || faults.misdirected > 0
        })
    }

    /// Whether a node leads a change, or may once so many others are removed. What such a node decided
    /// stands on its disk alone until others have heard: if that forgets what it had synced, it decides
    /// a second time.
    fn may_lead(&self, node: NodeId, removed: usize) -> bool {
        let leads = |layout: &Layout| layout.lead().is_some_and(|lead| lead.leader == node);
        let is_next = |layout: &Layout| {
            let before = layout.reads().nodes().filter(|other| other.id < node);
            before
                .filter(|other| !self.operator.parts_with(other.id))
                .count()
                <= removed
        };
        let mut layouts = self.cluster.nodes().filter_map(Node::layout);
        layouts.any(|layout| leads(layout) || is_next(layout))
    }
}
