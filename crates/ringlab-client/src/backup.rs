//! The response of `POST /v1/admin/import`.

use serde::{Deserialize, Serialize};

/// What an import has done.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Imported {
    /// The number of records applied, including those whose values had expired.
    pub keys: u64,
    /// The keys left out because of `skip_siblings`, percent-encoded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skipped: Vec<String>,
}
