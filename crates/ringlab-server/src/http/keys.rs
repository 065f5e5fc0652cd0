//! `/v1/keys`: reading, writing and deleting one key.

use std::mem::take;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use ringlab_client::Sibling;
use ringlab_core::internal::api::{Arguments, Object, Operation, Reply, TTL_SECONDS};
use ringlab_core::internal::envelope::DEFAULT_TYPE;
use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::store::model::pair::VALUE_BYTES_MAX;
use serde::Serialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::body::User;
use super::encoding::{decode_key, encode_sibling, to_json};
use super::openapi::Binary;
use super::query::{Query, QuorumParams};
use super::{App, AppState, Routes, conditions};
use crate::http_error::{ApiError, ApiResult, Code, ErrorBody, HttpResult, status_code};
use crate::workers::offload;

pub(super) const ROUTE: &str = "/v1/keys/{*key}";
pub(super) const PREFIX: &str = "/v1/keys/";
const CONTEXT: HeaderName = HeaderName::from_static("ringlab-context");
const EXPIRES_AT: HeaderName = HeaderName::from_static("ringlab-expires-at");
const RESOURCE_POLICY: HeaderName = HeaderName::from_static("cross-origin-resource-policy");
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
    get(&app, request).await
}

pub(super) async fn get(app: &App, request: Parts) -> HttpResult<Response> {
    let (key, query) = target(&request.uri, &["r", "w"])?;
    let user = User::of(&request).with_key(&key);
    let (limits, reads) = (&app.limits, &app.limits.read_token.reads);
    let _request = limits.admit(&key, 0)?;
    let _slot = limits
        .wait_on_shard_if(user.permission, reads, &key)
        .await?;
    let mut reply = Reply::from(app.shared.read_key(&key, query.quorum()?).await?);
    let mut response = match reply.objects.as_mut_slice() {
        [] => ErrorBody::from(Code::NotFound.error("the key has no value")).into_response(),
        [object] => {
            let (bytes, mut headers) = (take(&mut object.bytes), recycle(request.headers));
            if let Some(deadline) = object.expires_at {
                headers.insert(EXPIRES_AT, deadline.into());
            }
            value_response(app, user, headers, object.content_type_or_default(), bytes)?
        }
        _ => Box::pin(siblings_response(app, user, reply.clone())).await?,
    };
    add_version_headers(response.headers_mut(), reply)?;
    Ok(response)
}

async fn siblings_response(app: &App, user: User, reply: Reply) -> ApiResult<Response> {
    let bytes = Object::json_bytes(&reply.objects);
    let reservation = app.buffers.reserve_for(user, bytes)?;
    let status = status_code(reply.status);
    let body = offload(async move {
        to_json(&Siblings {
            context: reply.context.as_deref().unwrap_or_default(),
            siblings: reply.objects.iter().map(encode_sibling).collect(),
        })
    });
    Ok(json_response(status, reservation.attach(body.await)))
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
async fn put_key(State(app): AppState, request: Parts, body: Body) -> HttpResult<Response> {
    put(&app, request, body).await
}

pub(super) async fn put(app: &App, request: Parts, body: Body) -> HttpResult<Response> {
    let target = target(&request.uri, &["r", "w", "ttl"]);
    let value = read_value(app, target.as_ref().map_or(&[], |(key, _)| key), body).await?;
    let (key, query) = target?;
    Ok(write(app, key, &query, request.headers, Some(value)).await?)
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
    Ok(write(&app, key, &query, request.headers, None).await?)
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
    Ok(write(&app, key, &query, request.headers, value).await?)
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
    headers: HeaderMap,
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
    let given = WriteHeaders::parse(&headers);
    let _request = app
        .limits
        .admit(&key, value.as_ref().map_or(0, Bytes::len))?;
    let mut arguments = Arguments::new(kind, key, query.quorum()?);
    arguments.content_type = content_type.filter(|_| value.is_some()).map(text);
    arguments.value = value;
    arguments.ttl = query.number("ttl", TTL_SECONDS)?.map(u64::from);
    arguments.expires_at_ms = query.millis("expires_at_ms")?;
    arguments.context = given.context;
    arguments.if_match = given.if_match;
    arguments.if_none_match = given.if_none_match;
    let Operation::Write(write) = &arguments.validate()? else {
        unreachable!("the arguments are those of a put or a delete");
    };
    let reply = Reply::from(app.shared.write_key(write).await?);
    let mut response = status_code(reply.status).into_response();
    *response.headers_mut() = recycle(headers);
    add_version_headers(response.headers_mut(), reply)?;
    Ok(response)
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

/// Empties a request's headers for use in its response, which saves allocating and growing a map.
fn recycle(mut headers: HeaderMap) -> HeaderMap {
    headers.clear();
    headers
}

fn header_value(text: impl TryInto<HeaderValue>) -> ApiResult<HeaderValue> {
    text.try_into().map_err(|_| {
        Code::Internal.error(
            "the stored content type or version does not fit in a header; write the key again",
        )
    })
}

fn add_version_headers(headers: &mut HeaderMap, reply: Reply) -> ApiResult<()> {
    if let Some(context) = reply.context {
        headers.insert(CONTEXT, header_value(context)?);
    }
    if let Some(etag) = reply.etag {
        let etag = header_value(etag)?;
        headers.insert(header::ETAG, etag.clone());
        headers.insert(ETAG_COPY, etag);
    }
    Ok(())
}

/// Serves stored bytes so that a browser neither renders them as a page nor lets another site
/// embed them.
pub(super) fn value_response(
    app: &App,
    user: User,
    mut headers: HeaderMap,
    content_type: &str,
    bytes: Bytes,
) -> ApiResult<Response> {
    let reservation = app.buffers.reserve_for(user, bytes.len())?;
    let value = match content_type {
        DEFAULT_TYPE => const { HeaderValue::from_static(DEFAULT_TYPE) },
        other => header_value(other)?,
    };
    headers.insert(header::CONTENT_TYPE, value);
    let sandbox = const { HeaderValue::from_static("sandbox; default-src 'none'") };
    headers.insert(header::CONTENT_SECURITY_POLICY, sandbox);
    headers.insert(
        RESOURCE_POLICY,
        const { HeaderValue::from_static("same-origin") },
    );
    if !matches!(
        content_type
            .strip_suffix("; charset=utf-8")
            .unwrap_or(content_type),
        "text/plain" | "application/json"
    ) {
        headers.insert(
            header::CONTENT_DISPOSITION,
            const { HeaderValue::from_static("attachment") },
        );
    }
    let mut response = Response::new(Body::from(reservation.attach(bytes)));
    *response.headers_mut() = headers;
    Ok(response)
}

pub(super) fn json_response(status: StatusCode, body: Bytes) -> Response {
    (status, [(header::CONTENT_TYPE, "application/json")], body).into_response()
}
