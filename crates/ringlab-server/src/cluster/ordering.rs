//! Makes writes wait for their turn in the core's [`Sequencer`].

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use ringlab::store::model::pair::Key;
use ringlab::store::{Outcome, Request, Sequencer};
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout, timeout_at};

use super::keys::QUEUE_TIME_MAX;
use crate::api_error::{ApiResult, Code};

type Ticket = oneshot::Sender<Turn>;

/// The order of a set of writes, such as all those to a cluster whose nodes share this process.
#[derive(Clone, Default)]
pub(crate) struct WriteOrder(Arc<Mutex<Sequencer<Ticket>>>);

/// The permission to write a key. Dropping it lets the next writes start.
pub(crate) struct Turn {
    /// `None` if the turn has already been ended.
    order: Option<WriteOrder>,
    key: Key,
}

/// Waits for a coordinator's reply. If the client disconnects meanwhile, the write keeps its turn
/// until that reply arrives, because it may still be stored.
struct PendingReply<'a> {
    /// `None` once the wait is over.
    reply: Option<oneshot::Receiver<Outcome>>,
    deadline: Instant,
    turn: &'a mut Option<Turn>,
}

impl WriteOrder {
    pub(super) async fn wait_for_turn(&self, write: &Request) -> ApiResult<Turn> {
        let admit = |ticket| self.sequencer().admit(write, ticket);
        self.wait(write.command().key(), admit).await
    }

    /// Waits for a turn that no other write to `key` shares.
    pub(crate) async fn wait_until_alone(&self, key: &Key) -> ApiResult<Turn> {
        let admit = |ticket| self.sequencer().admit_alone(key, ticket);
        self.wait(key, admit).await
    }

    async fn wait(
        &self,
        key: &Key,
        admit: impl FnOnce(Ticket) -> Option<Ticket>,
    ) -> ApiResult<Turn> {
        let (ticket, turn) = oneshot::channel();
        if admit(ticket).is_some() {
            return Ok(self.turn(key));
        }
        match timeout(QUEUE_TIME_MAX, turn).await {
            Ok(Ok(turn)) => Ok(turn),
            _ => Err(Code::Overloaded
                .error("earlier writes to this key have not finished; try again later")),
        }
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
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        if let Some(order) = self.order.take() {
            order.finish(&self.key);
        }
    }
}

/// Returns the reply, or `None` if the node stops or misses the deadline. If the future is dropped,
/// a task takes over `turn` and holds it until then.
pub(super) async fn await_reply(
    reply: oneshot::Receiver<Outcome>,
    deadline: Instant,
    turn: &mut Option<Turn>,
) -> Option<Outcome> {
    let mut pending = PendingReply {
        reply: Some(reply),
        deadline,
        turn,
    };
    let outcome = timeout_at(deadline, pending.reply.as_mut()?).await;
    pending.reply = None;
    outcome.ok()?.ok()
}

impl Drop for PendingReply<'_> {
    fn drop(&mut self) {
        if let Some(reply) = self.reply.take()
            && let Some(turn) = self.turn.take()
            && let Ok(runtime) = Handle::try_current()
        {
            let deadline = self.deadline;
            runtime.spawn(async move {
                let _outcome = timeout_at(deadline, reply).await;
                drop(turn);
            });
        }
    }
}

#[cfg(test)]
mod tests;
