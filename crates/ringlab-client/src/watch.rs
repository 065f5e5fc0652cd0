//! The request and response of `POST /v1/watch`.

use serde::{Deserialize, Serialize};

use crate::OperationResult;

/// The keys to wait for.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct WatchRequest {
    /// At most 1,000.
    #[cfg_attr(feature = "schema", schema(max_items = 1000))]
    pub keys: Vec<WatchedKey>,
    /// How long to wait for a change: up to 55,000 milliseconds, and 10,000 by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait_ms: Option<u64>,
    /// Answers only once each key's state is as safe as an acknowledged write, for an update that has
    /// nothing to write. It needs a `wait_ms` of 0.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub confirm: bool,
}

/// A key, and the state in which the client last saw it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct WatchedKey {
    /// Percent-encoded, as in a listing.
    pub key: String,
    /// The `etag` of the key's last change, or `none` if that had none. Without it, the current state
    /// is returned at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
}

/// The response to a watch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct KeyChanges {
    /// Empty if the wait is over. Other keys may have changed too, which the next request finds.
    pub changes: Vec<KeyChange>,
}

/// The new state of a watched key, or the reason that it cannot be read.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct KeyChange {
    /// The key's position in the request, from 0.
    pub index: usize,
    /// The same as for a get in a batch.
    #[serde(flatten)]
    pub result: OperationResult,
}

impl KeyChanges {
    /// Creates a response.
    #[must_use]
    pub const fn new(changes: Vec<KeyChange>) -> Self {
        Self { changes }
    }
}

impl KeyChange {
    /// Creates the change of the key at `index`.
    #[must_use]
    pub const fn new(index: usize, result: OperationResult) -> Self {
        Self { index, result }
    }
}
