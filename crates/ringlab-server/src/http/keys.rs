//! `/v1/keys`: reading, writing, deleting and listing keys.

use std::time::{Duration, Instant};

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse, IntoResponseParts, Response};
use bytes::Bytes;
use ringlab::store::api::{Arguments, Listing, Object, Reply, TTL_SECONDS, lists_etag};
use ringlab::store::model::pair::VALUE_BYTES_MAX;
use ringlab::store::protocol::RequestKind;
use ringlab_client::{KeyPage, Sibling};
use serde::Serialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::encoding::{decode_key, encode_key, encode_sibling, to_json};
use super::openapi::Binary;
use super::query::{Query, QuorumParams};
use super::{App, AppState, Routes};
use crate::api_error::{ApiError, ApiResult, Code, ErrorBody, HttpResult, status_code};

const CONTEXT: HeaderName = HeaderName::from_static("ringlab-context");
const EXPIRES_AT: HeaderName = HeaderName::from_static("ringlab-expires-at");
/// A page ends early once it has taken this long.
const PAGE_TIME_MAX: Duration = Duration::from_secs(1);

pub(super) fn routes() -> Routes {
    Routes::default()
        .routes(routes!(get_key, head_key, put_key, delete_key))
        .routes(routes!(list_keys))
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
    /// With `*`, write only if the key has no value.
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
        QuorumParams,
    ),
    responses(
        (status = 200, description = "The value, with the content type that it was written with",
            body = Binary, content_type = "application/octet-stream",
            headers(
                ("Ringlab-Context" = String, description = "Also sent with 300, 304 and 404"),
                ("ETag" = String, description = "Also sent with 300 and 304"),
                ("Ringlab-Expires-At" = u64,
                    description = "When the value expires, in milliseconds since 1970"),
            )),
        (status = 300, description = "The key has concurrent values", body = Siblings),
        (status = 304, description = "The value has one of the tags in If-None-Match"),
    ),
)]
async fn get_key(State(app): AppState, request: Parts) -> HttpResult<Response> {
    let (key, query) = target(&request.uri, &["r", "w"])?;
    let versions = app.backend.read(&key, query.quorum()?).await?;
    let is_cached = has_cached(&request.headers, versions.etag.as_deref());
    let reply = Reply::from(versions);
    let response = match reply.objects.as_slice() {
        [] => ErrorBody::from(Code::NotFound.error("the key has no value")).into_response(),
        [object] => {
            let response = if is_cached {
                StatusCode::NOT_MODIFIED.into_response()
            } else {
                value_response(&app, object.content_type_or_default(), &object.bytes)?
            };
            let deadline = object.expires_at.map(HeaderValue::from);
            (deadline.map(|at| [(EXPIRES_AT, at)]), response).into_response()
        }
        objects => {
            let reservation = app.buffers.reserve(Object::json_bytes(objects))?;
            let body = to_json(&Siblings {
                context: reply.context.as_deref().unwrap_or_default(),
                siblings: objects.iter().map(encode_sibling).collect(),
            });
            json_response(status_code(reply.status), reservation.attach(body))
        }
    };
    let caching = [(header::CACHE_CONTROL, HeaderValue::from_static("no-store"))];
    Ok((version_headers(reply), caching, response).into_response())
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
    let value = app.buffers.read(body, VALUE_BYTES_MAX).await?;
    Ok(write(&app, &request, Some(value)).await?)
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
    Ok(write(&app, &request, None).await?)
}

/// List keys
///
/// A full listing scans the whole store, whatever the prefix. A key that exists throughout appears
/// exactly once, or on Valkey at least once.
#[utoipa::path(
    get, path = "/v1/keys", tag = "keys",
    params(
        ("prefix" = Option<String>, Query),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 10000,
            description = "Keys per page, by default 1000"),
        ("cursor" = Option<String>, Query, description = "From the previous page"),
        ("r" = Option<u32>, Query, minimum = 1,
            description = "Replicas that must answer for each key"),
    ),
    responses((status = 200, description = "One page", body = KeyPage)),
)]
async fn list_keys(State(app): AppState, uri: Uri) -> HttpResult<Response> {
    let query = Query::parse(&uri, &["prefix", "limit", "cursor", "r"])?;
    let mut listing = Listing::new(
        query.bytes("prefix")?.unwrap_or_default(),
        query.raw("cursor"),
        query.number("limit", Listing::LIMITS)?,
        query.quorum()?,
    )?;
    let started = Instant::now();
    let mut reservation = app.buffers.reserve(0)?;
    loop {
        let page = app.backend.scan(listing.scan()).await?;
        let has_more = listing.add(page);
        app.buffers.grow(&mut reservation, listing.bytes())?;
        if !has_more || started.elapsed() >= PAGE_TIME_MAX {
            break;
        }
    }
    let (keys, cursor) = listing.finish();
    let keys = keys.iter().map(|key| encode_key(key)).collect();
    let body = to_json(&KeyPage { keys, cursor });
    Ok(json_response(StatusCode::OK, reservation.attach(body)))
}

/// Parses the key from the raw path, because axum's `Path` accepts only UTF-8.
fn target<'a>(uri: &'a Uri, parameters: &[&str]) -> ApiResult<(Vec<u8>, Query<'a>)> {
    let key = decode_key(uri.path().strip_prefix("/v1/keys/").unwrap_or_default())?;
    Ok((key, Query::parse(uri, parameters)?))
}

/// Returns whether a read's `If-None-Match` names the current tag. A read ignores `*` and
/// `If-Match`, so that a client that sends them with every request still gets the value.
fn has_cached(headers: &HeaderMap, etag: Option<&str>) -> bool {
    list_field(headers, &header::IF_NONE_MATCH)
        .zip(etag)
        .is_some_and(|(field, etag)| lists_etag(&field, etag))
}

async fn write(app: &App, request: &Parts, value: Option<Bytes>) -> ApiResult<Response> {
    // Ignoring one of these would store something that the client did not intend.
    for name in [header::CONTENT_RANGE, header::CONTENT_ENCODING] {
        if request.headers.contains_key(&name) {
            let message = format!("{name} is not supported: a write stores the body as it is");
            return Err(ApiError::bad_request(message));
        }
    }
    let (kind, parameters) = match value {
        Some(_) => (RequestKind::Put, &["r", "w", "ttl"][..]),
        None => (RequestKind::Delete, &["r", "w"][..]),
    };
    let (key, query) = target(&request.uri, parameters)?;
    let headers = WriteHeaders::parse(&request.headers);
    let content_type = request.headers.get(header::CONTENT_TYPE);
    let mut arguments = Arguments::new(kind, key, query.quorum()?);
    arguments.content_type = content_type.filter(|_| value.is_some()).map(text);
    arguments.value = value;
    arguments.ttl = query.number("ttl", TTL_SECONDS)?.map(u64::from);
    arguments.context = headers.context;
    arguments.if_match = headers.if_match;
    arguments.if_none_match = headers.if_none_match;
    let reply = app.backend.execute(&arguments.validate()?).await?;
    Ok((status_code(reply.status), version_headers(reply), ()).into_response())
}

impl WriteHeaders {
    fn parse(headers: &HeaderMap) -> Self {
        Self {
            context: headers.get(CONTEXT).map(text),
            if_match: list_field(headers, &header::IF_MATCH),
            if_none_match: list_field(headers, &header::IF_NONE_MATCH),
        }
    }
}

/// Returns all lines of a header as one list.
fn list_field(headers: &HeaderMap, name: &HeaderName) -> Option<String> {
    let lines = headers.get_all(name).iter().map(text);
    lines.reduce(|list, line| list + "," + &line)
}

fn text(value: &HeaderValue) -> String {
    String::from_utf8_lossy(value.as_bytes()).into_owned()
}

fn version_headers(reply: Reply) -> impl IntoResponseParts {
    let context = reply.context.map(|context| [(CONTEXT, context)]);
    (context, reply.etag.map(|etag| [(header::ETAG, etag)]))
}

/// Serves stored bytes so that a browser neither renders them as a page nor lets another site
/// embed them.
pub(super) fn value_response(app: &App, content_type: &str, bytes: &Bytes) -> ApiResult<Response> {
    let body = Body::from(app.buffers.reserve(bytes.len())?.attach(bytes.clone()));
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
