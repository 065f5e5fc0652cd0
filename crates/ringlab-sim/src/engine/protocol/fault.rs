//! Faults that a user can inject, and the resulting node conditions.

use ringlab_core::ring::NodeId;
use serde::{Deserialize, Serialize};

/// A fault to inject or heal.
///
/// Faults are not part of the cluster spec: links do not record them, undo and redo leave them in
/// place, and opening a spec clears them.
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
    /// Stops a node and erases its disk. After a restart it refills itself from the other replicas.
    /// Keys that have no other copy are lost, whether they were preloaded or written.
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
    /// Running after a wipe. The node serves no reads until it has refilled itself.
    Blank,
}
