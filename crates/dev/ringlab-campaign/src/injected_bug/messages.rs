//! The effects of injected bugs on messages between nodes.

use std::sync::Arc;

use ringlab_core::internal::model::{GossipUpdate, Health};
use ringlab_core::internal::protocol::{
    AntiEntropyMessage, Lead, MembershipMessage, Message, Stage, TombstoneGcMessage,
};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::{Siblings, VersionVector};
use ringlab_core::store::protocol::layout::{MembershipChange, Step};

use super::{InjectedBug, Tampered};

/// Extra copies of each hint in a hint storm.
const STORM_COPIES: usize = 2_100;

pub(super) fn tamper(bug: InjectedBug, from: NodeId, to: NodeId, message: Message) -> Tampered {
    let mut forged = Vec::new();
    let mut reply = |reply: Message| forged.push((to, from, reply));
    let delivered = match (bug, message) {
        (InjectedBug::ContextIgnored, mut message) => {
            if let Message::Write { write, .. } = &mut message {
                Arc::make_mut(write).context = VersionVector::default();
            }
            Some(message)
        }
        (InjectedBug::VersionAlone, mut message) => {
            if let Message::Replicate { siblings, .. } = &mut message {
                *siblings = newest_only(siblings);
            }
            Some(message)
        }
        (InjectedBug::CopyNotStored, Message::Replicate { request, .. }) => {
            reply(Message::Replicated { request });
            None
        }
        // The receiver would otherwise learn that no member knows that layout, and delete the copy.
        (InjectedBug::CopyAstray, Message::Membership(MembershipMessage::Poll { .. })) => None,
        (InjectedBug::CopyAstray, message) => {
            if let Some(copy) = repair_from_later_layout(&message) {
                forged.push((from, NodeId(to.0 ^ 1), copy));
            }
            Some(message)
        }
        (InjectedBug::ReplyMisread, Message::ReadReply { request, .. })
            if to.0.is_multiple_of(2) =>
        {
            let siblings = Siblings::default();
            Some(Message::ReadReply { request, siblings })
        }
        (InjectedBug::HintsKept, Message::Hint { .. }) => None,
        (InjectedBug::HintNotStored, Message::Hint { hint, .. }) => {
            reply(Message::HintStored { hint });
            None
        }
        (InjectedBug::HintStorm, message @ Message::Hint { .. }) => {
            forged.extend((0..STORM_COPIES).map(|_| (from, to, message.clone())));
            Some(message)
        }
        (InjectedBug::DownIsRemoved, message @ Message::Gossip { .. }) => {
            if let Some(request) = removal_request(&message) {
                reply(request);
            }
            Some(message)
        }
        (InjectedBug::DigestsMisread, Message::AntiEntropy(mut message)) => {
            if let AntiEntropyMessage::Digests { digests, .. } = &mut message {
                digests.iter_mut().for_each(|(_, digest)| *digest ^= 1);
            }
            Some(Message::AntiEntropy(message))
        }
        (InjectedBug::NothingElseSaid, Message::TombstoneGc(message)) => {
            approve_purge(message, reply)
        }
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
fn approve_purge(message: TombstoneGcMessage, reply: impl FnOnce(Message)) -> Option<Message> {
    let TombstoneGcMessage::Check {
        number, tombstones, ..
    } = message
    else {
        return Some(Message::TombstoneGc(message));
    };
    let indices = (0..tombstones.len() as u32).collect();
    let nothing_else = TombstoneGcMessage::Confirm { number, indices };
    reply(Message::TombstoneGc(nothing_else));
    None
}

/// Applies the bug to a membership message.
fn tamper_membership(
    bug: InjectedBug,
    to: NodeId,
    message: MembershipMessage,
    mut reply: impl FnMut(Message),
) -> Option<Message> {
    // Affects half of the nodes, and only after a takeover.
    let is_affected = |lead: &Lead| lead.term > 0 && lead.leader != to && to.0.is_multiple_of(2);
    match (bug, message) {
        (InjectedBug::StepNotTaken, MembershipMessage::Advance(stage))
            if stage.step == Step::Released && to.0.is_multiple_of(2) =>
        {
            reply(Message::Membership(MembershipMessage::AdvanceAck(stage)));
            None
        }
        // The node would otherwise learn the final layout from a peer.
        (InjectedBug::StepNotTaken, MembershipMessage::Layout { .. }) if to.0.is_multiple_of(2) => {
            None
        }
        (InjectedBug::StepsLost, MembershipMessage::Advance(_)) => None,
        (InjectedBug::LeadNotHeeded, MembershipMessage::Takeover(change, lead))
            if is_affected(&lead) =>
        {
            reply(Message::Membership(MembershipMessage::TakeoverAck {
                change,
                term: lead.term,
                step: Some(Step::Announced),
            }));
            None
        }
        (InjectedBug::LeadNotHeeded, MembershipMessage::Abort(change, lead))
            if is_affected(&lead) =>
        {
            let (version, step) = (change.version, Step::Withdrawn);
            reply(Message::Membership(MembershipMessage::AdvanceAck(Stage {
                version,
                step,
            })));
            None
        }
        (InjectedBug::BatchNotStored, MembershipMessage::Batch(batch)) => {
            let (version, number) = (batch.version, batch.number);
            reply(Message::Membership(MembershipMessage::BatchStored {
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
        intended: None,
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
    let Message::Gossip { updates, .. } = message else {
        return None;
    };
    let down = |update: &&GossipUpdate| update.status.health == Health::Down;
    let remove = vec![updates.iter().find(down)?.node];
    let request = MembershipChange {
        remove,
        ..MembershipChange::default()
    };
    Some(Message::Membership(MembershipMessage::ChangeRequest(
        Arc::new(request),
    )))
}
