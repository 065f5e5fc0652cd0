//! Runs a database's batches, whose writes share messages and syncs like those of the server's.

use std::sync::Arc;

use futures_util::future::{join, join_all};
use ringlab_core::internal::api::{Operation, Reply};
use ringlab_core::kv::{self, Outcome};

use super::Database;
use super::lifecycle::Open;
use crate::api_error::ApiResult;
use crate::backend::{Backend, Shard, run_by_shard};

impl Database {
    pub(super) async fn run_batch(&self, batch: Vec<kv::Operation>) -> Vec<kv::Result<Outcome>> {
        let are_writes = Vec::from_iter(batch.iter().map(kv::Operation::is_write));
        let operations = Vec::from_iter(batch.into_iter().map(kv::Operation::into_plain));
        let run = |open: Arc<Open>| async move { Ok(run_all(&open, &operations).await) };
        match self.state.call(are_writes.contains(&true), run).await {
            Ok(results) => results.into_iter().map(|result| Ok(result?)).collect(),
            Err(error) => {
                let (may_be_stored, error) = (error.may_be_stored, kv::Error::from(error));
                let fail = |is_write| error.clone().with_may_be_stored(is_write && may_be_stored);
                are_writes.into_iter().map(fail).map(Err).collect()
            }
        }
    }
}

async fn run_all(open: &Open, operations: &[ApiResult<Operation>]) -> Vec<ApiResult<Outcome>> {
    let valid: Vec<&Operation> = operations.iter().flatten().collect();
    let keys: Vec<&[u8]> = valid.iter().map(|operation| operation.key()).collect();
    let running = run_by_shard(&*open.backend, &keys, |shard, indexes| {
        run_on_shard(
            open,
            shard,
            indexes.into_iter().map(|index| valid[index]).collect(),
        )
    });
    let mut outcomes = running.await.into_iter();
    let results = operations.iter().filter_map(|operation| match operation {
        Ok(_) => outcomes.next(),
        Err(error) => Some(Err(error.clone())),
    });
    results.collect()
}

async fn run_on_shard(
    open: &Open,
    shard: Shard,
    operations: Vec<&Operation>,
) -> Vec<ApiResult<Outcome>> {
    let keys: Vec<&[u8]> = operations.iter().map(|operation| operation.key()).collect();
    let per_slot = open.backend.operations_per_slot(&operations);
    let run = |indexes: Vec<usize>| {
        run_group(
            &*open.backend,
            indexes.into_iter().map(|index| operations[index]).collect(),
        )
    };
    open.scheduler.run(shard, &keys, per_slot, None, run).await
}

/// Runs operations on distinct keys concurrently, and returns their results in order.
async fn run_group(backend: &dyn Backend, group: Vec<&Operation>) -> Vec<ApiResult<Outcome>> {
    let (mut writes, mut reads) = (Vec::new(), Vec::new());
    for operation in &group {
        match operation {
            Operation::Write(write) => writes.push(write),
            Operation::Read(key, quorum) => reads.push(backend.read(key, *quorum)),
        }
    }
    let (written, read) = join(backend.write_all(writes), join_all(reads)).await;
    let (mut written, mut read) = (written.into_iter(), read.into_iter());
    let outcomes = group.into_iter().filter_map(|operation| match operation {
        Operation::Write(_) => Some(
            written
                .next()?
                .map(|it| Outcome::Written(Reply::from(it).into())),
        ),
        Operation::Read(..) => Some(read.next()?.map(|it| Outcome::Read(Reply::from(it).into()))),
    });
    outcomes.collect()
}
