//! Calls between processes: status, listing, joining and administration.
//!
//! Edits, plans and errors travel as JSON, whose fields are those of the HTTP API.

use std::sync::Arc;

use ringlab_core::internal::protocol::{Lead, Placement, Stage};
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::settings::SettingsChange;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::layout::Change;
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
