//! Divides a batch among the store's shards, so that each part can wait for its own.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use ringlab_core::internal::batch::group_by_key;

use super::{Backend, Shard, WHOLE_STORE};

/// Calls `run` concurrently for each shard, with the ascending indexes of its `keys`, and returns the
/// results in index order. `run` must return one result per index.
pub async fn run_by_shard<T, F: Future<Output = Vec<T>>>(
    backend: &dyn Backend,
    keys: &[&[u8]],
    run: impl Fn(Shard, Vec<usize>) -> F,
) -> Vec<T> {
    if keys
        .first()
        .is_none_or(|key| backend.shard_of(key) == WHOLE_STORE)
    {
        return run(WHOLE_STORE, (0..keys.len()).collect()).await;
    }
    let mut parts = BTreeMap::<Shard, Vec<usize>>::new();
    // A key is looked up only once. Its operations must stay in one part even if it moves meanwhile.
    for indexes in group_by_key(keys.iter().copied()) {
        let shard = backend.shard_of(keys[indexes[0]]);
        parts.entry(shard).or_default().extend(indexes);
    }
    let (mut order, mut running) = (Vec::new(), Vec::new());
    for (shard, mut indexes) in parts {
        indexes.sort_unstable();
        order.extend_from_slice(&indexes);
        running.push(run(shard, indexes));
    }
    let results = join_all(running).await.into_iter().flatten();
    let mut results = Vec::from_iter(order.into_iter().zip(results));
    results.sort_by_key(|(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}
