//! Restores a backup as it arrives, in batches whose writes share their syncs.

use std::cmp::Reverse;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::Uri;
use futures_util::future::join_all;
use ringlab_client::Imported;
use ringlab_core::store::api::{Object, Quorum, Write};
use ringlab_core::store::backup::{LINE_BYTES_MAX, Reader, Restored, at_line};
use tokio::time::Instant;

use super::with_retries;
use crate::api_error::{ApiResult, Code, HttpResult};
use crate::http::body::Reservation;
use crate::http::encoding::encode_key;
use crate::http::query::Query;
use crate::http::{App, AppState};

/// Many times the scheduler's slots, because some of them are idle while a batch finishes.
const BATCH_KEYS_MAX: usize = 4096;
const BATCH_BYTES_MAX: usize = 4 << 20;

/// A record that is waiting to be stored.
struct Pending {
    line: u64,
    key: Vec<u8>,
    objects: Vec<Object>,
}

struct Import<'a> {
    app: &'a App,
    quorum: Quorum,
    /// The number of the line being read, from 1.
    line: u64,
    reader: Reader,
    batch: Vec<Pending>,
    batch_bytes: usize,
    has_written: bool,
    skips_siblings: bool,
    skipped: Vec<String>,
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
    ),
    request_body(content = String, content_type = "application/x-ndjson"),
    responses((status = 200, description = "Every record is on disk", body = Imported)),
)]
pub(super) async fn import_keys(
    State(app): AppState,
    uri: Uri,
    body: Body,
) -> HttpResult<Json<Imported>> {
    let query = Query::parse(&uri, &["w", "skip_siblings"])?;
    let mut import = Import {
        app: &app,
        quorum: query.quorum()?,
        line: 1,
        reader: Reader::default(),
        batch: Vec::new(),
        batch_bytes: 0,
        has_written: false,
        skips_siblings: query.flag("skip_siblings")?,
        skipped: Vec::new(),
        skipped_bytes: 0,
    };
    let result = import.read(body).await;
    result.map_err(|error| error.uncertain_if(import.has_written))?;
    Ok(Json(Imported {
        keys: import.reader.keys() - import.skipped.len() as u64,
        skipped: import.skipped,
    }))
}

impl Import<'_> {
    async fn read(&mut self, body: Body) -> ApiResult<()> {
        let buffers = &self.app.buffers;
        let mut chunks = body.into_data_stream();
        let (mut line, mut reservation) = (Vec::new(), Reservation::default());
        while let Some(chunk) = buffers.next_chunk(&mut chunks, Instant::now()).await? {
            buffers.grow(
                &mut reservation,
                self.batch_bytes + self.skipped_bytes + line.len() + chunk.len(),
            )?;
            for piece in chunk.split_inclusive(|&byte| byte == b'\n') {
                line.extend_from_slice(piece);
                if line.len() > LINE_BYTES_MAX {
                    let error = Code::TooLarge.error(format!("longer than {LINE_BYTES_MAX} bytes"));
                    return Err(at_line(self.line, error));
                }
                if piece.ends_with(b"\n") {
                    self.parse(&line)
                        .map_err(|error| at_line(self.line, error))?;
                    self.line += 1;
                    line.clear();
                }
                if self.batch.len() >= BATCH_KEYS_MAX || self.batch_bytes >= BATCH_BYTES_MAX {
                    self.flush().await?;
                }
            }
        }
        self.parse(&line)
            .map_err(|error| at_line(self.line, error))?;
        self.reader.check_complete()?;
        self.flush().await
    }

    fn parse(&mut self, line: &[u8]) -> ApiResult<()> {
        // Even a value that seems to have expired is stored, so that no wrong clock can delete a key.
        let Some(Restored { key, mut objects }) = self.reader.read(line, 0)? else {
            return Ok(());
        };
        if objects.len() > 1 && !self.app.backend.keeps_siblings() {
            drop_expired(&mut objects, self.app.backend.unix_millis(&key));
            if objects.len() > 1 {
                return self.skip(encode_key(&key), objects.len());
            }
        }
        self.batch.push(Pending {
            line: self.line,
            key,
            objects,
        });
        self.batch_bytes += line.len();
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
        self.skipped.push(key);
        Ok(())
    }

    /// Stores the batch. After a failure it starts no more records, and reports the earliest line.
    async fn flush(&mut self) -> ApiResult<()> {
        let batch = &std::mem::take(&mut self.batch);
        self.batch_bytes = 0;
        self.has_written = true;
        let (this, has_failed) = (&*self, &AtomicBool::new(false));
        let store = |indexes: Vec<usize>| async move {
            if has_failed.load(Relaxed) {
                return indexes.iter().map(|_| Ok(())).collect();
            }
            let group = indexes.into_iter().map(|index| &batch[index]).collect();
            let results = this.store_group(group).await;
            has_failed.fetch_or(results.iter().any(Result::is_err), Relaxed);
            results
        };
        let keys: Vec<&[u8]> = batch.iter().map(|record| &record.key[..]).collect();
        let objects = batch.iter().flat_map(|record| &record.objects);
        let largest = objects.map(|object| object.bytes.len()).max().unwrap_or(0);
        let per_slot = this.app.backend.writes_per_slot(largest);
        let results = this.app.scheduler.run(&keys, per_slot, None, store).await;
        results.into_iter().collect()
    }

    /// Stores records with distinct keys, and returns their results in order. Those with at most
    /// one value are written together. The others, and any that failed, are then stored singly.
    async fn store_group(&self, group: Vec<&Pending>) -> Vec<ApiResult<()>> {
        let is_simple = |record: &Pending| record.objects.len() <= 1;
        let simple = group.iter().filter(|record| is_simple(record));
        let writes: Vec<Write> = simple.map(|record| self.first_write(record)).collect();
        let written = self.app.backend.write_all(writes.iter().collect()).await;
        let mut written = written.into_iter();
        let finish =
            |record: &'_ Pending| is_simple(record) && matches!(written.next(), Some(Ok(_)));
        let stored: Vec<bool> = group.iter().copied().map(finish).collect();
        let store_rest = group
            .iter()
            .zip(stored)
            .map(|(record, is_stored)| async move {
                if is_stored {
                    return Ok(());
                }
                let result = Box::pin(with_retries(|| self.store(record))).await;
                result.map_err(|error| at_line(record.line, error))
            });
        join_all(store_rest).await
    }

    /// Returns the write that replaces a key's values with the record's first value.
    fn first_write(&self, record: &Pending) -> Write {
        Write::replacing(
            record.key.clone(),
            record.objects.first().cloned(),
            self.quorum,
        )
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
