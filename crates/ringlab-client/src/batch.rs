//! The request and response of `POST /v1/batch`.

use serde::{Deserialize, Serialize};

use crate::ApiError;

/// Operations that succeed or fail separately. Those on one key run in order.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Batch {
    /// At most 1,000.
    #[cfg_attr(feature = "schema", schema(max_items = 1000))]
    pub operations: Vec<Operation>,
}

impl Batch {
    /// Maximum number of operations.
    pub const OPERATIONS_MAX: usize = 1000;
    /// Maximum size of the request's JSON, and of the values in the response, in base64.
    pub const BYTES_MAX: usize = 16 << 20;
    /// A size of request that passes the default limit of common proxies, which is 1 MiB.
    pub const PROXY_BYTES_MAX: usize = 1_000_000;
}

/// What an operation does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum OperationKind {
    /// Reads the key.
    #[default]
    Get,
    /// Writes the key.
    Put,
    /// Deletes the key.
    Delete,
}

/// One operation of a batch. A get takes only a key.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Operation {
    /// What to do.
    pub op: OperationKind,
    /// Percent-encoded, as in a listing.
    pub key: String,
    /// The bytes of a put, in base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// The content type of a put.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content_type: Option<String>,
    /// The seconds after which a put's value expires.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl: Option<u64>,
    /// Instead of `ttl`, when a put's value expires, in milliseconds since 1970. With the deadline
    /// that a get returned, a put changes the value without extending its life.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at_ms: Option<u64>,
    /// Like the header `Ringlab-Context`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub context: Option<String>,
    /// Like the header `If-Match`: `*`, or entity tags with their quotes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub if_match: Option<String>,
    /// Like the header `If-None-Match`: `*`, or entity tags with their quotes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub if_none_match: Option<String>,
}

/// The response to a batch.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct BatchResults {
    /// One for each operation, in the same order.
    pub results: Vec<OperationResult>,
}

/// The outcome of one operation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct OperationResult {
    /// The status that the operation would have as a request of its own.
    pub status: u16,
    /// Like the header `Ringlab-Context`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub context: Option<String>,
    /// Like the header `ETag`, with its quotes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub etag: Option<String>,
    /// What a get found: one value with status 200, or several with 300.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub siblings: Vec<Sibling>,
    /// Why the operation failed. A get of a missing key has status 404, but no error.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<ApiError>,
}

/// A key's value, or one of its concurrent values.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Sibling {
    /// `application/octet-stream` if the writer gave none.
    #[serde(default)]
    pub content_type: String,
    /// The bytes, in base64.
    pub value: String,
    /// When the value expires, in milliseconds since 1970. Absent if it does not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at_ms: Option<u64>,
}
