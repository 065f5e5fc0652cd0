//! A node's part in a membership change: the steps it takes and when it says so.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::membership::leader::Leader;
use crate::store::model::pair::Key;
use crate::store::protocol::layout::{Change, ChangeError, Layout, Lead, Stage, Step};
use crate::store::protocol::message::{Event, Membership, Message, NodeState};
use crate::store::protocol::outbox::Outbox;
use crate::store::replica::journal::{Announced, Entry};
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use super::Node;
use super::planning::refuse;

impl<D: Disk> Node<D> {
    pub(super) fn receive_membership(
        &mut self,
        from: NodeId,
        message: Membership,
        out: &mut Outbox<'_>,
    ) {
        match message {
            Membership::Wanted(wanted) => self.change_wanted(from, wanted, out),
            Membership::Refused(reason) => self.refused(from, reason, out),
            Membership::WithdrawWanted(lost) => self.withdrawal_wanted(from, lost, out),
            Membership::Withdraw(change, lead) => {
                self.told_of_withdrawal(from, (change, &lead), out);
            }
            Membership::Lead(change, lead) => self.follow(from, (change, &lead), out),
            Membership::Follows { change, term, step } => self.lead(out, |leader, out| {
                leader.followed(from, (&change, term), step, out);
            }),
            Membership::InForce {
                version,
                placement,
                led_by,
            } => self.layout_told(from, (version, placement), led_by, out),
            Membership::Inquire { life, stage } => self.inquired(from, (life, stage), out),
            Membership::Known { life, stage } => self.known(from, (life, stage), out),
            Membership::Announce(change) => self.announced(from, change, out),
            Membership::Take(stage) => self.take_step(from, stage, out),
            Membership::Stream { version } => self.stream(from, version, out),
            Membership::Batch(batch) => self.receive_batch(from, batch, out),
            Membership::BatchStored { version, number } => {
                self.batch_stored(from, version, number, out);
            }
            Membership::TakenUp(change) => self.taken_up(from, &change, out),
            Membership::Taken(stage) => self.taken(from, stage, out),
            Membership::Streaming { version } => self.lead(out, |leader, out| {
                leader.began_streaming(from, version, out);
            }),
            Membership::Streamed { version } => self.lead(out, |leader, out| {
                leader.streamed(from, version, out);
            }),
        }
    }

    /// Says that a step is taken once no request of an earlier stage is in flight; whether it did.
    pub(super) fn acknowledge_step(&mut self, out: &mut Outbox<'_>) -> bool {
        let Some(layout) = &self.layout else {
            return false;
        };
        let stage = layout.stage();
        let Some(leader) = layout.lead().map(|lead| lead.leader) else {
            return false;
        };
        let is_stored = |append| self.replica.is_stored(append);
        if !self.step.is_none_or(is_stored) {
            return false;
        }
        self.lead(out, |leader, out| leader.remembered(stage, out));
        if self.acknowledged >= Some(stage) || !self.coordinator.is_past(stage) {
            return false;
        }
        if stage.step == Step::Announced && !self.replica.damaged().is_empty() {
            // What it may lack is fetched first: then others may copy it, or rely on it.
            return false;
        }
        if self.has_to_hand_on(stage.step) {
            return false;
        }
        self.acknowledged = Some(stage);
        self.say_taken(leader, stage, out);
        true
    }

    /// Says that it has taken a step; of a change that was announced, which one.
    fn say_taken(&self, to: NodeId, stage: Stage, out: &mut Outbox<'_>) {
        let change = self.layout.as_ref().and_then(Layout::change);
        let taken_up = change.filter(|change| {
            let version = change.version;
            let step = Step::Announced;
            stage == Stage { version, step }
        });
        let taken = match taken_up {
            Some(change) => Membership::TakenUp(change.clone()),
            None => Membership::Taken(stage),
        };
        out.send(to, Message::Membership(taken));
    }

    /// What a crash would leave, when that is not the layout as it is and matters for requests: they
    /// go by it until the step is stored. Nobody may have a write in the name of a change that nobody
    /// knows; and what old owners alone have, while the change is thought withdrawn, would be missed
    /// when it goes on after all.
    pub(super) fn after_a_crash(&self, layout: &Layout) -> Option<Layout> {
        let is_stored = |append| self.replica.is_stored(append);
        if self.step.is_none_or(is_stored) {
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
            Step::Committed | Step::Retired | Step::Released => None,
        }
    }

    /// The deletion is stored: the node has taken the last step of a change. The one that it leaves by
    /// may be the next one, which was announced meanwhile.
    pub(super) fn released(&mut self, stage: Stage, out: &mut Outbox<'_>) {
        self.acknowledged = self.acknowledged.max(Some(stage));
        let is_last = self.layout.as_ref().map(Layout::stage) == Some(stage);
        if self.state == NodeState::Leaving && is_last {
            self.enter(NodeState::Removed, out);
        }
    }

    pub(super) fn announced(&mut self, from: NodeId, change: Arc<Change>, out: &mut Outbox<'_>) {
        let stage = Stage {
            version: change.version,
            step: Step::Announced,
        };
        self.give_up_for(&change, out);
        if self.knows_another(&change) {
            return;
        }
        if self.layout.as_ref().map(Layout::stage) >= Some(stage) {
            return self.announced_again(from, stage, out);
        }
        self.end_change_before(&change, out);
        if self.is_out_for_good() {
            return refuse(from, ChangeError::WasRemoved(self.id), out);
        }
        // What damage brought back must not pass for what this change gives.
        self.let_go_of_strays();
        let was_damaged = !self.replica.damaged().is_empty();
        let mut announced = Announced::from(&*change);
        let belongs = change.before.ring.node(self.id).is_some();
        match &mut self.layout {
            Some(layout) if layout.change().is_some() => {
                if !belongs {
                    // It was to join by one that came to nothing, and nobody can tell it.
                    refuse(from, ChangeError::WasRemoved(self.id), out);
                }
                return;
            }
            Some(layout) if !belongs || layout.is_before(&change) => {
                let before = change.version - 1;
                if belongs && layout.stage().version < before {
                    // It knows nothing of those that were withdrawn since, nor of the ids that they gave.
                    layout.goes_on_as(before, change.before.clone());
                    announced.before = Some(change.before.clone());
                }
                layout.announce(change.clone());
            }
            known => {
                let was_wiped = known.is_none();
                if belongs {
                    if was_wiped {
                        self.begin_anew(&change.before, out);
                    } else {
                        self.has_forgotten(&change.before, out);
                    }
                    self.replica.renew(change.version);
                }
                announced.before = Some(change.before.clone());
                self.layout = Some(Layout::announced(change.clone()));
            }
        }
        self.remember_step(&Entry::Announced(announced), stage, out);
        if change.targets.contains(&self.id) {
            self.replica.renew(change.version);
        }
        out.observe(Event::StepTaken {
            version: stage.version,
            step: stage.step,
        });
        if change.after.ring.node(self.id).is_none() {
            self.enter(NodeState::Leaving, out);
        }
        let forgotten = self.forgotten.take_if(|of| *of <= change.version);
        if forgotten == Some(change.version) {
            self.copy_again(&change.copied_to(self.id), out);
        } else if was_damaged {
            self.refetch_soon(out);
        }
        self.watch(out);
    }

    /// It has taken up the change, or that is over: its leader may have forgotten how it ended.
    fn announced_again(&mut self, from: NodeId, stage: Stage, out: &mut Outbox<'_>) {
        let is_over =
            |layout: &Layout| layout.change().is_none() && layout.stage().version == stage.version;
        if self.layout.as_ref().is_some_and(is_over) {
            self.tell_layout(from, out);
        } else {
            self.repeat(from, stage, out);
        }
    }

    /// Whether it has left, if only its disk has yet to know.
    fn is_out_for_good(&self) -> bool {
        let is_settled = |layout: &Layout| layout.change().is_none();
        match self.state {
            NodeState::Leaving => self.layout.as_ref().is_some_and(is_settled),
            state => state == NodeState::Removed,
        }
    }

    /// Whether it is in the middle of another change to the same version, or that has led to something
    /// else: to this one it has not said yes, and will not.
    pub(super) fn knows_another(&self, change: &Change) -> bool {
        self.layout.as_ref().is_some_and(|layout| {
            let is_other = match layout.change() {
                Some(own) => !own.is_same(change),
                None => {
                    let is_outcome = |outcome| layout.placement() == outcome;
                    let is_by_it = layout.ended_by() == Some(change.leader);
                    is_by_it && !is_outcome(&change.after) && !is_outcome(&change.before)
                }
            };
            is_other && layout.stage().version == change.version
        })
    }

    /// It took up another change to that version, and this one names lost who led that. Nobody commits it
    /// any more: whoever plans a second one to a version never took up the first, and was waited for unless
    /// that one named it lost.
    pub(super) fn give_up_for(&mut self, change: &Change, out: &mut Outbox<'_>) {
        let Some(layout) = &self.layout else {
            return;
        };
        let is_lost = |lead: &Lead| lead.leader != self.id && change.lost.contains(&lead.leader);
        let is_committed = layout.stage().step > Step::Withdrawn;
        if is_committed || !self.knows_another(change) || !layout.lead().is_some_and(is_lost) {
            return;
        }
        if layout.has_lost(change.leader) {
            return;
        }
        let before = layout.before();
        let (stage, placement) = (before.stage(), before.placement().clone());
        let was_in = placement.ring.node(self.id).is_some();
        for step in [Step::Announced, Step::Withdrawn] {
            let version = change.version;
            self.coordinator.give_up(Stage { version, step }, stage);
        }
        self.replica
            .remember(&Entry::Layout(stage.version, placement), out);
        // What it was to own by that one it may have taken.
        self.replica.remember(&Entry::Strays(change.version), out);
        self.strays_of = self.strays_of.max(Some(change.version));
        (self.layout, self.acknowledged) = (Some(before), Some(stage));
        self.transfer = None;
        if self.state == NodeState::Leaving {
            let again = if was_in {
                NodeState::Live
            } else {
                NodeState::Joining
            };
            self.enter(again, out);
        }
    }

    /// The next change is announced, so the one before is over: its leader's last word is still on
    /// its way, or it ended without this node.
    fn end_change_before(&mut self, next: &Change, out: &mut Outbox<'_>) {
        let changes = |layout: &Layout| layout.change().is_some();
        let followers = self.leader.as_ref().map(Leader::followers);
        if self.layout.as_ref().is_some_and(changes) && self.end_as(&next.before, out) {
            self.lead_no_more(out);
            // One that was to join and does not hears of no next change.
            for node in followers.into_iter().flatten() {
                self.tell_layout(node, out);
            }
        }
    }

    pub(super) fn take_step(&mut self, from: NodeId, stage: Stage, out: &mut Outbox<'_>) {
        if self.state == NodeState::Removed {
            // It has no part in it.
            return out.send(from, Message::Membership(Membership::Taken(stage)));
        }
        let Some(current) = self.layout.as_ref().map(Layout::stage) else {
            return;
        };
        if current >= stage {
            return self.repeat(from, stage, out);
        }
        let is_next = current.version == stage.version && current.step.leads_to(stage.step);
        if !is_next {
            return self.lag_behind(from, current, stage, out);
        }
        if !self.is_led_by(from) {
            return self.call_leader(from, out);
        }
        if stage.step == Step::Released {
            return self.release(out);
        }
        let is_behind = self.acknowledged < Some(current) && !self.replica.damaged().is_empty();
        if stage.step == Step::Committed && is_behind {
            // It has forgotten what it gains and is yet to fetch it, before old owners delete theirs.
            return;
        }
        if let Some(layout) = &mut self.layout {
            layout.take(stage.step);
        }
        self.remember_step(&Entry::Step(stage.step), stage, out);
        out.observe(Event::StepTaken {
            version: stage.version,
            step: stage.step,
        });
        match stage.step {
            Step::Committed if self.state == NodeState::Joining => {
                self.enter(NodeState::Live, out);
            }
            Step::Withdrawn => self.go_back(out),
            _ => {}
        }
    }

    /// It is asked for a step, or sent what it gains, and has not taken the step before, which it
    /// took: a damaged disk has forgotten that. It says what it remembers.
    pub(super) fn lag_behind(
        &mut self,
        asker: NodeId,
        own: Stage,
        asked: Stage,
        out: &mut Outbox<'_>,
    ) {
        let has_none_of_it = own.step == Step::Released && own.version + 1 == asked.version;
        if has_none_of_it {
            self.forgotten = Some(asked.version);
        }
        let is_led = own.version == asked.version && self.is_led_by(asker);
        if (has_none_of_it || is_led) && self.acknowledged >= Some(own) {
            self.say_taken(asker, own, out);
        }
    }

    fn remember_step(&mut self, entry: &Entry, stage: Stage, out: &mut Outbox<'_>) {
        self.step = Some(self.replica.remember_step(entry, stage, out));
    }

    /// Acknowledges a step that was taken and acknowledged before, to the node that leads: a change
    /// that is committed is not withdrawn, and one that another node has ended is over.
    fn repeat(&mut self, leader: NodeId, stage: Stage, out: &mut Outbox<'_>) {
        let Some(layout) = &self.layout else {
            return;
        };
        let own = layout.stage();
        let is_led = match layout.lead() {
            Some(lead) if own.version == stage.version => {
                let went_on = own.step > Step::Withdrawn;
                lead.leader == leader && !(stage.step == Step::Withdrawn && went_on)
            }
            None if own.version == stage.version && stage.step != Step::Released => {
                layout.ended_by().is_none_or(|ended_by| ended_by == leader)
            }
            _ => stage.step == Step::Released || !self.is_stranger(leader),
        };
        if !is_led {
            self.tell_layout(leader, out);
            self.call_leader(leader, out);
        } else if self.acknowledged >= Some(stage) {
            self.say_taken(leader, stage, out);
        }
    }

    /// Whether the change under way is withdrawn.
    fn goes_back(&self) -> bool {
        let stage = self.layout.as_ref().map(Layout::stage);
        stage.is_some_and(|stage| stage.step == Step::Withdrawn)
    }

    /// Lets go what it does not own in the layout that is left; acknowledged when that is stored.
    /// What cannot be deleted now, it is asked for again.
    pub(super) fn release(&mut self, out: &mut Outbox<'_>) {
        let goes_back = self.goes_back();
        let Some(layout) = &mut self.layout else {
            return;
        };
        let (Some(change), Some(lead)) = (layout.change().cloned(), layout.lead()) else {
            return;
        };
        let leader = lead.leader;
        let (version, step) = (change.version, Step::Released);
        let nothing = RangeSet::default();
        let dropped = if goes_back {
            &change.gains
        } else {
            &change.drops
        };
        let dropped = dropped.get(&self.id).unwrap_or(&nothing);
        let taken = Message::Membership(Membership::Taken(Stage { version, step }));
        let done = Some((leader, taken));
        if !self.replica.release(dropped, version, done, out) {
            return;
        }
        layout.take(step);
        if goes_back {
            layout.keep_ids_of(&change);
        }
        let placement = layout.placement().clone();
        if !goes_back && change.targets.contains(&self.id) {
            self.miss_copies(&change.copied_to(self.id), out);
        }
        out.observe(Event::StepTaken { version, step });
        self.watch(out);
        self.transfer = None;
        self.received = RangeSet::default();
        self.let_go_of_strays();
        let owners = |key: &Key| placement.replicas(key.token()).to_vec();
        self.replica.retarget_hints(owners, out);
        let takes_part = |node| placement.ring.node(node).is_some();
        self.replica.forget_coordinators(takes_part);
        let leads_back = goes_back && leader == self.id;
        if leads_back || (!takes_part(leader) && self.decider() == Ok(self.id)) {
            // Who belongs to it from now on may not have heard from who decided before.
            self.spread(&self.all_nodes(), out);
        }
    }

    pub(super) fn enter(&mut self, state: NodeState, out: &mut Outbox<'_>) {
        self.state = state;
        out.observe(Event::State(state));
    }
}
