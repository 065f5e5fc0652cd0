//! Runs requests through the core's [`Sequencer`].

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use ringlab_core::store::model::pair::Key;
use ringlab_core::store::{Attempt, Outcome, Request, Sequencer};
use smallvec::SmallVec;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout, timeout_at};

use super::keys::{QUEUE_TIME_MAX, is_write};
use crate::api_error::ApiResult;
use crate::backend::{Refusals, Usage};
use crate::driver::Outcomes;

type Ticket = oneshot::Sender<Turn>;

/// The order of a set of writes, such as all those to a cluster whose nodes share this process.
#[derive(Clone, Default)]
pub(crate) struct WriteOrder(Arc<Shared>);

#[derive(Default)]
struct Shared {
    sequencer: Mutex<Sequencer<Ticket>>,
    refusals: Refusals,
}

/// The permission to write a key. Dropping it lets the next writes start.
pub(crate) struct Turn {
    /// `None` if the turn has already been ended.
    order: Option<WriteOrder>,
    key: Key,
}

/// The turns of the writes of one job.
pub(super) type Turns = SmallVec<[Turn; 1]>;
pub(super) type Rounds<'a> = SmallVec<[Round<'a>; 1]>;

/// Waits for a coordinator's replies. If the client disconnects meanwhile, its writes keep their
/// turns until those replies arrive, because they may still be stored.
struct PendingReplies<'a, 'b> {
    /// `None` once the wait is over.
    reply: Option<oneshot::Receiver<Outcomes>>,
    deadline: Instant,
    turns: &'a mut Turns,
    rounds: &'a mut Rounds<'b>,
}

impl WriteOrder {
    pub(super) fn in_epoch(epoch: u32) -> Self {
        let order = Self::default();
        order.sequencer().begin_epoch(epoch);
        order
    }

    pub(super) async fn wait_for_turn(&self, attempt: &Attempt) -> ApiResult<Turn> {
        let request = attempt.request();
        if is_write(request)
            && !attempt.has_started()
            && let Some(turn) = self.try_turn(request)
        {
            return Ok(turn);
        }
        let (ticket, turn) = oneshot::channel();
        if self.sequencer().admit_attempt(attempt, ticket).is_some() {
            return Ok(self.turn(request.command().key()));
        }
        match Box::pin(timeout(QUEUE_TIME_MAX, turn)).await {
            Ok(Ok(turn)) => Ok(turn),
            _ => Err(self
                .0
                .refusals
                .refuse("earlier writes to this key have not finished; try again later")),
        }
    }

    /// Returns the turn of `write` if it need not wait.
    pub(super) fn try_turn(&self, write: &Request) -> Option<Turn> {
        let is_admitted = self.sequencer().try_admit(write);
        is_admitted.then(|| self.turn(write.command().key()))
    }

    /// Returns the usage of the busiest key, which has one turn.
    pub(super) fn usage(&self) -> Usage {
        let used = usize::from(!self.sequencer().is_idle());
        self.0.refusals.usage("key_turns", Some(used), 1)
    }

    fn turn(&self, key: &Key) -> Turn {
        Turn {
            order: Some(self.clone()),
            key: key.clone(),
        }
    }

    fn finish(&self, key: &Key) {
        let mut tickets = self.sequencer().finish(key);
        while let Some(ticket) = tickets.pop() {
            if let Err(mut unwanted) = ticket.send(self.turn(key)) {
                // Ending it in this loop avoids one level of recursion per client that has gone.
                unwanted.order = None;
                tickets.extend(self.sequencer().finish(key));
            }
        }
    }

    fn sequencer(&self) -> MutexGuard<'_, Sequencer<Ticket>> {
        self.0
            .sequencer
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

/// A round of an attempt that has been sent. Dropping it, as when its client disconnects, counts as a
/// failure, so a write that the client makes next is ordered after it.
pub(super) struct Round<'a> {
    /// `None` in a cluster of processes, and once the round has been concluded.
    order: Option<&'a WriteOrder>,
    attempt: &'a mut Attempt,
    /// The epoch that must be saved before the request is sent, or 0.
    pub(super) epoch: u32,
}

impl<'a> Round<'a> {
    /// Returns the round, and the request to send.
    pub(super) fn start(
        order: Option<&'a WriteOrder>,
        attempt: &'a mut Attempt,
    ) -> (Self, Request) {
        let (request, epoch) = match order.map(WriteOrder::sequencer) {
            Some(mut sequencer) => (sequencer.start(attempt), sequencer.epoch()),
            None => (attempt.request().clone(), 0),
        };
        // Only a client's write can raise a fence to a new epoch.
        let epoch = if is_write(attempt.request()) {
            epoch
        } else {
            0
        };
        (
            Self {
                order,
                attempt,
                epoch,
            },
            request,
        )
    }

    /// Returns whether the attempt needs another round. Call this before ending the turn.
    pub(super) fn conclude(mut self, outcome: Option<&mut Outcome>) -> bool {
        let order = self.order.take();
        order.is_some_and(|order| order.sequencer().conclude(self.attempt, outcome))
    }
}

impl Drop for Round<'_> {
    fn drop(&mut self) {
        if let Some(order) = self.order {
            order.sequencer().conclude(self.attempt, None);
        }
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        if let Some(order) = self.order.take() {
            order.finish(&self.key);
        }
    }
}

/// Returns the outcomes of a job, or none if the node never took it or misses the deadline. If the
/// future is dropped, a task takes over `turns` and holds them until then.
pub(super) async fn await_replies(
    reply: oneshot::Receiver<Outcomes>,
    deadline: Instant,
    turns: &mut Turns,
    rounds: &mut Rounds<'_>,
) -> Outcomes {
    let mut pending = PendingReplies {
        reply: None,
        deadline,
        turns,
        rounds,
    };
    let outcomes = timeout_at(deadline, pending.reply.insert(reply)).await;
    pending.reply = None;
    outcomes.ok().and_then(Result::ok).unwrap_or_default()
}

impl Drop for PendingReplies<'_, '_> {
    fn drop(&mut self) {
        if let Some(reply) = self.reply.take()
            && !self.turns.is_empty()
            && let Ok(runtime) = Handle::try_current()
        {
            // The failures must be on record before the next writes can start.
            self.rounds.clear();
            let (turns, deadline) = (std::mem::take(self.turns), self.deadline);
            runtime.spawn(async move {
                let _ = timeout_at(deadline, reply).await;
                drop(turns);
            });
        }
    }
}

#[cfg(test)]
mod tests;
