//! Routes timers and messages to the gossip failure detector.

use crate::ring::NodeId;
use crate::store::model::health::{GossipUpdate, Health};
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{NodeState, Probe, TimerId};
use crate::store::storage::disk::Disk;

use super::Node;

impl<D: Disk> Node<D> {
    /// Returns a peer's health according to the local failure detector. Health never affects
    /// ownership.
    #[must_use]
    #[doc(hidden)]
    pub fn health(&self, node: NodeId) -> Health {
        self.gossip.health(node)
    }

    pub(super) fn handle_gossip_timeout(&mut self, timer: TimerId, out: &mut Outbox<'_>) {
        self.update_waiting_flag();
        let settings = &self.settings.gossip;
        match timer {
            _ if !self.settings.gossips => self.gossip.stop(out),
            TimerId::Probe => self.gossip.handle_probe_timeout(settings, out),
            _ => self.gossip.start_period(settings, out),
        }
    }

    pub(super) fn receive_gossip(
        &mut self,
        from: NodeId,
        probe: Probe,
        version: u64,
        is_waiting: bool,
        updates: Vec<GossipUpdate>,
        out: &mut Outbox<'_>,
    ) {
        // Former members take no part in failure detection. A removed node stays silent, and a
        // member answers its probes only with the layout that excludes it.
        if self.membership.state() == NodeState::Removed
            || self.membership.fence_gossip(from, version, is_waiting, out)
        {
            return;
        }
        self.update_waiting_flag();
        self.gossip.receive(from, probe, version, updates, out);
    }

    /// Sets the gossip flag that asks peers for the outcome of the change in progress.
    fn update_waiting_flag(&mut self) {
        self.gossip
            .set_awaiting_change(self.membership.is_follower());
    }
}
