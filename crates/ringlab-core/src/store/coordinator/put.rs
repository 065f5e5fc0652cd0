//! The state of an in-flight write. A delete is a write of a tombstone.
//!
//! One replica, the *dot issuer*, assigns the version's dot and stores it. The coordinator then
//! copies the resulting record to the other replicas and responds after W acknowledgements.
//!
//! A coordinator that is a replica acts as the issuer, which saves a round trip (Dynamo, section
//! 4.5) and lets the other replicas sync at the same time as it does.
//! Otherwise it picks the first replica that is up, or a fallback if the quorum is sloppy and
//! all replicas are down. An owner that declines because it is resyncing may still store a copy.

use std::sync::Arc;

use smallvec::SmallVec;

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::quorum::{Fallback, Quorum};
use crate::store::model::version::Siblings;
use crate::store::protocol::layout::Stage;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Answer, Event, Message, NewVersion, RequestId};

use super::Reply;

#[derive(Clone, Debug)]
pub(super) struct Put {
    key: Key,
    write: Arc<NewVersion>,
    quorum: Quorum,
    /// The remaining candidates, with the next one last.
    issuers: SmallVec<DotIssuer, 3>,
    /// The candidate that the write was last sent to.
    current_issuer: Option<DotIssuer>,
    /// The issuer's record, including the new version. `None` until the dot is assigned.
    written: Option<Siblings>,
}

/// A replica or fallback that can assign a dot.
#[derive(Clone, Copy, Debug)]
pub(super) struct DotIssuer {
    pub(super) node: NodeId,
    /// The replica that `node` stands in for, if it is a fallback.
    pub(super) intended: Option<NodeId>,
    /// The node's last known process generation.
    pub(super) generation: u64,
}

impl Put {
    /// Starts a write. `issuers` are tried in order until one accepts.
    pub(super) fn begin(
        request: RequestId,
        stage: Stage,
        key: Key,
        write: NewVersion,
        quorum: Quorum,
        mut issuers: SmallVec<DotIssuer, 3>,
        out: &mut Outbox<'_>,
    ) -> Self {
        issuers.reverse();
        let mut put = Self {
            key,
            write: Arc::new(write),
            issuers,
            current_issuer: None,
            written: None,
            quorum,
        };
        put.try_next_issuer(request, stage, out);
        put
    }

    /// Sends the write to a fallback that has not been contacted yet.
    pub(super) fn ask_fallback(
        &mut self,
        request: RequestId,
        stage: Stage,
        Fallback {
            node,
            place: intended,
        }: Fallback,
        out: &mut Outbox<'_>,
    ) {
        if let Some(written) = &self.written
            && self.quorum.add_fallback(intended, node)
        {
            out.send(
                node,
                self.replicate_message(request, stage, written, Some(intended)),
            );
        }
    }

    /// Handles a reply and returns whether it counted as a vote.
    pub(super) fn handle_reply(
        &mut self,
        request: RequestId,
        stage: Stage,
        from: NodeId,
        reply: Reply,
        out: &mut Outbox<'_>,
    ) -> bool {
        let from_issuer = self.pending_issuer() == Some(from);
        let accepted = !matches!(reply, Reply::Declined);
        if from_issuer && !accepted {
            // Only a decline proves that no dot was assigned. After a timeout, another issuer could give
            // the write a second dot, which would survive a delete of the first.
            self.handle_issuer_declined(request, stage, out);
            return false;
        }
        // Before the dot exists, an acknowledgement must belong to an earlier request with this ID.
        let is_early = !from_issuer && !self.has_dot();
        if is_early || !self.quorum.vote(from, accepted) {
            return false;
        }
        if from_issuer && let Reply::Record(siblings) = reply {
            self.replicate(request, stage, from, siblings, out);
        }
        true
    }

    /// Moves on to the next issuer, or fails the quorum if none is left.
    fn handle_issuer_declined(&mut self, request: RequestId, stage: Stage, out: &mut Outbox<'_>) {
        if let Some(DotIssuer { node, intended, .. }) = self.current_issuer
            && intended.is_some()
        {
            // A declining owner may still store a copy, but a fallback is not contacted again.
            self.quorum.vote(node, false);
        }
        if !self.try_next_issuer(request, stage, out) {
            // Without a dot there is nothing to replicate.
            self.quorum.reject_pending();
        }
    }

    pub(super) const fn key(&self) -> &Key {
        &self.key
    }

    pub(super) const fn quorum(&self) -> &Quorum {
        &self.quorum
    }

    /// Returns the issuer whose reply is outstanding, if any.
    pub(super) fn pending_issuer(&self) -> Option<NodeId> {
        if self.written.is_some() {
            return None;
        }
        self.current_issuer.map(|issuer| issuer.node)
    }

    /// Returns whether the dot has been assigned.
    pub(super) const fn has_dot(&self) -> bool {
        self.written.is_some()
    }

    pub(super) fn answer(&self) -> Answer {
        let written = self.written.as_ref();
        Answer {
            siblings: written
                .expect("a write reaches its quorum only after its dot is assigned")
                .clone(),
            replicas: self.quorum.acked_replicas().collect(),
            fallbacks: self.quorum.acked_fallbacks().collect(),
        }
    }

    /// Returns the replicas that have not acknowledged the write.
    pub(super) fn stale_replicas(&self) -> Vec<NodeId> {
        let is_stale = |node: &NodeId| self.quorum.acked_replicas().all(|acked| acked != *node);
        self.quorum.replicas().filter(is_stale).collect()
    }

    /// Sends the write to the next candidate. Returns `false` if none is left.
    fn try_next_issuer(&mut self, request: RequestId, stage: Stage, out: &mut Outbox<'_>) -> bool {
        self.current_issuer = self.issuers.pop();
        let Some(issuer) = self.current_issuer else {
            return false;
        };
        if let Some(intended) = issuer.intended {
            self.quorum.add_fallback(intended, issuer.node);
        }
        out.trace(|| Event::Asked {
            request,
            replicas: vec![issuer.node],
            needed: self.quorum.needed(),
        });
        self.send_write(request, stage, issuer, out);
        true
    }

    /// Resends the write after the issuer reported a different generation. This is safe because the
    /// issuer assigns no dot to a write addressed to the wrong generation.
    pub(super) fn resend_to_generation(
        &mut self,
        request: RequestId,
        stage: Stage,
        node: NodeId,
        generation: u64,
        out: &mut Outbox<'_>,
    ) {
        if let Some(current_issuer) = self.current_issuer
            && self.pending_issuer() == Some(node)
            && current_issuer.generation != generation
        {
            let current_issuer = DotIssuer {
                generation,
                ..current_issuer
            };
            self.current_issuer = Some(current_issuer);
            self.send_write(request, stage, current_issuer, out);
        }
    }

    fn send_write(
        &self,
        request: RequestId,
        stage: Stage,
        DotIssuer {
            node,
            intended,
            generation,
        }: DotIssuer,
        out: &mut Outbox<'_>,
    ) {
        let write = Message::Write {
            request,
            stage,
            key: self.key.clone(),
            write: self.write.clone(),
            intended,
            generation,
        };
        out.send(node, write);
    }

    /// Sends the issuer's record to all other replicas.
    pub(super) fn replicate(
        &mut self,
        request: RequestId,
        stage: Stage,
        issuer: NodeId,
        written: Siblings,
        out: &mut Outbox<'_>,
    ) {
        debug_assert!(!self.has_dot(), "a write gets one dot");
        let others = || self.quorum.replicas().filter(move |&node| node != issuer);
        for node in others() {
            out.send(node, self.replicate_message(request, stage, &written, None));
        }
        if others().next().is_some() {
            out.trace(|| Event::Asked {
                request,
                replicas: others().collect(),
                needed: self.quorum.needed(),
            });
        }
        self.written = Some(written);
    }

    fn replicate_message(
        &self,
        request: RequestId,
        stage: Stage,
        siblings: &Siblings,
        intended: Option<NodeId>,
    ) -> Message {
        Message::Replicate {
            request,
            stage,
            key: self.key.clone(),
            siblings: siblings.clone(),
            intended,
        }
    }
}
