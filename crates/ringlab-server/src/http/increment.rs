//! `/v1/increment`: adding to a counter.

use axum::Json;
use axum::extract::{Request, State};
use ringlab_client::{Count, IncrementRequest};
use ringlab_core::internal::api::Increment;
use utoipa_axum::routes;

use super::encoding::{from_json, unescape};
use super::query::{Query, QuorumParams};
use super::{AppState, Routes};
use crate::http_error::{ErrorBody, HttpResult};

/// Enough for the longest key, fully escaped.
pub(super) const BODY_BYTES_MAX: usize = 64 << 10;

pub(super) fn routes() -> Routes {
    Routes::default().routes(routes!(increment))
}

/// Add to a counter
///
/// A counter is a decimal integer, and a missing key counts as 0. The addition is atomic, and keeps
/// the value's deadline. A store without conditional writes answers 501.
#[utoipa::path(
    post, path = "/v1/increment", tag = "keys", params(QuorumParams),
    request_body = IncrementRequest,
    responses(
        (status = 200, description = "The new value and its deadline", body = Count),
        (status = 409, description = "The value is no integer, or would overflow", body = ErrorBody),
    ),
)]
async fn increment(State(app): AppState, request: Request) -> HttpResult<Json<Count>> {
    let (request, body) = request.into_parts();
    let quorum = Query::parse(&request.uri, &["r", "w"])?.quorum()?;
    let body = app.buffers.read(body, BODY_BYTES_MAX).await?;
    let json: IncrementRequest = from_json(&body, "increment")?;
    let increment = Increment::new(unescape(&json.key)?, json.by, json.ttl, quorum)?;
    let _request = app.limits.admit(increment.key(), body.len())?;
    let counted = app.shared.increment(increment).await?;
    let mut count = Count::new(counted.value);
    count.expires_at_ms = counted.expires_at;
    Ok(Json(count))
}
