//! `/v1/increment`: adding to a counter.

use axum::Json;
use axum::extract::{Request, State};
use ringlab::store::api::{Increment, Quorum};
use ringlab::store::model::pair::Key;
use ringlab_client::{Count, IncrementRequest};
use utoipa_axum::routes;

use super::encoding::{from_json, unescape};
use super::query::{Query, QuorumParams};
use super::{App, AppState, Routes};
use crate::api_error::{ApiError, ApiResult, Code, ErrorBody, HttpResult};

/// Enough for the longest key, fully escaped.
const BODY_BYTES_MAX: usize = 64 << 10;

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
        (status = 200, description = "The new value", body = Count),
        (status = 409, description = "The value is no integer, or would overflow", body = ErrorBody),
    ),
)]
async fn increment(State(app): AppState, request: Request) -> HttpResult<Json<Count>> {
    let (request, body) = request.into_parts();
    let quorum = Query::parse(&request.uri, &["r", "w"])?.quorum()?;
    let body = app.buffers.read(body, BODY_BYTES_MAX).await?;
    let json: IncrementRequest = from_json(&body, "increment")?;
    let increment = Increment::new(unescape(&json.key)?, json.by, json.ttl, quorum)?;
    Ok(Json(Count::new(add(&app, &increment).await?)))
}

async fn add(app: &App, increment: &Increment) -> ApiResult<i64> {
    let key = Key::new(increment.key()).map_err(ApiError::bad_request)?;
    let _turn = app.increments.wait_until_alone(&key).await?;
    for _ in 0..Increment::ATTEMPTS_MAX {
        let found = app.backend.read(key.bytes(), Quorum::default()).await?;
        let (write, sum) = increment.apply(&found)?;
        match app.backend.write(&write).await {
            Err(error) if error.code == Code::PreconditionFailed => {}
            written => return written.map(|_| sum),
        }
    }
    Err(Increment::contended())
}
