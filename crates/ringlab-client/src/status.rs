//! The response of `/v1/admin/status`.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The status of either backend.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(tag = "backend", rename_all = "snake_case")]
#[allow(clippy::large_enum_variant, reason = "there is one per response")]
pub enum StoreStatus {
    /// Ringlab's own nodes.
    Ringlab(Status),
    /// A gateway to Valkey or Redis.
    Valkey(ValkeyStatus),
}

/// The program that a node runs, or ran when it was last reached.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct NodeRelease {
    /// The node's id.
    pub node: u32,
    /// The program's version, or null if it is older than 0.2.0 and does not report it.
    pub version: Option<String>,
    /// Its highest protocol level.
    pub level: u8,
}

impl NodeRelease {
    /// Describes a node's release.
    #[must_use]
    pub const fn new(node: u32, version: Option<String>, level: u8) -> Self {
        Self {
            node,
            version,
            level,
        }
    }
}

/// The status of a cluster of Ringlab nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct Status {
    /// The cluster's id.
    pub cluster: String,
    /// The server's release.
    pub version: String,
    /// Whether every key has a read and a write quorum. `/v1/admin/health` has the details.
    pub ready: bool,
    /// The version of the last settled membership.
    pub layout: u64,
    /// Replicas per key. Like `r` and `w`, it is in effect capped at the number of nodes.
    pub n: u32,
    /// Replicas that must answer a read.
    pub r: u32,
    /// Replicas that must store a write.
    pub w: u32,
    /// The members, including any that are joining or leaving.
    pub nodes: Vec<NodeStatus>,
    /// The membership change in progress.
    pub change: Option<ChangeStatus>,
    /// The layout version of the latest change that was cancelled since the server started.
    pub last_cancelled: Option<u64>,
    /// The node of the process that answered, or null if it runs all nodes.
    pub local_node: Option<u32>,
    /// The addresses of the processes that wait to be added.
    pub standby: Vec<String>,
    /// Former members that still have hints to deliver, or a directory to move aside.
    #[serde(default)]
    pub departing: Vec<u32>,
    /// Problems that belong to no member, each with its remedy.
    #[serde(default)]
    pub warnings: Vec<String>,
    /// The release of each node that has been reached. Only `GET /v1/admin/status` lists them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub releases: Vec<NodeRelease>,
}

/// One member of a cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct NodeStatus {
    /// The node's id, which is never reused.
    pub id: u32,
    /// Determines the node's positions on the ring.
    pub name: String,
    /// The relative amount of data to hold.
    pub weight: f64,
    /// The failure zone, or empty.
    pub zone: String,
    /// What the node is doing.
    pub state: NodeCondition,
    /// The share of the ring that the node replicates, from 0 to 1.
    pub share: f64,
    /// The number of keys stored.
    pub keys: u64,
    /// The size of the keys and values.
    pub bytes: u64,
    /// The size of the current records, with their version vectors and tombstones.
    #[serde(default)]
    pub live_bytes: u64,
    /// The size of the node's files, which also hold overwritten and deleted records.
    #[serde(default)]
    pub disk_bytes: u64,
    /// The free space of the node's file system, or null if it is unknown.
    pub available_bytes: Option<u64>,
    /// Whether the node refuses puts for lack of space.
    #[serde(default)]
    pub low_on_space: bool,
    /// Whether a requested compaction is running.
    #[serde(default)]
    pub compacting: bool,
    /// Its repairs, or null if it has not been reached or runs an older release.
    pub repair: Option<RepairStatus>,
    /// Writes held for other nodes.
    pub hints: u64,
    /// The path on the node's machine, or empty if that has not been reached.
    pub directory: String,
    /// The address that peers dial, or null if one process runs all nodes.
    pub address: Option<String>,
    /// What is wrong with the node, and the remedy.
    pub problem: Option<String>,
}

/// The progress of a node's repairs. Times are milliseconds since the Unix epoch, on its clock.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct RepairStatus {
    /// When the current or last repair was requested.
    pub requested_at_ms: Option<u64>,
    /// The node has compared its data with every peer since this time. Null until it has done so
    /// after starting.
    pub completed_at_ms: Option<u64>,
    /// The number of peers that share keys with the node.
    pub peers: u64,
    /// The peers that the current repair has yet to finish with.
    pub remaining: Vec<u32>,
}

/// The state of a node. More states may be added.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum NodeCondition {
    /// It serves its ranges.
    Live,
    /// It is receiving its ranges.
    Joining,
    /// It is handing its ranges over.
    Leaving,
    /// It is restoring damaged or missing data.
    Recovering,
    /// It is stopped or unreachable.
    Down,
    /// A state from a newer server.
    #[serde(other, skip_serializing)]
    Unknown,
}

impl fmt::Display for NodeCondition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Live => "live",
            Self::Joining => "joining",
            Self::Leaving => "leaving",
            Self::Recovering => "recovering",
            Self::Down => "down",
            Self::Unknown => "unknown",
        })
    }
}

/// The progress of a membership change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ChangeStatus {
    /// The layout version that the change produces.
    pub layout: u64,
    /// One of `announce`, `transfer`, `commit`, `retire` and `cancel`.
    pub phase: String,
    /// Keys copied so far, counted once per copy.
    pub keys_copied: u64,
    /// Keys to copy in all.
    pub keys_estimated: u64,
    /// The nodes that are behind in the current phase or cannot continue.
    pub waiting_for: Vec<u32>,
    /// The way out, if the change is blocked.
    pub remedy: Option<String>,
}

/// The status of a Valkey backend.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ValkeyStatus {
    /// Whether Valkey runs in cluster mode.
    pub clustered: bool,
    /// Whether every slot has a primary that answers.
    pub ready: bool,
    /// The nodes, by address. Without a cluster, only the primary is listed.
    pub nodes: Vec<ValkeyNode>,
    /// For each primary that answers but refuses writes, its address, the cause and the remedy. Only
    /// `GET /v1/admin/status` lists them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub write_refusals: Vec<String>,
    /// The gateway's own problems, each with its remedy. Only `GET /v1/admin/status` lists them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

impl ValkeyStatus {
    /// Returns the primary that `node` replicates.
    #[must_use]
    pub fn primary_of(&self, node: &ValkeyNode) -> Option<&ValkeyNode> {
        let id = node.replica_of.as_ref()?;
        self.nodes.iter().find(|other| other.id == *id)
    }
}

/// One Valkey server.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub struct ValkeyNode {
    /// The node's id in the cluster, or empty.
    pub id: String,
    /// The host and port.
    pub address: String,
    /// The id of the primary that this node replicates.
    pub replica_of: Option<String>,
    /// The first and last slot of each range that the node serves.
    pub slots: Vec<[u16; 2]>,
    /// Keys of all types.
    pub keys: u64,
    /// The memory in use.
    pub bytes: u64,
    /// Commands processed since the node started.
    pub commands: u64,
    /// The replicas that are connected.
    pub replicas: u32,
    /// Why the node cannot serve.
    pub problem: Option<String>,
}

impl ValkeyNode {
    /// Returns the number of slots that the node serves.
    #[must_use]
    pub fn slot_count(&self) -> usize {
        let lengths = self.slots.iter().map(|&[first, last]| (first..=last).len());
        lengths.sum()
    }
}
