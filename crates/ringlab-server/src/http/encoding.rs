//! The text forms of keys and values, which are arbitrary bytes, and of results.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use ringlab::store::api::{Object, Reply, check_key};
use ringlab_client::{OperationResult, Sibling};
use serde::{Deserialize, Serialize};

use crate::api_error::{ApiError, ApiResult};

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~')
    .remove(b'/')
    .remove(b':')
    .remove(b'@');

pub(super) fn encode_sibling(object: &Object) -> Sibling {
    Sibling {
        content_type: object.content_type_or_default().to_owned(),
        value: STANDARD.encode(&object.bytes),
        expires_at_ms: object.expires_at,
    }
}

pub(super) fn encode_result(result: ApiResult<Reply>) -> OperationResult {
    match result {
        Ok(reply) => OperationResult {
            status: reply.status,
            context: reply.context,
            etag: reply.etag,
            siblings: reply.objects.iter().map(encode_sibling).collect(),
            error: None,
        },
        Err(error) => OperationResult {
            status: error.code.status(),
            error: Some(ringlab_client::ApiError {
                code: error.code.name().to_owned(),
                message: error.to_string(),
                may_be_stored: error.may_be_stored,
            }),
            ..OperationResult::default()
        },
    }
}

pub(super) fn decode_value(text: &str) -> ApiResult<Bytes> {
    let invalid = |error| ApiError::bad_request(format!("the value is not base64: {error}"));
    STANDARD.decode(text).map(Bytes::from).map_err(invalid)
}

/// Encodes a key so that it can be appended to `/v1/keys/`.
pub(super) fn encode_key(key: &[u8]) -> String {
    let text = percent_encode(key, ESCAPED).to_string();
    // Clients resolve dot segments, even escaped ones, so such a key has to be a single segment.
    let is_dots = |segment: &str| matches!(segment, "." | "..");
    if is_dots(&text) {
        text.replace('.', "%2E")
    } else if text.split('/').any(is_dots) {
        text.replace('/', "%2F")
    } else {
        text
    }
}

pub(super) fn decode_key(text: &str) -> ApiResult<Vec<u8>> {
    let key = unescape(text)?;
    check_key(&key)?;
    Ok(key)
}

/// Decodes percent escapes, and rejects malformed ones.
pub(super) fn unescape(text: &str) -> ApiResult<Vec<u8>> {
    if !text.contains('%') {
        return Ok(text.into());
    }
    let is_escape = |rest: &str| rest.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
    if !text.split('%').skip(1).all(is_escape) {
        return Err(ApiError::bad_request(
            "`%` must precede two hex digits; write a percent sign as %25",
        ));
    }
    Ok(percent_decode_str(text).collect())
}

/// Parses the body of a request, which an error calls `name`.
pub(super) fn from_json<'a, T: Deserialize<'a>>(body: &'a [u8], name: &str) -> ApiResult<T> {
    serde_json::from_slice(body)
        .map_err(|error| ApiError::bad_request(format!("the body is not a valid {name}: {error}")))
}

pub(super) fn to_json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("response types have only string keys")
}
