//! The response of `GET /v1/keys`.

use serde::{Deserialize, Serialize};

/// A page of keys in hash order. It may be short or empty without being the last.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct KeyPage {
    /// The keys, percent-encoded.
    pub keys: Vec<String>,
    /// The cursor of the next page, or null after the last.
    pub cursor: Option<String>,
}
