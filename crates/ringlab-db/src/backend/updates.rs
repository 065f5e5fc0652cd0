//! Drives the core's [`UpdateQueues`], with one task for each key that has increments or touches.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures_util::future::join_all;
use ringlab_core::internal::api::{Change, Counted, UpdateQueues};
use tokio::sync::oneshot;

use super::{Backend, Counts};
use crate::api_error::{ApiResult, Code};

type Reply = oneshot::Sender<ApiResult<Counted>>;

pub(super) struct Updates {
    store: Arc<dyn Backend>,
    queues: Mutex<UpdateQueues<Reply>>,
}

impl Updates {
    pub(super) fn new(store: Arc<dyn Backend>) -> Arc<Self> {
        let queues = Mutex::default();
        Arc::new(Self { store, queues })
    }

    /// Returns the result of one increment or touch. That of a touch has only a deadline.
    pub(super) async fn submit(self: &Arc<Self>, change: Change) -> ApiResult<Counted> {
        let (reply, result) = oneshot::channel();
        let key = change.key().to_vec();
        let was_idle = self.queues().push(change, reply);
        if was_idle {
            // In a task of its own, so that a caller that gives up does not affect the others.
            tokio::spawn(self.clone().drain(key));
        }
        let stopped = || Code::Unavailable.error("the store has stopped");
        result.await.map_err(|_| stopped().uncertain_if(true))?
    }

    async fn drain(self: Arc<Self>, key: Vec<u8>) {
        while let Some((change, mut replies)) = self.next_group(&key) {
            let applied = self.apply(&change, replies.len());
            let results = tokio::select! {
                biased;
                // A write that the store is holding back must not go out once nobody waits for it.
                _ = async { join_all(replies.iter_mut().map(Reply::closed)).await },
                    if self.store.may_pause_writes() => continue,
                results = applied => results,
            };
            let results = results.unwrap_or_else(|error| vec![Err(error); replies.len()]);
            for (reply, result) in replies.into_iter().zip(results) {
                // The caller may have gone.
                let _ = reply.send(result);
            }
        }
    }

    async fn apply(&self, change: &Change, callers: usize) -> Counts {
        match change {
            Change::Increments(increments) => self.store.increment_all(increments).await,
            Change::Touch(touch) => {
                let renewed = self.store.renew(touch).await;
                renewed.map(|deadline| Counted::from_sums(vec![Ok(0); callers], deadline))
            }
        }
    }

    fn next_group(&self, key: &[u8]) -> Option<(Change, Vec<Reply>)> {
        let mut queues = self.queues();
        queues.retain(key, |reply| !reply.is_closed());
        queues.next_group(key)
    }

    fn queues(&self) -> MutexGuard<'_, UpdateQueues<Reply>> {
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
