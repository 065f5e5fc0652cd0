//! Sends the cluster settings to every member, retrying until each has acknowledged them.
//!
//! Gossip also spreads settings, since a node corrects any peer with an older epoch. The broadcast
//! matters for joining nodes and when gossip is disabled.

use std::time::Duration;

use crate::ring::NodeId;
use crate::sorted::SortedSet;
use crate::store::model::settings::{Epoch, VersionedSettings};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{Message, SettingsMessage, TimerId};
use crate::time::doubled;

/// The initial acknowledgement timeout. It doubles on each retry.
const ACK_TIMEOUT: Duration = Duration::from_secs(1);
/// Caps the backoff, so that an unreachable node is retried about once a minute.
const ACK_DOUBLINGS_MAX: u32 = 6;

/// Tracks the nodes that have not acknowledged the latest settings.
#[derive(Clone, Debug, Default)]
pub(crate) struct SettingsBroadcast {
    waiting: SortedSet<NodeId>,
    retries: u32,
}

impl SettingsBroadcast {
    /// Starts a broadcast to `nodes`, replacing any earlier one.
    pub(crate) fn start(
        &mut self,
        settings: &VersionedSettings,
        nodes: &[NodeId],
        out: &mut Outbox<'_>,
    ) {
        let peers = nodes.iter().copied().filter(|&node| node != out.id);
        self.waiting = peers.collect();
        self.retries = 0;
        self.send(settings, out);
    }

    /// Stops waiting for any node that is not in `nodes`, which must be sorted by id.
    pub(crate) fn retain(&mut self, nodes: &[NodeId]) {
        self.waiting
            .retain(|node| nodes.binary_search(node).is_ok());
    }

    /// Records that `node` has adopted the settings of epoch `acked`.
    pub(crate) fn handle_ack(
        &mut self,
        node: NodeId,
        acked: Epoch,
        current: Epoch,
        out: &mut Outbox<'_>,
    ) {
        // A late acknowledgement of earlier settings must not end the retries of the current ones.
        if acked >= current && self.waiting.remove(&node) && self.waiting.is_empty() {
            out.cancel_timer(TimerId::Settings);
        }
    }

    /// Resends the settings to the nodes that have not acknowledged them.
    pub(crate) fn handle_timeout(&mut self, settings: &VersionedSettings, out: &mut Outbox<'_>) {
        self.retries += 1;
        self.send(settings, out);
    }

    fn send(&self, settings: &VersionedSettings, out: &mut Outbox<'_>) {
        if self.waiting.is_empty() {
            return out.cancel_timer(TimerId::Settings);
        }
        for &node in &self.waiting {
            let message = SettingsMessage::Update(Box::new(*settings));
            out.send(node, Message::Settings(message));
        }
        let timeout = doubled(ACK_TIMEOUT, self.retries.min(ACK_DOUBLINGS_MAX));
        out.set_timer_with_jitter(TimerId::Settings, timeout);
    }
}
