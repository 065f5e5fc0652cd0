//! The response of `/v1/admin/settings`.

use serde::{Deserialize, Serialize};

/// A cluster's settings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct SettingList {
    /// One entry for each setting.
    pub settings: Vec<SettingEntry>,
}

/// One setting.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct SettingEntry {
    /// The name that a change uses.
    pub name: String,
    /// The value with its unit, in a form that a change accepts.
    pub value: String,
    /// The value in a new cluster.
    pub default: String,
    /// The range or the choices.
    pub allowed: String,
    /// What the setting does.
    pub description: String,
}
