//! The internal state of one node.

use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use crate::engine::protocol::Health;

/// A node's state. A crashed node shows its state at the time of the crash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NodeDetails {
    /// The node.
    pub node: NodeId,
    /// The hints it holds, by intended replica.
    pub hints: Vec<HintBacklog>,
    /// The number of hints that other nodes hold for it.
    pub hints_waiting: u64,
    /// Its differences from up to 12 peers that share the most data with it. Empty unless
    /// [`Watch::merkle`](super::Watch::merkle) is set. While time runs, this is refreshed every 30
    /// frames.
    pub merkle: Vec<MerkleDifference>,
    /// Its latest anti-entropy exchanges, newest first.
    pub exchanges: Vec<Exchange>,
    /// Its latest notable events, newest first.
    pub events: Vec<LogLine>,
    /// The latest records it appended to its write-ahead log and journal, newest first.
    pub log: Vec<LogLine>,
    /// Its storage engine.
    pub storage: StorageDetails,
    /// The health of each peer according to its failure detector, in id order.
    pub peers: Vec<(NodeId, Health)>,
    /// Its own health according to each running peer, in id order.
    pub seen_by: Vec<(NodeId, Health)>,
}

/// The hints that a node holds for one replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HintBacklog {
    /// The intended replica.
    pub target: NodeId,
    /// The number of hints.
    pub count: u64,
    /// Up to five of their keys.
    pub keys: Vec<Vec<u8>>,
}

/// A comparison of two nodes' Merkle trees over the ranges they share.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MerkleDifference {
    /// The other node.
    pub peer: NodeId,
    /// The number of leaves in each tree.
    pub buckets: u32,
    /// The leaves whose digests differ, in order.
    pub differing: Vec<u32>,
}

/// A finished anti-entropy exchange, started by either side.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Exchange {
    /// When it ended.
    pub at: Instant,
    /// The other node.
    pub peer: NodeId,
    /// Whether it ran to the end, instead of timing out or being refused.
    pub completed: bool,
    /// Tree digests compared.
    pub digests: u64,
    /// Leaves that differed.
    pub differing: u64,
    /// Records this node received.
    pub received: u64,
    /// Records this node sent.
    pub sent: u64,
}

/// A description of something that a node did.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LogLine {
    /// When it happened.
    pub at: Instant,
    /// The description.
    pub text: String,
}

/// The state of a node's LSM tree. It holds only the keys written during the run, because all nodes
/// share one read-only copy of the loaded dataset.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StorageDetails {
    /// Records that have not been flushed to a table.
    pub memtable_records: u64,
    /// Their size in memory.
    pub memtable_bytes: u64,
    /// The size at which the memtable is flushed.
    pub memtable_limit: u64,
    /// The name and size of each write-ahead log file.
    pub log_segments: Vec<(String, u64)>,
    /// The live SSTables, oldest first.
    pub tables: Vec<TableDetails>,
}

/// One SSTable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TableDetails {
    /// The file number.
    pub number: u64,
    /// The number of entries.
    pub records: u64,
    /// The size in bytes.
    pub bytes: u64,
}
