//! The request and response of `POST /v1/touch`.

use serde::{Deserialize, Serialize};

/// A new lifetime for a key's value.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct TouchRequest {
    /// Percent-encoded, as in a listing.
    pub key: String,
    /// The seconds from now after which the value expires.
    pub ttl: u64,
}

/// The result of a touch.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Touched {
    /// Whether the key has a value. If not, nothing was stored.
    pub found: bool,
    /// The value's new deadline, in milliseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at_ms: Option<u64>,
}

impl Touched {
    /// Creates the result for a value with this deadline, or else for a missing key.
    #[must_use]
    pub const fn new(expires_at_ms: Option<u64>) -> Self {
        Self {
            found: expires_at_ms.is_some(),
            expires_at_ms,
        }
    }
}
