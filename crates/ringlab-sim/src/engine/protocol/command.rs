//! Engine commands and the reasons they can be rejected.

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::keyspace::KeyError;
use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, NodeName, RingError, Weight, Zone};
use ringlab_core::store::model::settings::{Setting, SettingError};
use serde::{Deserialize, Serialize};

use super::fault::Fault;
use crate::spec::{ClusterSpec, SpecError, WRITES_MAX};

/// Maximum number of layout changes queued behind the one in progress.
pub const WAITING_MAX: usize = 64;

/// An instruction to the engine. A rejected command has no effect and produces a [`Refusal`] in the
/// next snapshot.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Command {
    /// Rebuilds the cluster from a spec that uses the current dataset. Reports no data movement.
    Open(Arc<ClusterSpec>),
    /// Adds nodes in a single layout version.
    Add(Vec<NewNode>),
    /// Removes nodes after they have transferred their data.
    ///
    /// Nodes that are down are declared lost, as by [`Replace`](Self::Replace), unless they hold the
    /// only copy of some data. The change then waits until they are restarted or replaced.
    Remove(Vec<NodeId>),
    /// Changes a node's weight.
    Reweight(NodeId, Weight),
    /// Changes a node's zone. Moves data only if placement is zone-aware.
    Rezone(NodeId, Zone),
    /// Declares stopped nodes lost and replaces each with a new node of the same name, weight and
    /// zone, in one change. The cluster does not wait for a lost node and never readmits it.
    ///
    /// This skips the queue, and a change in progress continues without the lost nodes. Nodes that
    /// were joining may get new ids.
    Replace(Vec<NodeId>),
    /// Changes store settings atomically on the running cluster. Layout settings (N, R, W, spread)
    /// are queued like membership changes; the others are broadcast immediately.
    Set(Vec<(Setting, u64)>),
    /// Rebuilds the ring with this many virtual nodes per unit of weight. Reports no data movement.
    /// Records, causal contexts and faults are kept.
    VirtualNodes(u32),
    /// Sends a request through the given user's client.
    Request(User, Request),
    /// Selects what [`Snapshot::inspection`](super::Snapshot::inspection) describes.
    Inspect(Inspect),
    /// Injects or heals a fault.
    Fault(Fault),
    /// Runs until all changes, requests and refills have completed, or a change stalls.
    Settle,
    /// Reverts the last action.
    Undo,
    /// Reapplies the last undone action.
    Redo,
}

/// A node to add.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewNode {
    /// The node's name. Defaults to the next unused `node-K`.
    pub name: Option<NodeName>,
    /// The node's weight.
    pub weight: Weight,
    /// The node's zone. Defaults to the zone with the fewest nodes.
    pub zone: Option<Zone>,
}

/// A simulated user. Each has a separate client and causal context, so concurrent writes by two
/// users create siblings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum User {
    /// The first user.
    #[default]
    Ada,
    /// The second user.
    Ben,
}

/// A user's key-value operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Store a value.
    Put {
        /// Up to 64 KiB, not empty.
        key: Vec<u8>,
        /// Up to 1 MiB.
        value: Vec<u8>,
    },
    /// Read a value.
    Get {
        /// Up to 64 KiB, not empty.
        key: Vec<u8>,
    },
    /// Store a tombstone.
    Delete {
        /// Up to 64 KiB, not empty.
        key: Vec<u8>,
    },
}

impl Request {
    /// Returns the key that the request operates on.
    #[must_use]
    pub fn key(&self) -> &[u8] {
        match self {
            Self::Put { key, .. } | Self::Get { key } | Self::Delete { key } => key,
        }
    }
}

/// The target of an inspection.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Inspect {
    /// A point of the ring.
    Token(Token),
    /// A node: its tokens and its hottest keys.
    Node(NodeId),
    /// Clears the selection.
    Nothing,
}

/// One poll of the engine: commands to apply, time to simulate and the revisions the caller has.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PollRequest {
    /// A sequence number, echoed in the snapshot.
    pub number: u64,
    /// Commands to apply, in order.
    pub commands: Vec<Command>,
    /// Simulated time to run after the commands.
    pub advance: Duration,
    /// The caller's current revisions. Unchanged sections are omitted from the snapshot.
    pub seen: Revisions,
}

/// A counter for each snapshot section, incremented when the section changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revisions {
    /// Revision of [`Snapshot::situation`](super::Snapshot::situation).
    pub situation: u64,
    /// Revision of [`Snapshot::nodes`](super::Snapshot::nodes).
    pub nodes: u64,
    /// Revision of [`Snapshot::settings`](super::Snapshot::settings).
    pub settings: u64,
    /// Revision of [`Snapshot::ring`](super::Snapshot::ring).
    pub ring: u64,
    /// Revision of [`Snapshot::change`](super::Snapshot::change).
    pub change: u64,
    /// Revision of [`Snapshot::trace`](super::Snapshot::trace).
    pub trace: u64,
    /// Revision of [`Snapshot::inspection`](super::Snapshot::inspection).
    pub inspection: u64,
}

/// A report of a rejected command.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Refusal {
    /// The offending input, so that the dashboard can show the error next to it.
    pub subject: Subject,
    /// The reason for the rejection.
    pub reason: CommandError,
}

/// The input that a refusal refers to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Subject {
    /// A spec to open or a dataset to load.
    Situation,
    /// The name of a node to add.
    NewName,
    /// The count, weight or timing of nodes to add.
    NewNodes,
    /// These nodes' removal.
    Removal(Vec<NodeId>),
    /// These nodes' replacement.
    Replacement(Vec<NodeId>),
    /// A node's weight.
    Weight(NodeId),
    /// A node's zone.
    Zone(NodeId),
    /// The number of virtual nodes per unit of weight.
    VirtualNodes,
    /// A setting of the store.
    Setting(Setting),
    /// The key of a request.
    Key,
    /// The value of a request.
    Value,
    /// Undo and redo.
    Undo,
    /// A fault to inject.
    Fault,
}

/// The reason a command was rejected.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, thiserror::Error)]
pub enum CommandError {
    /// The ring rejected the change.
    #[error(transparent)]
    Ring(RingError),
    /// A setting is invalid.
    #[error(transparent)]
    Setting(SettingError),
    /// The key is invalid.
    #[error(transparent)]
    Key(KeyError),
    /// The value is longer than the limit.
    #[error("the value has {bytes} bytes; the limit is {limit}")]
    ValueTooLong {
        /// Its length in bytes.
        bytes: u64,
        /// The limit in bytes.
        limit: u64,
    },
    /// The change would leave no storage node.
    #[error("the last storage node, {0}, holds all the data")]
    LastNode(NodeName),
    /// The resulting spec is invalid.
    #[error(transparent)]
    Situation(SpecError),
    /// The spec names a dataset other than the loaded one.
    #[error("the cluster spec uses a different dataset: load that dataset first")]
    OtherKeys,
    /// [`WAITING_MAX`] changes are already queued.
    #[error("{WAITING_MAX} changes are already queued: wait for the current change to finish")]
    TooManyWaiting,
    /// `WRITES_MAX` distinct keys have already been written.
    #[error("the limit of {WRITES_MAX} written keys is reached: undo some, or load other keys")]
    TooManyWrites,
    /// Nothing to undo or redo.
    #[error("nothing to undo or redo")]
    NothingToUndo,
    /// No storage node has this id.
    #[error("no storage node has id {}", .0.0)]
    NoSuchNode(NodeId),
    /// The node has crashed and must be restarted first.
    #[error("node {} has crashed: restart it first", .0.0)]
    Crashed(NodeId),
    /// The node failed to recover from its disk, for the given reason.
    #[error("node {id} cannot restart from its disk: {1}", id = .0.0)]
    CannotRestart(NodeId, String),
    /// The node is running, so it cannot be declared lost.
    #[error("{0} is still running: remove it instead, so that it transfers its data")]
    Runs(NodeName),
    /// The change in progress is waiting for this node. No longer returned, because replacing the
    /// node unblocks the change.
    #[error("the change in progress is waiting for {0}: undo that change, or restart {0}")]
    IsWaitedFor(NodeName),
}
