//! Restores a backup as it arrives.

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::Uri;
use ringlab_client::ImportResponse;
use ringlab_core::internal::api::Surface;
use ringlab_core::internal::backup::Stored;
use ringlab_db::internal::backup::{Destination, Import, ImportOptions};
use tokio::time::Instant;

use crate::http::body::Reservation;
use crate::http::query::Query;
use crate::http::{App, AppState};
use crate::http_error::{ApiResult, HttpResult};

/// Import keys
///
/// Takes an export, or just some of its record lines. Each record replaces its key's values, so a
/// failed import can be repeated. Values keep their deadlines, and a record whose values have all
/// expired is not stored. The last record of a key wins: an expired or skipped one deletes what an
/// earlier one of the same request has stored. Keys that are not in the backup are left alone.
///
/// It stops at the first record that is malformed, exceeds a limit or does not match its checksum. The
/// error names that line, and says which records were stored.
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
    let options = ImportOptions {
        quorum: query.quorum()?,
        missing_only: query.flag("missing_only")?,
        skips_siblings: query.flag("skip_siblings")?,
    };
    let mut import = Import::new(&app.store, options, Surface::Http);
    let result = read(&app, &mut import, body).await;
    result.map_err(|mut error| {
        error.message += &format!("{}{}", Stored::OF_REQUEST, import.stored());
        error.uncertain_if(import.has_written())
    })?;
    Ok(Json(import.into_response()))
}

async fn read(app: &App, import: &mut Import, body: Body) -> ApiResult<()> {
    let to = Destination {
        store: &app.store,
        backend: &*app.backend,
        scheduler: &app.scheduler,
    };
    let (mut chunks, mut reservation) = (body.into_data_stream(), Reservation::default());
    while let Some(chunk) = app.buffers.next_chunk(&mut chunks, Instant::now()).await? {
        import.push(&chunk);
        app.buffers.grow(&mut reservation, import.held_bytes())?;
        import.store_full_batches(to).await?;
    }
    import.finish(to).await
}
