//! Runs a handle's updates of a key in turn, so that they do not make each other start again. This only
//! saves requests: the conditional write is what keeps an update correct.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Mutex;
use std::task::{Poll, Waker};
use std::time::Duration;

use crate::kv::tasks::{either, lock};
use crate::kv::{Bytes, Store};
use crate::sorted::SortedMap;

/// How long the first update in a queue may stay woken without being polled. Then it loses its turn, because
/// its caller may never poll it again.
const PATIENCE: Duration = Duration::from_secs(1);

/// A key, and a number that grows with each update.
type Ticket = (Bytes, u64);

#[derive(Default)]
pub(super) struct Turns {
    updates: SortedMap<Ticket, Progress>,
    latest: u64,
}

struct Progress {
    waker: Waker,
    polls: u64,
}

/// A place in a key's queue, until it is dropped.
struct Turn<'a> {
    turns: &'a Mutex<Turns>,
    ticket: Ticket,
}

/// Runs `update` once the earlier updates of `key` have ended.
pub(in crate::kv) async fn run<T>(
    store: &impl Store,
    key: &Bytes,
    update: impl Future<Output = T>,
) -> T {
    let turn = Turn::take(&store.session().shared.turns, key);
    let mut update = pin!(async {
        turn.wait(store).await;
        update.await
    });
    let running = poll_fn(|context| {
        turn.note_poll(context.waker());
        update.as_mut().poll(context)
    });
    running.await
}

impl Turns {
    fn first(&self, key: &Bytes) -> Option<(&Ticket, &Progress)> {
        let mut later = self.updates.range((key.clone(), 0)..);
        later.next().filter(|((other, _), _)| other == key)
    }

    fn remove(&mut self, ticket: &Ticket) {
        self.updates.remove(ticket);
        if let Some((_, next)) = self.first(&ticket.0) {
            next.waker.wake_by_ref();
        }
    }
}

impl<'a> Turn<'a> {
    fn take(turns: &'a Mutex<Turns>, key: &Bytes) -> Self {
        let mut queues = lock(turns);
        queues.latest += 1;
        let ticket = (key.clone(), queues.latest);
        let waker = Waker::noop().clone();
        let progress = Progress { waker, polls: 0 };
        queues.updates.insert(ticket.clone(), progress);
        Self { turns, ticket }
    }

    fn note_poll(&self, waker: &Waker) {
        if let Some(progress) = lock(self.turns).updates.get_mut(&self.ticket) {
            progress.waker.clone_from(waker);
            progress.polls += 1;
        }
    }

    /// [`Self::note_poll`] must register the waker.
    async fn wait(&self, store: &impl Store) {
        while let Some(holder) = self.holder(Waker::wake_by_ref) {
            let due = poll_fn(|_| {
                self.holder(|_| ())
                    .map_or(Poll::Ready(()), |_| Poll::Pending)
            });
            either(due, store.sleep(PATIENCE)).await;
            if self.holder(|_| ()) == Some(holder) {
                lock(self.turns).remove(&(self.ticket.0.clone(), holder.0));
            }
        }
    }

    /// If an earlier update has the turn, passes its waker to `probe`, and returns its number and how often
    /// it has been polled.
    fn holder(&self, probe: fn(&Waker)) -> Option<(u64, u64)> {
        let turns = lock(self.turns);
        let first = turns.first(&self.ticket.0);
        let ((_, number), progress) = first.filter(|((_, number), _)| *number < self.ticket.1)?;
        probe(&progress.waker);
        Some((*number, progress.polls))
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        lock(self.turns).remove(&self.ticket);
    }
}
