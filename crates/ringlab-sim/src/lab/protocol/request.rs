//! The messages of a request and the versions of a key.

use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::Round;
use crate::engine::protocol::Condition;

/// The messages of a user request, for a sequence diagram.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Sequence {
    /// The [`Trace::id`](crate::engine::protocol::Trace::id) of the request.
    pub id: u64,
    /// The messages so far, in the order they were sent.
    pub messages: Vec<SequenceMessage>,
    /// The versions in the coordinator's latest reply. Several versions are siblings.
    pub versions: Vec<KeyVersion>,
    /// The same request as its coordinator saw it. Empty for a background read.
    #[serde(default)]
    pub rounds: Vec<Round>,
}

/// One arrow of a sequence diagram.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SequenceMessage {
    /// The sender.
    pub from: Party,
    /// The recipient.
    pub to: Party,
    /// When it was sent.
    pub sent: Instant,
    /// What became of it.
    pub delivery: Delivery,
    /// Whether it answers an earlier message.
    pub is_reply: bool,
    /// A short description, such as `read` or `2 siblings`.
    pub label: String,
}

/// A participant in a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Party {
    /// The user's client.
    Client,
    /// The coordinator, a replica or a fallback.
    Node(NodeId),
}

/// What became of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Delivery {
    /// It is on the network, or queued for a paused node.
    InFlight,
    /// The recipient received it at this time.
    Arrived(Instant),
    /// The network dropped it, or the recipient was down.
    Lost,
}

/// One version of a key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeyVersion {
    /// The first 256 bytes of the value, or `None` for a tombstone.
    pub value: Option<Vec<u8>>,
    /// The full length of the value.
    pub value_bytes: u64,
    /// The write's unique id.
    pub dot: VectorEntry,
    /// The version vector of the writes that this one supersedes.
    pub context: Vec<VectorEntry>,
    /// Its place among the writes to the key, from 1. Known only in a `KeyReplicas`, for the latest
    /// writes to the keys that users have last asked for.
    #[serde(default)]
    pub number: Option<u32>,
}

/// An entry of a version vector. A node gets a new entry after a restart, so it can appear twice.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct VectorEntry {
    /// The node that accepted the write, or `None` for the initial data.
    pub node: Option<NodeId>,
    /// That node's write counter.
    pub counter: u64,
}

/// Every copy of a key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeyReplicas {
    /// The key.
    pub key: Vec<u8>,
    /// Its replicas in preference order, then the nodes that hold hints for it, then those that hold it
    /// because of the change in progress.
    pub replicas: Vec<ReplicaVersions>,
}

/// One node's copy of a key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReplicaVersions {
    /// The node.
    pub node: NodeId,
    /// Its actual condition.
    pub condition: Condition,
    /// Whether it holds the copy as a hint for another node.
    pub is_hint: bool,
    /// Whether another copy has a write that this one lacks.
    pub is_stale: bool,
    /// Its versions. Empty if it does not have the key.
    pub versions: Vec<KeyVersion>,
    /// The replicas that the hint is for.
    #[serde(default)]
    pub hint_for: Vec<NodeId>,
    /// Whether it is not a replica now, but becomes one or was one in the change in progress.
    #[serde(default)]
    pub is_moving: bool,
}

impl ReplicaVersions {
    /// Returns whether it has a version that is not a tombstone.
    #[must_use]
    pub fn has_value(&self) -> bool {
        self.versions.iter().any(|version| version.value.is_some())
    }

    /// Returns whether both describe the same copy. A node can have a hint beside a copy of its own.
    pub(super) fn has_place_of(&self, other: &Self) -> bool {
        (self.node, self.is_hint) == (other.node, other.is_hint)
    }
}
