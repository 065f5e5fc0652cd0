//! `/v1/keys`: reading, writing, deleting and listing keys.

use std::time::{Duration, Instant};

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use ringlab::store::model::pair::VALUE_BYTES_MAX;
use ringlab_client::{KeyPage, Sibling};
use serde::Serialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::conditions;
use super::encoding::{self, decode_key, encode_key, encode_sibling, encoded_bytes, to_json};
use super::openapi::Binary;
use super::query::Query;
use super::{App, AppState, Routes};
use crate::api_error::{ApiError, ApiResult, Code, ErrorBody};
use crate::backend::{Entry, Object, Quorum, Scan, TTL_SECONDS, Versions, Write};

const CONTEXT: HeaderName = HeaderName::from_static("ringlab-context");
const EXPIRES_AT: HeaderName = HeaderName::from_static("ringlab-expires-at");
const PAGE_KEYS: u32 = 1000;
const PAGE_KEYS_MAX: u32 = 10_000;
/// A page ends early once its keys reach this size, or it has taken [`PAGE_TIME_MAX`].
const PAGE_BYTES_MAX: usize = 1 << 20;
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
        Quorum,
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
async fn get_key(State(app): AppState, request: Parts) -> ApiResult<Response> {
    let (key, query) = target(&request.uri, &["r", "w"])?;
    let Versions {
        objects,
        context,
        etag,
    } = app.backend.read(&key, query.quorum()?).await?;
    let response = match objects.as_slice() {
        [] => Code::NotFound.error("the key has no value").into_response(),
        [object] => {
            let response = if has_cached(&request.headers, etag.as_deref()) {
                StatusCode::NOT_MODIFIED.into_response()
            } else {
                value_response(&app, object.content_type_or_default(), &object.bytes)?
            };
            let deadline = object.expires_at.map(HeaderValue::from);
            (deadline.map(|at| [(EXPIRES_AT, at)]), response).into_response()
        }
        objects => {
            let reservation = app.buffers.reserve(encoded_bytes(objects))?;
            let siblings = objects.iter().map(encode_sibling).collect();
            let body = to_json(&Siblings {
                context: &context,
                siblings,
            });
            json_response(StatusCode::MULTIPLE_CHOICES, reservation.attach(body))
        }
    };
    let caching = [(header::CACHE_CONTROL, HeaderValue::from_static("no-store"))];
    Ok(([(CONTEXT, context)], etag_header(etag), caching, response).into_response())
}

/// Read a key's headers without its value
#[utoipa::path(
    head, path = "/v1/keys/{*key}", tag = "keys",
    params(("key" = String, Path), Quorum),
    responses(
        (status = 200, description = "The key has one value"),
        (status = 300, description = "The key has concurrent values"),
    ),
)]
async fn head_key(app: AppState, request: Parts) -> ApiResult<Response> {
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
        Quorum,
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
async fn put_key(State(app): AppState, request: Request) -> ApiResult<Response> {
    let (request, body) = request.into_parts();
    let content_type = request.headers.get(header::CONTENT_TYPE);
    let object = Object {
        content_type: encoding::content_type(content_type.map_or(&[], HeaderValue::as_bytes))?,
        bytes: app.buffers.read(body, VALUE_BYTES_MAX).await?,
        expires_at: None,
    };
    write(&app, &request, Some(&object)).await
}

/// Delete a key
///
/// Deletes the versions in the context or, without one, those that a read finds.
#[utoipa::path(
    delete, path = "/v1/keys/{*key}", tag = "keys",
    params(("key" = String, Path), WriteHeaders, Quorum),
    responses(
        (status = 204, description = "W replicas have the deletion on disk"),
        (status = 412, description = "The condition is false, so nothing was deleted", body = ErrorBody),
    ),
)]
async fn delete_key(State(app): AppState, request: Parts) -> ApiResult<Response> {
    write(&app, &request, None).await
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
async fn list_keys(State(app): AppState, uri: Uri) -> ApiResult<Response> {
    let query = Query::parse(&uri, &["prefix", "limit", "cursor", "r"])?;
    let mut scan = Scan {
        prefix: query.bytes("prefix")?.unwrap_or_default(),
        cursor: query
            .raw("cursor")
            .filter(|cursor| !cursor.is_empty())
            .map(str::to_owned),
        limit: query
            .number("limit", 1..=PAGE_KEYS_MAX)?
            .unwrap_or(PAGE_KEYS) as usize,
        keys_only: true,
        quorum: query.quorum()?,
    };
    let started = Instant::now();
    let mut reservation = app.buffers.reserve(0)?;
    let (mut keys, mut bytes) = (Vec::new(), 0);
    loop {
        let page = app.backend.scan(&scan).await?;
        scan.cursor = page.cursor;
        scan.limit = scan.limit.saturating_sub(page.entries.len());
        for entry in page.entries.into_iter().filter(Entry::is_addressable) {
            let key = encode_key(&entry.key);
            bytes += key.len();
            keys.push(key);
        }
        app.buffers.grow(&mut reservation, bytes)?;
        let is_full = scan.limit == 0 || bytes >= PAGE_BYTES_MAX;
        if scan.cursor.is_none() || is_full || started.elapsed() >= PAGE_TIME_MAX {
            let body = to_json(&KeyPage {
                keys,
                cursor: scan.cursor,
            });
            return Ok(json_response(StatusCode::OK, reservation.attach(body)));
        }
    }
}

/// Parses the key from the raw path, because axum's `Path` accepts only UTF-8.
fn target<'a>(uri: &'a Uri, parameters: &[&str]) -> ApiResult<(Vec<u8>, Query<'a>)> {
    let key = decode_key(uri.path().strip_prefix("/v1/keys/").unwrap_or_default())?;
    Ok((key, Query::parse(uri, parameters)?))
}

/// Returns whether a read's `If-None-Match` names the current tag. A read ignores `*` and
/// `If-Match`, so that a client that sends them with every request still gets the value.
fn has_cached(headers: &HeaderMap, etag: Option<&str>) -> bool {
    let field = conditions::field(headers, &header::IF_NONE_MATCH);
    field
        .zip(etag)
        .is_some_and(|(field, etag)| conditions::lists(&field, etag))
}

async fn write(app: &App, request: &Parts, object: Option<&Object>) -> ApiResult<Response> {
    // Ignoring one of these would store something that the client did not intend.
    for name in [header::CONTENT_RANGE, header::CONTENT_ENCODING] {
        if request.headers.contains_key(&name) {
            let message = format!("{name} is not supported: a write stores the body as it is");
            return Err(ApiError::bad_request(message));
        }
    }
    let (key, query) = match object {
        Some(_) => target(&request.uri, &["r", "w", "ttl"])?,
        None => target(&request.uri, &["r", "w"])?,
    };
    let ttl = query.number("ttl", TTL_SECONDS)?;
    let headers = WriteHeaders::parse(&request.headers);
    let write = Write {
        key: &key,
        object,
        context: headers.context.as_deref(),
        ttl: ttl.map(|seconds| Duration::from_secs(seconds.into())),
        condition: conditions::precondition(
            headers.if_match.as_deref(),
            headers.if_none_match.as_deref(),
            headers.context.as_deref(),
        )?,
        quorum: query.quorum()?,
    };
    let written = app.backend.write(write).await?;
    let context = written.context.map(|context| [(CONTEXT, context)]);
    Ok((
        StatusCode::NO_CONTENT,
        context,
        etag_header(written.etag),
        (),
    )
        .into_response())
}

impl WriteHeaders {
    fn parse(headers: &HeaderMap) -> Self {
        let context = headers.get(CONTEXT);
        Self {
            context: context.map(|value| value.to_str().unwrap_or_default().to_owned()),
            if_match: conditions::field(headers, &header::IF_MATCH),
            if_none_match: conditions::field(headers, &header::IF_NONE_MATCH),
        }
    }
}

fn etag_header(etag: Option<String>) -> Option<[(HeaderName, String); 1]> {
    etag.map(|etag| [(header::ETAG, conditions::quote(&etag))])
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
