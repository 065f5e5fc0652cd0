//! A node's part in deciding on a membership change and in leading it: what an operator wants is
//! refused, passed on or planned, and whoever plans it hears how far the others are.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::membership::leader::Leader;
use crate::store::protocol::event::LOST_RANGES_TOLD_MAX;
use crate::store::protocol::layout::{
    Bereft, Change, ChangeError, Layout, MembershipChange, Stage, Step,
};
use crate::store::protocol::message::{Event, Membership, Message};
use crate::store::protocol::outbox::Outbox;
use crate::store::replica::millionths;
use crate::store::storage::RangeSet;
use crate::store::storage::disk::Disk;

use super::Node;
use super::inquiring::{Inquiry, Wish};

impl<D: Disk> Node<D> {
    /// An operator wants a change; `from` is the node that was asked.
    pub(super) fn change_wanted(
        &mut self,
        from: NodeId,
        wanted: Arc<MembershipChange>,
        out: &mut Outbox<'_>,
    ) {
        if self.is_stranger(from) {
            self.tell_layout(from, out);
            return refuse(from, ChangeError::NotInCluster, out);
        }
        let claimant = match self.claimant(&wanted.lost) {
            Ok(claimant) => claimant,
            Err(reason) => return refuse(from, reason, out),
        };
        if claimant != self.id {
            let wanted = Message::Membership(Membership::Wanted(wanted));
            return self.pass_on(from, claimant, wanted, out);
        }
        if let Err(reason) = self.plan_or_ask(from, wanted, out) {
            refuse(from, reason, out);
        }
    }

    /// Passes an operator's wish on to the node that decides. One that was passed on before is refused:
    /// nodes that know of different layouts might send it round for ever.
    pub(super) fn pass_on(
        &self,
        from: NodeId,
        decider: NodeId,
        wish: Message,
        out: &mut Outbox<'_>,
    ) {
        if from == self.id {
            return out.send(decider, wish);
        }
        self.tell_layout(from, out);
        refuse(from, ChangeError::DecidedElsewhere, out);
    }

    /// Plans what is wanted, or first asks what others know; `asked` is whom the operator asked.
    fn plan_or_ask(
        &mut self,
        asked: NodeId,
        wanted: Arc<MembershipChange>,
        out: &mut Outbox<'_>,
    ) -> Result<(), ChangeError> {
        if matches!(self.inquiry, Inquiry::Done) {
            return self.plan(&wanted, out);
        }
        self.planned(&wanted)?;
        self.inquire(asked, Wish::Membership(wanted), out)
    }

    /// Plans what is wanted and begins to lead it.
    pub(super) fn plan(
        &mut self,
        wanted: &MembershipChange,
        out: &mut Outbox<'_>,
    ) -> Result<(), ChangeError> {
        let change = self.planned(wanted)?;
        self.begin_to_lead(Arc::new(change), out);
        Ok(())
    }

    fn planned(&self, wanted: &MembershipChange) -> Result<Change, ChangeError> {
        let layout = self.layout.as_ref().ok_or(ChangeError::NotInCluster)?;
        let version = layout.stage().version + 1;
        Change::plan(version, self.id, layout.placement().clone(), wanted)
    }

    /// Who leads the next change, when one can begin; none of the lost.
    pub(super) fn claimant(&self, lost: &[NodeId]) -> Result<NodeId, ChangeError> {
        let layout = self.layout.as_ref().ok_or(ChangeError::NotInCluster)?;
        let leads = self.leader.is_some();
        if leads || layout.change().is_some() {
            let version = layout.stage().version;
            return Err(ChangeError::UnderWay { version });
        }
        let ring = layout.reads();
        if ring.node(self.id).is_none() {
            return Err(ChangeError::NotInCluster);
        }
        let mut able = ring.nodes().map(|node| node.id);
        let lowest = able.find(|node| !lost.contains(node));
        lowest.ok_or(ChangeError::NotInCluster)
    }

    fn begin_to_lead(&mut self, change: Arc<Change>, out: &mut Outbox<'_>) {
        let ranges = change.copies.values().flat_map(|targets| targets.values());
        let planned = self.storage().keyspace().map(|keyspace| {
            let ranges = ranges.flat_map(RangeSet::ranges);
            ranges.map(|range| keyspace.load(range)).sum()
        });
        out.observe(Event::ChangeBegan {
            version: change.version,
            planned: planned.unwrap_or_default(),
        });
        let Bereft {
            of_all,
            of_a_quorum,
        } = change.bereft();
        if !of_all.is_empty() || !of_a_quorum.is_empty() {
            out.observe(Event::RangesLost {
                version: change.version,
                ranges: of_all.ranges().take(LOST_RANGES_TOLD_MAX).collect(),
                millionths: millionths(&of_all),
                in_doubt: millionths(&of_a_quorum),
            });
        }
        // Who joins may have missed what was decided.
        self.spread(&change.nodes, out);
        self.leader = Some(Leader::begin(change, out));
    }

    pub(super) fn lead(
        &mut self,
        out: &mut Outbox<'_>,
        what: impl FnOnce(&mut Leader, &mut Outbox<'_>),
    ) {
        if let Some(leader) = &mut self.leader {
            what(leader, out);
            if leader.is_done() {
                self.leader = None;
            }
        }
    }

    /// A node has taken up a change. Where that is another one to the same version it has no part in this
    /// one.
    pub(super) fn taken_up(&mut self, node: NodeId, change: &Change, out: &mut Outbox<'_>) {
        let (version, step) = (change.version, Step::Announced);
        let leader = self.leader.as_ref();
        if !leader.is_some_and(|leader| leader.leads_another(change)) {
            self.taken(node, Stage { version, step }, out);
        }
    }

    /// A node says how far it is. One that waits for a step of a change that is over is told so.
    pub(super) fn taken(&mut self, node: NodeId, stage: Stage, out: &mut Outbox<'_>) {
        let leads =
            |leader: &Leader| leader.leads_to(stage.version) || leader.leads_to(stage.version + 1);
        if self.leader.as_ref().is_some_and(leads) {
            self.lead(out, |leader, out| leader.taken(node, stage, out));
        } else if self.layout.as_ref().map(Layout::stage) > Some(stage) {
            self.tell_layout(node, out);
        }
        self.announce_again(node, stage, out);
    }

    /// Another node refuses what this one asked it for, perhaps to take part in a change.
    pub(super) fn refused(&mut self, from: NodeId, reason: ChangeError, out: &mut Outbox<'_>) {
        let is_out = reason == ChangeError::WasRemoved(from);
        out.observe(Event::ChangeRefused { reason });
        if is_out {
            self.lead(out, |leader, out| leader.goes_without(from, out));
        }
    }

    /// Says again that the change is over which it led.
    pub(super) fn change_ended(&self, out: &mut Outbox<'_>) {
        if let Some(layout) = &self.layout {
            let version = layout.stage().version;
            out.observe(Event::ChangeEnded { version });
        }
    }
}

pub(super) fn refuse(asked: NodeId, reason: ChangeError, out: &mut Outbox<'_>) {
    if asked == out.id {
        out.observe(Event::ChangeRefused { reason });
    } else {
        out.send(asked, Message::Membership(Membership::Refused(reason)));
    }
}
