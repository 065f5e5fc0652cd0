//! The responses of `/v1/admin/overview` and `/v1/admin/sample`.

use serde::{Deserialize, Serialize};

use crate::{StoreStatus, Transfer};

/// Everything that the dashboard shows of a running store.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Overview {
    /// The nodes and their health.
    pub status: StoreStatus,
    /// Where the keys are, and which are moving.
    pub placement: Placement,
    /// The requests that this process has answered.
    pub traffic: Traffic,
}

/// How a backend assigns keys to nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Placement {
    /// Ringlab's ring.
    Ring(RingOverview),
    /// Valkey's hash slots.
    Slots(SlotOverview),
}

/// The ring and its transfers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct RingOverview {
    /// The ids of the nodes on the ring that serves reads.
    pub members: Vec<u32>,
    /// Virtual nodes per unit of weight.
    pub virtual_nodes: u32,
    /// The transfers of the change in progress.
    pub transfers: Vec<Transfer>,
}

/// The slots and their migrations.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct SlotOverview {
    /// The reply to `CLUSTER NODES`, or empty without a cluster.
    pub cluster_nodes: String,
    /// The slots that are moving.
    pub migrations: Vec<Migration>,
}

/// A slot that is moving between two nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Migration {
    /// The slot's number.
    pub slot: u16,
    /// The sender's id.
    pub from: String,
    /// The receiver's id.
    pub to: String,
}

/// The operations on keys that a process has answered, alone or in batches.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Traffic {
    /// The time since the process started.
    pub seconds: f64,
    /// Gets and heads.
    pub reads: u64,
    /// Puts and deletes.
    pub writes: u64,
    /// Reads and writes that got a 5xx status.
    pub errors: u64,
}

/// Keys from all over a store.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Sample {
    /// The number of keys in the whole store.
    pub estimated_keys: u64,
    /// The sampled keys.
    pub keys: Vec<SampledKey>,
}

/// A key and its size.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct SampledKey {
    /// Percent-encoded.
    pub key: String,
    /// The size of the key and its values. On Valkey, the memory that they use.
    pub bytes: u64,
}
