//! Collects the effects that a node produces while handling one input.

use std::collections::VecDeque;
use std::time::Duration;

use crate::ring::NodeId;
use crate::store::model::version::{Dot, Siblings};
use crate::store::protocol::layout::ChangeError;
use crate::store::protocol::{
    AdminError, AppendId, Effect, Event, Message, Outcome, PeerMessage, Random, Record, Request,
    RequestId, Timer, TimerId,
};
use crate::time::Instant;

/// Gives a node's components the current time, the RNG and a sink for their effects.
pub(crate) struct Outbox<'a> {
    /// The local node's ID.
    pub(crate) id: NodeId,
    /// The time of the input being handled.
    pub(crate) now: Instant,
    /// Whether the node is handling several requests or messages in one call of `Node::step`. Requests
    /// that start during that call then share a timer for their deadline.
    pub(crate) is_batch: bool,
    /// Whether [`Self::trace`] emits its events.
    pub(crate) traces_requests: bool,
    rng: &'a mut dyn Random,
    effects: &'a mut Vec<Effect>,
    /// Messages from the node to itself, handled before the effects are returned. A request queues
    /// a few at most, and a membership step queues one.
    loopback: VecDeque<Message>,
    /// Writes whose reads have finished, started before the effects are returned.
    ready_writes: VecDeque<ReadyWrite>,
    /// Replicas that did not acknowledge a write which has just ended.
    stale_replicas: Vec<NodeId>,
    /// The position in `effects` of this input's first effect.
    start: usize,
}

/// A [replacing](Request::replacing) write, with the result of its read.
pub(crate) struct ReadyWrite {
    /// The ID of the read, and of the reply to the client.
    pub(crate) id: RequestId,
    pub(crate) request: Request,
    pub(crate) found: Siblings,
    /// A tokenless version in `found` that another read may miss.
    pub(crate) unreplicated: Option<Dot>,
}

impl<'a> Outbox<'a> {
    pub(crate) fn new(
        id: NodeId,
        now: Instant,
        rng: &'a mut dyn Random,
        effects: &'a mut Vec<Effect>,
    ) -> Self {
        Self {
            id,
            now,
            is_batch: false,
            traces_requests: true,
            rng,
            start: effects.len(),
            effects,
            ready_writes: VecDeque::new(),
            loopback: VecDeque::new(),
            stale_replicas: Vec::new(),
        }
    }

    pub(crate) fn send(&mut self, to: NodeId, message: Message) {
        if to == self.id {
            self.loopback.push_back(message);
        } else {
            self.effects.push(Effect::Send {
                to,
                message: PeerMessage(message),
            });
        }
    }

    /// Pops the next message that the node sent to itself.
    pub(crate) fn next_loopback(&mut self) -> Option<Message> {
        self.loopback.pop_front()
    }

    pub(crate) fn queue_write(&mut self, write: ReadyWrite) {
        self.ready_writes.push_back(write);
    }

    pub(crate) fn next_write(&mut self) -> Option<ReadyWrite> {
        self.ready_writes.pop_front()
    }

    pub(crate) fn queue_stale_replicas(&mut self, replicas: Vec<NodeId>) {
        self.stale_replicas.extend(replicas);
    }

    pub(crate) fn next_stale_replica(&mut self) -> Option<NodeId> {
        self.stale_replicas.pop()
    }

    /// Returns the last refusal of an operator's command that this input has caused.
    pub(crate) fn change_refusal(&self) -> Option<&ChangeError> {
        self.effects[self.start..]
            .iter()
            .rev()
            .find_map(|effect| match effect {
                Effect::Observe(Event::ChangeRefused { reason }) => Some(reason),
                _ => None,
            })
    }

    pub(crate) fn reply_to_operator(&mut self, id: u64, result: Result<(), AdminError>) {
        self.effects.push(Effect::AdminReply { id, result });
    }

    pub(crate) fn reply(&mut self, id: RequestId, outcome: Outcome) {
        self.effects.push(Effect::Reply { id, outcome });
    }

    pub(crate) fn set_timer(&mut self, id: TimerId, at: Instant) {
        self.effects.push(Effect::SetTimer { id: Timer(id), at });
    }

    /// Sets a timer for `delay` plus up to 25% jitter, so that nodes do not retry in lockstep.
    pub(crate) fn set_timer_with_jitter(&mut self, id: TimerId, delay: Duration) {
        let jitter = self.random_below((delay.as_micros() as u64 / 4).max(1));
        let at = self.now + delay + Duration::from_micros(jitter);
        self.set_timer(id, at);
    }

    pub(crate) fn cancel_timer(&mut self, id: TimerId) {
        self.effects.push(Effect::CancelTimer(Timer(id)));
    }

    /// Returns a random number in `0..limit`. `limit` must not be zero.
    pub(crate) fn random_below(&mut self, limit: u64) -> u64 {
        self.rng.next_u64() % limit
    }

    pub(crate) fn append(&mut self, id: AppendId, record: Record) {
        self.effects.push(Effect::Append { id, record });
    }

    pub(crate) fn sync(&mut self) {
        self.effects.push(Effect::Sync);
    }

    pub(crate) fn sync_started(&mut self) {
        self.effects.push(Effect::SyncStarted);
    }

    pub(crate) fn stored(&mut self, id: AppendId) {
        self.effects.push(Effect::Stored(id));
    }

    pub(crate) fn observe(&mut self, event: Event) {
        self.effects.push(Effect::Observe(event));
    }

    /// Emits an event that describes a normal step of a request, unless the driver has turned those off.
    pub(crate) fn trace(&mut self, event: impl FnOnce() -> Event) {
        if self.traces_requests {
            self.observe(event());
        }
    }
}
