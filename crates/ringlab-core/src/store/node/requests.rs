//! Admits client requests, and passes them to the coordinator.

use crate::store::coordinator::{ClusterView, check_not_overtaken, refuse};
use crate::store::model::settings::Strictness;
use crate::store::protocol::layout::{Layout, Step};
use crate::store::protocol::outbox::{Outbox, ReadyWrite};
use crate::store::protocol::{
    Command, Event, Message, NodeState, PeerMessage, Refusal, Request, RequestId,
};
use crate::store::storage::disk::Disk;

use super::{Node, health};

impl<D: Disk> Node<D> {
    /// Returns the reply to deliver in the recipient's name if `message` certainly cannot reach it.
    /// That is optional, and lets a request fail or move on without waiting for a timeout.
    #[must_use]
    pub fn rejection_of(&self, message: &PeerMessage) -> Option<PeerMessage> {
        let request = match message.0 {
            Message::Read { request, .. } | Message::Write { request, .. } => request,
            // A sloppy write is not rejected, because it must stay in flight until its fallback
            // timeout has left a hint.
            Message::Replicate { request, .. }
                if self.settings.strictness == Strictness::Strict =>
            {
                request
            }
            _ => return None,
        };
        Some(PeerMessage(Message::Declined { request }))
    }

    /// Starts a client's request.
    pub(super) fn start_request(
        &mut self,
        id: RequestId,
        mut request: Request,
        out: &mut Outbox<'_>,
    ) {
        // A replacing write is checked after its read instead.
        if request.fencing.is_some()
            && !request.is_replacing
            && let Command::Put { key, context, .. } | Command::Delete { key, context } =
                &request.command
            && let Some(local) = self.replica.get(key)
        {
            if let Err(refusal) = check_not_overtaken(&request, &local) {
                return refuse(id, id, refusal, out);
            }
            // A tokenless version must reach a quorum before a fenced write replaces it, or it
            // could return if that write fails. Without a read, nothing shows that it has.
            let replaced = local.tokenless_dots().find(|&dot| context.includes(dot));
            request.round.set_unreplicated(replaced);
        }
        self.coordinate(id, id, request, out);
    }

    /// Starts the write of a replacing request.
    ///
    /// The write also supersedes what arrived here during the read. If a key's writes share a
    /// coordinator, racing writers therefore overwrite each other instead of piling up siblings. A
    /// conditional write supersedes only what it has checked.
    ///
    /// The direct path repeats these steps in `Agreed::write`.
    pub(super) fn start_write(&mut self, ready: ReadyWrite, out: &mut Outbox<'_>) {
        let ReadyWrite {
            id,
            mut request,
            mut found,
            mut unreplicated,
        } = ready;
        let local = match request.condition {
            None => self.replica.get(request.command.key()),
            Some(_) => None,
        };
        // This write is about to supersede both records, so neither may have a later write.
        for record in [&found].into_iter().chain(&local) {
            if let Err(refusal) = check_not_overtaken(&request, record) {
                return refuse(id, id, refusal, out);
            }
        }
        // If the value has expired during the read, a get may already have reported that.
        if request.is_renewal && found.has_expired_values(self.expiry_clock(out.now)) {
            return refuse(id, id, Refusal::ConditionFailed, out);
        }

        let mut context = if request.is_renewal {
            // The renewal takes the place of its origin, so it must end the same failed writes.
            if let Some(fencing) = &mut request.fencing {
                let mut values = found.versions().iter().filter(|v| v.value.is_some());
                fencing.replaced_all = values.all(|version| version.replaced_all());
            }
            found.renewal_context()
        } else if request.round.confirms_expiry() {
            // A confirmation comes from a get, and so must supersede no value that is still alive.
            found = found.without_values();
            found.confirmation_context()
        } else {
            found.context()
        };
        if let Some(local) = local {
            // A tokenless version that the quorum did not return may be on too few replicas to be
            // replaced safely.
            let unread = local.tokenless_dots().find(|&dot| !found.knows(dot));
            unreplicated = unread.or(unreplicated);
            context.join(&local.context());
            found.join(&local);
        }
        request.round.set_unreplicated(unreplicated);

        out.trace(|| Event::Replacing {
            request: id,
            versions: found.versions().iter().map(|version| version.dot).collect(),
        });
        // The second leg must not read again. It has an ID of its own, because the read stays in
        // flight until its slowest replica has answered.
        request.is_replacing = false;
        let leg = id.leg.wrapping_add(1);
        self.coordinate(
            RequestId { leg, ..id },
            id,
            request.with_context(&context),
            out,
        );
    }

    /// Starts coordinating a client request, or refuses it if this node is not a member.
    pub(super) fn coordinate(
        &mut self,
        id: RequestId,
        reply_to: RequestId,
        mut request: Request,
        out: &mut Outbox<'_>,
    ) {
        self.set_deadline(&mut request, out.now);
        let layout = match self.membership.layout() {
            Some(layout) if !self.is_departing(layout) => layout,
            _ => return refuse(id, reply_to, Refusal::NotInCluster, out),
        };
        // No request may depend on a membership step that a crash could still undo.
        let durable = self.membership.durable_layout(layout, &self.replica);
        let coordinated = durable.as_ref().unwrap_or(layout);
        let view = ClusterView {
            layout: coordinated,
            may_have_missed_commit: self
                .recovery
                .may_have_missed_commit(coordinated.stage(), &self.replica),
            settings: &self.settings,
            unix_millis: self.expiry_clock(out.now),
            health: &|node| health(&self.gossip, layout, self.id, node),
        };
        self.coordinator.begin(id, reply_to, request, view, out);
    }

    /// Returns whether this node has left the cluster, or is about to and must take no new
    /// requests.
    fn is_departing(&self, layout: &Layout) -> bool {
        // A node must drain its requests before it can leave. At `Released` its peers already
        // reject it, although it is not `Removed` until that step is synced.
        let is_change_ending = matches!(
            layout.stage().step,
            Step::Retired | Step::Withdrawn | Step::Released
        );
        let is_draining = is_change_ending && layout.reads().node(self.id).is_none();
        is_draining || self.membership.state() == NodeState::Removed
    }
}
