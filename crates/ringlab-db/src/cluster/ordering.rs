//! Shares the core's [`Sequencer`] between tasks, and keeps it right when a task is dropped.

use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::{Client, Sequencer};
use smallvec::SmallVec;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout, timeout_at};

use super::requests::QUEUE_TIME_MAX;
use crate::api_error::ApiResult;
use crate::backend::{Refusals, Usage};
use crate::driver::{Batch, Outcomes};

type Ticket = oneshot::Sender<Turn>;

/// The order of the writes that pass through this process.
#[derive(Clone, Default)]
pub(super) struct WriteOrder(Arc<Shared>);

#[derive(Default)]
struct Shared {
    sequencer: RwLock<Sequencer<Ticket>>,
    refusals: Refusals,
}

/// The permission to write a key. It can outlive its [`Client`], and ends when it is dropped.
pub(super) struct Turn {
    /// `None` if the turn has already been ended.
    order: Option<WriteOrder>,
    key: Key,
}

/// The turns of the writes of one job.
pub(super) type Turns = SmallVec<Turn, 1>;

/// The rounds of one job, from their start until their clients have the answers.
///
/// Dropping it earlier, as when the caller disconnects, counts as a timeout, so a write that the caller
/// makes next is ordered after these. They keep their turns until the coordinator answers, because they
/// may still be stored.
pub(super) struct Rounds<'a> {
    order: &'a WriteOrder,
    clients: &'a mut [Client],
    turns: Turns,
    /// The epoch that must be saved before the job is sent, or 0.
    pub(super) epoch: u32,
    /// The coordinator's reply and its deadline, while it is awaited.
    pending: Option<(oneshot::Receiver<Outcomes>, Instant)>,
    outcomes: Outcomes,
}

impl WriteOrder {
    pub(super) fn in_epoch(epoch: u32) -> Self {
        let order = Self::default();
        order.sequencer().begin_epoch(epoch);
        order
    }

    /// Returns the turn of the client's next round, or none if that needs none.
    pub(super) async fn wait_for_turn(&self, client: &mut Client) -> ApiResult<Turns> {
        if let Some(turns) = self.try_turn(client) {
            return Ok(turns);
        }
        let (ticket, turn) = oneshot::channel();
        if client.await_turn(&mut self.sequencer(), ticket).is_some() {
            return Ok([self.turn(client.key())].into());
        }
        match Box::pin(timeout(QUEUE_TIME_MAX, turn)).await {
            Ok(Ok(turn)) => Ok([turn].into()),
            _ => Err(self
                .0
                .refusals
                .refuse("earlier writes to this key have not finished; try again later")),
        }
    }

    /// Like [`Self::wait_for_turn`], but returns `None` instead of waiting.
    pub(super) fn try_turn(&self, client: &mut Client) -> Option<Turns> {
        if !client.needs_turn() {
            return Some(Turns::new());
        }
        let may_start = client.try_turn(&mut self.sequencer());
        may_start.then(|| [self.turn(client.key())].into())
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

    /// Returns the sequencer for the calls that change nothing.
    pub(super) fn shared_sequencer(&self) -> RwLockReadGuard<'_, Sequencer<Ticket>> {
        self.0
            .sequencer
            .read()
            .unwrap_or_else(PoisonError::into_inner)
    }

    fn sequencer(&self) -> RwLockWriteGuard<'_, Sequencer<Ticket>> {
        self.0
            .sequencer
            .write()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        if let Some(order) = self.order.take() {
            order.finish(&self.key);
        }
    }
}

impl<'a> Rounds<'a> {
    /// Starts the next round of each client, and returns the requests to send to `coordinator`.
    pub(super) fn start(
        order: &'a WriteOrder,
        coordinator: NodeId,
        clients: &'a mut [Client],
        turns: Turns,
    ) -> (Self, Batch) {
        let mut sequencer = order.sequencer();
        let requests = clients
            .iter_mut()
            .map(|it| it.start(&mut sequencer, coordinator));
        let requests = requests.collect();
        let epoch = clients.iter().find_map(|it| it.epoch_to_save(&sequencer));
        let rounds = Self {
            order,
            clients,
            turns,
            epoch: epoch.unwrap_or(0),
            pending: None,
            outcomes: Outcomes::new(),
        };
        (rounds, requests)
    }

    /// Waits for the job's outcomes. There are none if the node never took it or misses the deadline.
    pub(super) async fn await_answers(
        mut self,
        reply: oneshot::Receiver<Outcomes>,
        deadline: Instant,
    ) {
        let (reply, _) = self.pending.insert((reply, deadline));
        let outcomes = timeout_at(deadline, reply).await;
        self.outcomes = outcomes.ok().and_then(Result::ok).unwrap_or_default();
        self.pending = None;
    }
}

impl Drop for Rounds<'_> {
    fn drop(&mut self) {
        let (mut sequencer, mut outcomes) = (self.order.sequencer(), self.outcomes.drain(..));
        for client in &mut *self.clients {
            client.conclude(&mut sequencer, outcomes.next().flatten());
        }
        drop(sequencer);
        if let Some((reply, deadline)) = self.pending.take()
            && !self.turns.is_empty()
            && let Ok(runtime) = Handle::try_current()
        {
            let turns = std::mem::take(&mut self.turns);
            runtime.spawn(async move {
                let _ = timeout_at(deadline, reply).await;
                drop(turns);
            });
        }
    }
}

#[cfg(test)]
mod tests;
