//! The operator of the runs on the released constructors. Their recorded histories must not change,
//! so this one does not go by the status.

use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::NodeState;
use ringlab_core::store::protocol::layout::{Layout, Lead};

use super::Run;
use crate::world::cluster::Node;

impl Run<'_> {
    /// Takes the next step towards replacing the dead node. A change that waits for it is taken
    /// over first.
    ///
    /// Contacts a node that is in a change, or else the most up-to-date one. A node that missed a
    /// change would start another with the same version.
    pub(super) fn replace_dead_node(&mut self) {
        let Some(dead) = self.dead else {
            return;
        };
        let has_rejoined = |node: &Node| self.cluster.is_up(dead) && node.layout().is_some();
        if !self.is_victim_abandoned
            && !self.is_taken_over
            && self.cluster.node(dead).is_some_and(has_rejoined)
        {
            // The node has rejoined, and resyncs its data by itself. If it was leading a change when
            // it lost its disk, that change still has to be taken over.
            self.dead = None;
            self.next_supervision.get_or_insert(self.cluster.now());
            return;
        }
        // A node that is declared lost must not return during the change.
        self.cluster.crash(dead);
        let is_active =
            |node: &&Node| self.cluster.is_up(node.id()) && node.state() != NodeState::Removed;
        let layout_of = |node: &Node| Some((node.id(), node.layout()?.clone()));
        let layouts = self.cluster.nodes().filter(is_active).filter_map(layout_of);
        let layouts: Vec<_> = layouts.collect();
        let progress =
            |(_, layout): &&(NodeId, Layout)| (layout.change().is_some(), layout.stage());
        let Some((contact, layout)) = layouts.iter().max_by_key(progress).cloned() else {
            return;
        };
        let is_blocked = layout
            .change()
            .is_some_and(|change| change.nodes.contains(&dead));
        if is_blocked {
            // Repeat the takeover if some leader does not know that the node is lost.
            let is_unaware = |lead: &Lead| !lead.lost.contains(&dead);
            let leads = layouts
                .iter()
                .filter_map(|(node, layout)| Some((node, layout.lead()?)));
            let unaware = leads.filter(|(_, lead)| is_unaware(lead));
            if let Some((&contact, _)) = unaware.max_by_key(|(_, lead)| lead.term) {
                self.is_taken_over = true;
                self.cluster.take_over(contact, &[dead]);
            }
        } else if layout.reads().node(dead).is_none() {
            self.cluster.destroy(dead);
            self.is_dead_removed = true;
        } else if let Some(replacement) = self.replacement(layout.reads()) {
            self.layout_changes = true;
            self.cluster.replace(contact, dead, replacement);
        }
    }
}
