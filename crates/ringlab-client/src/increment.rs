//! The request and response of `POST /v1/increment`.

use serde::{Deserialize, Serialize};

/// An addition to a counter.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct IncrementRequest {
    /// Percent-encoded, as in a listing.
    pub key: String,
    /// What to add, which may be negative. The default is 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<i64>,
    /// The seconds after which a new counter expires. An existing one keeps its deadline.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl: Option<u64>,
}

/// The result of an increment.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Count {
    /// The counter's new value.
    pub value: i64,
    /// When the counter expires, in milliseconds since 1970, if it does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at_ms: Option<u64>,
}

impl Count {
    /// Creates a result.
    #[must_use]
    pub const fn new(value: i64) -> Self {
        Self {
            value,
            expires_at_ms: None,
        }
    }
}
