//! The stored form of a value and its content type.
//!
//! ```text
//! F5 'R' 'L' | version: 1 | length of the content type: u8 | content type | bytes
//! ```
//!
//! A value without the first three bytes has no content type, like those written by the library.
//! No UTF-8 text contains F5. Version 2 exists only on Valkey: see `valkey::stamp`.

use bytes::Bytes;
use ringlab::store::model::pair::{VALUE_BYTES_MAX, Value};
use ringlab::store::model::version::Siblings;

use crate::api_error::{ApiError, ApiResult, Code};
use crate::backend::Object;

pub(crate) const MAGIC: &[u8] = b"\xF5RL";
const VERSION: u8 = 1;

/// Lets [`Bytes`] share a value's allocation.
struct Shared(Value);

impl AsRef<[u8]> for Shared {
    fn as_ref(&self) -> &[u8] {
        self.0.bytes()
    }
}

pub(crate) fn encode(object: &Object) -> ApiResult<Value> {
    // An export spells the default type out, which must not make the value larger on import.
    let content_type = match object.content_type.as_str() {
        Object::DEFAULT_TYPE => &[],
        given => given.as_bytes(),
    };
    let Ok(length) = u8::try_from(content_type.len()) else {
        return Err(ApiError::bad_request("the content type exceeds 255 bytes"));
    };
    // Untyped bytes need no envelope unless they look like one, and so can use the whole limit.
    let value = if content_type.is_empty() && !object.bytes.starts_with(MAGIC) {
        Value::new(&object.bytes)
    } else {
        Value::new(&[MAGIC, &[VERSION, length], content_type, &object.bytes].concat())
    };
    value.map_err(|error| too_large(error.bytes, VALUE_BYTES_MAX as u64))
}

/// Decodes a record's distinct values.
pub(crate) fn decode_all(record: &Siblings) -> ApiResult<Vec<Object>> {
    let mut objects = Vec::new();
    for value in record.values() {
        objects.push(Object {
            expires_at: value.expires_at(),
            ..decode(Bytes::from_owner(Shared(value.clone())))?
        });
    }
    Ok(Object::distinct(objects))
}

pub(crate) fn decode(stored: Bytes) -> ApiResult<Object> {
    parse(&stored).ok_or_else(|| {
        Code::Internal.error("a stored value has an unknown format; upgrade Ringlab")
    })
}

fn parse(stored: &Bytes) -> Option<Object> {
    let (content_type, bytes) = match stored.strip_prefix(MAGIC) {
        None => stored.split_at(0),
        Some([VERSION, length, rest @ ..]) => rest.split_at_checked(usize::from(*length))?,
        Some(_) => return None,
    };
    Some(Object {
        content_type: str::from_utf8(content_type).ok()?.to_owned(),
        bytes: stored.slice_ref(bytes),
        expires_at: None,
    })
}

pub(crate) fn too_large(bytes: u64, limit: u64) -> ApiError {
    Code::TooLarge.error(format!(
        "the value takes {bytes} bytes with its content type; value-bytes-max is {limit}"
    ))
}
