//! One request after another, for the watches that are waiting for a change.
//!
//! A long request is cancelled when another watch starts to wait. The requests are then brief, and never
//! cancelled, until one passes without a newcomer. So however often watches join, answers keep arriving.

use std::collections::BTreeMap;
use std::iter;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use ringlab_core::kv::{Result, Versions};
use tokio::sync::{Notify, oneshot};
use tokio::time::sleep;

use crate::WatchedKey;
use crate::client::attempts::Attempts;
use crate::client::sender::Sender;
use crate::exchange::{self, Changes};

const KEYS_MAX: usize = 1000;
/// The estimated size at which a request takes no more keys. Proxies limit a request to 1 MiB.
const BYTES_MAX: usize = 900_000;
/// What a key adds to a request apart from itself.
const KEY_OVERHEAD_BYTES: usize = 100;
/// Some proxies end a request after 15 seconds.
const LONG_WAIT: Duration = Duration::from_secs(10);
/// How long the server holds a request while watches keep joining.
const BRIEF_WAIT: Duration = Duration::from_millis(100);
/// How long a long request goes on once it is outdated. This batches the restarts.
const RESTART_DELAY: Duration = Duration::from_millis(50);
/// Lets the watches that have just been answered come back before the next request.
const PAUSE: Duration = Duration::from_millis(1);

#[derive(Default)]
pub(super) struct SharedPoll {
    state: Mutex<State>,
    /// Signals that a waiter has joined or left.
    changed: Notify,
}

#[derive(Default)]
struct State {
    waiters: BTreeMap<u64, Waiter>,
    next_id: u64,
    bytes: usize,
    /// Whether a waiter has joined since the latest request began.
    has_newcomer: bool,
    has_ended: bool,
}

struct Waiter {
    key: WatchedKey,
    answer: oneshot::Sender<Result<Versions>>,
}

/// A watch's place in a poll. Dropping it leaves the poll.
pub(super) struct Waiting {
    poll: Arc<SharedPoll>,
    id: u64,
    answer: oneshot::Receiver<Result<Versions>>,
}

/// Sends a poll's requests. Dropping it ends the poll.
pub(super) struct Task(Arc<SharedPoll>);

/// The waiters of one request.
struct Round {
    ids: Vec<u64>,
    keys: Vec<WatchedKey>,
    wait: Duration,
}

impl SharedPoll {
    pub(super) fn start(key: &WatchedKey) -> (Arc<Self>, Waiting, Task) {
        let poll = Arc::new(Self::default());
        let waiting = poll.join(&mut poll.state(), key);
        (poll.clone(), waiting, Task(poll))
    }

    pub(super) fn has_ended(&self) -> bool {
        self.state().has_ended
    }

    pub(super) fn try_join(self: &Arc<Self>, key: &WatchedKey) -> Option<Waiting> {
        let mut state = self.state();
        let has_room =
            state.waiters.len() < KEYS_MAX && state.bytes + request_bytes(key) <= BYTES_MAX;
        (has_room && !state.has_ended).then(|| self.join(&mut state, key))
    }

    fn join(self: &Arc<Self>, state: &mut State, key: &WatchedKey) -> Waiting {
        let (id, (sender, answer)) = (state.next_id, oneshot::channel());
        state.waiters.insert(
            id,
            Waiter {
                key: key.clone(),
                answer: sender,
            },
        );
        state.next_id += 1;
        state.bytes += request_bytes(key);
        state.has_newcomer = true;
        self.changed.notify_one();
        Waiting {
            poll: self.clone(),
            id,
            answer,
        }
    }

    /// Begins a request for the present waiters. Without any, the poll ends.
    fn next_round(&self, follows_newcomer: bool) -> Option<Round> {
        let mut state = self.state();
        (state.has_ended, state.has_newcomer) = (state.waiters.is_empty(), false);
        let waiters = state
            .waiters
            .iter()
            .map(|(&id, waiter)| (id, waiter.key.clone()));
        let (ids, keys): (_, Vec<_>) = waiters.unzip();
        // The server answers at once for a key without a state.
        let is_brief = follows_newcomer || keys.iter().any(|key| key.after.is_none());
        let wait = if is_brief { BRIEF_WAIT } else { LONG_WAIT };
        (!state.has_ended).then_some(Round { ids, keys, wait })
    }

    /// Gives the result of a long poll to the watches that wait for it. Returns whether another watch
    /// began while that poll was in progress.
    fn settle(&self, ids: &[u64], result: Result<Changes>) -> bool {
        let fail_all = |error| Vec::from_iter(iter::repeat_n(Err(error), ids.len()).enumerate());
        let mut state = self.state();
        for (index, answer) in result.unwrap_or_else(fail_all) {
            if let Some(waiter) = state.remove(ids[index]) {
                // The watch may be leaving just now.
                let _ = waiter.answer.send(answer);
            }
        }
        state.has_newcomer
    }

    /// Waits until the request in progress lacks a waiter, or has none left.
    async fn outdated(&self) {
        let is_outdated = |state: &State| state.has_newcomer || state.waiters.is_empty();
        while !is_outdated(&self.state()) {
            self.changed.notified().await;
        }
        sleep(RESTART_DELAY).await;
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn remove(&mut self, id: u64) -> Option<Waiter> {
        let waiter = self.waiters.remove(&id)?;
        self.bytes -= request_bytes(&waiter.key);
        Some(waiter)
    }
}

const fn request_bytes(key: &WatchedKey) -> usize {
    key.key.len() + KEY_OVERHEAD_BYTES
}

impl Waiting {
    /// Returns `None` if the poll's task was dropped.
    pub(super) async fn answer(&mut self) -> Option<Result<Versions>> {
        (&mut self.answer).await.ok()
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        if self.poll.state().remove(self.id).is_some() {
            self.poll.changed.notify_one();
        }
    }
}

impl Task {
    pub(super) async fn run(self, sender: Arc<Sender>) {
        let mut follows_newcomer = false;
        loop {
            sleep(PAUSE).await;
            let Some(Round { ids, keys, wait }) = self.0.next_round(follows_newcomer) else {
                return;
            };
            let result = tokio::select! {
                result = request(&sender, keys, wait) => result,
                () = self.0.outdated(), if wait == LONG_WAIT => Ok(Changes::new()),
            };
            follows_newcomer = self.0.settle(&ids, result);
        }
    }
}

impl Drop for Task {
    fn drop(&mut self) {
        let mut state = self.0.state();
        state.has_ended = true;
        state.waiters.clear();
    }
}

/// Sends one request, to one address after another until it is answered. It ends without changes once
/// other calls have moved to another address.
async fn request(sender: &Sender, keys: Vec<WatchedKey>, wait: Duration) -> Result<Changes> {
    let exchange = exchange::watch(keys, wait);
    let mut attempts = Attempts::new(sender, 0, wait.saturating_add(sender.timeout));
    loop {
        let has_left = sender.has_left(attempts.address());
        let result = tokio::select! {
            result = attempts.send(&exchange) => result,
            () = has_left => return Ok(Changes::new()),
        };
        let failure = match &result {
            Ok(changes) => changes
                .iter()
                .find_map(|(_, state)| state.as_ref().err().filter(|error| error.is_transient())),
            Err(error) => Some(error).filter(|error| error.is_transient()),
        };
        match failure {
            Some(failure) if attempts.advance(failure, result.is_err()).await => {}
            _ => return result,
        }
    }
}
