//! Shares long polls between a client's watches.

mod poll;

use std::sync::{Arc, Mutex, PoisonError};

use ringlab_core::kv::{Result, Versions};

use self::poll::{SharedPoll, Waiting};
use super::sender::Sender;
use crate::WatchedKey;

pub(super) struct Watcher {
    sender: Arc<Sender>,
    polls: Mutex<Vec<Arc<SharedPoll>>>,
}

impl Watcher {
    pub(super) fn new(sender: Arc<Sender>) -> Self {
        Self {
            sender,
            polls: Mutex::default(),
        }
    }

    /// Waits until the key has changed. Returns `None` if the runtime that ran its poll has shut down.
    pub(super) async fn changed(&self, key: WatchedKey) -> Result<Option<Versions>> {
        let (mut waiting, task) = self.join(&key);
        // A runtime that is shutting down drops the task at once, so no lock may be held here.
        if let Some(task) = task {
            tokio::spawn(task.run(self.sender.clone()));
        }
        waiting.answer().await.transpose()
    }

    /// Joins the first poll that has room, or a new one, which comes with its task.
    fn join(&self, key: &WatchedKey) -> (Waiting, Option<poll::Task>) {
        let mut polls = self.polls.lock().unwrap_or_else(PoisonError::into_inner);
        polls.retain(|poll| !poll.has_ended());
        if let Some(waiting) = polls.iter().find_map(|poll| poll.try_join(key)) {
            return (waiting, None);
        }
        let (poll, waiting, task) = SharedPoll::start(key);
        polls.push(poll);
        (waiting, Some(task))
    }
}
