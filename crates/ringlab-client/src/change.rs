//! The requests and responses of `/v1/admin/nodes`.

use serde::{Deserialize, Serialize};

/// A node to add.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewNode {
    /// Determines the node's positions on the ring. Defaults to `node-` and the id.
    pub name: Option<String>,
    /// The relative amount of data to hold, from 0 to 100. Defaults to 1.
    pub weight: Option<f64>,
    /// The failure zone. Defaults to none.
    pub zone: Option<String>,
}

/// The properties of a node to change. The others keep their values.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NodeUpdate {
    /// The relative amount of data to hold, from 0 to 100.
    pub weight: Option<f64>,
    /// The failure zone.
    pub zone: Option<String>,
}

/// How far a change has got.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Progress {
    /// It was only planned.
    #[default]
    Preview,
    /// It has started.
    Running,
    /// It has finished.
    Done,
}

/// A membership change and the data that it moves.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Plan {
    /// How far the change has got.
    pub state: Progress,
    /// The layout version that the change produces.
    pub layout: u64,
    /// Nodes that join.
    pub added: Vec<u32>,
    /// Nodes that hand over their data and leave.
    pub removed: Vec<u32>,
    /// Nodes that are removed without handing over their data.
    pub lost: Vec<u32>,
    /// The data to copy.
    pub transfers: Vec<Transfer>,
    /// Keys to copy, counted once per copy.
    pub keys_estimated: u64,
    /// The share of the ring in which a write may exist only on lost nodes.
    pub share_at_risk: f64,
}

/// The data that one node copies to another.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Transfer {
    /// The sender's id.
    pub from: u32,
    /// The receiver's id.
    pub to: u32,
    /// The share of the ring, from 0 to 1.
    pub share: f64,
}
