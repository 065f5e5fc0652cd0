//! Converts between objects and stored values, which have the core's [`envelope`] format.

use bytes::Bytes;
use ringlab::store::model::envelope;
use ringlab::store::model::pair::{VALUE_BYTES_MAX, Value};
use ringlab::store::model::version::Siblings;

use crate::api_error::{ApiError, ApiResult, Code};
use crate::backend::Object;

/// Lets [`Bytes`] share a value's allocation.
struct Shared(Value);

impl AsRef<[u8]> for Shared {
    fn as_ref(&self) -> &[u8] {
        self.0.bytes()
    }
}

pub(crate) fn encode(object: &Object) -> ApiResult<Value> {
    let stored = envelope::encode(&object.content_type, &object.bytes)
        .ok_or_else(|| ApiError::bad_request("the content type exceeds 255 bytes"))?;
    Value::new(&stored).map_err(|error| too_large(error.bytes, VALUE_BYTES_MAX as u64))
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
    let (content_type, bytes) = envelope::decode(&stored).ok_or_else(|| {
        Code::Internal.error("a stored value has an unknown format; upgrade Ringlab")
    })?;
    Ok(Object {
        content_type: content_type.to_owned(),
        bytes: stored.slice_ref(bytes),
        expires_at: None,
    })
}

pub(crate) fn too_large(bytes: u64, limit: u64) -> ApiError {
    Code::TooLarge.error(format!(
        "the value takes {bytes} bytes with its content type; value-bytes-max is {limit}"
    ))
}
