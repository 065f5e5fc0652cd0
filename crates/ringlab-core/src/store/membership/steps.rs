//! Takes the steps of a membership change on this node and acknowledges them to the leader.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::protocol::layout::{Change, ChangeError, Layout, Lead, Placement, Stage, Step};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Event, MembershipMessage, Message, NodeState};
use crate::store::replica::Replica;
use crate::store::replica::journal::{Announced, Entry};
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use super::claimant::refuse;
use super::leader::Leader;
use super::recovery::{resync_copies, resync_missing_copies, schedule_resync};
use super::{Context, MembershipState};

impl MembershipState {
    /// Acknowledges the current step once it is durable and no request from an earlier stage is in
    /// flight. Returns whether an acknowledgement was sent.
    ///
    /// Call this after every input, since any input may remove the last obstacle.
    pub(crate) fn acknowledge_step(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) -> bool {
        let Some(layout) = &self.layout else {
            return false;
        };
        let stage = layout.stage();
        let Some(leader) = layout.lead().map(|lead| lead.leader) else {
            return false;
        };
        let is_stored = |append| cx.replica.is_durable(append);
        // The leader builds on an acknowledged step, so a crash must not be able to undo it.
        if !self.step_append.is_none_or(is_stored) {
            return false;
        }
        // The peers can take the step while this node still waits for its requests to end.
        self.with_leader(out, |leader, out| leader.handle_step_synced(stage, out));
        // An older request may use replicas that the next step copies from or takes out of use.
        if self.acknowledged >= Some(stage) || !cx.coordinator.is_drained_before(stage) {
            return false;
        }
        if stage.step == Step::Announced && cx.replica.damage().needs_resync() {
            // Finish the resync first: after the acknowledgement, peers copy and rely on this data.
            return false;
        }
        if self.must_repair_before_commit(cx.replica)
            || self.has_blocking_hints(stage.step, cx.replica)
        {
            return false;
        }
        self.acknowledged = Some(stage);
        self.send_ack(leader, stage, out);
        true
    }

    /// Returns whether this node has damage that the current quorums can repair, and the announced ones
    /// could not, because they let a write have only one copy.
    fn must_repair_before_commit(&self, replica: &Replica<impl Disk>) -> bool {
        let is_announced = |layout: &&Layout| layout.stage().step == Step::Announced;
        let layout = self.layout.as_ref().filter(is_announced);
        let is_damaged = replica.damage().needs_resync() || replica.read_failure().is_some();
        let copies = |placement: &Placement| placement.effective_quorum().min_copies();
        let ends_redundancy =
            |change: &Arc<Change>| copies(&change.before) > 1 && copies(&change.after) == 1;
        is_damaged && layout.and_then(Layout::change).is_some_and(ends_redundancy)
    }

    /// Acknowledges `stage`. The acknowledgement of an announcement also identifies the change.
    fn send_ack(&self, to: NodeId, stage: Stage, out: &mut Outbox<'_>) {
        let change = self.layout.as_ref().and_then(Layout::change);
        let announced = change.filter(|change| {
            let version = change.version;
            let step = Step::Announced;
            stage == Stage { version, step }
        });
        let ack = match announced {
            Some(change) => MembershipMessage::AnnounceAck(change.clone()),
            None => MembershipMessage::AdvanceAck(stage),
        };
        out.send(to, Message::Membership(ack));
    }

    /// Returns the layout that a crash would restore, if requests must use it instead of `layout`
    /// until the latest step is durable.
    ///
    /// Otherwise a replica could hold a write for a change that no node remembers. Likewise, a
    /// write sent only to the old owners during an abort would be missed if a crash undid the abort
    /// and the change went ahead.
    pub(crate) fn durable_layout(
        &self,
        layout: &Layout,
        replica: &Replica<impl Disk>,
    ) -> Option<Layout> {
        let is_stored = |append| replica.is_durable(append);
        if self.step_append.is_none_or(is_stored) {
            return None;
        }
        let Stage { version, step } = layout.stage();
        let announced = Stage {
            version,
            step: Step::Announced,
        };
        match step {
            Step::Withdrawn if self.acknowledged >= Some(announced) => Some(layout.as_announced()),
            Step::Announced | Step::Withdrawn => Some(layout.before()),
            // The leader has stored the commit, so these steps are repeated if a crash undoes them
            // here.
            Step::Committed | Step::Retired | Step::Released => None,
        }
    }

    /// Records that the `Released` step is durable. A leaving node becomes `Removed`, unless it
    /// leaves in the next change, which may have been announced in the meantime.
    pub(crate) fn handle_release_synced(&mut self, stage: Stage, out: &mut Outbox<'_>) {
        self.acknowledged = self.acknowledged.max(Some(stage));
        let is_last = self.layout.as_ref().map(Layout::stage) == Some(stage);
        if self.state == NodeState::Leaving && is_last {
            self.enter_state(NodeState::Removed, out);
        }
    }

    /// Takes the `Announced` step of `change`, first catching up if this node is behind.
    pub(super) fn handle_announce(
        &mut self,
        from: NodeId,
        change: Arc<Change>,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let stage = Stage {
            version: change.version,
            step: Step::Announced,
        };
        let was_removed = self.excluded_version >= Some(change.version)
            && change.before.ring.node(self.id).is_some();
        if was_removed && self.layout.is_none() {
            // A restored peer is repeating a change from before this node's id left the cluster.
            return;
        }
        self.abandon_if_superseded(&change, cx, out);
        if self.conflicts_with(&change) {
            return;
        }
        if self.layout.as_ref().map(Layout::stage) >= Some(stage) {
            return self.handle_repeated_announce(from, stage, cx.replica, out);
        }
        self.finish_previous_change(&change, cx, out);
        // Node ids are never reused, and this node's data may be outdated or gone.
        if self.has_left() {
            return refuse(from, ChangeError::WasRemoved(self.id), out);
        }
        // Records resurrected by corruption must not be mistaken for data from this change.
        self.delete_unowned(cx.replica);
        let needs_resync = cx.replica.damage().needs_resync();
        let mut announced = Announced::from(&*change);
        let is_member = change.before.ring.node(self.id).is_some();
        match &mut self.layout {
            // The previous change could not be finished, and this one cannot start on top of it.
            Some(layout) if layout.change().is_some() => {
                if !is_member {
                    // This node is stuck joining through an abandoned change that no peer knows.
                    refuse(from, ChangeError::WasRemoved(self.id), out);
                }
                return;
            }
            // The usual case. A node that is joining needs no continuity, since it has no data to
            // rely on.
            Some(layout) if !is_member || layout.is_before(&change) => {
                let before = change.version - 1;
                if is_member && layout.stage().version < before {
                    // This node missed some aborted changes and the node ids they allocated.
                    layout.skip_to_version(before, change.before.clone());
                    announced.before = Some(change.before.clone());
                }
                layout.announce(change.clone());
            }
            // The node has no layout, or one that the change does not start from. That is normal
            // for a joining node, but a member must have lost data.
            stale => {
                let was_wiped = stale.is_none();
                if is_member {
                    if was_wiped {
                        self.recover_from_wipe(&change.before, cx.replica, out);
                    } else {
                        self.recover_from_lost_layout(&change.before, cx.replica, out);
                    }
                    cx.replica.renew_actor(change.version);
                }
                announced.before = Some(change.before.clone());
                self.layout = Some(Layout::announced(change.clone()));
            }
        }
        self.journal_step(&Entry::Announced(announced), stage, cx.replica, out);
        // Before the restore, this node may already have streamed its ranges for this change. It
        // must then decline the writes that go to the old owners only.
        if is_member && cx.replica.damage().is_restored() {
            self.interrupted_version = Some(change.version);
            // It may also have received ranges. A resync that has waited for an operator covers only the
            // ranges of the old layout by now, so it must take up these again.
            let gained = change.copied_to(self.id);
            let uncovered = gained.difference(cx.replica.damage().ranges());
            resync_copies(cx.replica, &uncovered, out);
        }
        // The ranges that arrive may lack dots which this node assigned when it last owned them.
        if change.targets.contains(&self.id) {
            cx.replica.renew_actor(change.version);
        }
        out.observe(Event::StepTaken {
            version: stage.version,
            step: stage.step,
        });
        if change.after.ring.node(self.id).is_none() {
            self.enter_state(NodeState::Leaving, out);
        }
        let missed = self
            .missed_version
            .take_if(|version| *version <= change.version);
        if missed == Some(change.version) {
            // The sources may count their batches as delivered, and would not send them again.
            resync_copies(cx.replica, &change.copied_to(self.id), out);
        } else if needs_resync {
            // The acknowledgement waits for the resync, which must start over with the new owners.
            schedule_resync(out);
        }
        self.update_gossip_peers(cx, out);
    }

    /// Handles an announcement that this node has already processed. If the change is over, the
    /// leader may have lost its outcome, so it is sent the current layout.
    fn handle_repeated_announce(
        &self,
        from: NodeId,
        stage: Stage,
        replica: &mut Replica<impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let is_over =
            |layout: &Layout| layout.change().is_none() && layout.stage().version == stage.version;
        if self.layout.as_ref().is_some_and(is_over) {
            self.send_layout(from, out);
        } else {
            self.repeat_ack(from, stage, replica, out);
        }
    }

    /// Returns whether this node has left the cluster, even if that is not yet durable.
    fn has_left(&self) -> bool {
        let is_settled = |layout: &Layout| layout.change().is_none();
        match self.state {
            NodeState::Leaving => self.layout.as_ref().is_some_and(is_settled),
            state => state == NodeState::Removed,
        }
    }

    /// Returns whether this node knows a different change to the same version, either in progress
    /// or finished with a different outcome. If so, it must not acknowledge `change`.
    pub(super) fn conflicts_with(&self, change: &Change) -> bool {
        self.layout.as_ref().is_some_and(|layout| {
            let is_other = match layout.change() {
                Some(local) => !local.is_same(change),
                None => {
                    let is_outcome = |outcome| layout.placement() == outcome;
                    // Without the change itself, only its outcome and its leader can be compared.
                    let same_leader = layout.ended_by() == Some(change.leader);
                    same_leader && !is_outcome(&change.after) && !is_outcome(&change.before)
                }
            };
            is_other && layout.stage().version == change.version
        })
    }

    /// Abandons the uncommitted change in progress if `change` targets the same version and
    /// declares its leader lost.
    ///
    /// The abandoned change can no longer commit. It needs an acknowledgement from the leader of
    /// `change`, which never accepted it. The exception is when it declared that node lost too, and
    /// then it is kept.
    pub(super) fn abandon_if_superseded(
        &mut self,
        change: &Change,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let Some(layout) = &self.layout else {
            return;
        };
        let is_lost = |lead: &Lead| lead.leader != self.id && change.lost.contains(&lead.leader);
        let is_committed = layout.stage().step > Step::Withdrawn;
        if is_committed || !self.conflicts_with(change) || !layout.lead().is_some_and(is_lost) {
            return;
        }
        // Each change has declared the other's leader lost, so the local one may still commit.
        if layout.has_lost(change.leader) {
            return;
        }
        let before = layout.before();
        let stage = before.stage();
        let placement = before.placement().clone();
        let was_member = placement.ring.node(self.id).is_some();
        // The requests of the abandoned change write to its new owners, and not to those of
        // `change`. They must not pass for requests of `change`, which has the same stages.
        for step in [Step::Announced, Step::Withdrawn] {
            let version = change.version;
            cx.coordinator
                .reassign_stage(Stage { version, step }, stage);
        }
        cx.replica
            .write_journal(&Entry::Layout(stage.version, placement), out);
        // This node may have accepted writes for ranges it would have gained.
        cx.replica
            .write_journal(&Entry::UnownedRecords(change.version), out);
        self.unowned_version = self.unowned_version.max(Some(change.version));
        self.layout = Some(before);
        self.acknowledged = Some(stage);
        self.transfer = None;
        if self.state == NodeState::Leaving {
            let restored = if was_member {
                NodeState::Live
            } else {
                NodeState::Joining
            };
            self.enter_state(restored, out);
        }
    }

    /// Finishes the change in progress, since the announcement of `next` proves that it is over.
    /// Either its last message is delayed or it ended without this node.
    fn finish_previous_change(
        &mut self,
        next: &Change,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let is_changing = |layout: &Layout| layout.change().is_some();
        let followers = self.leader.as_ref().map(Leader::followers);
        if self.layout.as_ref().is_some_and(is_changing)
            && self.finish_change_as(&next.before, cx, out)
        {
            self.step_down(out);
            // A node whose join was aborted will not receive the next announcement.
            for node in followers.into_iter().flatten() {
                self.send_layout(node, out);
            }
        }
    }

    /// Takes the step that `from` requests, if it is the next one and `from` is the leader.
    pub(super) fn take_step(
        &mut self,
        from: NodeId,
        stage: Stage,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        if self.state == NodeState::Removed {
            // A removed node has nothing to do, and must not hold up the change.
            return out.send(
                from,
                Message::Membership(MembershipMessage::AdvanceAck(stage)),
            );
        }
        let Some(current) = self.layout.as_ref().map(Layout::stage) else {
            return;
        };
        // The leader repeats a request whose acknowledgement it has not received.
        if current >= stage {
            return self.repeat_ack(from, stage, cx.replica, out);
        }
        let is_next = current.version == stage.version && current.step.leads_to(stage.step);
        if !is_next {
            return self.report_lag(from, current, stage, out);
        }
        // A leader that has been replaced could otherwise commit a change that its successor
        // aborts.
        if !self.is_led_by(from) {
            return self.remind_leader(from, cx.replica, out);
        }
        if stage.step == Step::Released {
            self.release(cx, out);
            return self.end_obsolete_takeover(out);
        }
        let is_behind = self.acknowledged < Some(current) && cx.replica.damage().needs_resync();
        let must_resync = is_behind || self.must_repair_before_commit(cx.replica);
        if stage.step == Step::Committed && must_resync {
            // This node has lost data, and must resync before the old owners delete their copies.
            return;
        }
        if let Some(layout) = &mut self.layout {
            layout.take(stage.step);
        }
        self.journal_step(&Entry::Step(stage.step), stage, cx.replica, out);
        out.observe(Event::StepTaken {
            version: stage.version,
            step: stage.step,
        });
        match stage.step {
            Step::Committed if self.state == NodeState::Joining => {
                self.enter_state(NodeState::Live, out);
            }
            Step::Withdrawn => self.roll_back(out),
            _ => {}
        }
    }

    /// Reports this node's stage to a peer whose request skips a step. This happens when disk
    /// corruption has erased a step that the node had acknowledged.
    pub(super) fn report_lag(
        &mut self,
        peer: NodeId,
        local: Stage,
        requested: Stage,
        out: &mut Outbox<'_>,
    ) {
        let missed_announcement =
            local.step == Step::Released && local.version + 1 == requested.version;
        if missed_announcement {
            self.missed_version = Some(requested.version);
        }
        let from_leader = local.version == requested.version && self.is_led_by(peer);
        if (missed_announcement || from_leader) && self.acknowledged >= Some(local) {
            self.send_ack(peer, local, out);
        }
    }

    fn journal_step(
        &mut self,
        entry: &Entry,
        stage: Stage,
        replica: &mut Replica<impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        self.step_append = Some(replica.journal_step(entry, stage, out));
    }

    /// Acknowledges an earlier step again. If the sender is no longer the leader, tries to abort a
    /// committed change or leads one that another node ended, it is corrected instead.
    fn repeat_ack(
        &self,
        leader: NodeId,
        stage: Stage,
        replica: &mut Replica<impl Disk>,
        out: &mut Outbox<'_>,
    ) {
        let Some(layout) = &self.layout else {
            return;
        };
        let local = layout.stage();
        // An acknowledgement lets the sender go on, so it is given only if the sender's change can
        // end as it does here.
        let from_leader = match layout.lead() {
            Some(lead) if local.version == stage.version => {
                let is_committed = local.step > Step::Withdrawn;
                lead.leader == leader && !(stage.step == Step::Withdrawn && is_committed)
            }
            None if local.version == stage.version && stage.step != Step::Released => {
                layout.ended_by().is_none_or(|ended_by| ended_by == leader)
            }
            _ => stage.step == Step::Released || !self.is_non_member(leader),
        };
        if !from_leader {
            self.send_layout(leader, out);
            self.remind_leader(leader, replica, out);
        } else if self.acknowledged >= Some(stage) {
            self.send_ack(leader, stage, out);
        }
    }

    /// Returns whether the change in progress is being aborted.
    fn is_aborting(&self) -> bool {
        let stage = self.layout.as_ref().map(Layout::stage);
        stage.is_some_and(|stage| stage.step == Step::Withdrawn)
    }

    /// Takes the `Released` step: deletes the ranges this node does not own in the final layout.
    ///
    /// The acknowledgement is sent once the deletion is durable. If the deletion fails, the
    /// leader's next retry attempts it again.
    pub(super) fn release(&mut self, cx: &mut Context<'_, impl Disk>, out: &mut Outbox<'_>) {
        let is_aborting = self.is_aborting();
        let Some(layout) = &mut self.layout else {
            return;
        };
        let (Some(change), Some(lead)) = (layout.change().cloned(), layout.lead()) else {
            return;
        };
        let leader = lead.leader;
        let version = change.version;
        let step = Step::Released;
        let empty = RangeSet::default();
        let dropped = if is_aborting {
            &change.gains
        } else {
            &change.drops
        };
        let dropped = dropped.get(&self.id).unwrap_or(&empty);
        let ack = Message::Membership(MembershipMessage::AdvanceAck(Stage { version, step }));
        let reply = Some((leader, ack));
        if !cx.replica.release(dropped, version, reply, out) {
            return;
        }
        layout.take(step);
        if is_aborting {
            layout.reserve_ids_of(&change);
        }
        let placement = layout.placement().clone();
        // The sources are deleting their copies, so whatever this disk has lost of the transfer
        // must come from the other new owners.
        if !is_aborting && change.targets.contains(&self.id) {
            resync_missing_copies(cx.replica, &change.copied_to(self.id), out);
        }
        out.observe(Event::StepTaken { version, step });
        self.update_gossip_peers(cx, out);
        self.transfer = None;
        self.received = RangeSet::default();
        self.delete_unowned(cx.replica);
        // A hint's intended replica may have lost the key, or left the cluster.
        let owners = |key: &Key| placement.replicas(key.token()).to_vec();
        cx.replica.retarget_hints(owners, out);
        let is_member = |node| placement.ring.node(node).is_some();
        cx.replica.retain_coordinators(is_member);
        let led_abort = is_aborting && leader == self.id;
        let succeeds_departed_leader = !is_member(leader) && self.decider() == Ok(self.id);
        if led_abort || succeeds_departed_leader {
            // Some members may have missed the previous decider's broadcast.
            self.broadcast_settings(cx, out);
        }
    }
}
