//! The state of an in-flight read.
//!
//! The coordinator queries the N replicas and responds with the merged versions from R of them. A
//! hedged read starts with only the R fastest. Stale replicas are repaired after the response or,
//! with [`ReadRepair::Blocking`], before it.

use smallvec::SmallVec;

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::quorum::{Fallback, Quorum, State};
use crate::store::model::settings::{Merge, ReadRepair};
use crate::store::model::version::{Seal, Siblings};
use crate::store::protocol::layout::Stage;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Answer, Event, Message, RequestId, Round};

use super::Reply;
use super::config::RequestConfig;
use super::doubt::Agreement;

#[derive(Clone, Debug)]
pub(super) struct Get {
    key: Key,
    quorum: Quorum,
    repair: ReadRepair,
    /// Applied to the merged replies before a blocking repair.
    seal: Option<Seal>,
    /// The time by which values expire.
    unix_millis: u64,
    /// Replicas that a hedged read contacts only if the others are slow or decline.
    held_back: Vec<NodeId>,
    /// Replicas whose replies the response waits for, even once it has a quorum.
    awaited: Vec<NodeId>,
    /// The versions returned by each node.
    replies: SmallVec<(NodeId, Siblings), 3>,
    /// The merge of all replies.
    merged: Siblings,
    /// During blocking read repair, the pending answer and the quorum of nodes that have stored it.
    blocking_repair: Option<Box<(Answer, Quorum)>>,
}

impl Get {
    pub(super) fn begin(
        request: RequestId,
        stage: Stage,
        key: Key,
        quorum: Quorum,
        config: &RequestConfig,
        held_back: Vec<NodeId>,
        out: &mut Outbox<'_>,
    ) -> Self {
        debug_assert!(
            !config.round.writes_back() || config.read_repair == ReadRepair::Blocking,
            "only a blocking repair stores the result before the answer"
        );
        let get = Self {
            key,
            quorum,
            repair: config.read_repair,
            seal: match config.round {
                Round::Seal(seal) => Some(seal),
                _ => None,
            },
            unix_millis: config.unix_millis,
            held_back,
            awaited: Vec::new(),
            replies: SmallVec::new(),
            merged: Siblings::default(),
            blocking_repair: None,
        };
        let is_asked = |node: &NodeId| !get.held_back.contains(node);
        get.send_reads(request, stage, get.quorum.voters().filter(is_asked), out);
        get
    }

    /// Delays the response until the replicas selected by `is_awaited` have replied.
    pub(super) fn await_replicas(&mut self, is_awaited: impl Fn(NodeId) -> bool) {
        self.awaited = self
            .quorum
            .pending_voters()
            .filter(|&node| is_awaited(node))
            .collect();
    }

    /// Lets the response proceed with a quorum.
    pub(super) fn stop_awaiting(&mut self, request: RequestId, stage: Stage, out: &mut Outbox<'_>) {
        self.awaited.clear();
        self.start_blocking_repair_if_due(request, stage, out);
    }

    /// Returns whether the client can be given a response.
    pub(super) fn state(&self) -> State {
        match self.deciding_quorum().state() {
            State::Reached if !self.awaited.is_empty() => State::Pending,
            state => state,
        }
    }

    /// Contacts the held-back replicas. Returns whether there were any.
    pub(super) fn ask_held_back(
        &mut self,
        request: RequestId,
        stage: Stage,
        out: &mut Outbox<'_>,
    ) -> bool {
        let replicas = std::mem::take(&mut self.held_back);
        let any = !replicas.is_empty();
        if any {
            out.observe(Event::Hedged { request });
            self.send_reads(request, stage, replicas.into_iter(), out);
        }
        any
    }

    /// Returns whether any replicas are still held back.
    pub(super) const fn has_uncontacted_replicas(&self) -> bool {
        !self.held_back.is_empty()
    }

    /// Returns whether every contacted node has replied.
    pub(super) fn is_complete(&self) -> bool {
        let mut pending = self.quorum.pending_voters();
        pending.all(|node| self.held_back.contains(&node))
    }

    fn send_reads(
        &self,
        request: RequestId,
        stage: Stage,
        replicas: impl Iterator<Item = NodeId> + Clone,
        out: &mut Outbox<'_>,
    ) {
        out.trace(|| Event::Asked {
            request,
            replicas: replicas.clone().collect(),
            needed: self.quorum.needed(),
        });
        for node in replicas {
            out.send(node, self.read_message(request, stage, None));
        }
    }

    /// Queries a fallback on behalf of an unresponsive replica.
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
        if self.quorum.add_fallback(intended, node) {
            out.send(node, self.read_message(request, stage, Some(intended)));
        }
    }

    /// Handles a reply and returns whether it counted as a vote in the read quorum.
    pub(super) fn handle_reply(
        &mut self,
        request: RequestId,
        stage: Stage,
        from: NodeId,
        reply: Reply,
        out: &mut Outbox<'_>,
    ) -> bool {
        let siblings = match reply {
            Reply::Record(siblings) => Some(siblings),
            Reply::Stored => {
                self.handle_repair_ack(from);
                return false;
            }
            Reply::Declined | Reply::Refused(_) => {
                // The quorum may now need a replica that was held back, so it need not await the hedge timer.
                self.ask_held_back(request, stage, out);
                None
            }
        };
        // A replica that declines its repair must count against it, or the read would wait for its deadline.
        if let (None, Some((_, repair_quorum))) = (&siblings, self.blocking_repair.as_deref_mut()) {
            repair_quorum.vote(from, false);
        }
        if !self.quorum.vote(from, siblings.is_some()) {
            return false;
        }
        self.awaited.retain(|&node| node != from);
        if let Some(siblings) = siblings {
            self.merged.join(&siblings);
            self.replies.push((from, siblings));
            // A late replica can stand in for one whose repair is slow.
            if self.blocking_repair.is_some() {
                self.repair_one(request, stage, from, out);
            }
        }
        self.start_blocking_repair_if_due(request, stage, out);
        true
    }

    /// Returns the quorum that gates the response: the repair quorum during blocking read repair,
    /// otherwise the read quorum.
    pub(super) fn deciding_quorum(&self) -> &Quorum {
        match self.blocking_repair.as_deref() {
            Some((_, quorum)) => quorum,
            None => &self.quorum,
        }
    }

    pub(super) const fn key(&self) -> &Key {
        &self.key
    }

    pub(super) const fn quorum(&self) -> &Quorum {
        &self.quorum
    }

    pub(super) fn answer(&self) -> Answer {
        match self.blocking_repair.as_deref() {
            Some((answer, _)) => answer.clone(),
            None => self.merged_answer(),
        }
    }

    /// Returns the versions of the [`answer`](Self::answer).
    pub(super) fn record(&self) -> &Siblings {
        match self.blocking_repair.as_deref() {
            Some((answer, _)) => &answer.siblings,
            None => &self.merged,
        }
    }

    /// Returns how many replicas are known to have the answer.
    pub(super) fn agreement(&self, config: &RequestConfig) -> Agreement {
        // Replicas drop expired values and purge tombstones at different times, so only the values count.
        let etag = |record: &Siblings| record.as_of(self.unix_millis).etag();
        let agrees = |reply| reply == self.record() || etag(reply) == etag(self.record());
        let replicas = self.quorum.replicas();
        let lacking = replicas.filter(|&node| !self.has_replied_with(node, self.record()));
        let lacking = lacking.count() as u32;
        let have_all_replied = self.replies.len() == self.quorum.voters().count();
        Agreement {
            is_unanimous: have_all_replied && self.replies.iter().all(|(_, reply)| agrees(reply)),
            // A read can miss the answer only if R replicas lack it. During a change there is no
            // settled R, because a later read may ask other replicas.
            is_seen_by_every_read: config.settled_r.is_some_and(|r| lacking < r),
        }
    }

    fn has_replied_with(&self, node: NodeId, record: &Siblings) -> bool {
        self.reply_from(node)
            .is_some_and(|reply| are_equal_at(self.unix_millis, reply, record))
    }

    /// Returns the contacted replicas that replied with stale data or not at all.
    pub(super) fn stale_replicas(&self) -> Vec<NodeId> {
        let replicas = self.quorum.replicas();
        replicas
            .filter(|node| !self.held_back.contains(node))
            .filter(|&node| !self.has_replied_with(node, &self.merged))
            .collect()
    }

    /// Sends a background read repair to each stale replica that replied.
    pub(super) fn repair(
        &self,
        request: RequestId,
        stage: Stage,
        stale: Vec<NodeId>,
        out: &mut Outbox<'_>,
    ) {
        let mut replicas = stale;
        replicas.retain(|&node| self.reply_from(node).is_some());
        if replicas.is_empty() {
            return;
        }
        for &node in &replicas {
            let repair = Message::Repair {
                stage,
                key: self.key.clone(),
                siblings: self.merged.clone(),
            };
            out.send(node, repair);
        }
        out.observe(Event::Repaired { request, replicas });
    }

    /// Records that a node has stored a blocking repair.
    fn handle_repair_ack(&mut self, from: NodeId) {
        let Some((answer, repair_quorum)) = self.blocking_repair.as_deref_mut() else {
            return;
        };
        repair_quorum.vote(from, true);
        if let Some((_, siblings)) = self.replies.iter_mut().find(|entry| entry.0 == from) {
            siblings.join(&answer.siblings);
        }
    }

    /// Counts `node` towards the repair quorum if it is up to date, and otherwise sends it the
    /// answer. Returns whether a repair was sent.
    fn repair_one(
        &mut self,
        request: RequestId,
        stage: Stage,
        node: NodeId,
        out: &mut Outbox<'_>,
    ) -> bool {
        let fallbacks = self.quorum.acked_fallbacks();
        let stand_in = fallbacks.filter(|fallback| fallback.node == node).last();
        let siblings = self.replies.iter().find(|entry| entry.0 == node);
        let (Some((answer, repair_quorum)), Some((_, siblings))) =
            (self.blocking_repair.as_deref_mut(), siblings)
        else {
            return false;
        };
        let mut merged = siblings.clone();
        merged.join(&answer.siblings);
        if are_equal_at(self.unix_millis, &merged, siblings) {
            repair_quorum.vote(node, true);
            return false;
        }
        let replicate = Message::Replicate {
            request,
            stage,
            key: self.key.clone(),
            siblings: answer.siblings.clone(),
            intended: stand_in.map(|fallback| fallback.place),
        };
        out.send(node, replicate);
        true
    }

    /// Once the read has its replies, fixes the answer and repairs the nodes that sent them.
    fn start_blocking_repair_if_due(
        &mut self,
        request: RequestId,
        stage: Stage,
        out: &mut Outbox<'_>,
    ) {
        let is_needed = self.repair == ReadRepair::Blocking && self.blocking_repair.is_none();
        if !is_needed || self.state() != State::Reached {
            return;
        }
        if let Some(seal) = self.seal {
            self.merged.seal(seal);
        }
        self.blocking_repair = Some(Box::new((
            self.merged_answer(),
            self.quorum.without_votes(),
        )));
        let replied: Vec<NodeId> = self.replies.iter().map(|(node, _)| *node).collect();
        let replicas: Vec<NodeId> = replied
            .into_iter()
            .filter(|&node| self.repair_one(request, stage, node, out))
            .collect();
        if !replicas.is_empty() {
            out.observe(Event::Repaired { request, replicas });
        }
    }

    fn merged_answer(&self) -> Answer {
        Answer {
            siblings: self.merged.clone(),
            replicas: self.quorum.acked_replicas().collect(),
            fallbacks: self.quorum.acked_fallbacks().collect(),
        }
    }

    fn read_message(&self, request: RequestId, stage: Stage, intended: Option<NodeId>) -> Message {
        Message::Read {
            request,
            stage,
            key: self.key.clone(),
            intended,
        }
    }

    fn reply_from(&self, node: NodeId) -> Option<&Siblings> {
        let mut replies = self.replies.iter();
        replies
            .find(|entry| entry.0 == node)
            .map(|(_, siblings)| siblings)
    }
}

/// Returns `record` as a client sees it: without its expired values and, under last-writer-wins, with only
/// the winning version. The context still covers the hidden versions, so the next write supersedes them.
pub(super) fn visible(mut record: Siblings, config: &RequestConfig) -> Siblings {
    if config.merge == Merge::LastWriterWins {
        record = record.last_writer_wins();
    }
    record.expire(config.unix_millis);
    record
}

/// Each replica drops an expired value by itself, so one that has yet to do so needs no repair.
fn are_equal_at(unix_millis: u64, one: &Siblings, other: &Siblings) -> bool {
    one == other || one.as_of(unix_millis) == other.as_of(unix_millis)
}
