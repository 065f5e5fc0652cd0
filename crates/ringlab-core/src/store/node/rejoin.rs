//! Lets a member whose disk was wiped return without a membership change.
//!
//! A node without a layout polls its configured peers. If it is listed in the settled layout that
//! one of them returns, it adopts that layout and resyncs its ranges. A joining node is not listed,
//! and keeps waiting for the change that adds it.

use std::time::Duration;

use crate::ring::NodeId;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{MembershipMessage, Message, SettingsMessage, TimerId};
use crate::store::storage::disk::Disk;

use super::Node;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

impl<D: Disk> Node<D> {
    /// Asks the peers for the layout and settings, if this node has no layout.
    pub(super) fn poll_for_layout(&self, out: &mut Outbox<'_>) {
        let peers = self.rejoin_peers();
        for &peer in peers.iter().filter(|&&peer| peer != self.id) {
            // A peer answers outdated settings with its own.
            let settings = SettingsMessage::Update(Box::new(self.versioned_settings()));
            out.send(peer, Message::Settings(settings));
            self.membership.inquire(peer, &self.replica, out);
        }
        if !peers.is_empty() {
            out.set_timer_with_jitter(TimerId::Resync, POLL_INTERVAL);
        }
    }

    /// Rejoins the cluster if `message` is the layout that this node is polling for.
    pub(super) fn rejoin_if_listed(&mut self, message: &MembershipMessage, out: &mut Outbox<'_>) {
        if let MembershipMessage::Layout {
            version,
            placement,
            led_by,
        } = message
            // This holds only for a node that has no layout and has asked for one.
            && !self.rejoin_peers().is_empty()
            && placement.ring.node(self.id).is_some()
        {
            self.with_membership(|membership, cx| {
                membership.adopt_lost_layout(*version, placement.clone(), cx, out);
                membership.record_ended_by(*led_by, cx.replica, out);
            });
        }
    }

    fn rejoin_peers(&self) -> &[NodeId] {
        match self.membership.layout() {
            None => &self.options.peers,
            Some(_) => &[],
        }
    }
}
