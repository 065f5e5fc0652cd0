//! The stage poll: before planning its first change after a restart, a claimant asks every member
//! for its stage.
//!
//! The claimant's disk may have lost a change that it led. It cannot detect this locally, because a
//! log missing its last records looks like one torn by a crash. If it planned another change to the
//! same version, peers would confuse the steps of the two. Waiting for every member costs no
//! availability, since a change needs all of them anyway.
//!
//! A claimant that was restored from an older copy may not know the later members, and its request may
//! declare all the others lost. So it also asks the peers that its layout does not list. A joining node
//! may even be the only one that knows the lost change, so one that has reported a change is always asked.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::sorted::SortedSet;
use crate::store::model::settings::SettingsChange;
use crate::store::protocol::layout::{ChangeError, Layout, MembershipChange, Stage, Step};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{MembershipMessage, Message, TimerId};
use crate::store::storage::disk::Disk;

use super::claimant::refuse;
use super::leader::STEP_TIMEOUT;
use super::{Context, MembershipState};

/// How many times a peer is polled before the request is refused.
const POLL_ATTEMPTS_MAX: u32 = 2;

/// The state of the stage poll since this node started.
#[derive(Clone, Debug)]
pub(super) enum StagePoll {
    /// A poll must run before a change is planned.
    Due,
    /// A poll is running on behalf of an operator's request.
    InProgress(Pending),
    /// No peer knows of a change that this node has missed.
    Done,
}

/// An operator's request that needs a layout change.
#[derive(Clone, Debug)]
pub(crate) enum AdminRequest {
    Membership(Arc<MembershipChange>),
    /// A change of N, R, W or the spread, possibly along with other settings.
    Settings(SettingsChange),
}

/// A settings request whose poll has ended. The node must handle it again before anything else.
#[derive(Debug)]
pub(crate) struct SettingsRequest {
    /// The node that the operator contacted.
    pub(crate) origin: NodeId,
    pub(crate) change: SettingsChange,
}

/// A running poll and the request that waits for it.
#[derive(Clone, Debug)]
pub(super) struct Pending {
    request: AdminRequest,
    /// The node that the operator contacted.
    origin: NodeId,
    /// This node's generation when the poll started. Learning of a lost layout starts a new one.
    generation: u64,
    /// The layout version when the poll started.
    version: u64,
    /// Peers that have not replied.
    waiting: SortedSet<NodeId>,
    attempts: u32,
}

impl AdminRequest {
    fn lost(&self) -> &[NodeId] {
        match self {
            Self::Membership(change) => &change.lost,
            Self::Settings(_) => &[],
        }
    }
}

impl MembershipState {
    /// Returns the membership change that is waiting for the poll, if any.
    pub(crate) fn deferred_change(&self) -> Option<&MembershipChange> {
        match &self.poll {
            StagePoll::InProgress(Pending {
                request: AdminRequest::Membership(change),
                ..
            }) => Some(change),
            _ => None,
        }
    }

    /// Returns whether a poll must complete before this node may plan a change.
    pub(crate) const fn needs_poll(&self) -> bool {
        !matches!(self.poll, StagePoll::Done)
    }

    /// Has the next poll of a restored node ask `peers`, which its layout does not list.
    pub(crate) fn poll_unlisted(&mut self, peers: Vec<NodeId>) {
        self.unlisted_peers = peers;
    }

    /// Requires a poll that asks `peer`, if that is no member and `stage` is part of an unknown change.
    pub(super) fn note_peer_ahead(&mut self, peer: NodeId, stage: Option<Stage>) {
        let local = self.layout.as_ref().map(|layout| layout.stage().version);
        if let Some(Stage { version, step }) = stage
            && step != Step::Released
            && Some(version) > local
            && self.is_non_member(peer)
        {
            self.peer_ahead = Some((peer, version));
            if !self.needs_poll() {
                self.poll = StagePoll::Due;
            }
        }
    }

    /// Requires a new poll, as a restart would.
    #[cfg(test)]
    pub(crate) fn reset_poll(&mut self) {
        self.poll = StagePoll::Due;
    }

    /// Defers `request` and polls every member that it does not declare lost. A settings request is
    /// returned immediately if there is no peer to poll.
    ///
    /// Only one request can wait. A new one replaces it only if it declares lost a peer that the
    /// running poll is waiting for.
    pub(crate) fn start_poll(
        &mut self,
        origin: NodeId,
        request: AdminRequest,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) -> Result<Option<SettingsRequest>, ChangeError> {
        if let StagePoll::InProgress(pending) = &self.poll
            && !request
                .lost()
                .iter()
                .any(|lost| pending.waiting.contains(lost))
        {
            return Err(ChangeError::AnotherWaits);
        }
        self.cancel_deferred(out);
        let layout = self.layout.as_ref().ok_or(ChangeError::NotInCluster)?;
        if !cx.replica.damage().is_restored() {
            // The resync has confirmed the layout.
            self.unlisted_peers.clear();
        }
        let is_ahead = |&(_, version): &(NodeId, u64)| version > layout.stage().version;
        let ahead = self.peer_ahead.filter(is_ahead).map(|(peer, _)| peer);
        let unlisted = self.unlisted_peers.iter().copied().chain(ahead);
        let peers = layout.reads().nodes().map(|node| node.id).chain(unlisted);
        let peers = peers.filter(|node| *node != self.id && !request.lost().contains(node));
        let pending = Pending {
            origin,
            generation: cx.replica.generation(),
            version: layout.stage().version,
            waiting: peers.collect(),
            attempts: 0,
            request,
        };
        self.poll = StagePoll::InProgress(pending);
        Ok(self.poll_peers(cx, out))
    }

    /// Cancels the deferred request. Returns whether there was one.
    pub(super) fn cancel_deferred(&mut self, out: &mut Outbox<'_>) -> bool {
        let Some(pending) = self.stop_poll(out) else {
            return false;
        };
        refuse(pending.origin, ChangeError::TakenBack, out);
        true
    }

    fn stop_poll(&mut self, out: &mut Outbox<'_>) -> Option<Pending> {
        match std::mem::replace(&mut self.poll, StagePoll::Due) {
            StagePoll::InProgress(pending) => {
                out.cancel_timer(TimerId::Poll);
                Some(pending)
            }
            other => {
                self.poll = other;
                None
            }
        }
    }

    /// Polls the peers that have not replied, or ends the poll if none remain or the attempts are
    /// used up. Returns a settings request that is ready to be retried.
    #[must_use]
    pub(crate) fn poll_peers(
        &mut self,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) -> Option<SettingsRequest> {
        let (StagePoll::InProgress(pending), Some(layout)) = (&mut self.poll, &self.layout) else {
            return None;
        };
        let Some(&silent) = pending.waiting.iter().next() else {
            return self.finish_poll(Ok(()), cx, out);
        };
        if pending.attempts == POLL_ATTEMPTS_MAX {
            return self.finish_poll(Err(ChangeError::Unheard(silent)), cx, out);
        }
        pending.attempts += 1;
        let generation = pending.generation;
        let stage = layout.stage();
        for &node in &pending.waiting {
            let inquire = MembershipMessage::Poll { generation, stage };
            out.send(node, Message::Membership(inquire));
        }
        out.set_timer_with_jitter(TimerId::Poll, STEP_TIMEOUT);
        None
    }

    /// Replies to a poll with this node's stage, preceded by the layout if the peer is behind.
    pub(super) fn handle_poll(
        &self,
        from: NodeId,
        generation: u64,
        peer_stage: Stage,
        out: &mut Outbox<'_>,
    ) {
        let stage = self.layout.as_ref().map(Layout::stage);
        if stage > Some(peer_stage) {
            self.send_layout(from, out);
            self.send_layout_before_change(from, peer_stage, out);
        }
        out.send(
            from,
            Message::Membership(MembershipMessage::PollReply { generation, stage }),
        );
    }

    /// Handles a poll reply. A peer with a later settled layout also sends that layout, so it stays
    /// on the waiting list and is polled again.
    pub(super) fn handle_poll_reply(
        &mut self,
        from: NodeId,
        generation: u64,
        stage: Option<Stage>,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) -> Option<SettingsRequest> {
        let local = self.layout.as_ref().map(Layout::stage);
        let StagePoll::InProgress(pending) = &mut self.poll else {
            return None;
        };
        // A reply to an earlier run's poll says nothing about the changes that this run has lost.
        if generation != pending.generation {
            return None;
        }
        match stage.filter(|stage| Some(*stage) > local) {
            Some(Stage {
                step: Step::Released,
                ..
            }) => {}
            Some(Stage { version, .. }) => {
                // The peer is in a change that this node does not know. Planning now could use its
                // version twice.
                let known_by = from;
                return self.finish_poll(Err(ChangeError::Behind { version, known_by }), cx, out);
            }
            None => {
                if pending.waiting.remove(&from) && pending.waiting.is_empty() {
                    return self.finish_poll(Ok(()), cx, out);
                }
            }
        }
        None
    }

    /// Ends the poll, then retries or refuses the deferred request. If the layout version changed
    /// in the meantime, the retry starts a new poll.
    fn finish_poll(
        &mut self,
        result: Result<(), ChangeError>,
        cx: &mut Context<'_, impl Disk>,
        out: &mut Outbox<'_>,
    ) -> Option<SettingsRequest> {
        let pending = self.stop_poll(out)?;
        // They hold up only one poll, because an operator cannot declare lost a node that is not listed.
        self.unlisted_peers.clear();
        self.peer_ahead
            .take_if(|(peer, _)| result == Err(ChangeError::Unheard(*peer)));
        let origin = pending.origin;
        let version = self.layout.as_ref().map(|layout| layout.stage().version);
        // If this node has caught up meanwhile, the result is about the members of an old layout.
        if version == Some(pending.version) {
            match result {
                Err(reason) => {
                    refuse(origin, reason, out);
                    return None;
                }
                Ok(()) => self.poll = StagePoll::Done,
            }
        }
        let polled_all = pending.request.lost().is_empty();
        match pending.request {
            AdminRequest::Membership(change) => self.request_change(origin, change, cx, out),
            AdminRequest::Settings(change) => return Some(SettingsRequest { origin, change }),
        }
        if !polled_all && self.leader.is_none() && matches!(self.poll, StagePoll::Done) {
            // No change started, so the nodes that the poll skipped are still members.
            self.poll = StagePoll::Due;
        }
        None
    }
}
