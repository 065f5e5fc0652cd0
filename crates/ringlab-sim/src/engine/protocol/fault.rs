//! Faults that a user can inject, and the resulting node conditions.

use ringlab::ring::NodeId;
use serde::{Deserialize, Serialize};

/// A fault to inject or heal.
///
/// Faults are not part of the cluster spec: undo, redo and links do not record them, and a rebuild
/// clears them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fault {
    /// Suspends a node. Its incoming messages are queued.
    Pause(NodeId),
    /// Resumes a paused node and delivers its queued messages.
    Resume(NodeId),
    /// Partitions these nodes from all others, replacing any existing partition.
    Partition(Vec<NodeId>),
    /// Stops a node. Synced data survives, and incoming messages are dropped.
    Crash(NodeId),
    /// Restarts a crashed node from its disk.
    Restart(NodeId),
    /// Stops a node and erases its disk. After a restart it has no layout, although the cluster
    /// still counts it as a member.
    Wipe(NodeId),
    /// Ends the partition, resumes paused nodes and restarts crashed ones.
    Heal,
}

/// A node's actual condition in the simulation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Condition {
    /// Running normally.
    #[default]
    Well,
    /// Partitioned from the clients and the coordinator.
    Apart,
    /// Temporarily suspended.
    Paused,
    /// Stopped, with its synced data intact.
    Crashed,
    /// Stopped, with an empty disk.
    Wiped,
    /// Running after a wipe. The node has no layout and serves no keys.
    Blank,
}
