//! Starts and drives nodes for unit tests as the server does: with [`Node::create`],
//! [`Node::recover`] and [`Node::step`].

use std::time::Duration;

use crate::ring::NodeId;
use crate::store::model::settings::Settings;
use crate::store::model::version::ClusterId;
use crate::store::protocol::layout::Layout;
use crate::store::protocol::{
    AdminCommand, AntiEntropyMessage, Effect, Input, Message, PeerMessage, TimerId,
};
use crate::store::storage::disk::{Disk, MemoryDisk};
use crate::time::Instant;

use super::{Node, NodeResources, StartOptions};

const fn options(id: NodeId) -> StartOptions {
    StartOptions::new(id, ClusterId(1), Duration::ZERO, 0)
}

/// Creates a founding member on an empty disk.
pub(crate) fn founder<D: Disk + Default>(
    id: NodeId,
    settings: Settings,
    layout: Layout,
) -> Node<D> {
    let resources = NodeResources::new(D::default());
    Node::create(&options(id), settings, layout, resources).unwrap()
}

pub(crate) fn recovered<D: Disk>(
    id: NodeId,
    settings: Settings,
    resources: NodeResources<D>,
) -> Node<D> {
    Node::recover(&options(id), settings, resources).unwrap()
}

/// Starts a node that has yet to join, or has been wiped.
pub(crate) fn empty(id: NodeId, settings: Settings) -> Node {
    recovered(id, settings, NodeResources::new(MemoryDisk::default()))
}

/// Returns an operator's command that asks for no reply.
pub(crate) const fn admin(command: AdminCommand) -> Input {
    Input::Admin { id: None, command }
}

/// Processes one input, and returns its effects without the [bookkeeping](is_bookkeeping). A conditional
/// fetch appears as a plain one, whose replies it also accepts. Peers confirm checkpoints and reports of a
/// loss at once.
pub(crate) fn step<D: Disk>(node: &mut Node<D>, now: Instant, input: Input) -> Vec<Effect> {
    let mut inputs = vec![input];
    let mut effects = Vec::new();
    while let Some(input) = inputs.pop() {
        let earlier = effects.len();
        node.step(now, &mut || 0, input, &mut effects);
        inputs.extend(effects[earlier..].iter().filter_map(confirmation));
    }
    for effect in &mut effects {
        if let Effect::Send { message, .. } = effect
            && let PeerMessage(Message::AntiEntropy(fetch)) = message
            && let AntiEntropyMessage::FetchIfDifferent { number, tokens, .. } = fetch.clone()
        {
            *fetch = AntiEntropyMessage::Fetch { number, tokens };
        }
    }
    effects.retain(|effect| !is_bookkeeping(effect));
    effects
}

/// Returns whether `effect` only keeps peers informed of checkpoints, missed writes or losses.
fn is_bookkeeping(effect: &Effect) -> bool {
    match effect {
        Effect::Send { message, .. } => matches!(
            message.0,
            Message::Checkpoint { .. }
                | Message::CheckpointReply { .. }
                | Message::MissedWrites { .. }
                | Message::MissedWritesAck { .. }
                | Message::LossLog { .. }
        ),
        Effect::SetTimer { id, .. } | Effect::CancelTimer(id) => {
            matches!(
                id.0,
                TimerId::Checkpoint | TimerId::Repair | TimerId::LossLog
            )
        }
        _ => false,
    }
}

fn confirmation(effect: &Effect) -> Option<Input> {
    let Effect::Send { to, message } = effect else {
        return None;
    };
    let reply = match message.0.clone() {
        Message::Checkpoint { run, latest } => Message::CheckpointReply {
            run,
            remembered: latest,
        },
        Message::LossLog {
            log,
            is_reply: false,
        } => Message::LossLog {
            log,
            is_reply: true,
        },
        _ => return None,
    };
    let from = *to;
    let message = PeerMessage(reply);
    Some(Input::Message { from, message })
}
