//! The response of `POST /v1/admin/import`.

use serde::{Deserialize, Serialize};

/// The result of an import.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Imported {
    /// The number of records that were stored or had expired.
    pub keys: u64,
    /// The percent-encoded keys that were not imported, because they have several values and the
    /// store keeps only one. Empty unless the request set `skip_siblings`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skipped: Vec<String>,
}

/// The whole response to an import. Counts of zero are left out of its JSON.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ImportResponse {
    /// What every release reports.
    #[serde(flatten)]
    pub imported: Imported,
    /// How many records had expired, and so were not stored.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub expired: u64,
    /// The number of records that `missing_only` left out, because their keys have a value.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub kept: u64,
}

const fn is_zero(count: &u64) -> bool {
    *count == 0
}
