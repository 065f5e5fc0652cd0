//! The latest requests and messages, for animation, and each replica's share of the work.

use std::collections::VecDeque;

use ringlab_core::internal::protocol::Message;
use ringlab_core::internal::sorted::SortedMap;
use ringlab_core::ring::NodeId;

use crate::lab::protocol::{MessageKind, MessageSample, RequestSample};

const REQUESTS_MAX: usize = 32;
/// Gossip and other messages each have this limit, so that gossip cannot crowd out repairs.
const MESSAGES_MAX: usize = 16;

#[derive(Clone, Debug, Default)]
pub(crate) struct Activity {
    requests: VecDeque<RequestSample>,
    gossip: VecDeque<MessageSample>,
    repairs: VecDeque<MessageSample>,
    served: SortedMap<NodeId, u64>,
}

impl Activity {
    pub(super) fn record_request(&mut self, request: RequestSample) {
        push_bounded(&mut self.requests, request, REQUESTS_MAX);
    }

    pub(super) fn record_message(&mut self, from: NodeId, to: NodeId, message: &Message) {
        let (samples, kind) = match message {
            Message::Read { .. } | Message::Write { .. } | Message::Replicate { .. } => {
                *self.served.entry_near(to, to.index()).or_default() += 1;
                return;
            }
            Message::Gossip { .. } => (&mut self.gossip, MessageKind::Gossip),
            Message::Hint { .. } => (&mut self.repairs, MessageKind::Hint),
            Message::Repair { .. } | Message::AntiEntropy(_) => {
                (&mut self.repairs, MessageKind::Repair)
            }
            _ => return,
        };
        push_bounded(samples, MessageSample { from, to, kind }, MESSAGES_MAX);
    }

    pub(crate) fn take_samples(&mut self) -> (Vec<RequestSample>, Vec<MessageSample>) {
        let messages = self.gossip.drain(..).chain(self.repairs.drain(..));
        (self.requests.drain(..).collect(), messages.collect())
    }

    /// Returns the number of reads and writes sent to `node`.
    pub(crate) fn served_by(&self, node: NodeId) -> u64 {
        self.served.get(&node).copied().unwrap_or(0)
    }

    pub(super) fn reset_served(&mut self) {
        self.served.clear();
    }
}

/// Appends `item`, dropping the oldest one if there are already `limit`.
pub(super) fn push_bounded<T>(items: &mut VecDeque<T>, item: T, limit: usize) {
    if items.len() == limit {
        items.pop_front();
    }
    items.push_back(item);
}
