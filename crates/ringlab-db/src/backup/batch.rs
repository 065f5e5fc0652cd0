//! Stores a batch of an import's records, in groups whose writes share their syncs.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use futures_util::future::join_all;
use ringlab_core::internal::api::{Object, Precondition, Quorum, Write};
use ringlab_core::internal::backup::at_line;

use super::{retry_if, with_retries};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::backend::{Backend, Scheduler, Shard, run_by_shard};
use crate::store::Store;

/// The store that an import writes to.
#[derive(Clone, Copy)]
pub struct Destination<'a> {
    pub store: &'a Store,
    /// The same store, as its users share it.
    pub backend: &'a dyn Backend,
    pub scheduler: &'a Scheduler,
}

/// A record that is waiting to be stored.
pub(super) struct Pending {
    pub(super) line: u64,
    pub(super) key: Vec<u8>,
    /// None if the record only deletes what an earlier one has stored.
    pub(super) objects: Vec<Object>,
}

/// What became of a record.
#[derive(Clone, Copy)]
pub(super) enum Fate {
    Stored,
    /// Not stored, because the import restores only missing keys, and this key already has a value.
    Kept,
    /// Another record had failed, so this one was not tried.
    Abandoned,
}

pub(super) struct BatchWriter<'a> {
    pub(super) to: Destination<'a>,
    pub(super) quorum: Quorum,
    pub(super) missing_only: bool,
}

impl BatchWriter<'_> {
    /// Stores records, and returns their results in order. After a failure it starts no more.
    pub(super) async fn store_all(&self, batch: &[Pending]) -> Vec<ApiResult<Fate>> {
        let has_failed = &AtomicBool::new(false);
        let keys: Vec<&[u8]> = batch.iter().map(|record| &record.key[..]).collect();
        let storing = run_by_shard(self.to.backend, &keys, |shard, indexes| {
            let records = indexes.into_iter().map(|index| &batch[index]).collect();
            self.store_on_shard(shard, records, has_failed)
        });
        storing.await
    }

    /// Stores one shard's records, and returns their results in order. All shards share `has_failed`.
    async fn store_on_shard(
        &self,
        shard: Shard,
        records: Vec<&Pending>,
        has_failed: &AtomicBool,
    ) -> Vec<ApiResult<Fate>> {
        let records = &records;
        let store = |indexes: Vec<usize>| async move {
            if has_failed.load(Relaxed) {
                return indexes.iter().map(|_| Ok(Fate::Abandoned)).collect();
            }
            let group = indexes.into_iter().map(|index| records[index]).collect();
            let results = self.store_group(group).await;
            has_failed.fetch_or(results.iter().any(Result::is_err), Relaxed);
            results
        };
        let keys: Vec<&[u8]> = records.iter().map(|record| &record.key[..]).collect();
        let objects = records.iter().flat_map(|record| &record.objects);
        let largest = objects.map(|object| object.bytes.len()).max().unwrap_or(0);
        let per_slot = match self.missing_only {
            true => 1,
            false => self.to.backend.writes_per_slot(largest),
        };
        self.to
            .scheduler
            .run(shard, &keys, per_slot, None, store)
            .await
    }

    /// Stores records with distinct keys, and returns their results in order.
    ///
    /// Records without siblings are first written together. A record is then stored by itself if it
    /// has siblings, or if that write has failed and may be repeated.
    async fn store_group(&self, group: Vec<&Pending>) -> Vec<ApiResult<Fate>> {
        if self.missing_only {
            let stored = group.into_iter().map(|record| async move {
                let result = Box::pin(self.store_if_missing(record)).await;
                result.map_err(|error| at_line(record.line, error))
            });
            return join_all(stored).await;
        }
        let is_simple = |record: &Pending| record.objects.len() <= 1;
        let simple = group.iter().filter(|record| is_simple(record));
        let writes: Vec<Write> = simple.map(|record| self.first_write(record)).collect();
        let written = self.to.backend.write_all(writes.iter().collect()).await;
        let mut written = written.into_iter();
        let store_rest = group.iter().map(|&record| {
            let first = is_simple(record).then(|| written.next()).flatten();
            async move {
                let may_repeat = |error: &ApiError| self.may_repeat(record, error);
                let result = match first {
                    Some(Ok(_)) => Ok(()),
                    Some(Err(error)) if !may_repeat(&error) => Err(error),
                    _ => Box::pin(retry_if(may_repeat, || self.store(record))).await,
                };
                result
                    .map(|()| Fate::Stored)
                    .map_err(|error| at_line(record.line, error))
            }
        });
        join_all(store_rest).await
    }

    /// Returns whether a record may be written again after `error`. A write that may be stored could
    /// arrive after the import has succeeded, and undo a later write, unless the next attempt fences it
    /// off. Siblings are written with a context, which raises no fence.
    fn may_repeat(&self, record: &Pending, error: &ApiError) -> bool {
        let is_fenced = || {
            let cluster = self.to.store.cluster();
            cluster.is_ok_and(|cluster| cluster.requests().fences_failed_writes(self.quorum.w))
        };
        !error.may_be_stored || (record.objects.len() <= 1 && is_fenced())
    }

    /// Returns the write that replaces a key's values with the record's first value.
    fn first_write(&self, record: &Pending) -> Write {
        Write::replacing(
            record.key.clone(),
            record.objects.first().cloned(),
            self.quorum,
        )
    }

    /// Stores a record unless its key has a value, even one that a client is writing meanwhile.
    async fn store_if_missing(&self, record: &Pending) -> ApiResult<Fate> {
        let backend = self.to.backend;
        let found = with_retries(|| backend.read(&record.key, Quorum::default())).await?;
        if !found.objects.is_empty() {
            return Ok(Fate::Kept);
        }
        let mut write = self.first_write(record);
        if record.objects.len() == 1 {
            write.condition = Some(Precondition::Absent);
            let may_repeat = |error: &ApiError| self.may_repeat(record, error);
            match retry_if(may_repeat, || backend.write(&write)).await {
                Err(error) if error.code == Code::PreconditionFailed => return Ok(Fate::Kept),
                // Only Ringlab's own nodes have contexts to fall back on.
                Err(error)
                    if error.code == Code::Unsupported && self.to.store.cluster().is_ok() =>
                {
                    write.condition = None;
                }
                written => return written.map(|_| Fate::Stored),
            }
        }
        // With the read's context, a concurrent write becomes a sibling instead of being replaced.
        write.context = Some(found.context);
        for object in &record.objects {
            write.object = Some(object.clone());
            if let Err(mut error) = with_retries(|| backend.write(&write)).await {
                if record.objects.len() > 1 && self.remove_partial(record).await.is_err() {
                    error.message += "; this key may have only some of its values, so delete it before you import again";
                }
                return Err(error);
            }
        }
        Ok(Fate::Stored)
    }

    /// Deletes a record that was stored in part, which a repeated import would take for a newer value.
    async fn remove_partial(&self, record: &Pending) -> ApiResult<()> {
        let backend = self.to.backend;
        let found = with_retries(|| backend.read(&record.key, Quorum::default())).await?;
        let is_imported = |found: &Object| {
            record
                .objects
                .iter()
                .any(|object| object.bytes == found.bytes)
        };
        if !found.objects.is_empty() && found.objects.iter().all(is_imported) {
            let mut delete = Write::replacing(record.key.clone(), None, self.quorum);
            delete.context = Some(found.context);
            with_retries(|| backend.write(&delete)).await?;
        }
        Ok(())
    }

    /// Writes all values with the same context, so they replace the old ones but not each other.
    async fn store(&self, record: &Pending) -> ApiResult<()> {
        let Pending { key, objects, .. } = record;
        let (backend, quorum) = (self.to.backend, self.quorum);
        let mut write = self.first_write(record);
        if objects.len() <= 1 {
            return backend.write(&write).await.map(drop);
        }
        write.context = Some(backend.read(key, quorum).await?.context);
        for object in objects {
            write.object = Some(object.clone());
            backend.write(&write).await?;
        }
        Ok(())
    }
}
