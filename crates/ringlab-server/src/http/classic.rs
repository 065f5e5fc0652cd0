//! The `/client` and `/coordinator` routes of the service that Ringlab is modelled on, with that
//! service's status codes. They share their keys with `/v1`.

use axum::Json;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use ringlab_client::NewNode;
use ringlab_core::internal::api::{Object, Quorum, Reply, Write};
use ringlab_core::ring::NodeId;
use ringlab_db::internal::cluster::{ChangeOptions, Edit};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::body::User;
use super::encoding::decode_key;
use super::keys::value_response;
use super::query::Query;
use super::{App, AppState, Routes, conditions};
use crate::http_error::{ApiError, ApiResult, Code, status_code};

const BODY_BYTES_MAX: usize = 100 << 10;
const TEXT: &str = "text/plain; charset=utf-8";
const JSON: &str = "application/json; charset=utf-8";

pub(super) fn routes() -> Routes {
    Routes::default()
        .routes(routes!(hello))
        .routes(routes!(client_put))
        .routes(routes!(client_get))
        .routes(routes!(
            coordinator_get,
            coordinator_put,
            coordinator_remove_node
        ))
        .routes(routes!(coordinator_add_node))
        // The route above would otherwise hide the key `node`.
        .route("/coordinator/node", get(coordinator_get))
}

#[derive(Deserialize, ToSchema)]
struct ClassicPut {
    /// Any JSON value but null.
    #[schema(value_type = Value, required)]
    value: Option<Box<RawValue>>,
}

/// The body of an error response on the classic routes.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct ClassicError {
    status_code: u16,
    message: String,
    /// Present if the request may have taken effect.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    may_be_stored: bool,
}

type ClassicResult<T> = Result<T, ClassicError>;

/// Check that the server answers
#[utoipa::path(
    get, path = "/", tag = "classic",
    responses((status = 200, description = "A greeting", body = String)),
)]
async fn hello() -> &'static str {
    "Hello World!"
}

/// Replace a key's value
#[utoipa::path(
    post, path = "/client/put/{key}", tag = "classic", params(("key" = String, Path)),
    request_body = ClassicPut, responses((status = 201, description = "Stored")),
)]
async fn client_put(State(app): AppState, request: Request) -> ClassicResult<StatusCode> {
    let (request, body) = request.into_parts();
    let key = decode_key(last_segment(&request.uri))?;
    let body = app.buffers.read(body, BODY_BYTES_MAX).await?;
    let content_type = request.headers.get(header::CONTENT_TYPE);
    let is_json = content_type
        .and_then(|value| value.to_str().ok())
        .is_some_and(is_json);
    let object = parse_value(&body, is_json)?;
    let mut write = Write::replacing(key, Some(object), Quorum::default());
    write.condition = conditions::parse(&request.headers).of_write(None)?;
    let _request = app.limits.admit(&write.key, body.len())?;
    app.backend.write(&write).await?;
    Ok(StatusCode::CREATED)
}

/// Replace a key's value
#[utoipa::path(
    post, path = "/coordinator/{key}", tag = "classic", params(("key" = String, Path)),
    request_body = ClassicPut, responses((status = 201, description = "Stored")),
)]
async fn coordinator_put(app: AppState, request: Request) -> ClassicResult<StatusCode> {
    client_put(app, request).await
}

/// Read a key, with 404 if it is missing
#[utoipa::path(
    get, path = "/client/get/{key}", tag = "classic", params(("key" = String, Path)),
    responses((status = 200, description = "The value, or one of its siblings", body = String,
        headers(("ETag" = String, description = "Absent if there are siblings")))),
)]
async fn client_get(State(app): AppState, uri: Uri) -> ClassicResult<Response> {
    Ok(read(&app, &uri).await?.unwrap_or_else(not_found))
}

/// Read a key, with an empty body if it is missing
#[utoipa::path(
    get, path = "/coordinator/{key}", tag = "classic", params(("key" = String, Path)),
    responses((status = 200, description = "The value, or one of its siblings", body = String,
        headers(("ETag" = String, description = "Absent if there are siblings")))),
)]
async fn coordinator_get(State(app): AppState, uri: Uri) -> ClassicResult<Response> {
    Ok(read(&app, &uri).await?.unwrap_or_default())
}

/// Add a node
#[utoipa::path(
    post, path = "/coordinator/node", tag = "classic",
    responses((status = 201, description = "The node has joined, or is joining")),
)]
async fn coordinator_add_node(State(app): AppState) -> ClassicResult<StatusCode> {
    app.store
        .cluster()?
        .admin()
        .change(Edit::Add(NewNode::default()), ChangeOptions::default())
        .await?;
    Ok(StatusCode::CREATED)
}

/// Remove a node
#[utoipa::path(
    delete, path = "/coordinator/{key}", tag = "classic",
    params(("key" = u32, Path, description = "The id of a node")),
    responses((status = 200, description = "The node has left, or is leaving")),
)]
async fn coordinator_remove_node(State(app): AppState, uri: Uri) -> ClassicResult<()> {
    let unknown = || Code::Internal.error("no node has ever had this id; see /v1/admin/status");
    let id = NodeId(last_segment(&uri).parse().map_err(|_| unknown())?);
    if app.store.cluster()?.admin().has_departed(id).await? {
        return Ok(());
    }
    match app
        .store
        .cluster()?
        .admin()
        .change(Edit::Remove(id), ChangeOptions::default())
        .await
    {
        Ok(_) => Ok(()),
        Err(error) if error.code == Code::NotFound => Err(unknown().into()),
        Err(error) => Err(error.into()),
    }
}

pub(super) fn not_found() -> Response {
    ClassicError::from(Code::NotFound.error("Not Found")).into_response()
}

async fn read(app: &App, uri: &Uri) -> ApiResult<Option<Response>> {
    let key = decode_key(last_segment(uri))?;
    let _request = app.limits.admit(&key, 0)?;
    let reply = Reply::from(app.backend.read(&key, Quorum::default()).await?);
    let Some(object) = reply.objects.last() else {
        return Ok(None);
    };
    let content_type = if is_json(&object.content_type) {
        JSON
    } else {
        TEXT
    };
    let response = value_response(
        app,
        User::default().with_key(&key),
        HeaderMap::new(),
        content_type,
        object.bytes.clone(),
    )?;
    // The tag stands for all siblings, so a write with it would replace those that are not shown.
    let etag = reply.etag.filter(|_| reply.objects.len() == 1);
    let etag = etag.map(|etag| [(header::ETAG, etag)]);
    Ok(Some((etag, response).into_response()))
}

/// Extracts `value` from JSON or a form. A JSON value other than a string keeps its exact text.
fn parse_value(body: &[u8], is_json: bool) -> ApiResult<Object> {
    let missing = || ApiError::bad_request(r#"the body has no value; send {"value":"..."}"#);
    let invalid = |error| ApiError::bad_request(format!("invalid JSON: {error}"));
    let body = str::from_utf8(body).map_err(ApiError::bad_request)?;
    // `curl -d` labels JSON as a form.
    let (content_type, bytes) = if is_json || body.starts_with('{') {
        let put: ClassicPut = serde_json::from_str(body).map_err(invalid)?;
        let value = put.value.ok_or_else(missing)?;
        let json = value.get();
        match json.chars().next() {
            Some('"') => (
                TEXT,
                serde_json::from_str::<String>(json)
                    .map_err(invalid)?
                    .into_bytes(),
            ),
            Some('{' | '[') => (JSON, json.into()),
            _ => (TEXT, json.into()),
        }
    } else {
        (
            TEXT,
            Query::from_form(body).bytes("value")?.ok_or_else(missing)?,
        )
    };
    Object::new(content_type.to_owned(), bytes.into(), None)
}

fn is_json(content_type: &str) -> bool {
    let media_type = content_type.split(';').next().unwrap_or_default();
    media_type.trim().eq_ignore_ascii_case("application/json")
}

fn last_segment(uri: &Uri) -> &str {
    uri.path().rsplit('/').next().unwrap_or_default()
}

impl From<ApiError> for ClassicError {
    fn from(error: ApiError) -> Self {
        Self {
            status_code: error.code.status(),
            message: error.to_string(),
            may_be_stored: error.may_be_stored,
        }
    }
}

impl IntoResponse for ClassicError {
    fn into_response(self) -> Response {
        let status = status_code(self.status_code);
        (status, [(header::CONTENT_TYPE, JSON)], Json(self)).into_response()
    }
}
