//! Network, process, disk and clock faults, described as data. They act on the simulated
//! environment and need no support from the nodes.
//!
//! A fault selects its targets by index among the nodes that exist when it starts. A script can
//! therefore be generated in advance, and stays valid when shrinking removes other steps.

mod apply;
mod shape;
mod swarm;

use std::fmt;
use std::time::Duration;

pub use apply::ActiveFault;
pub use shape::Shape;
pub use swarm::{Kind, Swarm};

/// A step of a script that starts faults in the world, and ends them later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScriptedFault {
    /// Drops messages on all links.
    Loss(OneIn),
    /// Duplicates messages between nodes.
    Doubling(OneIn),
    /// Corrupts messages, which are then discarded.
    Corruption(OneIn),
    /// Delays some messages by up to the given duration, so that others overtake them.
    Reordering(OneIn, Duration),
    /// Holds messages from the first node to the second until the fault ends.
    Clog(NodeIndex, NodeIndex),
    /// Resets the connection between two nodes, dropping messages in flight.
    Reset(NodeIndex, NodeIndex),
    /// Multiplies the latency of a node's links by the given factor.
    SlowLink(NodeIndex, u32),
    /// Drops messages from the first node to the second, in that direction only.
    OneWay(NodeIndex, NodeIndex),
    /// Partitions the network, ordering the nodes from the given one.
    Partition(Shape, NodeIndex),
    /// Drops client requests and responses.
    ClientLoss(OneIn),
    /// Suspends a node, which processes its backlog when the fault ends.
    Pause(NodeIndex),
    /// Crashes a node and restarts it from disk when the fault ends.
    Crash(NodeIndex),
    /// Cuts a node's power during disk I/O, after the given number of operations. Restarts the node
    /// when the fault ends.
    PowerCut(NodeIndex, u32),
    /// Repeatedly restarts a node and cuts its power after the given number of disk operations.
    RestartLoop(NodeIndex, u32),
    /// Multiplies a node's disk latency by the given factor.
    SlowDisk(NodeIndex, u32),
    /// Makes a node's disk run out of space.
    FullDisk(NodeIndex),
    /// Fails some appends and syncs. Restarts the node when the fault ends.
    WriteErrors(NodeIndex, OneIn),
    /// Fails some disk reads. Restarts the node when the fault ends.
    ReadErrors(NodeIndex, OneIn),
    /// Flips one bit in some appends.
    FlippedBits(NodeIndex, OneIn),
    /// Writes some appends to the wrong offset in their file, overwriting existing data.
    MisdirectedWrites(NodeIndex, OneIn),
    /// Makes syncs report success without persisting data, then cuts the power.
    LyingSyncs(NodeIndex),
    /// Stops a node permanently and erases its disk.
    Wipe(NodeIndex),
    /// Shifts a node's clock by a signed number of microseconds.
    Skew(NodeIndex, i64),
    /// Changes a node's clock rate by a signed number of parts per million.
    Drift(NodeIndex, i32),
    /// Makes a node's clock jump back and forth at the given interval.
    Strobe(NodeIndex, Duration),
}

impl ScriptedFault {
    /// Returns the target node if this fault can destroy stored data.
    #[must_use]
    pub const fn data_loss_target(&self) -> Option<NodeIndex> {
        match self {
            Self::FlippedBits(index, _)
            | Self::MisdirectedWrites(index, _)
            | Self::LyingSyncs(index)
            | Self::Wipe(index) => Some(*index),
            _ => None,
        }
    }

    /// Redirects a data-destroying fault to `index`. Other faults are returned unchanged.
    #[must_use]
    pub const fn with_data_loss_target(self, index: NodeIndex) -> Self {
        match self {
            Self::FlippedBits(_, one_in) => Self::FlippedBits(index, one_in),
            Self::MisdirectedWrites(_, one_in) => Self::MisdirectedWrites(index, one_in),
            Self::LyingSyncs(_) => Self::LyingSyncs(index),
            Self::Wipe(_) => Self::Wipe(index),
            other => other,
        }
    }
}

/// A probability of 1 in n, where n is at least 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OneIn(pub u32);

/// An index into the existing nodes, taken modulo their count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeIndex(pub u32);

impl fmt::Display for ScriptedFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Loss(OneIn(count)) => write!(f, "lose one message in {count}"),
            Self::Doubling(OneIn(count)) => write!(f, "duplicate one message in {count}"),
            Self::Corruption(OneIn(count)) => write!(f, "corrupt one message in {count}"),
            Self::Reordering(OneIn(count), extra) => {
                write!(f, "delay one message in {count} by up to {extra:?}")
            }
            Self::Clog(from, to) => write!(f, "clog the link from {from} to {to}"),
            Self::Reset(one, other) => write!(f, "reset the connection between {one} and {other}"),
            Self::SlowLink(node, times) => write!(f, "slow the links of {node} {times} times"),
            Self::OneWay(from, to) => write!(f, "cut the link from {from} to {to}"),
            Self::Partition(shape, first) => write!(f, "partition: {shape}, starting at {first}"),
            Self::ClientLoss(OneIn(count)) => write!(f, "lose one client message in {count}"),
            Self::Pause(node) => write!(f, "pause {node}"),
            Self::Crash(node) => write!(f, "crash {node}"),
            Self::PowerCut(node, after) => {
                write!(f, "cut the power of {node} after {after} disk operations")
            }
            Self::RestartLoop(node, after) => {
                write!(
                    f,
                    "restart {node} repeatedly, every {after} disk operations"
                )
            }
            Self::SlowDisk(node, times) => write!(f, "slow the disk of {node} {times} times"),
            Self::FullDisk(node) => write!(f, "fill the disk of {node}"),
            Self::WriteErrors(node, OneIn(count)) => {
                write!(f, "fail one append or sync in {count} on {node}")
            }
            Self::ReadErrors(node, OneIn(count)) => write!(f, "fail one read in {count} on {node}"),
            Self::FlippedBits(node, OneIn(count)) => {
                write!(f, "flip a bit of one append in {count} on {node}")
            }
            Self::MisdirectedWrites(node, OneIn(count)) => {
                write!(f, "misdirect one append in {count} on {node}")
            }
            Self::LyingSyncs(node) => {
                write!(f, "ignore syncs on {node}, then cut its power")
            }
            Self::Wipe(node) => write!(f, "wipe {node}"),
            Self::Skew(node, micros) => write!(f, "move the clock of {node} by {micros} us"),
            Self::Drift(node, ppm) => {
                write!(f, "drift the clock of {node} by {ppm} ppm")
            }
            Self::Strobe(node, every) => {
                write!(f, "strobe the clock of {node} every {every:?}")
            }
        }
    }
}

impl fmt::Display for NodeIndex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the node at index {}", self.0)
    }
}

#[cfg(test)]
mod tests;
