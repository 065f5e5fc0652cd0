//! Carries messages between nodes.

use ringlab_core::internal::protocol::{AppendId, MembershipMessage, Message};
use ringlab_core::ring::NodeId;
use ringlab_core::store::{Input, PeerMessage};

use super::batches::messages_in;
use super::{Cluster, Detail, Node, Observed, ScheduledEvent, Tampered};
use crate::world::network::Endpoint;

impl Cluster {
    pub(super) fn send(&mut self, from: NodeId, to: NodeId, message: PeerMessage) {
        self.record(Detail::Protocol, || {
            Observed::Sent(from, to, message.clone())
        });
        let Some(interceptor) = &self.interceptor else {
            return self.deliver(from, to, message);
        };
        let Tampered {
            delivered,
            forged,
            waste,
        } = interceptor.on_message(self, from, to, message.contents().clone());
        if let Some((copies, delay)) = waste {
            for _ in 0..copies {
                let filler = ScheduledEvent::Stored(from, AppendId(u64::MAX));
                self.schedule.push(self.now + delay, filler);
            }
        }
        for (from, to, message) in forged {
            let message = PeerMessage::from(message);
            self.record(Detail::Protocol, || {
                Observed::Sent(from, to, message.clone())
            });
            self.deliver(from, to, message);
        }
        if let Some(message) = delivered {
            self.deliver(from, to, message.into());
        }
    }

    fn deliver(&mut self, from: NodeId, to: NodeId, message: PeerMessage) {
        if let Some(message) = self.rejection(from, to, &message) {
            let reply = Input::Message { from: to, message };
            return self
                .schedule
                .push(self.now, ScheduledEvent::Input(from, reply));
        }
        // An interceptor can forge messages from other nodes than the one that is running.
        if let Some(batches) = self.batches.as_mut().filter(|_| self.interceptor.is_none()) {
            return batches.add_message(to, message);
        }
        let bytes = message.bytes();
        let arrival = ScheduledEvent::Input(to, Input::Message { from, message });
        self.transmit((Endpoint::Node(from), Endpoint::Node(to)), bytes, arrival);
    }

    /// Returns the reply that a server makes up when it has no connection to `to`. Half of the time,
    /// it has not noticed yet that the peer is down.
    fn rejection(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &PeerMessage,
    ) -> Option<PeerMessage> {
        let is_disconnected = !self.is_up(to) && self.rng.up_to(1) == 0;
        let sender: &Node = self.node(from).filter(|_| is_disconnected)?;
        sender.rejection_of(message)
    }
}

/// Returns the highest version among the `Layout` messages in `input`, or `None` if it has none.
pub(super) fn layout_version(input: &Input) -> Option<u64> {
    let (_, messages) = messages_in(input)?;
    let version = |message: &PeerMessage| match message.contents() {
        Message::Membership(MembershipMessage::Layout { version, .. }) => Some(*version),
        _ => None,
    };
    messages.iter().filter_map(version).max()
}
