//! Collects the effects that a node produces while handling one input.

use std::collections::VecDeque;
use std::time::Duration;

use crate::ring::NodeId;
use crate::store::protocol::message::{
    AppendId, Effect, Event, Message, Outcome, Random, Record, RequestId, TimerId,
};
use crate::time::Instant;

/// Gives a node's components the current time, the RNG and a sink for their effects.
pub(crate) struct Outbox<'a> {
    /// The local node's ID.
    pub(crate) id: NodeId,
    /// The time of the input being handled.
    pub(crate) now: Instant,
    rng: &'a mut dyn Random,
    effects: &'a mut Vec<Effect>,
    /// Messages from the node to itself, handled before the effects are returned. A request queues
    /// a few at most, and a membership step queues one.
    loopback: VecDeque<Message>,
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
            rng,
            effects,
            loopback: VecDeque::new(),
        }
    }

    pub(crate) fn send(&mut self, to: NodeId, message: Message) {
        if to == self.id {
            self.loopback.push_back(message);
        } else {
            self.effects.push(Effect::Send { to, message });
        }
    }

    /// Pops the next message that the node sent to itself.
    pub(crate) fn next_loopback(&mut self) -> Option<Message> {
        self.loopback.pop_front()
    }

    pub(crate) fn reply(&mut self, id: RequestId, outcome: Outcome) {
        self.effects.push(Effect::Reply { id, outcome });
    }

    pub(crate) fn set_timer(&mut self, id: TimerId, at: Instant) {
        self.effects.push(Effect::SetTimer { id, at });
    }

    /// Sets a timer for `delay` plus up to 25% jitter, so that nodes do not retry in lockstep.
    pub(crate) fn set_timer_with_jitter(&mut self, id: TimerId, delay: Duration) {
        let jitter = self.random_below((delay.as_micros() as u64 / 4).max(1));
        let at = self.now + delay + Duration::from_micros(jitter);
        self.set_timer(id, at);
    }

    pub(crate) fn cancel_timer(&mut self, id: TimerId) {
        self.effects.push(Effect::CancelTimer(id));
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

    pub(crate) fn stored(&mut self, id: AppendId) {
        self.effects.push(Effect::Stored(id));
    }

    pub(crate) fn observe(&mut self, event: Event) {
        self.effects.push(Effect::Observe(event));
    }
}
