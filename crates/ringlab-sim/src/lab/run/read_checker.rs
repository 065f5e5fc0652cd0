//! Checks each background read against the writes that were acknowledged before it began.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use ringlab_core::internal::protocol::Message;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Answer, Outcome, RequestId};
use ringlab_core::time::Instant;

use super::tracer::{delivery, to_message, versions};
use crate::engine::Engine;
use crate::lab::protocol::{
    Delivery, MissedWrite, Sequence, SequenceMessage, WrongRead, WrongReadCause,
};
use crate::world::cluster::packet::{Packet, Payload};

/// Estimated memory per written key that copies of a checker do not share.
const ENTRY_BYTES: u64 = 32;
/// The age from which a write that a replica has is assumed to be on its disk, even after delays.
const SYNCED_AFTER: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, Default)]
pub(super) struct ReadChecker {
    writes: BTreeMap<Token, Rc<Acknowledged>>,
    /// The unanswered reads, by request number.
    reads: BTreeMap<u64, Read>,
}

/// The latest acknowledged background write to a key.
#[derive(Debug)]
struct Acknowledged {
    key: Key,
    at: Instant,
    /// Its versions, merged with those of concurrent acknowledged writes.
    record: Siblings,
    stored_by: Box<[NodeId]>,
    used_fallback: bool,
}

#[derive(Clone, Debug)]
struct Read {
    key: Key,
    began: Instant,
    write: Option<Rc<Acknowledged>>,
    /// What users had written to the key.
    by_users: Siblings,
    /// The packets so far and when they were sent. They are put into words only for a wrong read.
    packets: Vec<(Instant, Packet)>,
}

impl ReadChecker {
    pub(super) fn len(&self) -> usize {
        self.writes.len()
    }

    pub(super) fn memory_bytes(&self) -> u64 {
        self.len() as u64 * ENTRY_BYTES
    }

    pub(super) fn begin_read(&mut self, number: u64, key: Key, engine: &Engine) {
        let read = Read {
            began: engine.now(),
            write: self.writes.get(&key.token()).cloned(),
            by_users: engine.acknowledged(&key).cloned().unwrap_or_default(),
            key,
            packets: Vec::new(),
        };
        self.reads.insert(number, read);
    }

    pub(super) fn record_packet(&mut self, now: Instant, packet: Packet) {
        if let Payload::Request(id, _)
        | Payload::Reply(id, _)
        | Payload::Message(
            Message::Read { request: id, .. }
            | Message::ReadReply { request: id, .. }
            | Message::Declined { request: id },
        ) = &packet.payload
            && let Some(read) = self.reads.get_mut(&id.number)
        {
            read.packets.push((now, packet));
        }
    }

    pub(super) fn record_write(&mut self, key: &Key, answer: &Answer, now: Instant) {
        let mut record = answer.siblings.clone();
        if let Some(earlier) = self.writes.get(&key.token()) {
            record.join(&earlier.record);
        }
        let write = Acknowledged {
            key: key.clone(),
            at: now,
            record,
            stored_by: responders(answer).collect(),
            used_fallback: !answer.fallbacks.is_empty(),
        };
        self.writes.insert(key.token(), Rc::new(write));
    }

    /// Ends the read with this id, if there is one, and returns it if its answer is wrong.
    pub(super) fn end_read(
        &mut self,
        id: RequestId,
        outcome: &Outcome,
        engine: &Engine,
    ) -> Option<WrongRead> {
        let (read, Outcome::Values(answer)) = (self.reads.remove(&id.number)?, outcome) else {
            return None;
        };
        let is_loss_accepted = engine.is_loss_accepted(read.key.token());
        let mut expected = read.by_users.clone();
        if let Some(write) = &read.write {
            expected.join(&write.record);
        }
        // Traffic reads only loaded keys, so one that nobody has written must have its row.
        let lacks_row = expected.is_empty() && answer.siblings.is_empty();
        let is_wrong =
            lacks_row && is_loss_accepted != Some(true) || misses(&answer.siblings, &expected);
        is_wrong.then(|| read.explain(id, answer, &expected, engine))
    }

    /// Forgets the old writes that every replica has, since no read can miss those. Otherwise the
    /// checker, and each checkpoint's copy of it, would grow until every key had been written.
    pub(super) fn forget_replicated_writes(&mut self, engine: &Engine) {
        // A hint may hold an older version, and a change adds replicas that have none yet.
        let has_hints = engine.cluster().nodes().any(|node| node.hints() > 0);
        if has_hints || !engine.is_settled() {
            return;
        }
        let replicas = engine.layout().placement().effective_quorum().replication.n;
        self.writes.retain(|_, write| {
            if engine.now().since(write.at) < SYNCED_AFTER {
                return true;
            }
            let copies = engine.reachable_copies(&write.key);
            copies.len() < replicas as usize
                || copies.iter().any(|copy| misses(copy, &write.record))
        });
    }

    /// Stops expecting the writes that have no copy left.
    pub(super) fn forget_lost_writes(&mut self, engine: &Engine) {
        self.writes.retain(|&token, _| !engine.is_row_lost(token));
        for read in self.reads.values_mut() {
            read.write.take_if(|_| engine.is_row_lost(read.key.token()));
        }
    }
}

impl Read {
    fn explain(
        &self,
        id: RequestId,
        answer: &Answer,
        expected: &Siblings,
        engine: &Engine,
    ) -> WrongRead {
        let write = self.write.as_deref();
        let write = write.filter(|_| !misses(&answer.siblings, &self.by_users));
        let quorum = engine.layout().placement().effective_quorum();
        let (n, r, w) = (quorum.replication.n, quorum.r, quorum.w);
        let cause = if engine.is_loss_accepted(self.key.token()) == Some(false) {
            WrongReadCause::Lost
        } else if !answer.fallbacks.is_empty() || write.is_some_and(|write| write.used_fallback) {
            WrongReadCause::Fallback
        } else if r + w <= n {
            WrongReadCause::NoOverlap { n, r, w }
        } else {
            WrongReadCause::Other
        };
        let messages = self.packets.iter();
        WrongRead {
            key: self.key.bytes().to_vec(),
            began: self.began,
            is_missing: answer.siblings.is_empty(),
            answered_by: responders(answer).collect(),
            missed: write.map(|write| MissedWrite {
                at: write.at,
                stored_by: write.stored_by.to_vec(),
            }),
            cause,
            sequence: Sequence {
                id: id.number,
                messages: messages
                    .map(|(sent, packet)| message(*sent, packet, expected, engine))
                    .collect(),
                versions: versions(&answer.siblings),
                rounds: Vec::new(),
            },
        }
    }
}

/// Returns whether `record` lacks one of the `expected` versions. A tombstone that hides nothing may
/// have been purged.
pub(super) fn misses(record: &Siblings, expected: &Siblings) -> bool {
    let has_value = record.values().next().is_some();
    let mut versions = expected.versions().iter();
    versions.any(|version| !record.knows(version.dot) && (has_value || version.value.is_some()))
}

fn responders(answer: &Answer) -> impl Iterator<Item = NodeId> {
    let fallbacks = answer.fallbacks.iter().map(|fallback| fallback.node);
    answer.replicas.iter().copied().chain(fallbacks)
}

/// Describes a packet. Background writes keep the value, so a reply is labelled by its version.
fn message(
    sent: Instant,
    packet: &Packet,
    expected: &Siblings,
    engine: &Engine,
) -> SequenceMessage {
    let mut message = to_message(packet, engine);
    message.sent = sent;
    if let Some(arrives) = packet.arrives {
        message.delivery = match delivery(message.to, arrives, engine) {
            Delivery::Arrived(_) => Delivery::Arrived(arrives),
            other => other,
        };
    }
    if let Payload::Message(Message::ReadReply { siblings, .. })
    | Payload::Reply(_, Outcome::Values(Answer { siblings, .. })) = &packet.payload
        && !siblings.is_empty()
    {
        let age = if misses(siblings, expected) {
            "old"
        } else {
            "latest"
        };
        message.label = format!("{age} version");
    }
    message
}
