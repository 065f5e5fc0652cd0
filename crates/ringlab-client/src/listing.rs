//! The response of `GET /v1/keys`.

use serde::{Deserialize, Serialize};

use crate::Sibling;

/// A page of keys. It may be short or empty without being the last.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct KeyPage {
    /// The keys, percent-encoded.
    pub keys: Vec<String>,
    /// The cursor of the next page, or null after the last.
    pub cursor: Option<String>,
}

/// The values of a listed key. A page that has them lists them as `values`, in the order of its keys.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ListedValues {
    /// Like the header `Ringlab-Context`.
    pub context: Option<String>,
    /// Like the header `ETag`, with its quotes.
    pub etag: Option<String>,
    /// One value, or several concurrent ones.
    pub siblings: Vec<Sibling>,
}
