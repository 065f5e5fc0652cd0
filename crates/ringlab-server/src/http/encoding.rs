//! The text forms of keys and values, which are arbitrary bytes.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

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

/// One of a key's concurrent values.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Sibling {
    #[serde(default)]
    content_type: String,
    /// The bytes, in base64.
    value: String,
}

impl Sibling {
    pub(super) fn encode(object: &Object) -> Self {
        Self {
            content_type: object.content_type_or_default().to_owned(),
            value: STANDARD.encode(&object.bytes),
        }
    }

    pub(super) fn decode(self) -> ApiResult<Object> {
        let bytes = STANDARD
            .decode(self.value)
            .map_err(|error| ApiError::bad_request(format!("the value is not base64: {error}")))?;
        Ok(Object {
            content_type: content_type(self.content_type.as_bytes())?,
            bytes: bytes.into(),
            expires_at: None,
        })
    }

    /// Returns roughly the size of `objects` as JSON.
    pub(super) fn encoded_bytes(objects: &[Object]) -> usize {
        let bytes = |object: &Object| object.content_type.len() + object.bytes.len() / 3 * 4;
        objects.iter().map(bytes).sum()
    }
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
