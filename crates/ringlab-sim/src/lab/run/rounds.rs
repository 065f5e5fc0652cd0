//! Turns a coordinator's events into the rounds of one request.

use ringlab_core::internal::model::Health;
use ringlab_core::internal::protocol::{Message, RequestKind};
use ringlab_core::ring::NodeId;
use ringlab_core::store::{Event, Outcome, Refusal, RequestId};

use crate::engine::Engine;
use crate::engine::protocol::Condition;
use crate::lab::protocol::{Contact, ContactPurpose, ContactResult, Round, RoundEnd};
use crate::world::cluster::packet::{Packet, Payload};
use crate::world::network::Endpoint;

/// Remembers the id of each round, because the replies to a read can outlast it.
#[derive(Clone, Debug, Default)]
pub(super) struct RoundRecorder(Vec<RequestId>);

impl RoundRecorder {
    /// Takes in an event of `node`, if it belongs to the request with this `number`.
    pub(super) fn record_event(
        &mut self,
        rounds: &mut Vec<Round>,
        number: u64,
        (node, event): (NodeId, &Event),
        engine: &Engine,
    ) -> Option<()> {
        match *event {
            Event::RequestBegan {
                request,
                kind,
                token,
            } if request.number == number => {
                let placement = engine.layout().placement();
                let replicas = placement.replicas(token).to_vec();
                let mut planned = engine.planned_replicas(token);
                let is_former = planned != replicas;
                let points = replicas.iter().filter(|_| is_former).filter_map(|&id| {
                    let mut ranges = placement.ring.ranges_from(token);
                    Some(ranges.find(|&(_, owner)| owner == id)?.0.to)
                });
                planned.retain(|&id| placement.ring.node(id).is_none());
                let faults = replicas.iter().filter_map(|&id| fault_of(id, engine));
                self.0.push(request);
                rounds.push(Round {
                    is_write: kind != RequestKind::Get,
                    coordinator: node,
                    token,
                    faulty: faults.collect(),
                    former_points: points.collect(),
                    joining: planned,
                    replicas,
                    needed: 0,
                    contacts: Vec::new(),
                    end: None,
                    undetected: None,
                });
            }
            Event::Asked {
                request,
                ref replicas,
                needed,
            } => {
                let round = self.round(rounds, request)?;
                let purpose = next_purpose(round, replicas.len());
                round.needed = needed;
                for &replica in replicas {
                    contact(round, replica, purpose, engine);
                }
            }
            Event::FallbacksAsked {
                request,
                ref fallbacks,
            } => {
                let round = self.round(rounds, request)?;
                for fallback in fallbacks {
                    let purpose = ContactPurpose::Fallback(fallback.place);
                    contact(round, fallback.node, purpose, engine);
                }
            }
            Event::Repaired {
                request,
                ref replicas,
            } => {
                let round = self.round(rounds, request)?;
                for &replica in replicas {
                    contact(round, replica, ContactPurpose::Repair, engine);
                }
            }
            Event::Replied { request, from, .. } => {
                latest(self.round(rounds, request)?, from)?.result = ContactResult::Counted;
            }
            // A late refusal has this event too.
            Event::RepliedLate { request, from } => {
                conclude(self.round(rounds, request)?, from, ContactResult::Late)?;
            }
            Event::QuorumReached { request } => {
                self.round(rounds, request)?.end = Some(RoundEnd::Quorum);
            }
            _ => {}
        }
        Some(())
    }

    /// Takes in a packet of the request.
    pub(super) fn record_packet(
        &self,
        rounds: &mut [Round],
        request: RequestId,
        packet: &Packet,
    ) -> Option<()> {
        match (&packet.payload, packet.from, packet.to) {
            // The write of a replacing request is answered under the id of its read.
            (Payload::Reply(_, outcome), ..) => rounds.last_mut()?.end = Some(end_of(outcome)),
            (Payload::Message(message), Endpoint::Node(from), Endpoint::Node(to)) => {
                let round = self.round(rounds, request)?;
                let replica = if from == round.coordinator { to } else { from };
                if packet.arrives.is_none() {
                    conclude(round, replica, ContactResult::Lost)?;
                } else if matches!(message, Message::Declined { .. }) {
                    conclude(round, replica, ContactResult::Declined)?;
                }
            }
            _ => {}
        }
        Some(())
    }

    fn round<'a>(&self, rounds: &'a mut [Round], request: RequestId) -> Option<&'a mut Round> {
        rounds.get_mut(self.0.iter().rposition(|&id| id == request)?)
    }
}

/// A write goes to one node after another until one accepts it, and only then to the rest. They are
/// asked before that one's reply is counted.
fn next_purpose(round: &Round, recipients: usize) -> ContactPurpose {
    let has_accepted = |contact: &Contact| {
        matches!(
            contact.result,
            ContactResult::Pending | ContactResult::Counted
        )
    };
    if !round.is_write {
        ContactPurpose::Read
    } else if recipients > 1 || round.contacts.iter().any(has_accepted) {
        ContactPurpose::Replicate
    } else {
        ContactPurpose::Write
    }
}

fn contact(round: &mut Round, node: NodeId, purpose: ContactPurpose, engine: &Engine) {
    let fault = fault_of(node, engine);
    let result = match fault {
        Some((_, Condition::Crashed | Condition::Wiped | Condition::Apart)) => ContactResult::Lost,
        _ => ContactResult::Pending,
    };
    if purpose == ContactPurpose::Write {
        let is_undetected = fault.is_some() && engine.detected_health(node) != Health::Down;
        let is_avoidable = is_undetected && !engine.health().unwritable.contains(round.token);
        round.undetected = is_avoidable.then_some(node);
    }
    if round.faulty.iter().all(|&(known, _)| known != node) {
        round.faulty.extend(fault);
    }
    round.contacts.push(Contact {
        node,
        purpose,
        result,
    });
}

fn fault_of(node: NodeId, engine: &Engine) -> Option<(NodeId, Condition)> {
    let condition = match engine.cluster().node(node) {
        Some(_) => engine.condition(node),
        None => Condition::Crashed,
    };
    (condition != Condition::Well).then_some((node, condition))
}

fn latest(round: &mut Round, node: NodeId) -> Option<&mut Contact> {
    let mut contacts = round.contacts.iter_mut();
    contacts.rfind(|contact| contact.node == node)
}

fn conclude(round: &mut Round, node: NodeId, result: ContactResult) -> Option<()> {
    let contact = latest(round, node).filter(|contact| contact.result == ContactResult::Pending)?;
    contact.result = result;
    Some(())
}

fn end_of(outcome: &Outcome) -> RoundEnd {
    match outcome {
        Outcome::Stored(_) | Outcome::Values(_) => RoundEnd::Quorum,
        Outcome::Refused(Refusal::TooFewReplicasUp) => RoundEnd::KnownDown,
        Outcome::Refused(refusal) => RoundEnd::Refused(refusal.to_string()),
        _ => RoundEnd::NoQuorum,
    }
}
