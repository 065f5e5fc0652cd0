//! The text forms of keys and values, which are arbitrary bytes, and of results.

use ringlab_client::{OperationResult, Sibling};
use ringlab_core::internal::api::{Object, Reply};
use ringlab_core::internal::text::encode_value;
pub(super) use ringlab_core::internal::text::{decode_key, decode_value, encode_key, unescape};
use serde::{Deserialize, Serialize};

use crate::http_error::{ApiError, ApiResult};

pub(super) fn encode_sibling(object: &Object) -> Sibling {
    Sibling {
        content_type: object.content_type_or_default().to_owned(),
        value: encode_value(&object.bytes),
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

/// Parses the body of a request, which an error calls `name`.
pub(super) fn from_json<'a, T: Deserialize<'a>>(body: &'a [u8], name: &str) -> ApiResult<T> {
    serde_json::from_slice(body)
        .map_err(|error| ApiError::bad_request(format!("the body is not a valid {name}: {error}")))
}

pub(super) fn to_json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("response types have only string keys")
}
