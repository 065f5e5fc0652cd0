//! Runs the operations of batches and imports in groups, so that their writes share messages and syncs.
//!
//! All of them together have a fixed number of slots on each shard, which limits how many operations a
//! single request queues behind. Small writes share slots, but only while no single requests arrive.
//! Each batch asks for one group's slots at a time, so batches take turns.

use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{self, Duration};

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use ringlab_core::internal::batch::group_by_key;
use tokio::time::{Instant, timeout_at};

use super::{KeyLimit, Permit, Shard, Usage};
use crate::api_error::ApiResult;

/// How many full groups fit in the slots. While one waits for a sync, the nodes work on the others.
const GROUPS_IN_FLIGHT: usize = 4;
/// How long operations keep a slot each after a single request. It is short, so that an occasional
/// request, such as a monitor's, does not slow a whole import.
const SINGLE_REQUEST_PRIORITY: Duration = Duration::from_millis(250);
const OUT_OF_TIME: &str = "the batch ran out of time before this operation started; send it again";

pub struct Scheduler {
    slots: KeyLimit,
    group_slots: usize,
    created: time::Instant,
    /// When operations may share slots again, in milliseconds since `created`.
    sharing_resumes_ms: AtomicU64,
}

impl Scheduler {
    pub fn new(name: &'static str, slots: usize) -> Self {
        Self {
            slots: KeyLimit::new(name, slots, OUT_OF_TIME),
            group_slots: slots.div_ceil(GROUPS_IN_FLIGHT),
            created: time::Instant::now(),
            sharing_resumes_ms: AtomicU64::new(0),
        }
    }

    pub fn usage(&self) -> Usage {
        self.slots.usage()
    }

    /// Records that a request for a single key arrived at `now`.
    pub fn note_single_request(&self, now: time::Instant) {
        let resumes = self.millis_at(now + SINGLE_REQUEST_PRIORITY);
        self.sharing_resumes_ms.store(resumes, Relaxed);
    }

    fn millis_at(&self, time: time::Instant) -> u64 {
        time.duration_since(self.created).as_millis() as u64
    }

    /// Calls `run_group` on groups of the indexes of `keys`, and returns the results in index order.
    /// `run_group` must return one result per index. Up to `per_slot` operations may share a slot.
    ///
    /// Operations on equal keys run one after another, in order. One that has not started by the
    /// `deadline` fails without effect. One that has started is never cancelled, because its
    /// outcome would be lost.
    pub async fn run<T, F: Future<Output = Vec<ApiResult<T>>>>(
        &self,
        shard: Shard,
        keys: &[&[u8]],
        per_slot: usize,
        deadline: Option<Instant>,
        run_group: impl Fn(Vec<usize>) -> F,
    ) -> Vec<ApiResult<T>> {
        let may_share =
            self.millis_at(time::Instant::now()) >= self.sharing_resumes_ms.load(Relaxed);
        let per_slot = if may_share { per_slot } else { 1 };
        let acquire =
            |group: &[usize]| self.acquire(shard, group.len().div_ceil(per_slot), deadline);
        let run_group = &run_group;
        let mut running = FuturesUnordered::new();
        let mut results = Vec::with_capacity(keys.len());
        for sequence in sequences(keys, self.group_slots * per_slot) {
            let mut acquiring = pin!(acquire(&sequence[0]));
            let mut first_slots = loop {
                tokio::select! {
                    biased;
                    slots = &mut acquiring => break Some(slots),
                    Some(finished) = running.next() => results.extend(finished),
                }
            };
            running.push(async move {
                let mut finished = Vec::new();
                for group in sequence {
                    let slots = match first_slots.take() {
                        Some(slots) => slots,
                        None => acquire(&group).await,
                    };
                    let outcomes = match slots {
                        Ok(_slots) => run_group(group.clone()).await,
                        Err(error) => group.iter().map(|_| Err(error.clone())).collect(),
                    };
                    finished.extend(group.into_iter().zip(outcomes));
                }
                finished
            });
        }
        while let Some(finished) = running.next().await {
            results.extend(finished);
        }
        results.sort_by_key(|(index, _)| *index);
        results.into_iter().map(|(_, result)| result).collect()
    }

    async fn acquire(
        &self,
        shard: Shard,
        count: usize,
        deadline: Option<Instant>,
    ) -> ApiResult<Permit> {
        let acquiring = self.slots.acquire(shard, count);
        let slots = match deadline {
            None => Some(acquiring.await),
            Some(deadline) if deadline <= Instant::now() => None,
            Some(deadline) => timeout_at(deadline, acquiring).await.ok(),
        };
        slots.ok_or_else(|| self.slots.refuse())
    }
}

/// Divides the indexes of `keys` into independent sequences of groups, ordered by their first
/// index. Keys that occur once share groups. A repeated key has a sequence to itself.
fn sequences(keys: &[&[u8]], group_size: usize) -> Vec<Vec<Vec<usize>>> {
    let (mut unique, mut sequences) = (Vec::new(), Vec::<Vec<_>>::new());
    for indexes in group_by_key(keys.iter().copied()) {
        match indexes[..] {
            [index] => unique.push(index),
            _ => sequences.push(indexes.into_iter().map(|index| vec![index]).collect()),
        }
    }
    let groups = unique.chunks(group_size);
    sequences.extend(groups.map(|group| vec![group.to_vec()]));
    sequences.sort_by_key(|sequence| sequence[0][0]);
    sequences
}

#[cfg(test)]
mod tests;
