//! Runs the operations of batches and imports concurrently, so that their writes share syncs.
//!
//! All of them together have a fixed number of slots, so a single request never queues behind more
//! than that many operations. Each batch asks for one slot at a time, so batches take turns.

use std::pin::pin;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use ringlab::store::api::batch::group_by_key;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout_at};

use crate::api_error::{ApiResult, Code};

pub(super) struct Scheduler {
    slots: Semaphore,
}

impl Scheduler {
    pub(super) fn new(slots: usize) -> Self {
        Self {
            slots: Semaphore::new(slots),
        }
    }

    /// Runs `operation` for each index of `keys`, and returns the results in that order.
    ///
    /// Operations on equal keys run one after another, in order. One that has not started by the
    /// `deadline` fails without effect. One that has started is never cancelled, because its
    /// outcome would be lost.
    pub(super) async fn run<T, F: Future<Output = ApiResult<T>>>(
        &self,
        keys: &[&[u8]],
        deadline: Option<Instant>,
        operation: impl Fn(usize) -> F,
    ) -> Vec<ApiResult<T>> {
        let operation = &operation;
        let mut running = FuturesUnordered::new();
        let mut results = Vec::with_capacity(keys.len());
        for indexes in group_by_key(keys.iter().copied()) {
            let mut acquiring = pin!(self.acquire(deadline));
            let mut first_slot = loop {
                tokio::select! {
                    biased;
                    slot = &mut acquiring => break Some(slot),
                    Some(finished) = running.next() => results.extend(finished),
                }
            };
            running.push(async move {
                let mut finished = Vec::with_capacity(indexes.len());
                for index in indexes {
                    let slot = match first_slot.take() {
                        Some(slot) => slot,
                        None => self.acquire(deadline).await,
                    };
                    let result = match slot {
                        Ok(_slot) => operation(index).await,
                        Err(error) => Err(error),
                    };
                    finished.push((index, result));
                }
                finished
            });
        }
        while let Some(finished) = running.next().await {
            results.extend(finished);
        }
        results.sort_unstable_by_key(|(index, _)| *index);
        results.into_iter().map(|(_, result)| result).collect()
    }

    async fn acquire(&self, deadline: Option<Instant>) -> ApiResult<SemaphorePermit<'_>> {
        let slot = match deadline {
            None => Some(self.slots.acquire().await),
            Some(deadline) if deadline <= Instant::now() => None,
            Some(deadline) => timeout_at(deadline, self.slots.acquire()).await.ok(),
        };
        slot.and_then(Result::ok).ok_or_else(|| {
            Code::Overloaded
                .error("the batch ran out of time before this operation started; send it again")
        })
    }
}

#[cfg(test)]
mod tests;
