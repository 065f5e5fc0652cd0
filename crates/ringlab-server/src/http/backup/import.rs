//! Restores a backup as it arrives, in batches whose writes share their syncs.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::SystemTime;

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::Uri;
use futures_util::future::join_all;
use ringlab::store::api::{Object, Quorum, Write};
use ringlab_client::Imported;
use serde::Deserialize;
use tokio::time::Instant;

use super::{FORMAT, Header, LINE_BYTES_MAX, Record, Trailer, VERSION, with_retries};
use crate::api_error::{ApiError, ApiResult, Code, HttpResult};
use crate::http::body::Reservation;
use crate::http::encoding::{decode_key, decode_value};
use crate::http::query::Query;
use crate::http::{App, AppState};

/// Many times the scheduler's slots, because some of them are idle while a batch finishes.
const BATCH_KEYS_MAX: usize = 4096;
const BATCH_BYTES_MAX: usize = 4 << 20;

/// A [`ringlab_client::Sibling`] that refuses unknown fields, because an import would lose them.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StrictSibling {
    #[serde(default)]
    content_type: String,
    value: String,
    expires_at_ms: Option<u64>,
}

/// A record that is waiting to be stored.
struct Pending {
    line: u64,
    key: Vec<u8>,
    /// Empty if every value has expired.
    objects: Vec<Object>,
}

struct Import<'a> {
    app: &'a App,
    quorum: Quorum,
    /// The number of the line being read, from 1.
    line: u64,
    keys: u64,
    /// The value of `keys` at the header whose trailer is still to come.
    keys_at_header: Option<u64>,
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
/// failed import can be repeated. Values that have expired are left out, and a key with no other
/// value is deleted. Keys that are not in the backup are left alone.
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
        keys: 0,
        keys_at_header: None,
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
        keys: import.keys - import.skipped.len() as u64,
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
        self.check_complete()?;
        self.flush().await
    }

    fn parse(&mut self, line: &[u8]) -> ApiResult<()> {
        if line.trim_ascii().is_empty() {
            return Ok(());
        }
        let error = match serde_json::from_slice(line) {
            Ok(record) => return self.add(record, line.len()),
            Err(error) => error,
        };
        if let Ok(header) = serde_json::from_slice(line) {
            self.begin(&header)
        } else if let Ok(trailer) = serde_json::from_slice(line) {
            self.end(&trailer)
        } else {
            Err(ApiError::bad_request(format!(
                "not an export record ({error})"
            )))
        }
    }

    fn begin(
        &mut self,
        Header {
            format, version, ..
        }: &Header,
    ) -> ApiResult<()> {
        if (format.as_str(), *version) != (FORMAT, VERSION) {
            let message = format!(
                "this server reads {FORMAT} version {VERSION}, not {format:?} version {version}"
            );
            return Err(ApiError::bad_request(message));
        }
        self.check_complete()?;
        self.keys_at_header = Some(self.keys);
        Ok(())
    }

    fn add(&mut self, record: Record<StrictSibling>, bytes: usize) -> ApiResult<()> {
        if record.siblings.is_empty() {
            return Err(ApiError::bad_request("the record has no value"));
        }
        let objects = live_objects(&record.siblings)?;
        if objects.len() > 1 && !self.app.backend.keeps_siblings() {
            return self.skip(record.key, objects.len());
        }
        self.batch.push(Pending {
            line: self.line,
            key: decode_key(&record.key)?,
            objects,
        });
        self.batch_bytes += bytes;
        self.keys += 1;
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
        self.keys += 1;
        Ok(())
    }

    fn end(&mut self, trailer: &Trailer) -> ApiResult<()> {
        let found = self.keys - self.keys_at_header.take().unwrap_or_default();
        if found != trailer.keys {
            let message = format!(
                "the export should have {} keys, but has {found}",
                trailer.keys
            );
            return Err(ApiError::bad_request(message));
        }
        Ok(())
    }

    fn check_complete(&self) -> ApiResult<()> {
        match self.keys_at_header {
            Some(_) => Err(ApiError::bad_request(
                "the export is truncated: its end line is missing",
            )),
            None => Ok(()),
        }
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

/// Decodes the distinct values that have not expired.
fn live_objects(siblings: &[StrictSibling]) -> ApiResult<Vec<Object>> {
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    let mut objects = Vec::new();
    for sibling in siblings {
        let expires_at = sibling.expires_at_ms;
        let bytes = decode_value(&sibling.value)?;
        let object = Object::new(sibling.content_type.clone(), bytes, expires_at)?;
        if expires_at.is_none_or(|deadline| u128::from(deadline) > now.as_millis()) {
            objects.push(object);
        }
    }
    Ok(Object::distinct(objects))
}

fn at_line(line: u64, mut error: ApiError) -> ApiError {
    error.message = format!("line {line}: {}", error.message);
    error
}
