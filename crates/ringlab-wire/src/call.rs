//! Calls between processes: status, listing, joining and administration.
//!
//! Edits, plans and errors travel as JSON, whose fields are those of the HTTP API.

use std::sync::Arc;

use ringlab_core::keyspace::Load;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::{SettingsChange, VersionedSettings};
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::NodeState;
use ringlab_core::store::protocol::layout::{Change, Layout, Lead, Placement, Stage};
use ringlab_core::store::storage::RangeSet;
use serde::{Deserialize, Serialize};

use crate::Contact;

/// A request to another process.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Request {
    /// Replaced by [`Call::Report`](crate::Call::Report). A 1.x process may still send it just as it
    /// connects, and polls again if it is refused.
    RetiredReport(Option<(Stage, Option<Lead>)>),
    /// Asks for part of a listing.
    Slice(SliceRequest),
    /// Offers the process at this address as a future node.
    Standby(String),
    /// Asks for the process at this address to be added now.
    Join(String),
    /// Gives a waiting process its node id and its peers.
    Assign(NodeId, Vec<Contact>),
    /// An operator's request, which the receiver carries out itself.
    Admin(AdminRequest),
    /// Asks which process this is, and what it knows of the cluster.
    Discover,
    /// Asks the receiver to send no more messages to this run of a node. It answers once the
    /// earlier ones have arrived.
    Stopping(Contact),
}

/// An operator's request.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum AdminRequest {
    /// Starts a membership change.
    Change(ChangeRequest),
    /// Cancels the change in progress.
    Cancel,
    /// Changes settings.
    Settings(SettingsChange),
    /// Gives up a node's unrecoverable data.
    AcceptLoss(NodeId),
    /// Starts reclaiming a node's dead space.
    Compact(NodeId),
    /// Starts a repair on a node.
    Repair(NodeId),
}

/// A request for a membership change.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ChangeRequest {
    /// The edit, as JSON.
    pub edit: String,
    /// Whether only to plan it.
    pub dry_run: bool,
    /// Whether to give up on every node that is down.
    pub force: bool,
    /// The address of the process for a new node, or `None` for any standby.
    pub process: Option<String>,
}

/// The response to a [`Request`].
#[derive(Debug, Serialize, Deserialize)]
pub enum Response {
    /// The request succeeded, and there is nothing to wait for.
    Done,
    /// The error, as JSON.
    Failed(String),
    /// Never sent. It keeps the positions of the later variants.
    RetiredReport,
    /// Part of a listing, or `None` if the node cannot supply it.
    Slice(Option<Slice>),
    /// The members, for a standby to turn to if this one fails.
    Members(Vec<Contact>),
    /// The new node.
    Assigned(Contact),
    /// A change's plan as JSON, and the placement that it leads to.
    Planned(String, Placement),
    /// The layout version and placement that new settings lead to.
    Moving(u64, Placement),
    /// The change that was asked to roll back.
    Cancelling(Arc<Change>),
    /// Never sent. It keeps the position of the next variant.
    RetiredDetailedReport,
    /// The answer to [`Request::Discover`].
    Discovery(#[serde(with = "json")] Discovery),
}

/// What a process tells one that has no node yet.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Discovery {
    /// A random number that identifies the process.
    pub process: u64,
    /// The sorted addresses with which it would form a new cluster. `None` if it has data.
    pub founders: Option<Vec<String>>,
    /// The members, if it runs one.
    pub members: Vec<Contact>,
}

/// A request for a node's first records in some ranges.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SliceRequest {
    /// The caller's layout version.
    pub version: u64,
    /// The placement in which the node owns `tokens`.
    pub placement: Placement,
    /// The ranges to read.
    pub tokens: RangeSet,
    /// What the keys must start with.
    pub prefix: Vec<u8>,
}

/// A bounded part of a node's records.
#[derive(Debug, Serialize, Deserialize)]
pub struct Slice {
    /// The records, in token order.
    pub records: Vec<(Key, Siblings)>,
    /// The tokens for which `records` is all that the node should have.
    pub complete: RangeSet,
    /// The first token that the node did not get to.
    pub next: Option<Token>,
}

/// The state of a process.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PeerReport {
    /// The state of its node.
    pub node: NodeReport,
    /// Whether the node's layout is omitted because the caller has it.
    pub is_layout_unchanged: bool,
    /// The node's directory.
    pub directory: String,
    /// The members' addresses.
    pub contacts: Vec<Contact>,
    /// The nodes that it is connected to.
    pub reaches: Vec<NodeId>,
    /// The addresses of the standby processes that have contacted it.
    pub standby: Vec<String>,
}

/// The state of a node.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[allow(
    missing_docs,
    reason = "the server's `Report` documents the same fields"
)]
pub struct NodeReport {
    pub state: NodeState,
    pub layout: Option<Layout>,
    pub settings: VersionedSettings,
    pub has_deferred_change: bool,
    pub unsynced_version: u64,
    pub load: Load,
    pub settled_keys: u64,
    pub hints: usize,
    pub incomplete: RangeSet,
    pub unrecoverable: RangeSet,
    pub is_disk_full: bool,
    pub failure: Option<String>,
    pub suspects: Vec<NodeId>,
    pub keys_copied: u64,
    pub last_cancelled: Option<u64>,
    pub counters: Counters,
    /// Travels beside the report, in [`Reply::Report`](crate::Reply::Report).
    #[serde(skip)]
    pub details: Details,
}

/// The part of a node's state that level 2 added. It travels as JSON, and a field that the sender
/// lacks has its default. New fields go in [`ExtendedDetails`](crate::ExtendedDetails).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Details {
    /// The node's protocol level, or 0 if it sent no details.
    pub level: u8,
    /// The process's clock, in seconds since the Unix epoch.
    pub unix_seconds: Option<u64>,
    /// The size of its current records.
    pub live_bytes: u64,
    /// The size of its files.
    pub disk_bytes: u64,
    /// The free space of its file system, if known.
    pub available_bytes: Option<u64>,
    /// Whether it refuses puts to keep room for deletes.
    pub is_low_on_space: bool,
    /// Whether a compaction that an operator requested is running.
    pub is_compacting: bool,
    /// The writes that it coordinated and `sibling-bytes-max` refused, since it started.
    pub sibling_bytes_refusals: u64,
    /// Whether it has restarted, and waits for its peers to confirm that its data is current.
    pub is_verifying: bool,
    /// The progress of its repairs.
    pub repair: Option<RepairDetails>,
}

/// A node's [`RepairStatus`](ringlab_core::store::node::RepairStatus), with times in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RepairDetails {
    /// When the current or last repair was requested.
    pub requested_at_ms: Option<u64>,
    /// The time since which it has compared its data with every peer.
    pub completed_at_ms: Option<u64>,
    /// The number of peers that share a range with it.
    pub peers: u64,
    /// The peers that the current repair has yet to finish with.
    pub remaining: Vec<u32>,
}

/// Totals since a node started.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct Counters {
    /// Group commits.
    pub syncs: u64,
    /// Writes committed as a replica.
    pub writes: u64,
    /// Reads that found a stale replica.
    pub read_repairs: u64,
    /// Records exchanged by anti-entropy.
    pub anti_entropy_records: u64,
}

/// Serializes a value as a string of JSON.
pub(crate) mod json {
    use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};

    pub(crate) fn serialize<S: Serializer>(
        value: &impl Serialize,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&serde_json::to_string(value).map_err(ser::Error::custom)?)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>, T: de::DeserializeOwned>(
        deserializer: D,
    ) -> Result<T, D::Error> {
        serde_json::from_str(<&str>::deserialize(deserializer)?).map_err(de::Error::custom)
    }
}
