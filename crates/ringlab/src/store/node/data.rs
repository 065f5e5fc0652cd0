//! A node's part as a replica and as a fallback: what it reads, stores and hands over.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::coordinator::fallbacks;
use crate::store::model::health::Health;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::{Change, Layout, Stage, Step};
use crate::store::protocol::message::{
    Event, HintId, Membership, Message, NewVersion, NodeState, RequestId,
};
use crate::store::protocol::outbox::Outbox;
use crate::store::replica::handoff::{Place, is_orphan};
use crate::store::replica::journal::Entry;
use crate::store::storage::disk::Disk;

use super::Node;

impl<D: Disk> Node<D> {
    /// What another node asks of this one as the replica of a key, or in a replica's place.
    pub(super) fn receive_as_replica(
        &mut self,
        from: NodeId,
        message: Message,
        out: &mut Outbox<'_>,
    ) {
        if !self.lets_in(from, &message, out) {
            return;
        }
        match message {
            Message::Repair {
                stage,
                key,
                siblings,
            } if self.takes(&key, None, stage) => {
                self.note_stray(&key, None, stage, out);
                self.replica.repair([(key, siblings)].into(), None, out);
            }
            Message::HandOver {
                hint,
                stage,
                key,
                siblings,
                place,
                age,
            } if match place {
                // Above its limits, too: or a node that keeps something for the dead could not leave.
                Some(heir_of) => {
                    let is_able = self.answers_for(&key, place, stage) && self.replica.is_well();
                    is_able && self.may_inherit(&(key.clone(), heir_of), &siblings)
                }
                None => self.takes(&key, None, stage) && self.stays_owner(&key, stage),
            } =>
            {
                self.note_stray(&key, place, stage, out);
                let (cell, kept) = ((&key, place), (&siblings, age));
                self.replica.handed_over((from, hint), cell, kept, out);
            }
            Message::HandedOver { hint } => self.handed_over(from, hint, out),
            // A repair that is not taken is of no use; a hint that is not stays with its holder.
            Message::Repair { .. } | Message::HandOver { .. } => {}
            asked => self.asked_as_replica(from, asked, out),
        }
    }

    /// What a coordinator asks; it is told when it is to ask another one.
    fn asked_as_replica(&mut self, from: NodeId, message: Message, out: &mut Outbox<'_>) {
        match message {
            Message::Read {
                request,
                stage,
                key,
                place,
            } => {
                if self.answers_for(&key, place, stage) && self.speaks_for(&key, place) {
                    self.replica.read(from, request, (&key, place), out);
                } else {
                    out.send(from, Message::Declined { request });
                }
            }
            Message::Write {
                request,
                stage,
                key,
                write,
                place,
                life,
            } => {
                let asked = (from, request, life);
                self.write_asked(asked, (&key, place, stage), &write, out);
            }
            Message::Replicate {
                request,
                stage,
                key,
                siblings,
                place,
            } => {
                if self.takes(&key, place, stage) {
                    self.note_stray(&key, place, stage, out);
                    let cell = (&key, place);
                    self.replica.replicate(from, request, cell, &siblings, out);
                } else {
                    out.send(from, Message::Declined { request });
                }
            }
            // All else is for the coordinator or the layout.
            _ => {}
        }
    }

    /// What it kept for others another node has.
    fn handed_over(&mut self, from: NodeId, hint: HintId, out: &mut Outbox<'_>) {
        let layout = self.layout.as_ref();
        let owners = |key: &Key| layout.map_or_else(Vec::new, |layout| settled(layout, key));
        self.replica.hint_confirmed((from, hint), owners, out);
    }

    /// A coordinator asks it, in the life that is meant, to name a version.
    fn write_asked(
        &mut self,
        (from, request, life): (NodeId, RequestId, u64),
        (key, place, stage): (&Key, Option<NodeId>, Stage),
        write: &NewVersion,
        out: &mut Outbox<'_>,
    ) {
        let own = self.replica.life();
        if life != own {
            out.send(from, Message::OtherLife { request, life: own });
        } else if !self.replica.is_first(from, request) {
            // What was said to the first holds.
        } else if self.takes(key, place, stage) && self.speaks_for(key, place) {
            self.note_stray(key, place, stage, out);
            self.replica.write(from, request, (key, place), write, out);
        } else {
            out.send(from, Message::Declined { request });
        }
    }

    /// Whether a replica's message is for this node. A sender in a later stage knows better, for
    /// ranges are let go only when no request of an earlier stage is left; what an earlier one
    /// sends late, when the node does not own the key any more, is of no use to anyone.
    ///
    /// A blank one cannot tell who is late. It takes only what is written while a change is announced: that
    /// takes as many old owners, who can, and by then it may be about to join.
    fn serves(&self, key: &Key, stage: Stage) -> bool {
        match &self.layout {
            Some(layout) => {
                let knows_better = stage > layout.stage();
                let serves = knows_better || layout.serves(self.id, key.token());
                serves && self.state != NodeState::Removed
            }
            None => stage.step == Step::Announced,
        }
    }

    /// Whether this node owns a key however the change under way ends, so that a hint which it is handed
    /// as the key's replica stays here: an old owner may have sent its copies on already, and a new one drops
    /// what it has if the change is withdrawn. A holder at a later stage knows better.
    fn stays_owner(&self, key: &Key, stage: Stage) -> bool {
        let keeps = |layout: &Layout| stage > layout.stage() || layout.keeps(self.id, key.token());
        self.layout.as_ref().is_none_or(keeps)
    }

    /// Whether a holder that leaves may leave a hint here. Another copy of the write may be here already, and
    /// the holder can wait as long as the hint's replica will come for it.
    fn may_inherit(&self, place: &Place, siblings: &Siblings) -> bool {
        let waits = |layout: &Layout| layout.will_keep(place.1, place.0.token());
        let can_wait = self.layout.as_ref().is_some_and(waits);
        !can_wait || !self.replica.hints().has_other_copy(place, siblings)
    }

    /// Whether it answers for a key: as its replica, or as a fallback that stays.
    fn answers_for(&self, key: &Key, place: Option<NodeId>, stage: Stage) -> bool {
        match place {
            Some(_) => self.state == NodeState::Live,
            None => self.serves(key, stage),
        }
    }

    /// Whether what it has of a key is all that it should have. A node without a layout has none of
    /// the keys that are read: it joins, or it was wiped.
    fn speaks_for(&self, key: &Key, place: Option<NodeId>) -> bool {
        let can_tell = match place {
            Some(_) => self.replica.can_read(),
            None => self.replica.speaks_for(key.token()),
        };
        self.layout.is_some() && can_tell
    }

    /// Whether it takes a write of a key, too.
    fn takes(&self, key: &Key, place: Option<NodeId>, stage: Stage) -> bool {
        self.answers_for(key, place, stage) && self.replica.has_room(place)
    }

    /// It takes a write. A sender that is ahead may know of a change by which the key becomes its own;
    /// whether that comes about, nobody can say.
    fn note_stray(&mut self, key: &Key, place: Option<NodeId>, stage: Stage, out: &mut Outbox<'_>) {
        let layout = self.layout.as_ref();
        let is_ahead = layout.is_none_or(|layout| stage > layout.stage());
        if place.is_some() || !is_ahead || self.strays_of >= Some(stage.version) {
            return;
        }
        let owns = |layout: &Layout| layout.serves(self.id, key.token());
        if !layout.is_some_and(owns) {
            self.strays_of = Some(stage.version);
            self.replica.remember(&Entry::Strays(stage.version), out);
        }
    }

    pub(super) fn hand_over(&mut self, out: &mut Outbox<'_>) {
        let Some(layout) = &self.layout else {
            return;
        };
        let owners = |key: &Key| settled(layout, key);
        self.replica.take_own_orphans(owners, out);
        let own = self.id;
        let is_down = |node| self.gossip.health(node) == Health::Down;
        let may_take = |key: &Key, node| !is_down(node) && layout.keeps(node, key.token());
        let receivers = |place: &Place| {
            let mut receivers = owners(&place.0);
            if !is_orphan(place, &receivers) {
                receivers = vec![place.1];
            }
            receivers.retain(|&node| node != own && may_take(&place.0, node));
            receivers
        };
        let leaves = self.state == NodeState::Leaving;
        let heirs = |place: &Place| {
            if leaves || is_second_copy(own, layout, place) {
                heirs(layout, (&place.0, place.1), own, is_down)
            } else {
                Vec::new()
            }
        };
        let stage = layout.stage();
        self.replica.hand_over(stage, receivers, heirs, out);
        if self.state == NodeState::Removed && self.replica.hints().len() > 0 {
            self.ask_for_news(out);
        }
    }

    /// Whether it keeps hints that must be with their replicas, or with heirs, before it acknowledges a
    /// step: those that would be a second copy on its disk; all when it leaves, before old owners let go.
    pub(super) fn has_to_hand_on(&self, step: Step) -> bool {
        let Some(layout) = &self.layout else {
            return false;
        };
        let leaves = self.state == NodeState::Leaving && step == Step::Retired;
        let must_go = |place: &Place| leaves || is_second_copy(self.id, layout, place);
        let hints = self.replica.hints();
        matches!(step, Step::Announced | Step::Retired) && hints.keep_any(must_go)
    }

    /// The disk's turn has come: what was written is synced, and acknowledged.
    pub(super) fn sync(&mut self, out: &mut Outbox<'_>) {
        let Some(said) = self.replica.sync(out) else {
            return;
        };
        for (to, message) in said {
            match &message {
                Message::Written { request, .. } | Message::Replicated { request } => {
                    out.observe(Event::Stored { request: *request });
                }
                Message::Membership(Membership::Taken(stage)) => self.released(*stage, out),
                _ => {}
            }
            out.send(to, message);
        }
        if self.replica.journal_is_due(out.now) {
            let entries = self.entries(out.now);
            self.replica.renew_journal(&entries, out.now);
        }
    }
}

/// Who owns a key; nobody can tell while a change is under way.
fn settled(layout: &Layout, key: &Key) -> Vec<NodeId> {
    match layout.change() {
        Some(_) => Vec::new(),
        None => layout.placement().replicas(key.token()).to_vec(),
    }
}

/// Whether a node comes to own the key of a hint by the change under way, and its replica goes on to: both
/// copies would be on one disk.
fn is_second_copy(id: NodeId, layout: &Layout, (key, place): &Place) -> bool {
    let goes_on = layout.stage().step != Step::Withdrawn;
    let change = layout.change().filter(|_| goes_on);
    let gains = change.and_then(|change| change.gains.get(&id));
    gains.is_some_and(|gains| gains.contains(key.token())) && layout.will_keep(*place, key.token())
}

/// Who keep a hint from now on: a node that owns its key neither now nor after the change, if any is up; the
/// furthest, for the next ones may keep other copies and would not take it.
/// Where there is none, nobody while its own replica stays one: the others may have stored the write before,
/// and its copies would be on one disk fewer. Where that one leaves, too, all other owners.
fn heirs(
    layout: &Layout,
    (key, place): (&Key, NodeId),
    holder: NodeId,
    is_down: impl Fn(NodeId) -> bool,
) -> Vec<NodeId> {
    let stays = |node| {
        let after = |change: &Arc<Change>| change.after.ring.node(node).is_some();
        layout.change().is_none_or(after)
    };
    let (owners, others): (Vec<_>, Vec<_>) = fallbacks(layout, key)
        .into_iter()
        .filter(|&node| node != place && node != holder && stays(node))
        .partition(|&node| layout.serves(node, key.token()));
    match others.into_iter().rfind(|&node| !is_down(node)) {
        Some(other) => vec![other],
        None if layout.will_keep(place, key.token()) => Vec::new(),
        None => owners,
    }
}
