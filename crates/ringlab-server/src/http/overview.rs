//! The data behind the dashboard's Live view.

use axum::Json;
use axum::extract::State;
use axum::http::Uri;
use ringlab_client::{Overview, Placement, Sample, SampledKey};
use ringlab_db::internal::store::Store;
use tokio::time::{Duration, timeout};
use utoipa_axum::routes;

use super::encoding::encode_key;
use super::query::Query;
use super::{AppState, Routes};
use crate::http_error::{Code, HttpResult};

const SAMPLE_KEYS: u32 = 5_000;
const SAMPLE_KEYS_MAX: u32 = 10_000;
const SAMPLE_TIME_MAX: Duration = Duration::from_secs(60);

pub(super) fn routes() -> Routes {
    Routes::default()
        .routes(routes!(overview))
        .routes(routes!(sample))
}

/// Show the status, placement, transfers and traffic
#[utoipa::path(
    get, path = "/v1/admin/overview", tag = "admin",
    responses((status = 200, description = "The overview", body = Overview)),
)]
async fn overview(State(app): AppState) -> Json<Overview> {
    let placement = match &app.store {
        Store::Ringlab(cluster) => Placement::Ring(cluster.monitor().overview()),
        Store::Valkey(gateway) => Placement::Slots(gateway.overview().await),
    };
    Json(Overview {
        status: app.store.status(),
        placement,
        traffic: app.metrics.traffic(),
    })
}

/// Sample keys from all over the store
///
/// A store with no more than `limit` keys is returned whole.
#[utoipa::path(
    get, path = "/v1/admin/sample", tag = "admin",
    params(("limit" = Option<u32>, Query, description = "Roughly how many: 1 to 10000, default 5000")),
    responses((status = 200, description = "The keys and their sizes", body = Sample)),
)]
async fn sample(State(app): AppState, uri: Uri) -> HttpResult<Json<Sample>> {
    let limit = Query::parse(&uri, &["limit"])?.number("limit", 1..=SAMPLE_KEYS_MAX)?;
    let sampling = app.backend.sample(limit.unwrap_or(SAMPLE_KEYS).into());
    let sizes = timeout(SAMPLE_TIME_MAX, sampling)
        .await
        .map_err(|_| Code::Timeout.error("sampling took too long; lower the limit"))??;
    let keys = sizes.into_iter().map(|(key, bytes)| SampledKey {
        key: encode_key(&key),
        bytes,
    });
    Ok(Json(Sample {
        estimated_keys: app.backend.estimated_keys(),
        keys: keys.collect(),
    }))
}
