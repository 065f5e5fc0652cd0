//! `/v1/touch`: moving a value's deadline.

use axum::Json;
use axum::extract::{Request, State};
use ringlab_client::{TouchRequest, Touched};
use ringlab_core::internal::api::Touch;
use utoipa_axum::routes;

use super::encoding::{from_json, unescape};
use super::increment::BODY_BYTES_MAX;
use super::query::{Query, QuorumParams};
use super::{AppState, Routes};
use crate::http_error::{ErrorBody, HttpResult};

pub(super) fn routes() -> Routes {
    Routes::default().routes(routes!(touch))
}

/// Give a value a new lifetime
///
/// The value stays as it is. A touch never brings back a key that was deleted or has expired, even
/// if it fails. A store without conditional writes answers 501.
#[utoipa::path(
    post, path = "/v1/touch", tag = "keys", params(QuorumParams), request_body = TouchRequest,
    responses(
        (status = 200, description = "Whether the key has a value, and its deadline", body = Touched),
        (status = 409, description = "The key has concurrent values", body = ErrorBody),
    ),
)]
async fn touch(State(app): AppState, request: Request) -> HttpResult<Json<Touched>> {
    let (request, body) = request.into_parts();
    let quorum = Query::parse(&request.uri, &["r", "w"])?.quorum()?;
    let body = app.buffers.read(body, BODY_BYTES_MAX).await?;
    let json: TouchRequest = from_json(&body, "touch")?;
    let touch = Touch::new(unescape(&json.key)?, json.ttl, quorum)?;
    let _request = app.limits.admit(touch.key(), body.len())?;
    Ok(Json(Touched::new(app.shared.touch(touch).await?)))
}
