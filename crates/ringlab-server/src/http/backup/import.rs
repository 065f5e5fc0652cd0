//! Restores a backup as it arrives, in batches whose writes share their syncs.

use std::collections::BTreeMap;

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::Uri;
use futures_util::future::join_all;
use serde::Serialize;
use tokio::time::Instant;
use utoipa::ToSchema;

use super::{FORMAT, Header, LINE_BYTES_MAX, Record, Trailer, VERSION, with_retries};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::backend::{Object, Quorum, Write};
use crate::http::body::Reservation;
use crate::http::encoding::{Sibling, decode_key};
use crate::http::query::Query;
use crate::http::{App, AppState};

const BATCH_KEYS_MAX: usize = 128;
const BATCH_BYTES_MAX: usize = 4 << 20;

#[derive(Serialize, ToSchema)]
pub(super) struct Imported {
    /// The number of records stored.
    keys: u64,
    /// The keys left out because of `skip_siblings`, percent-encoded.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    skipped: Vec<String>,
}

struct Import<'a> {
    app: &'a App,
    quorum: Quorum,
    /// The number of the line being read, from 1.
    line: u64,
    keys: u64,
    /// The value of `keys` at the header whose trailer is still to come.
    keys_at_header: Option<u64>,
    /// Each key's line number and values. A later line for the same key wins.
    batch: BTreeMap<Vec<u8>, (u64, Vec<Object>)>,
    batch_bytes: usize,
    has_written: bool,
    skips_siblings: bool,
    skipped: Vec<String>,
    skipped_bytes: usize,
}

/// Import keys
///
/// Takes an export, or just some of its record lines. Each record replaces its key's values, so a
/// failed import can be repeated. Other keys are left alone.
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
) -> ApiResult<Json<Imported>> {
    let query = Query::parse(&uri, &["w", "skip_siblings"])?;
    let mut import = Import {
        app: &app,
        quorum: query.quorum()?,
        line: 1,
        keys: 0,
        keys_at_header: None,
        batch: BTreeMap::new(),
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

    fn add(&mut self, record: Record, bytes: usize) -> ApiResult<()> {
        if record.siblings.is_empty() {
            return Err(ApiError::bad_request("the record has no value"));
        }
        if record.siblings.len() > 1 && !self.app.backend.keeps_siblings() {
            return self.skip(record);
        }
        let objects = record
            .siblings
            .into_iter()
            .map(Sibling::decode)
            .collect::<ApiResult<_>>()?;
        self.batch
            .insert(decode_key(&record.key)?, (self.line, objects));
        self.batch_bytes += bytes;
        self.keys += 1;
        Ok(())
    }

    /// Handles a record whose siblings the store would reduce to one value.
    fn skip(&mut self, Record { key, siblings }: Record) -> ApiResult<()> {
        if !self.skips_siblings {
            return Err(Code::TooManySiblings.error(format!(
                "key {key:?} has {} concurrent values, but this store keeps only one; merge them at \
                 the source, or list and leave out such keys with --skip-siblings \
                 (?skip_siblings=true)",
                siblings.len()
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

    async fn flush(&mut self) -> ApiResult<()> {
        let batch = std::mem::take(&mut self.batch);
        self.batch_bytes = 0;
        self.has_written = true;
        let this = &*self;
        let writes = batch.into_iter().map(|(key, (line, objects))| async move {
            with_retries(|| this.store(&key, &objects))
                .await
                .map_err(|error| at_line(line, error))
        });
        join_all(writes).await.into_iter().collect()
    }

    /// Writes all values with the same context, so they replace the old ones but not each other.
    async fn store(&self, key: &[u8], objects: &[Object]) -> ApiResult<()> {
        let (backend, quorum) = (&self.app.backend, self.quorum);
        let context = match objects {
            [_] => None,
            _ => Some(backend.read(key, quorum).await?.context),
        };
        for object in objects {
            backend
                .write(Write {
                    context: context.as_deref(),
                    ..Write::replacing(key, Some(object), quorum)
                })
                .await?;
        }
        Ok(())
    }
}

fn at_line(line: u64, mut error: ApiError) -> ApiError {
    error.message = format!("line {line}: {}", error.message);
    error
}
