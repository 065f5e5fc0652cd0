//! Keys and values as the API's JSON has them.

use base64::prelude::{BASE64_STANDARD, Engine};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode, percent_encode};
use ringlab_core::kv::{self, Code, Error, Result, Value, Versions};

use crate::Sibling;

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// Percent-encodes a key, for a URL or for JSON.
#[must_use]
pub fn encode_key(key: &[u8]) -> String {
    percent_encode(key, ESCAPED).collect()
}

/// Decodes a percent-encoded key, as in a listing or an export.
///
/// # Errors
///
/// Fails if a `%` does not start an escape.
pub fn decode_key(text: &[u8]) -> Result<Vec<u8>> {
    let is_escape =
        |rest: &[u8]| matches!(rest, [a, b, ..] if a.is_ascii_hexdigit() && b.is_ascii_hexdigit());
    if !text.split(|&byte| byte == b'%').skip(1).all(is_escape) {
        let message =
            "in an encoded key, `%` must precede two hex digits: write a percent sign as %25";
        return Err(Error::new(Code::BadRequest, message));
    }
    Ok(percent_decode(text).collect())
}

/// Returns `None` if a value is not base64.
pub(super) fn versions(
    siblings: Vec<Sibling>,
    context: Option<String>,
    etag: Option<String>,
) -> Option<Versions> {
    let value = |sibling: Sibling| {
        let bytes = BASE64_STANDARD.decode(sibling.value).ok()?;
        Some(Value::new(
            bytes,
            sibling.content_type,
            sibling.expires_at_ms.and_then(kv::system_time),
        ))
    };
    let values = siblings.into_iter().map(value).collect::<Option<_>>()?;
    Some(Versions::new(values, context.unwrap_or_default(), etag))
}

impl From<&Value> for Sibling {
    fn from(value: &Value) -> Self {
        Self {
            content_type: value.content_type.clone(),
            value: BASE64_STANDARD.encode(&value.bytes),
            expires_at_ms: value.expires_at.map(kv::unix_millis),
        }
    }
}
