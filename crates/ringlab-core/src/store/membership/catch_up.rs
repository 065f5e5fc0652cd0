//! Catches up with a settled layout received from a peer.
//!
//! A node falls behind if a change ended without it or its disk lost some steps. If the new layout
//! excludes it, it stops serving requests, sets its data aside and delivers its remaining hints.

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::protocol::layout::{Layout, Placement, Stage, Step};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{MembershipMessage, Message, NodeState};
use crate::store::replica::Replica;
use crate::store::replica::journal::Entry;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use super::leader::Leader;
use super::{Context, MembershipState};

/// The stage that a node without a layout reports. It precedes all others.
const NO_LAYOUT: Stage = Stage {
    version: 0,
    step: Step::Announced,
};

impl MembershipState {
    /// Polls a random node of the last known ring, which replies with its layout if that is newer.
    ///
    /// A removed node does not gossip, so this is how it finds the current owners for its hints.
    pub(crate) fn request_layout(&self, replica: &Replica<impl Disk>, out: &mut Outbox<'_>) {
        let Some(layout) = &self.layout else {
            return;
        };
        let ring = layout.reads();
        let index = out.random_below(ring.len().max(1) as u64) as usize;
        if let Some(node) = ring.nodes().nth(index) {
            self.inquire(node.id, replica, out);
        }
    }

    /// Asks `peer` for its stage, and for its layout if that is newer.
    pub(crate) fn inquire(&self, peer: NodeId, replica: &Replica<impl Disk>, out: &mut Outbox<'_>) {
        let inquire = MembershipMessage::Poll {
            generation: replica.generation(),
            stage: self.layout.as_ref().map_or(NO_LAYOUT, Layout::stage),
        };
        out.send(peer, Message::Membership(inquire));
    }

    /// Keeps a change going if `message` shows that this node has lost what came before it.
    ///
    /// A wiped node has nothing to release, so it acknowledges that step at once. A restored node that
    /// lacks the layout which the change starts from asks for it, because gossip may be off. One that
    /// has forgotten the change itself learns it from a takeover, and resyncs what it had gained.
    pub(crate) fn handle_forgotten_change(
        &mut self,
        peer: NodeId,
        message: &MembershipMessage,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let version = match (message, &self.layout) {
            (&MembershipMessage::Advance(stage), None) if stage.step == Step::Released => {
                return out.send(
                    peer,
                    Message::Membership(MembershipMessage::AdvanceAck(stage)),
                );
            }
            // The sender has no layout. A leader must not wait for it to release data that it has
            // lost.
            (MembershipMessage::Poll { stage, .. }, _) if *stage == NO_LAYOUT => {
                return self.with_leader(out, |leader, _| leader.note_wiped(peer));
            }
            (MembershipMessage::Takeover(change, _), Some(layout))
                if self.missed_version == Some(change.version)
                    && layout.stage().version < change.version =>
            {
                return self.handle_announce(peer, change.clone(), cx, out);
            }
            // A node that is still in a much older change cannot take up this one by itself.
            (
                MembershipMessage::Announce(change)
                | MembershipMessage::Abort(change, _)
                | MembershipMessage::Takeover(change, _),
                Some(layout),
            ) if layout.change().is_some() && layout.stage().version + 1 < change.version => {
                change.version
            }
            (MembershipMessage::Advance(stage), _) => stage.version,
            (MembershipMessage::Stream { version }, _) => *version,
            (MembershipMessage::Batch(batch), _) => batch.version,
            _ => return,
        };
        // The change does not start from this node's layout, so at least one change is missing
        // here.
        if self
            .layout()
            .is_some_and(|layout| layout.last_settled().0 + 1 < version)
        {
            self.inquire(peer, cx.replica, out);
        }
    }

    /// Sends the settled layout to `node`. Does nothing during a change.
    pub(crate) fn send_layout(&self, node: NodeId, out: &mut Outbox<'_>) {
        let settled = |layout: &&Layout| layout.change().is_none();
        if let Some(layout) = self.layout.as_ref().filter(settled) {
            let message = MembershipMessage::Layout {
                version: layout.stage().version,
                placement: layout.placement().clone(),
                led_by: layout.ended_by(),
            };
            out.send(node, Message::Membership(message));
        }
    }

    /// During a change, sends the layout that it started from to a node at `stage`, if that node
    /// has an even older one. It could not follow the change otherwise.
    pub(super) fn send_layout_before_change(
        &self,
        node: NodeId,
        stage: Stage,
        out: &mut Outbox<'_>,
    ) {
        let Some(layout) = self
            .layout
            .as_ref()
            .filter(|layout| layout.change().is_some())
        else {
            return;
        };
        let (version, placement) = layout.last_settled();
        let step = Step::Released;
        // A node without any layout gets this one with the announcement.
        if NO_LAYOUT < stage && stage < (Stage { version, step }) {
            let message = MembershipMessage::Layout {
                version,
                placement: placement.clone(),
                led_by: layout.ended_by(),
            };
            out.send(node, Message::Membership(message));
        }
    }

    /// Adopts a settled layout received from a peer, if it is ahead of the local one.
    pub(super) fn handle_layout(
        &mut self,
        from: NodeId,
        version: u64,
        placement: Placement,
        led_by: Option<NodeId>,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let step = Step::Released;
        let Some(local) = self.layout.as_ref().map(Layout::stage) else {
            // This is remembered so that a repeated old announcement cannot make a removed id a
            // member again. A node that the layout does list adopts it in `Node::rejoin_if_listed`.
            if placement.ring.node(self.id).is_none() {
                self.excluded_version = self.excluded_version.max(Some(version));
            }
            return;
        };
        if local >= (Stage { version, step }) {
            return;
        }
        // The leader of this change may still have followers to release. A restored leader gives up
        // instead: it may have finished long ago, and would wait for nodes that have left.
        if let Some(leader) = &mut self.leader
            && leader.leads_to(version)
            && !cx.replica.damage().is_restored()
            && leader.handle_settled(from, &placement, led_by, out)
        {
            return;
        }
        let followers = self.leader.as_ref().map(Leader::followers);
        self.step_down(out);
        let is_excluded = placement.ring.node(self.id).is_none();
        // A node that a later change has removed took no part in that change. It must set its data
        // aside, whereas finishing its own change would delete ranges.
        let was_removed_later = is_excluded && version > local.version;
        if !was_removed_later && self.finish_change_as(&placement, cx, out) {
            self.skip_to_version(version, placement, cx, out);
        } else if is_excluded {
            self.leave(version, placement, cx, out);
        } else {
            // No change can move a member's ranges without its acknowledgements, so the disk has
            // lost them.
            self.adopt_lost_layout(version, placement, cx, out);
        }
        self.record_ended_by(led_by, cx.replica, out);
        // With gossip disabled, this node's followers would otherwise wait forever.
        for node in followers.into_iter().flatten() {
            self.send_layout(node, out);
        }
    }

    /// Records the leader of the change that produced an adopted layout, if it is known.
    pub(crate) fn record_ended_by(
        &mut self,
        led_by: Option<NodeId>,
        replica: &mut Replica<impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        if let (Some(layout), Some(leader)) = (&mut self.layout, led_by) {
            layout.set_ended_by(led_by);
            replica.write_journal(&Entry::EndedBy(leader), out);
        }
    }

    /// Finishes a change that peers completed or aborted without this node, given its outcome.
    /// Returns `false` if `placement` cannot be reached from the local stage.
    pub(super) fn finish_change_as(
        &mut self,
        placement: &Placement,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) -> bool {
        let Some(layout) = &mut self.layout else {
            return false;
        };
        let Some(change) = layout.change().cloned() else {
            return layout.placement() == placement;
        };
        let was_committed = change.after == *placement;
        let current = layout.stage().step;
        let last = match was_committed {
            // A node that has taken `Withdrawn` has missed writes to the new owners. One that has
            // committed may have missed writes to the old ones. Neither can reach the other
            // outcome.
            true if current != Step::Withdrawn => Step::Retired,
            false if change.before == *placement && current <= Step::Withdrawn => Step::Withdrawn,
            _ => return false,
        };
        if current < last {
            layout.take(last);
            cx.replica.write_journal(&Entry::Step(last), out);
        }
        match last {
            Step::Withdrawn => self.roll_back(out),
            _ if self.state == NodeState::Joining => self.enter_state(NodeState::Live, out),
            _ => {}
        }
        self.release(cx, out);
        true
    }

    /// Skips to a later version of the same placement, past aborted changes.
    fn skip_to_version(
        &mut self,
        version: u64,
        placement: Placement,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let Some(layout) = &mut self.layout else {
            return;
        };
        if version > layout.stage().version {
            layout.skip_to_version(version, placement.clone());
            // The leader of the last aborted change may still be waiting for this node.
            self.acknowledged = Some(layout.stage());
            cx.replica
                .write_journal(&Entry::Layout(version, placement), out);
            self.delete_unowned(cx.replica);
            self.update_gossip_peers(cx, out);
        }
    }

    /// Adopts a layout that needed this node's acknowledgement but is missing from its disk.
    pub(crate) fn adopt_lost_layout(
        &mut self,
        version: u64,
        placement: Placement,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        match self.layout {
            Some(_) => self.recover_from_lost_layout(&placement, cx.replica, out),
            None => self.recover_from_wipe(&placement, cx.replica, out),
        }
        let step = Step::Released;
        self.acknowledged = Some(Stage { version, step });
        let layout = Layout::settled(version, placement.ring.clone(), placement.sizes);
        self.layout = Some(layout);
        // The refilled records may lack dots of the old actor, which its next dot would seem to
        // cover.
        cx.replica.renew_actor(version);
        cx.replica
            .write_journal(&Entry::Layout(version, placement), out);
        self.await_announcement(out);
        self.update_gossip_peers(cx, out);
    }

    /// Leaves the cluster and gives up all replica data. From now on the node only delivers hints.
    fn leave(
        &mut self,
        version: u64,
        placement: Placement,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let step = Step::Released;
        self.step_down(out);
        self.transfer = None;
        self.step_append = None;
        self.acknowledged = Some(Stage { version, step });
        self.received = RangeSet::default();
        let layout = Layout::settled(version, placement.ring.clone(), placement.sizes);
        self.layout = Some(layout);
        // If a crash interrupts what follows, this entry makes the next start set the data aside.
        cx.replica
            .write_journal(&Entry::Layout(version, placement.clone()), out);
        if self.state != NodeState::Removed {
            self.enter_state(NodeState::Removed, out);
        }
        self.update_gossip_peers(cx, out);
        let owners = |key: &Key| placement.replicas(key.token()).to_vec();
        cx.replica.retarget_hints(owners, out);
        cx.replica.release_all(version, out);
    }
}
