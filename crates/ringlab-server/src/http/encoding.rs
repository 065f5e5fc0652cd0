//! The text forms of keys and values, which are arbitrary bytes.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use ringlab_client::Sibling;
use serde::Serialize;

use crate::api_error::{ApiError, ApiResult, Code};
use crate::backend::{KEY_BYTES_MAX, Object};

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~')
    .remove(b'/')
    .remove(b':')
    .remove(b'@');
/// Roughly the size of a sibling's field names, punctuation and deadline in JSON.
const SIBLING_SYNTAX_BYTES: usize = 64;
/// The end of the year 9999, in Unix milliseconds. A later deadline is probably in another unit.
const DEADLINE_MAX: u64 = 253_402_300_799_999;

pub(super) fn encode_sibling(object: &Object) -> Sibling {
    Sibling {
        content_type: object.content_type_or_default().to_owned(),
        value: STANDARD.encode(&object.bytes),
        expires_at_ms: object.expires_at,
    }
}

/// Returns roughly the size of `objects` as JSON.
pub(super) fn encoded_bytes(objects: &[Object]) -> usize {
    let bytes = |object: &Object| {
        SIBLING_SYNTAX_BYTES + object.content_type.len() + object.bytes.len() / 3 * 4
    };
    objects.iter().map(bytes).sum()
}

/// Validates the parts of a value in JSON, and decodes its base64.
pub(super) fn decode_object(
    given_type: &str,
    value: &str,
    expires_at: Option<u64>,
) -> ApiResult<Object> {
    if expires_at > Some(DEADLINE_MAX) {
        return Err(ApiError::bad_request(
            "`expires_at_ms` is after the year 9999; it must be in milliseconds since 1970",
        ));
    }
    let bytes = STANDARD
        .decode(value)
        .map_err(|error| ApiError::bad_request(format!("the value is not base64: {error}")))?;
    Ok(Object {
        content_type: content_type(given_type.as_bytes())?,
        bytes: bytes.into(),
        expires_at,
    })
}

/// Validates a content type, which will be sent back in a header.
pub(super) fn content_type(bytes: &[u8]) -> ApiResult<String> {
    if !bytes.iter().all(|byte| matches!(byte, b'\t' | b' '..=b'~')) {
        return Err(ApiError::bad_request(
            "the content type must be printable ASCII",
        ));
    }
    Ok(String::from_utf8_lossy(bytes).into_owned())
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
    if key.is_empty() {
        return Err(ApiError::bad_request("the key is empty"));
    }
    if key.len() > KEY_BYTES_MAX {
        let message = format!(
            "the key has {} bytes; the limit is {KEY_BYTES_MAX}",
            key.len()
        );
        return Err(Code::KeyTooLong.error(message));
    }
    Ok(key)
}

/// Decodes percent escapes, and rejects malformed ones.
pub(super) fn unescape(text: &str) -> ApiResult<Vec<u8>> {
    let is_escape = |rest: &str| rest.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
    if !text.split('%').skip(1).all(is_escape) {
        return Err(ApiError::bad_request(
            "`%` must precede two hex digits; write a percent sign as %25",
        ));
    }
    Ok(percent_decode_str(text).collect())
}

pub(super) fn to_json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("response types have only string keys")
}
