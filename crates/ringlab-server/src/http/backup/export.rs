//! Streams a backup, reading each page only when the client is ready for it.

use std::convert::Infallible;
use std::sync::Arc;

use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::http::{Uri, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use ringlab_core::store::api::{Entry, Object, Scan};
use ringlab_core::store::backup::{header, record, trailer};

use super::with_retries;
use crate::http::query::Query;
use crate::http::{App, AppState, Download};
use crate::http_error::{ApiResult, ErrorBody, HttpResult};
use crate::workers::offload;

struct Export {
    app: Arc<App>,
    scan: Scan,
    keys: u64,
}

/// Export keys
///
/// Streams a header line, a line per key and `{"end":true,"keys":N}`. If the export fails midway,
/// the last line is an error instead. Writes made during the export may or may not be included.
#[utoipa::path(
    get, path = "/v1/admin/export", tag = "admin",
    params(("prefix" = Option<String>, Query), ("r" = Option<u32>, Query)),
    responses((status = 200, description = "The backup", body = String,
        content_type = "application/x-ndjson")),
)]
pub(super) async fn export_keys(State(app): AppState, uri: Uri) -> HttpResult<Response> {
    let query = Query::parse(&uri, &["prefix", "r"])?;
    let scan = Scan::new(query.bytes("prefix")?.unwrap_or_default(), query.quorum()?);
    let header = header(app.backend.estimated_keys());
    // Until the response starts, a failure can still have its own status.
    let (first, rest) = Export { app, scan, keys: 0 }.next_page().await?;
    let rest = stream::unfold(rest, |export| async {
        let page = offload(export?.next_page()).await;
        Some(page.unwrap_or_else(|error| ((ErrorBody::from(error).to_json() + "\n").into(), None)))
    });
    let chunks = stream::iter([header.into(), first]).chain(rest);
    let body = Body::from_stream(chunks.map(Ok::<Bytes, Infallible>));
    let headers = [(header::CONTENT_TYPE, "application/x-ndjson")];
    Ok((Extension(Download), headers, body).into_response())
}

impl Export {
    /// Returns the next lines, and the export itself unless they are the last.
    async fn next_page(mut self) -> ApiResult<(Bytes, Option<Self>)> {
        let (page, reservation) = with_retries(|| async {
            let page = self.app.backend.scan(&self.scan).await?;
            let bytes = |entry: &Entry| entry.key.len() + Object::json_bytes(&entry.objects);
            let reservation = self
                .app
                .buffers
                .reserve(page.entries.iter().map(bytes).sum())?;
            Ok((page, reservation))
        })
        .await?;
        let mut lines = Vec::new();
        for entry in page.entries {
            lines.extend(record(&entry)?);
            self.keys += 1;
        }
        let has_more = page.cursor.is_some();
        if !has_more {
            lines.extend(trailer(self.keys));
        }
        self.scan.cursor = page.cursor;
        Ok((reservation.attach(lines), has_more.then_some(self)))
    }
}
