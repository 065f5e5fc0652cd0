//! The effects of injected bugs on messages between nodes.

use std::sync::Arc;

use ringlab::ring::NodeId;
use ringlab::store::model::health::{Health, Rumour};
use ringlab::store::model::version::{Siblings, VersionVector};
use ringlab::store::protocol::layout::{Lead, MembershipChange, Stage, Step};
use ringlab::store::protocol::message::{Collection, Comparison, Membership, Message};

use super::{Sabotage, Tampered};

/// Extra copies of each hint in a hint storm.
const STORM_COPIES: usize = 2_100;

pub(super) fn tamper(bug: Sabotage, from: NodeId, to: NodeId, message: Message) -> Tampered {
    let mut forged = Vec::new();
    let mut reply = |reply: Message| forged.push((to, from, reply));
    let delivered = match (bug, message) {
        (Sabotage::ContextIgnored, mut message) => {
            if let Message::Write { write, .. } = &mut message {
                Arc::make_mut(write).context = VersionVector::default();
            }
            Some(message)
        }
        (Sabotage::VersionAlone, mut message) => {
            if let Message::Replicate { siblings, .. } = &mut message {
                *siblings = newest_only(siblings);
            }
            Some(message)
        }
        (Sabotage::CopyNotStored, Message::Replicate { request, .. }) => {
            reply(Message::Replicated { request });
            None
        }
        (Sabotage::CopyAstray, message) => {
            if let Some(copy) = repair_from_later_layout(&message) {
                forged.push((from, NodeId(to.0 ^ 1), copy));
            }
            Some(message)
        }
        (Sabotage::ReplyMisread, Message::ReadReply { request, .. }) if to.0.is_multiple_of(2) => {
            let siblings = Siblings::default();
            Some(Message::ReadReply { request, siblings })
        }
        (Sabotage::HintsKept, Message::HandOver { .. }) => None,
        (Sabotage::HintNotStored, Message::HandOver { hint, .. }) => {
            reply(Message::HandedOver { hint });
            None
        }
        (Sabotage::HintStorm, message @ Message::HandOver { .. }) => {
            forged.extend((0..STORM_COPIES).map(|_| (from, to, message.clone())));
            Some(message)
        }
        (Sabotage::DownIsRemoved, message @ Message::Gossip { .. }) => {
            if let Some(request) = removal_request(&message) {
                reply(request);
            }
            Some(message)
        }
        (
            Sabotage::DigestsMisread,
            Message::AntiEntropy(Comparison::Digests {
                question,
                height,
                mut digests,
            }),
        ) => {
            digests.iter_mut().for_each(|(_, digest)| *digest ^= 1);
            Some(Message::AntiEntropy(Comparison::Digests {
                question,
                height,
                digests,
            }))
        }
        (Sabotage::NothingElseSaid, Message::Collection(message)) => approve_purge(message, reply),
        (_, Message::Membership(message)) => tamper_membership(bug, to, message, reply),
        (_, message) => Some(message),
    };
    Tampered {
        delivered,
        forged,
        waste: None,
    }
}

/// Answers a tombstone GC query on behalf of its receiver, approving every key.
fn approve_purge(message: Collection, reply: impl FnOnce(Message)) -> Option<Message> {
    let Collection::Ask { number, cells, .. } = message else {
        return Some(Message::Collection(message));
    };
    let places = (0..cells.len() as u32).collect();
    let nothing_else = Collection::NothingElse { number, places };
    reply(Message::Collection(nothing_else));
    None
}

/// Applies the bug to a membership message.
fn tamper_membership(
    bug: Sabotage,
    to: NodeId,
    message: Membership,
    mut reply: impl FnMut(Message),
) -> Option<Message> {
    // Affects half of the nodes, and only after a takeover.
    let is_affected = |lead: &Lead| lead.term > 0 && lead.leader != to && to.0.is_multiple_of(2);
    match (bug, message) {
        (Sabotage::StepNotTaken, Membership::Take(stage))
            if stage.step == Step::Released && to.0.is_multiple_of(2) =>
        {
            reply(Message::Membership(Membership::Taken(stage)));
            None
        }
        (Sabotage::StepsLost, Membership::Take(_)) => None,
        (Sabotage::LeadNotHeeded, Membership::Lead(change, lead)) if is_affected(&lead) => {
            reply(Message::Membership(Membership::Follows {
                change,
                term: lead.term,
                step: Some(Step::Announced),
            }));
            None
        }
        (Sabotage::LeadNotHeeded, Membership::Withdraw(change, lead)) if is_affected(&lead) => {
            let (version, step) = (change.version, Step::Withdrawn);
            reply(Message::Membership(Membership::Taken(Stage {
                version,
                step,
            })));
            None
        }
        (Sabotage::BatchNotStored, Membership::Batch(batch)) => {
            let (version, number) = (batch.version, batch.number);
            reply(Message::Membership(Membership::BatchStored {
                version,
                number,
            }));
            None
        }
        (_, message) => Some(Message::Membership(message)),
    }
}

/// Turns a replicated write into a repair from a later layout, which even a non-owner accepts.
fn repair_from_later_layout(message: &Message) -> Option<Message> {
    let Message::Replicate {
        stage,
        key,
        siblings,
        place: None,
        ..
    } = message
    else {
        return None;
    };
    Some(Message::Repair {
        stage: Stage {
            version: stage.version + 1,
            ..*stage
        },
        key: key.clone(),
        siblings: siblings.clone(),
    })
}

fn newest_only(siblings: &Siblings) -> Siblings {
    let versions = siblings.versions().iter();
    let mut result = Siblings::default();
    if let Some(newest) = versions.max_by_key(|version| version.dot.counter) {
        result.write(newest.dot, newest.context.clone(), newest.value.clone());
    }
    result
}

/// Builds a request to remove the first node that a gossip message reports as down.
fn removal_request(message: &Message) -> Option<Message> {
    let Message::Gossip { rumours, .. } = message else {
        return None;
    };
    let down = |update: &&Rumour| update.status.health == Health::Down;
    let remove = vec![rumours.iter().find(down)?.node];
    let request = MembershipChange {
        remove,
        ..MembershipChange::default()
    };
    Some(Message::Membership(Membership::Wanted(Arc::new(request))))
}
