//! The response of `POST /v1/admin/import`.

use serde::{Deserialize, Serialize};

/// The result of an import.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Imported {
    /// The number of records applied, including those whose values had expired.
    pub keys: u64,
    /// The percent-encoded keys that were not imported, because they have several values and the
    /// store keeps only one. Empty unless the request set `skip_siblings`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skipped: Vec<String>,
}
