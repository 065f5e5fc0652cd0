//! Follows the messages of one request across the network.

use ringlab_core::internal::protocol::{Message, RequestKind};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::{Dot, Siblings, Version};
use ringlab_core::store::{Event, Outcome, Refusal, RequestId};
use ringlab_core::time::Instant;

use super::content::content;
use super::labels::shorten;
use super::rounds::RoundRecorder;
use crate::engine::Engine;
use crate::engine::protocol::Trace;
use crate::lab::protocol::{Delivery, KeyVersion, Party, Sequence, SequenceMessage, VectorEntry};
use crate::world::cluster::Observed;
use crate::world::cluster::packet::{Packet, Payload, request_of};
use crate::world::network::Endpoint;

pub(super) const VALUE_BYTES_SHOWN: usize = 256;

#[derive(Clone, Debug, Default)]
pub(crate) struct Tracer {
    sequence: Option<Sequence>,
    /// The index and arrival time of each message that has not been delivered.
    in_flight: Vec<(usize, Instant)>,
    rounds: RoundRecorder,
    /// The nodes that received a message in the latest event.
    reached: Vec<NodeId>,
}

impl Tracer {
    pub(super) fn new(trace: Option<&Trace>) -> Self {
        trace.map_or_else(Self::default, |trace| Self::following(trace.id))
    }

    /// Creates a tracer that records the messages of the request whose number is `id`.
    pub(super) fn following(id: u64) -> Self {
        Self {
            sequence: Some(Sequence {
                id,
                ..Sequence::default()
            }),
            ..Self::default()
        }
    }

    pub(crate) const fn sequence(&self) -> Option<&Sequence> {
        self.sequence.as_ref()
    }

    pub(super) fn reached(&self) -> &[NodeId] {
        &self.reached
    }

    /// Takes in the activity that one event caused.
    pub(super) fn observe(&mut self, observed: &[Observed], engine: &Engine) {
        let Some(sequence) = &mut self.sequence else {
            return;
        };
        self.reached.clear();
        self.in_flight.retain(|&(index, arrives)| {
            let message = &mut sequence.messages[index];
            message.delivery = delivery(message.to, arrives, engine);
            if let (Delivery::Arrived(_), Party::Node(node)) = (message.delivery, message.to) {
                self.reached.push(node);
            }
            message.delivery == Delivery::InFlight
        });
        // A message may be observed before the event that announces it.
        for entry in observed {
            if let Observed::Event(node, event) = entry {
                self.rounds
                    .record_event(&mut sequence.rounds, sequence.id, (*node, event), engine);
            }
        }
        for (index, entry) in observed.iter().enumerate() {
            if let Observed::Event(
                from,
                Event::Asked {
                    request, replicas, ..
                },
            ) = entry
                && request.number == sequence.id
            {
                let unsent = replicas
                    .iter()
                    .filter(|&&to| is_unsent(to, observed, engine));
                sequence.messages.extend(unsent.map(|&to| SequenceMessage {
                    from: Party::Node(*from),
                    to: Party::Node(to),
                    sent: engine.now(),
                    delivery: Delivery::Lost,
                    is_reply: false,
                    label: "no connection".to_owned(),
                }));
            }
            if let Observed::Transmitted(packet) = entry
                && let Some(id) = request_at(index, &packet.payload, observed)
                && id.number == sequence.id
            {
                self.rounds.record_packet(&mut sequence.rounds, id, packet);
                self.in_flight
                    .extend(packet.arrives.map(|at| (sequence.messages.len(), at)));
                sequence.messages.push(to_message(packet, engine));
                if let Payload::Reply(_, Outcome::Values(answer) | Outcome::Stored(answer)) =
                    &packet.payload
                {
                    sequence.versions = versions(&answer.siblings);
                }
            }
        }
    }
}

/// Returns whether a request to `node` was never sent, because the sender knows that it has stopped.
fn is_unsent(node: NodeId, observed: &[Observed], engine: &Engine) -> bool {
    let is_sent = |entry: &Observed| matches!(entry, Observed::Transmitted(packet) if packet.to == Endpoint::Node(node));
    !engine.cluster().is_up(node) && !observed.iter().any(is_sent)
}

/// Lists a record's versions with their dots and version vectors.
pub(crate) fn versions(record: &Siblings) -> Vec<KeyVersion> {
    let entry = |dot: Dot| VectorEntry {
        node: (dot.actor != Dot::PRELOADED.actor).then_some(dot.actor.node),
        counter: dot.counter,
    };
    let convert = |version: &Version| {
        let value = version.value.as_ref().map(|value| content(value).1);
        KeyVersion {
            value: value.map(|value| value[..value.len().min(VALUE_BYTES_SHOWN)].to_vec()),
            value_bytes: value.map_or(0, |value| value.len() as u64),
            number: None,
            dot: entry(version.dot),
            context: version.superseded().dots().map(entry).collect(),
        }
    };
    record.versions().iter().map(convert).collect()
}

pub(super) fn delivery(to: Party, arrives: Instant, engine: &Engine) -> Delivery {
    match to {
        _ if engine.now() < arrives => Delivery::InFlight,
        Party::Node(node) if !engine.cluster().is_up(node) => Delivery::Lost,
        Party::Node(node) if engine.cluster().is_paused(node) => Delivery::InFlight,
        _ => Delivery::Arrived(engine.now()),
    }
}

/// Returns the request of the packet at `index`.
fn request_at(index: usize, payload: &Payload, observed: &[Observed]) -> Option<RequestId> {
    match payload {
        _ if let Some(Observed::Released(request)) = observed[..index].last() => Some(*request),
        Payload::Request(request, _) | Payload::Reply(request, _) => Some(*request),
        // A repair does not name its request, but the event that accompanies it does.
        Payload::Message(Message::Repair { .. }) => observed.iter().find_map(|entry| match entry {
            Observed::Event(_, Event::Repaired { request, .. }) => Some(*request),
            _ => None,
        }),
        Payload::Message(message) => request_of(message),
    }
}

pub(crate) fn to_message(packet: &Packet, engine: &Engine) -> SequenceMessage {
    let party = |endpoint| match endpoint {
        Endpoint::Node(node) => Party::Node(node),
        Endpoint::Clients => Party::Client,
    };
    let (label, is_reply) = match &packet.payload {
        Payload::Request(_, RequestKind::Get) => ("get".to_owned(), false),
        Payload::Request(_, RequestKind::Put) => ("put".to_owned(), false),
        Payload::Request(_, RequestKind::Delete) => ("delete".to_owned(), false),
        Payload::Reply(_, outcome) => (outcome_label(outcome), true),
        Payload::Message(message) => (
            message_label(message, engine),
            !matches!(
                message,
                Message::Read { .. }
                    | Message::Write { .. }
                    | Message::Replicate { .. }
                    | Message::Repair { .. }
            ),
        ),
    };
    SequenceMessage {
        from: party(packet.from),
        to: party(packet.to),
        sent: engine.now(),
        delivery: packet
            .arrives
            .map_or(Delivery::Lost, |_| Delivery::InFlight),
        is_reply,
        label,
    }
}

fn message_label(message: &Message, engine: &Engine) -> String {
    let or_fallback = |plain: &str, fallback: &str, replica: &Option<NodeId>| match replica {
        Some(replica) => format!("{fallback} for {}", engine.name_of(*replica)),
        None => plain.to_owned(),
    };
    match message {
        Message::Read { intended, .. } => or_fallback("read", "read", intended),
        Message::Write { intended, .. } => or_fallback("write", "hint", intended),
        Message::Replicate { intended, .. } => or_fallback("replicate", "hint", intended),
        Message::ReadReply { siblings, .. } => record_label(siblings),
        Message::Written { .. } | Message::Replicated { .. } => "stored".to_owned(),
        Message::Repair { .. } => "read repair".to_owned(),
        Message::WrongGeneration { .. } => "restarted, resend".to_owned(),
        Message::TooManySiblings { .. } => "too many siblings".to_owned(),
        Message::SiblingsTooLarge { .. } => "siblings too large".to_owned(),
        _ => "declined".to_owned(),
    }
}

fn outcome_label(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Stored(_) => "stored".to_owned(),
        Outcome::Values(answer) => record_label(&answer.siblings),
        Outcome::QuorumUnreachable {
            needed, answered, ..
        } => format!("failed: {answered} of {needed} replies"),
        Outcome::Refused(Refusal::ConditionFailed) => "condition failed".to_owned(),
        _ => "refused".to_owned(),
    }
}

fn record_label(record: &Siblings) -> String {
    match record.values().collect::<Vec<_>>()[..] {
        [] if record.is_empty() => "not found".to_owned(),
        [] => "deleted".to_owned(),
        [value] => format!("\"{}\"", shorten(content(value).1)),
        ref values => format!("{} siblings", values.len()),
    }
}
