//! One operation on a key.
//!
//! Proxies normalize paths, and resend a `PUT` or `DELETE` whose response was lost. So a write is a
//! `POST` with its key in the query, and a read has its key in the path only if no proxy changes it.

use ringlab_core::kv::{self, Bytes, Outcome, Value, Versions, Written};
use serde::Deserialize;

use super::text::{encode_key, versions};
use super::{Exchange, Quorum, Request, Response, in_batch, watch};
use crate::{Count, IncrementRequest, Operation, OperationKind, Sibling, TouchRequest, Touched};

/// Longer keys go in a request's body, because proxies limit the length of a URL.
const URL_KEY_BYTES_MAX: usize = 2000;
const DEFAULT_TYPE: &str = "application/octet-stream";

/// Runs an operation in the cheapest request that can express it.
#[must_use]
pub fn operation(operation: &kv::Operation) -> Exchange<Outcome> {
    let quorum = Quorum::of(operation);
    let alone = match operation {
        kv::Operation::Get { key, options } if options.is_confirmed() => {
            Some(watch::confirmed(key))
        }
        kv::Operation::Get { key, .. } => read(key, quorum),
        kv::Operation::Put {
            key,
            value,
            options,
        } => write(
            &Operation::put(key, "").with(options),
            value.clone(),
            quorum,
        ),
        kv::Operation::Delete { key, options } => {
            write(&Operation::delete(key).with(options), Bytes::new(), quorum)
        }
        kv::Operation::Increment { key, by, options } => {
            let (key, ttl) = (encode_key(key), options.get_ttl().map(kv::whole_seconds));
            Some(increment(
                &IncrementRequest {
                    key,
                    by: Some(*by),
                    ttl,
                },
                quorum,
            ))
        }
        kv::Operation::Touch { key, ttl, .. } => {
            let (key, ttl) = (encode_key(key), kv::whole_seconds(*ttl));
            Some(touch(&TouchRequest { key, ttl }, quorum))
        }
    };
    alone.unwrap_or_else(|| in_batch(operation))
}

impl Quorum {
    pub(super) fn of(operation: &kv::Operation) -> Self {
        match operation {
            kv::Operation::Get { options, .. } => Self::new(options.get_r(), None),
            kv::Operation::Put { options, .. } | kv::Operation::Delete { options, .. } => {
                Self::new(options.get_r(), options.get_w())
            }
            kv::Operation::Increment { options, .. } => Self::new(options.get_r(), options.get_w()),
            kv::Operation::Touch { options, .. } => Self::new(options.get_r(), options.get_w()),
        }
    }
}

fn read(key: &[u8], quorum: Quorum) -> Option<Exchange<Outcome>> {
    let path = str::from_utf8(key)
        .ok()
        .filter(|key| is_safe_in_path(key))?;
    let request = Request::get(["/v1/keys/", path].concat()).quorum(quorum);
    Some(Exchange::new(request, |response| {
        Some(Ok(Outcome::Read(parse_read(response)?)))
    }))
}

/// Returns whether a key is a path that needs no escapes, and that normalization leaves as it is.
fn is_safe_in_path(key: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.~:@".contains(&byte);
    let is_safe =
        |segment: &str| !matches!(segment, "" | "." | "..") && segment.bytes().all(is_plain);
    key.len() <= URL_KEY_BYTES_MAX && key.split('/').all(is_safe)
}

fn parse_read(response: &mut Response) -> Option<Versions> {
    #[derive(Deserialize)]
    struct Siblings {
        siblings: Vec<Sibling>,
    }
    // Every read has a context. Without one, a 404 is a wrong URL and a 200 is some other site's page.
    let (context, etag) = (response.context.take()?, response.etag.take());
    let values = match response.status {
        200 => {
            let expires_at = response
                .expires_at
                .as_deref()
                .map(str::parse)
                .transpose()
                .ok()?;
            let content_type = response
                .content_type
                .take()
                .unwrap_or_else(|| DEFAULT_TYPE.into());
            // A slice would keep the connection's whole buffer alive for as long as the value.
            let bytes = Bytes::copy_from_slice(&response.body);
            vec![Value::new(
                bytes,
                content_type,
                expires_at.and_then(kv::system_time),
            )]
        }
        404 => Vec::new(),
        _ => {
            return versions(
                response.json::<Siblings>(300)?.siblings,
                Some(context),
                etag,
            );
        }
    };
    Some(Versions::new(values, context, etag))
}

/// Sends a put or a delete, with `body` in place of its value. Returns `None` if only a batch can carry it.
#[must_use]
pub fn write(write: &Operation, body: Bytes, quorum: Quorum) -> Option<Exchange<Outcome>> {
    let is_put = write.op == OperationKind::Put;
    let headers = [
        ("content-type", &write.content_type),
        ("ringlab-context", &write.context),
        ("if-match", &write.if_match),
        ("if-none-match", &write.if_none_match),
    ];
    let headers = headers
        .into_iter()
        .filter_map(|(name, value)| Some((name, value.clone()?)));
    let request = Request {
        path: "/v1/keys".to_owned(),
        headers: headers.collect(),
        body: Some(body),
        is_write: true,
    };
    let fits = write.key.len() <= URL_KEY_BYTES_MAX
        && request
            .headers
            .iter()
            .all(|(_, value)| is_safe_in_header(value))
        && (is_put || write.content_type.is_none());
    let request = fits
        .then_some(request)?
        .query("op", Some(if is_put { "put" } else { "delete" }))
        .query("key", Some(&write.key))
        .query("ttl", write.ttl)
        .query("expires_at_ms", write.expires_at_ms)
        .quorum(quorum);
    Some(Exchange::new(request, |response| {
        let written = Written::new(response.context.take(), response.etag.take());
        (response.status == 204).then_some(Ok(Outcome::Written(written)))
    }))
}

/// Returns whether a header delivers `value` as it is.
fn is_safe_in_header(value: &str) -> bool {
    let is_printable = value.bytes().all(|byte| matches!(byte, b' '..=b'~'));
    is_printable && !value.is_empty() && value.trim_ascii() == value
}

fn increment(body: &IncrementRequest, quorum: Quorum) -> Exchange<Outcome> {
    let request = Request::json("/v1/increment", body, true).quorum(quorum);
    Exchange::new(request, |response| {
        let Count {
            value,
            expires_at_ms,
        } = response.json(200)?;
        let count = kv::Count::new(value, expires_at_ms.and_then(kv::system_time));
        Some(Ok(Outcome::Counted(count)))
    })
}

fn touch(body: &TouchRequest, quorum: Quorum) -> Exchange<Outcome> {
    let request = Request::json("/v1/touch", body, true).quorum(quorum);
    Exchange::new(request, |response| {
        let Touched { expires_at_ms, .. } = response.json(200)?;
        Some(Ok(Outcome::Touched(
            expires_at_ms.and_then(kv::system_time),
        )))
    })
}
