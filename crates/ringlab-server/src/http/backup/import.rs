//! Restores a backup as it arrives, in batches whose writes share their syncs.

use std::cmp::Reverse;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::Uri;
use futures_util::future::join_all;
use ringlab_client::ImportResponse;
use ringlab_core::store::Config;
use ringlab_core::store::api::{Object, Precondition, Quorum, Write};
use ringlab_core::store::backup::{Line, Reader, RepeatedKeys, Restored, at_line, check_limits};
use ringlab_db::backend::Shard;
use tokio::time::Instant;

use super::{retry_if, with_retries};
use crate::http::body::Reservation;
use crate::http::encoding::encode_key;
use crate::http::query::Query;
use crate::http::shards::run_by_shard;
use crate::http::{App, AppState};
use crate::http_error::{ApiError, ApiResult, Code, HttpResult};

/// Many times the scheduler's slots, because some of them are idle while a batch finishes.
const BATCH_KEYS_MAX: usize = 4096;
const BATCH_BYTES_MAX: usize = 4 << 20;

/// A record that is waiting to be stored.
struct Pending {
    line: u64,
    key: Vec<u8>,
    objects: Vec<Object>,
    has_expired: bool,
}

/// What became of a record.
#[derive(Clone, Copy)]
enum Fate {
    Stored,
    /// Its key has a value, which an import of missing keys keeps.
    Kept,
    /// Another record had failed, so this one was not tried.
    Abandoned,
}

struct Import<'a> {
    app: &'a App,
    quorum: Quorum,
    /// The limits on a record. A gateway has no settings.
    config: Option<Config>,
    missing_only: bool,
    repeated: RepeatedKeys,
    batch: Vec<Pending>,
    batch_bytes: usize,
    has_written: bool,
    skips_siblings: bool,
    response: ImportResponse,
    skipped_bytes: usize,
}

/// Import keys
///
/// Takes an export, or just some of its record lines. Each record replaces its key's values, so a
/// failed import can be repeated. Values keep their deadlines, so a key whose values have all expired
/// is missing afterwards. Keys that are not in the backup are left alone.
#[utoipa::path(
    post, path = "/v1/admin/import", tag = "admin",
    params(
        ("w" = Option<u32>, Query),
        ("skip_siblings" = Option<bool>, Query,
            description = "If the store keeps one value per key, list keys with several instead of failing"),
        ("missing_only" = Option<bool>, Query,
            description = "Leave the keys that have a value as they are. Deleted keys come back"),
    ),
    request_body(content = String, content_type = "application/x-ndjson"),
    responses((status = 200, description = "Every record is on disk", body = ImportResponse)),
)]
pub(super) async fn import_keys(
    State(app): AppState,
    uri: Uri,
    body: Body,
) -> HttpResult<Json<ImportResponse>> {
    let query = Query::parse(&uri, &["w", "skip_siblings", "missing_only"])?;
    let mut import = Import {
        app: &app,
        quorum: query.quorum()?,
        config: app.store.cluster().map(|cluster| cluster.config()).ok(),
        missing_only: query.flag("missing_only")?,
        repeated: RepeatedKeys::default(),
        batch: Vec::new(),
        batch_bytes: 0,
        has_written: false,
        skips_siblings: query.flag("skip_siblings")?,
        response: ImportResponse::default(),
        skipped_bytes: 0,
    };
    let result = import.read(body).await;
    result.map_err(|error| error.uncertain_if(import.has_written))?;
    Ok(Json(import.response))
}

impl Import<'_> {
    async fn read(&mut self, body: Body) -> ApiResult<()> {
        let buffers = &self.app.buffers;
        let mut chunks = body.into_data_stream();
        let (mut reader, mut reservation) = (Reader::default(), Reservation::default());
        while let Some(chunk) = buffers.next_chunk(&mut chunks, Instant::now()).await? {
            reader.push(&chunk);
            let held = self.batch_bytes
                + self.skipped_bytes
                + self.repeated.bytes()
                + reader.buffered_bytes();
            buffers.grow(&mut reservation, held)?;
            while let Some(line) = reader.next_line()? {
                self.add(&line)?;
                if self.batch.len() >= BATCH_KEYS_MAX || self.batch_bytes >= BATCH_BYTES_MAX {
                    self.flush().await?;
                }
            }
        }
        reader.finish()?;
        self.flush().await
    }

    fn add(&mut self, line: &Line<'_>) -> ApiResult<()> {
        let Some(record) = line.record()? else {
            return Ok(());
        };
        if self.missing_only {
            self.repeated
                .check(line.number, &record)
                .map_err(|mut error| {
                    if self.has_written {
                        error.message += ", after deleting the keys that this import has restored";
                    }
                    error
                })?;
        }
        // Even a value that seems to have expired is stored, so that no wrong clock can delete a key.
        let has_expired = record.has_expired(self.app.backend.unix_millis(&record.key));
        let Restored { key, mut objects } = record;
        if objects.len() > 1 && !self.app.backend.keeps_siblings() {
            drop_expired(&mut objects, self.app.backend.unix_millis(&key));
            if objects.len() > 1 {
                let skipped = self.skip(encode_key(&key), objects.len());
                return skipped.map_err(|error| at_line(line.number, error));
            }
        }
        if let Some(config) = &self.config {
            check_limits(&objects, config).map_err(|error| at_line(line.number, error))?;
        }
        self.batch.push(Pending {
            line: line.number,
            has_expired,
            key,
            objects,
        });
        self.batch_bytes += line.json.len();
        Ok(())
    }

    /// Handles a record whose siblings the store would reduce to one value.
    fn skip(&mut self, key: String, siblings: usize) -> ApiResult<()> {
        if !self.skips_siblings {
            return Err(Code::TooManySiblings.error(format!(
                "key {key:?} has {siblings} concurrent values, but this store keeps only one; merge them at \
                 the source, or list and leave out such keys with --skip-siblings \
                 (?skip_siblings=true)"
            )));
        }
        self.skipped_bytes += size_of::<String>() + key.len();
        self.response.imported.skipped.push(key);
        Ok(())
    }

    /// Stores the batch. After a failure it starts no more records, and reports the earliest line.
    async fn flush(&mut self) -> ApiResult<()> {
        let batch = &std::mem::take(&mut self.batch);
        self.batch_bytes = 0;
        self.has_written = true;
        let (this, has_failed) = (&*self, &AtomicBool::new(false));
        let keys: Vec<&[u8]> = batch.iter().map(|record| &record.key[..]).collect();
        let storing = run_by_shard(&*this.app.backend, &keys, |shard, indexes| {
            let records = indexes.into_iter().map(|index| &batch[index]).collect();
            this.store_on_shard(shard, records, has_failed)
        });
        let results = storing.await;
        for (record, fate) in batch.iter().zip(results) {
            match fate? {
                Fate::Kept => self.response.kept += 1,
                Fate::Abandoned => {}
                Fate::Stored => {
                    self.response.imported.keys += 1;
                    self.response.expired += u64::from(record.has_expired);
                }
            }
        }
        Ok(())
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
            false => self.app.backend.writes_per_slot(largest),
        };
        self.app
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
        let written = self.app.backend.write_all(writes.iter().collect()).await;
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
            let cluster = self.app.store.cluster();
            cluster.is_ok_and(|cluster| cluster.fences_failed_writes(self.quorum.w))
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
        let backend = &self.app.backend;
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
                    if error.code == Code::Unsupported && self.app.store.cluster().is_ok() =>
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
        let backend = &self.app.backend;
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
        let (backend, quorum) = (&self.app.backend, self.quorum);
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

/// Drops the values that have expired at `now`, but never the one that lives longest.
fn drop_expired(objects: &mut Vec<Object>, now: u64) {
    let deadline = |object: &Object| object.expires_at.unwrap_or(u64::MAX);
    objects.sort_by_key(|object| Reverse(deadline(object)));
    let live = objects.partition_point(|object| deadline(object) > now);
    objects.truncate(live.max(1));
}
