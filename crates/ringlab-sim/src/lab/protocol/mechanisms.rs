//! What the pictures of anti-entropy, gossip and version vectors are drawn from.

use ringlab_core::internal::model::Health;
use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::KeyVersion;
use crate::engine::protocol::User;

/// The Merkle trees of two replicas, along the way to their first difference.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MerkleComparison {
    /// The replicas, in id order.
    pub nodes: [NodeId; 2],
    /// The number of keys that both should hold.
    pub keys: u64,
    /// The levels that a comparison reaches, from the root down.
    pub levels: Vec<MerkleLevel>,
    /// A few keys of the first leaf that differs, each with whether its two copies differ.
    pub leaf: Vec<(Vec<u8>, bool)>,
    /// The exchange that has since removed the difference. If `None`, the trees are the current ones.
    pub repair: Option<MerkleRepair>,
}

/// One level of a [`MerkleComparison`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MerkleLevel {
    /// The number of hashes at this level.
    pub hashes: u32,
    /// How many of them are compared, because their parents differ.
    pub compared: u32,
    /// How many of those differ.
    pub differing: u32,
    /// Both replicas' hashes below the first parent that differs.
    pub digests: Vec<[u64; 2]>,
    /// The position of the first of those in its level.
    #[serde(default)]
    pub first: u32,
    /// The same hashes at the end of the repair, if there was one.
    #[serde(default)]
    pub repaired: Vec<[u64; 2]>,
}

/// What an anti-entropy exchange sent, as its initiator counted it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MerkleRepair {
    /// When it ended.
    pub at: Instant,
    /// The hashes of tree nodes and of single keys.
    pub hashes: u64,
    /// The records, in both directions.
    pub records: u64,
}

/// The pings of some seconds, and what each node believed about one of them meanwhile.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GossipTrace {
    /// The node that the beliefs are about.
    pub subject: NodeId,
    /// The start of the period.
    pub start: Instant,
    /// Its end: now, or just after the nodes last came to agree about the subject.
    pub end: Instant,
    /// The subject and up to seven other nodes, in id order. The subject's own lane is `Down` while it
    /// cannot be reached.
    pub lanes: Vec<GossipLane>,
    /// The pings between those nodes, oldest first.
    pub pings: Vec<Ping>,
    /// How many of all running nodes now believe that the subject is up, suspect and down.
    pub tally: [u32; 3],
}

/// One node's beliefs in a [`GossipTrace`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GossipLane {
    /// The node.
    pub node: NodeId,
    /// Its belief at the start, and then each change.
    pub beliefs: Vec<Belief>,
}

/// A change of one node's mind about another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Belief {
    /// When it happened.
    pub at: Instant,
    /// The new belief.
    pub health: Health,
    /// The node whose message brought the news, or the believer if it found out by itself.
    pub source: NodeId,
}

/// A probe of the failure detector.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Ping {
    /// When it was sent.
    pub at: Instant,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// Whether the network dropped it, or the receiver was stopped or paused.
    pub is_unanswered: bool,
}

/// A write to the followed key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeyWrite {
    /// The version that it created, with its number.
    pub version: KeyVersion,
    /// The writer, unless that was the background traffic or came before the key was followed.
    pub user: Option<User>,
    /// The numbers of the recent writes that its version vector includes.
    pub seen: Vec<u32>,
}
