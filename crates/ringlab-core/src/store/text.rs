//! The text forms of keys and values, in the HTTP API and in backups.
//!
//! This module is public only for the server. It is not part of the stable API.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};

use super::api::{ApiError, ApiResult, check_key};

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~')
    .remove(b'/')
    .remove(b':')
    .remove(b'@');

/// Encodes a value in base64.
#[must_use]
pub fn encode_value(value: &[u8]) -> String {
    STANDARD.encode(value)
}

/// Decodes a value, and rejects text that is not base64.
pub fn decode_value(text: &str) -> ApiResult<Bytes> {
    let invalid = |error| ApiError::bad_request(format!("the value is not base64: {error}"));
    STANDARD.decode(text).map(Bytes::from).map_err(invalid)
}

/// Encodes a key so that it can be appended to `/v1/keys/`.
#[must_use]
pub fn encode_key(key: &[u8]) -> String {
    let text = Cow::from(percent_encode(key, ESCAPED)).into_owned();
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

/// Decodes a key, and rejects one that no request could name.
pub fn decode_key(text: &str) -> ApiResult<Vec<u8>> {
    let key = unescape(text)?;
    check_key(&key)?;
    Ok(key)
}

/// Decodes percent escapes, and rejects malformed ones.
pub fn unescape(text: &str) -> ApiResult<Vec<u8>> {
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
