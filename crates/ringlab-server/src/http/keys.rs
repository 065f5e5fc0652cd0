//! `/v1/keys`: reading, writing and deleting one key.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, IntoResponseParts, Response};
use bytes::Bytes;
use ringlab::store::api::{Arguments, Object, Reply, TTL_SECONDS};
use ringlab::store::model::pair::VALUE_BYTES_MAX;
use ringlab::store::protocol::RequestKind;
use ringlab_client::Sibling;
use serde::Serialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::body::User;
use super::encoding::{decode_key, encode_sibling, to_json};
use super::limits::wait_if;
use super::openapi::Binary;
use super::query::{Query, QuorumParams};
use super::{App, AppState, Routes, conditions};
use crate::api_error::{ApiError, ApiResult, Code, ErrorBody, HttpResult, status_code};

pub(super) const ROUTE: &str = "/v1/keys/{*key}";
pub(super) const PREFIX: &str = "/v1/keys/";
const CONTEXT: HeaderName = HeaderName::from_static("ringlab-context");
const EXPIRES_AT: HeaderName = HeaderName::from_static("ringlab-expires-at");
/// A copy of `ETag`, which proxies change or remove when they compress a response.
const ETAG_COPY: HeaderName = HeaderName::from_static("ringlab-etag");

pub(super) fn routes() -> Routes {
    Routes::default()
        .routes(routes!(get_key, head_key, put_key, delete_key))
        .routes(routes!(post_key))
}

/// Returns whether `request` is a `GET` or `PUT` of [`ROUTE`].
pub(super) fn is_common(request: &Request) -> bool {
    let key = request.uri().path().strip_prefix(PREFIX);
    matches!(*request.method(), Method::GET | Method::PUT) && key.is_some_and(|key| !key.is_empty())
}

/// Serves a request for which [`is_common`] is true.
pub(super) async fn serve_common(app: &Arc<App>, request: Request) -> Response {
    let app = State(app.clone());
    let result = match *request.method() {
        Method::GET => get_key(app, request.into_parts().0).await,
        _ => put_key(app, request).await,
    };
    result.into_response()
}

/// Concurrent values. A write with `context` replaces them all.
#[derive(Serialize, ToSchema)]
struct Siblings<'a> {
    context: &'a str,
    siblings: Vec<Sibling>,
}

/// The headers that say which values a write replaces.
#[derive(IntoParams)]
#[into_params(parameter_in = Header)]
struct WriteHeaders {
    /// The context of a read. The write replaces the values that the read saw.
    #[param(rename = "Ringlab-Context", nullable = false)]
    context: Option<String>,
    /// Write only if the key has one of these entity tags or, with `*`, any value.
    #[param(rename = "If-Match", nullable = false)]
    if_match: Option<String>,
    /// Write only if the key has none of these entity tags or, with `*`, no value.
    #[param(rename = "If-None-Match", nullable = false)]
    if_none_match: Option<String>,
}

/// Read a key
#[utoipa::path(
    get, path = "/v1/keys/{*key}", tag = "keys",
    params(
        ("key" = String, Path),
        ("If-None-Match" = Option<String>, Header, nullable = false,
            description = "Entity tags of values that the client already has"),
        ("If-Match" = Option<String>, Header, nullable = false,
            description = "Entity tags, one of which the value must have"),
        QuorumParams,
    ),
    responses(
        (status = 200, description = "The value, with the content type that it was written with",
            body = Binary, content_type = "application/octet-stream",
            headers(
                ("Ringlab-Context" = String, description = "Also sent with 300, 304 and 404"),
                ("ETag" = String, description = "Also sent with 300 and 304"),
                ("Ringlab-ETag" = String, description = "A copy of ETag that proxies leave alone"),
                ("Ringlab-Expires-At" = u64,
                    description = "When the value expires, in milliseconds since 1970"),
            )),
        (status = 300, description = "The key has concurrent values", body = Siblings),
        (status = 304, description = "The value has one of the tags in If-None-Match"),
        (status = 412, description = "The value has none of the tags in If-Match", body = ErrorBody),
    ),
)]
async fn get_key(State(app): AppState, request: Parts) -> HttpResult<Response> {
    let (key, query) = target(&request.uri, &["r", "w"])?;
    let user = User::of(&request).with_key(&key);
    let _request = app.limits.admit(&key)?;
    let _slot = wait_if(user.permission, &app.limits.read_token.reads).await?;
    let reply = Reply::from(app.backend.read(&key, query.quorum()?).await?);
    let response = match reply.objects.as_slice() {
        [] => ErrorBody::from(Code::NotFound.error("the key has no value")).into_response(),
        [object] => {
            let response =
                value_response(&app, user, object.content_type_or_default(), &object.bytes)?;
            let deadline = object.expires_at.map(HeaderValue::from);
            (deadline.map(|at| [(EXPIRES_AT, at)]), response).into_response()
        }
        objects => {
            let reservation = app.buffers.reserve_for(user, Object::json_bytes(objects))?;
            let body = to_json(&Siblings {
                context: reply.context.as_deref().unwrap_or_default(),
                siblings: objects.iter().map(encode_sibling).collect(),
            });
            json_response(status_code(reply.status), reservation.attach(body))
        }
    };
    Ok((version_headers(reply), response).into_response())
}

/// Read a key's headers without its value
#[utoipa::path(
    head, path = "/v1/keys/{*key}", tag = "keys",
    params(("key" = String, Path), QuorumParams),
    responses(
        (status = 200, description = "The key has one value"),
        (status = 300, description = "The key has concurrent values"),
    ),
)]
async fn head_key(app: AppState, request: Parts) -> HttpResult<Response> {
    get_key(app, request).await
}

/// Write a key
///
/// The value replaces the versions in the context, and others remain as siblings. Without a
/// context, the server reads the key and replaces what it finds. A store that cannot guarantee a
/// condition answers 501.
#[utoipa::path(
    put, path = "/v1/keys/{*key}", tag = "keys",
    params(
        ("key" = String, Path),
        ("ttl" = Option<u32>, Query, minimum = 1, maximum = 315360000,
            description = "The seconds after which the value expires. Without it, it never does."),
        WriteHeaders,
        QuorumParams,
    ),
    request_body(content = Binary, content_type = "application/octet-stream",
        description = "The value. Any content type is accepted, and stored with it."),
    responses(
        (status = 204, description = "W replicas have the value on disk", headers(
            ("Ringlab-Context" = String, description = "Absent if there are siblings"),
            ("ETag" = String, description = "Absent if there are siblings"),
        )),
        (status = 412, description = "The condition is false, so nothing was stored", body = ErrorBody),
    ),
)]
async fn put_key(State(app): AppState, request: Request) -> HttpResult<Response> {
    let (request, body) = request.into_parts();
    let target = target(&request.uri, &["r", "w", "ttl"]);
    let value = read_value(&app, target.as_ref().map_or(&[], |(key, _)| key), body).await?;
    let (key, query) = target?;
    Ok(write(&app, key, &query, &request.headers, Some(value)).await?)
}

/// Delete a key
///
/// Deletes the versions in the context or, without one, those that a read finds.
#[utoipa::path(
    delete, path = "/v1/keys/{*key}", tag = "keys",
    params(("key" = String, Path), WriteHeaders, QuorumParams),
    responses(
        (status = 204, description = "W replicas have the deletion on disk"),
        (status = 412, description = "The condition is false, so nothing was deleted", body = ErrorBody),
    ),
)]
async fn delete_key(State(app): AppState, request: Parts) -> HttpResult<Response> {
    let (key, query) = target(&request.uri, &["r", "w"])?;
    Ok(write(&app, key, &query, &request.headers, None).await?)
}

/// Write or delete a key, safely through a proxy
///
/// This is the same as `PUT` or `DELETE` of `/v1/keys/{key}`. But proxies resend those methods when a
/// response is lost, and normalize paths. They do neither to a `POST` and its query.
#[utoipa::path(
    post, path = "/v1/keys", tag = "keys",
    params(
        ("op" = String, Query, description = "`put` or `delete`"),
        ("key" = String, Query),
        ("ttl" = Option<u32>, Query, minimum = 1, maximum = 315360000,
            description = "The seconds after which a put's value expires"),
        ("expires_at_ms" = Option<u64>, Query,
            description = "Instead of `ttl`, its deadline in milliseconds since 1970"),
        WriteHeaders,
        QuorumParams,
    ),
    request_body(content = Binary, content_type = "application/octet-stream",
        description = "The value of a put. Any content type is accepted, and stored with it."),
    responses(
        (status = 204, description = "W replicas have the write on disk"),
        (status = 412, description = "The condition is false, so nothing was stored", body = ErrorBody),
    ),
)]
async fn post_key(State(app): AppState, request: Request) -> HttpResult<Response> {
    let (request, body) = request.into_parts();
    let parameters = ["op", "key", "r", "w", "ttl", "expires_at_ms"];
    let target = Query::parse(&request.uri, &parameters)
        .and_then(|query| Ok((query.bytes("key")?.unwrap_or_default(), query)));
    let body = read_value(&app, target.as_ref().map_or(&[], |(key, _)| key), body).await?;
    let (key, query) = target?;
    let value = match query.raw("op") {
        Some("put") => Some(body),
        Some("delete") => None,
        _ => return Err(ApiError::bad_request("`op` must be put or delete").into()),
    };
    Ok(write(&app, key, &query, &request.headers, value).await?)
}

/// Reads the body of a write to `key`. That of an invalid request is read too, so that its connection
/// stays open.
async fn read_value(app: &App, key: &[u8], body: Body) -> ApiResult<Bytes> {
    let user = User::default().with_key(key);
    let (bytes, reservation) = app
        .buffers
        .read_reserved(user, body, VALUE_BYTES_MAX)
        .await?;
    Ok(reservation.attach(bytes))
}

/// Parses the key from the raw path, because axum's `Path` accepts only UTF-8.
fn target<'a>(uri: &'a Uri, parameters: &[&str]) -> ApiResult<(Vec<u8>, Query<'a>)> {
    let key = decode_key(uri.path().strip_prefix(PREFIX).unwrap_or_default())?;
    Ok((key, Query::parse(uri, parameters)?))
}

/// Puts `value`, or else deletes the key.
async fn write(
    app: &App,
    key: Vec<u8>,
    query: &Query<'_>,
    headers: &HeaderMap,
    value: Option<Bytes>,
) -> ApiResult<Response> {
    // Ignoring one of these would store something that the client did not intend.
    for name in [header::CONTENT_RANGE, header::CONTENT_ENCODING] {
        if headers.contains_key(&name) {
            let message = format!("{name} is not supported: a write stores the body as it is");
            return Err(ApiError::bad_request(message));
        }
    }
    let kind = match value {
        Some(_) => RequestKind::Put,
        None => RequestKind::Delete,
    };
    let content_type = headers.get(header::CONTENT_TYPE);
    let headers = WriteHeaders::parse(headers);
    let _request = app.limits.admit(&key)?;
    let mut arguments = Arguments::new(kind, key, query.quorum()?);
    arguments.content_type = content_type.filter(|_| value.is_some()).map(text);
    arguments.value = value;
    arguments.ttl = query.number("ttl", TTL_SECONDS)?.map(u64::from);
    arguments.expires_at_ms = query.millis("expires_at_ms")?;
    arguments.context = headers.context;
    arguments.if_match = headers.if_match;
    arguments.if_none_match = headers.if_none_match;
    let reply = app.backend.execute(&arguments.validate()?).await?;
    Ok((status_code(reply.status), version_headers(reply), ()).into_response())
}

impl WriteHeaders {
    fn parse(headers: &HeaderMap) -> Self {
        let conditions = conditions::parse(headers);
        Self {
            context: headers.get(CONTEXT).map(text),
            if_match: conditions.if_match,
            if_none_match: conditions.if_none_match,
        }
    }
}

fn text(value: &HeaderValue) -> String {
    String::from_utf8_lossy(value.as_bytes()).into_owned()
}

fn version_headers(reply: Reply) -> impl IntoResponseParts {
    let context = reply.context.map(|context| [(CONTEXT, context)]);
    let etags = |etag: String| [(header::ETAG, etag.clone()), (ETAG_COPY, etag)];
    (context, reply.etag.map(etags))
}

/// Serves stored bytes so that a browser neither renders them as a page nor lets another site
/// embed them.
pub(super) fn value_response(
    app: &App,
    user: User,
    content_type: &str,
    bytes: &Bytes,
) -> ApiResult<Response> {
    let body = Body::from(
        app.buffers
            .reserve_for(user, bytes.len())?
            .attach(bytes.clone()),
    );
    let mut response = ([(header::CONTENT_TYPE, content_type)], body).into_response();
    let mut set = |name, value| {
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value))
    };
    set(
        header::CONTENT_SECURITY_POLICY,
        "sandbox; default-src 'none'",
    );
    set(
        HeaderName::from_static("cross-origin-resource-policy"),
        "same-origin",
    );
    let media_type = content_type.trim_end_matches("; charset=utf-8");
    if !matches!(media_type, "text/plain" | "application/json") {
        set(header::CONTENT_DISPOSITION, "attachment");
    }
    Ok(response)
}

pub(super) fn json_response(status: StatusCode, body: Bytes) -> Response {
    (status, [(header::CONTENT_TYPE, "application/json")], body).into_response()
}
