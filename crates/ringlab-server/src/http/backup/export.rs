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
use ringlab_core::internal::api::Scan;
use ringlab_db::internal::backup::Export;

use crate::http::query::Query;
use crate::http::{App, AppState, Download};
use crate::http_error::{ApiResult, ErrorBody, HttpResult};
use crate::workers::offload;

/// Export keys
///
/// Streams a header line, a line with a checksum per key, and `{"end":true,"keys":N}`. If the export
/// fails midway, the last line is an error instead. Writes made during the export may or may not be included.
#[utoipa::path(
    get, path = "/v1/admin/export", tag = "admin",
    params(("prefix" = Option<String>, Query), ("r" = Option<u32>, Query)),
    responses((status = 200, description = "The backup", body = String,
        content_type = "application/x-ndjson")),
)]
pub(super) async fn export_keys(State(app): AppState, uri: Uri) -> HttpResult<Response> {
    let query = Query::parse(&uri, &["prefix", "r"])?;
    let scan = Scan::new(query.bytes("prefix")?.unwrap_or_default(), query.quorum()?);
    // Until the response starts, a failure can still have its own status.
    let (first, rest) = next_page(app.clone(), Export::new(scan)).await?;
    let rest =
        stream::unfold(rest, move |export| {
            let app = app.clone();
            async {
                let page = offload(next_page(app, export?)).await;
                Some(page.unwrap_or_else(|error| {
                    ((ErrorBody::from(error).to_json() + "\n").into(), None)
                }))
            }
        });
    let chunks = stream::iter([first]).chain(rest);
    let body = Body::from_stream(chunks.map(Ok::<Bytes, Infallible>));
    let headers = [(header::CONTENT_TYPE, "application/x-ndjson")];
    Ok((Extension(Download), headers, body).into_response())
}

/// Returns the next lines, and the export itself unless they are the last.
async fn next_page(app: Arc<App>, mut export: Export) -> ApiResult<(Bytes, Option<Export>)> {
    let reserve = |bytes| app.buffers.reserve(bytes);
    let (page, reservation) = export.next_page(&*app.backend, reserve).await?;
    let rest = (!export.is_finished()).then_some(export);
    Ok((reservation.attach(page.into_lines()?), rest))
}
