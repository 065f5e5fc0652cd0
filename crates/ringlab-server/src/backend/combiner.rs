//! Runs the requests of one queue a group at a time: those that arrive during a group form the next.
//! A queue's throughput thus does not depend on how long the store takes for one group.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::oneshot;

use crate::api_error::{ApiResult, Code};

/// Maximum number of requests in a group.
const GROUP_MAX: usize = 1000;

type Reply<R> = oneshot::Sender<ApiResult<R>>;
type Queues<Q, T, R> = HashMap<Q, VecDeque<(T, Reply<R>)>>;

/// Has an entry for each queue `Q` whose task is running. A request is a `T`, and its result an `R`.
pub(super) struct Combiner<Q, T, R>(Mutex<Queues<Q, T, R>>);

impl<Q, T, R> Combiner<Q, T, R>
where
    Q: Clone + Eq + Hash + Send + 'static,
    T: Send + 'static,
    R: Send + 'static,
{
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Self(Mutex::default()))
    }

    /// Returns the result of `request`. `run` gives one result for each request of a group, or fails
    /// them all. It runs in a task of its own, so a caller that gives up does not affect the others.
    pub(super) async fn submit<F>(
        self: &Arc<Self>,
        queue: Q,
        request: T,
        run: impl Fn(Vec<T>) -> F + Send + 'static,
    ) -> ApiResult<R>
    where
        F: Future<Output = ApiResult<Vec<ApiResult<R>>>> + Send + 'static,
    {
        let (reply, result) = oneshot::channel();
        let is_new = {
            let mut queues = self.queues();
            let is_new = !queues.contains_key(&queue);
            let waiting = queues.entry(queue.clone()).or_default();
            waiting.push_back((request, reply));
            is_new
        };
        if is_new {
            tokio::spawn(self.clone().drain(queue, run));
        }
        let stopped = || Code::Unavailable.error("the store has stopped");
        result.await.map_err(|_| stopped().uncertain_if(true))?
    }

    async fn drain<F>(self: Arc<Self>, queue: Q, run: impl Fn(Vec<T>) -> F)
    where
        F: Future<Output = ApiResult<Vec<ApiResult<R>>>>,
    {
        while let Some((requests, replies)) = self.next_group(&queue) {
            let results = run(requests)
                .await
                .unwrap_or_else(|error| Vec::from_iter(replies.iter().map(|_| Err(error.clone()))));
            for (reply, result) in replies.into_iter().zip(results) {
                // The caller may have gone.
                let _ = reply.send(result);
            }
        }
    }

    /// Takes the first requests whose callers still wait, or removes the queue if there are none.
    fn next_group(&self, queue: &Q) -> Option<(Vec<T>, Vec<Reply<R>>)> {
        let mut queues = self.queues();
        let waiting = queues.get_mut(queue)?;
        waiting.retain(|(_, reply)| !reply.is_closed());
        if waiting.is_empty() {
            queues.remove(queue);
            return None;
        }
        Some(waiting.drain(..waiting.len().min(GROUP_MAX)).unzip())
    }

    fn queues(&self) -> MutexGuard<'_, Queues<Q, T, R>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;
    use futures_util::future::join_all;

    use super::*;

    #[tokio::test]
    async fn waiting_requests_share_a_group_without_those_that_have_gone() {
        let combiner = Combiner::new();
        // Each request gets itself back, with the size of its group.
        let run = |group: Vec<usize>| async move {
            Ok(Vec::from_iter(
                group.iter().map(|&one| Ok((one, group.len()))),
            ))
        };
        assert!(combiner.submit("a", 0, run).now_or_never().is_none());
        let results = join_all((1..=GROUP_MAX + 1).map(|one| combiner.submit("a", one, run))).await;
        let full = (1..=GROUP_MAX).map(|one| Ok((one, GROUP_MAX)));
        assert_eq!(
            results,
            Vec::from_iter(full.chain([Ok((GROUP_MAX + 1, 1))]))
        );
        assert!(combiner.queues().is_empty());
    }
}
