//! What a lab reports after each poll.

use std::time::Duration;

use ringlab_core::ring::hash::Token;
use ringlab_core::ring::{NodeId, TokenRange};
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::{
    Action, ActionKind, GossipTrace, HeldMessage, KeyReplicas, KeySample, KeyState, KeyWrite,
    LabError, MerkleComparison, Moment, NodeDetails, ReplicaVersions, SampledKey, Sequence, Series,
    TestReport, UserRequest, Workload, WrongRead,
};
use crate::engine::protocol::{
    Condition, HistoryUpdate, Impact, KeyLoad, KeySource, Snapshot, UndoAction,
};

/// The number of a branch, starting at 1.
pub type BranchId = u32;

/// A lab's state at one instant.
///
/// The large sections, `ownership`, `series` and `overlay`, are `None` if they have not changed
/// since the previous frame. In the other fields, `None` means that there is nothing to show.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Frame {
    // This type is published, so each documented field is a promise for all of 1.x. Mark a new field
    // `#[doc(hidden)]` if only the dashboard needs it. The same goes for the types within a frame.
    /// The engine's state. Its revisions keep increasing when time moves backwards.
    pub snapshot: Snapshot,
    /// The latest time that the current branch has reached.
    pub end: Instant,
    /// The current branch.
    pub branch: BranchId,
    /// Up to eight branches, oldest first. A ninth replaces the least recently visited one.
    pub branches: Vec<BranchInfo>,
    /// The seek in progress. The caller should keep polling until it ends.
    pub seeking: Option<Seeking>,
    /// The background workload.
    pub workload: Workload,
    /// The injected packet loss and delays.
    pub impairments: Impairments,
    /// A summary of availability.
    pub health: ClusterHealth,
    /// The nodes that a stalled membership change is waiting for.
    pub blockers: Vec<Blocker>,
    /// Up to 32 of the background requests completed since the previous frame.
    pub requests: Vec<RequestSample>,
    /// Up to 32 of the background messages sent since the previous frame.
    pub messages: Vec<MessageSample>,
    /// Reads and writes sent to each replica since the workload or the virtual nodes last changed,
    /// in id order.
    pub served: Vec<(NodeId, u64)>,
    /// The ring's points, if they changed.
    pub ownership: Option<Ownership>,
    /// The current branch's metrics up to `end`, if they changed.
    pub series: Option<Series>,
    /// The watched branch's metrics, if they changed.
    pub overlay: Option<Series>,
    /// The messages of the latest user request.
    pub sequence: Option<Sequence>,
    /// The watched node.
    pub node: Option<NodeDetails>,
    /// The watched key.
    pub key: Option<KeyReplicas>,
    /// The keys in the watched token range.
    pub window: Option<KeyWindow>,
    /// Controls rejected since the previous frame.
    pub errors: Vec<LabError>,
    /// The latest background read that was stale or missing.
    pub wrong_read: Option<WrongRead>,
    /// The sampled keys, if they are watched and have changed.
    #[serde(default)]
    pub sample: Option<KeySample>,
    /// The state of each key of the latest sample.
    #[serde(default)]
    pub key_states: Vec<KeyState>,
    /// What the application under test did, if the run has one.
    #[serde(default)]
    pub test: Option<TestReport>,
    /// Every setting, in the order of [`Setting::ALL`](crate::engine::protocol::Setting::ALL).
    #[serde(default)]
    pub settings: Vec<SettingState>,
    /// The nodes that hold hints and how many each holds, in id order.
    #[serde(default)]
    pub hints: Vec<(NodeId, u64)>,
    /// The category of the latest action, if there has been one.
    #[serde(default)]
    pub last_action: Option<ActionKind>,
    /// The last few keys that users put and that still have a value, the latest first. Empty unless
    /// the sample is watched.
    #[serde(default)]
    pub user_keys: Vec<KeyReplicas>,
    /// A description of each change that waits for the one in progress, such as `Add node-6`.
    #[serde(default)]
    pub queued: Vec<String>,
    /// The blocked changes that the last one took over. Its report includes their cost.
    #[serde(default)]
    pub merged: Vec<UndoAction>,
    /// The number of keys in the dataset, whatever has been written or lost since.
    #[serde(default)]
    pub loaded_keys: u64,
    /// The number of actions so far.
    #[serde(default)]
    pub actions: u32,
    /// The users' last eight requests, oldest first.
    #[serde(default)]
    pub user_requests: Vec<UserRequest>,
    /// The held messages, oldest first.
    #[serde(default)]
    pub held: Vec<HeldMessage>,
    /// The key of the users' latest request. `None` unless the sample is watched.
    #[serde(default)]
    pub followed: Option<KeyReplicas>,
    /// The copies of that key just before that request.
    #[serde(default)]
    pub followed_before: Vec<ReplicaVersions>,
    /// The node that crashed last, and how long the coordinator took to mark it down, once it has.
    #[serde(default)]
    pub detection: Option<(NodeId, Duration)>,
    /// Background requests that have failed since time zero.
    #[serde(default)]
    pub failed_requests: u64,
    /// Background writes that have succeeded since the latest action.
    #[serde(default)]
    pub recent_writes: u64,
    /// The layouts and faults up to now, if they have changed.
    #[serde(default)]
    pub history: Option<HistoryUpdate>,
    /// The watched entry of the history, unless the previous frame described the same one.
    #[serde(default)]
    pub past_change: Option<PastChange>,
    /// The watched node's last Merkle repair, or else its trees and those of the peer that differs most.
    #[serde(default)]
    pub trees: Option<MerkleComparison>,
    /// The gossip about the watched node.
    #[serde(default)]
    pub gossip: Option<GossipTrace>,
    /// The latest writes to the `followed` key, oldest first.
    #[serde(default)]
    pub writes: Vec<KeyWrite>,
    /// The last 64 actions, oldest first, if they are watched.
    #[serde(default)]
    pub recent_actions: Vec<Action>,
    /// A description of what [`Control::Undo`](super::Control::Undo) would take back.
    #[serde(default)]
    pub undoable: Option<String>,
    /// A description of what [`Control::Redo`](super::Control::Redo) would do again.
    #[serde(default)]
    pub redoable: Option<String>,
    /// The number of virtual nodes that waits for the changes in progress.
    #[serde(default)]
    pub queued_virtual_nodes: Option<u32>,
    /// The workload's [hot key](super::Skew::HotKey), and its replicas.
    #[serde(default)]
    pub hot_key: Option<(Vec<u8>, Vec<NodeId>)>,
    /// Sentences about what the latest load of keys left out or dropped, until the next action.
    #[serde(default)]
    pub notices: Vec<String>,
    /// The source of the user's own keys that [`Control::Undo`](super::Control::Undo) has just unloaded.
    /// Redo brings them back, until the next action.
    #[serde(default)]
    pub unloaded: Option<KeySource>,
    /// The key at the inspected token, which need not be in the sample, and its state. `None` unless the
    /// sample is watched.
    #[serde(default)]
    pub inspected: Option<(SampledKey, KeyState)>,
    /// The cluster at the start of each round of `sequence`, if the sample is watched and they have changed.
    /// There are none once another kind of action has followed the request.
    #[serde(default)]
    pub moments: Option<Vec<Moment>>,
    /// The copies of the `followed` key on each node that the request has reached, as it left them there.
    #[serde(default)]
    pub stored: Vec<ReplicaVersions>,
    /// The change or the fault that led to `blockers`, whichever came later: its index among the actions,
    /// and a description. [`Control::UndoFrom`](super::Control::UndoFrom) takes it back.
    #[serde(default)]
    pub blocked_by: Option<(u32, String)>,
}

/// What is needed to draw an earlier change on the ring.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PastChange {
    /// The id of its history entry.
    pub id: u32,
    /// The ring after it.
    pub ownership: Ownership,
    /// A sample of the current keys, placed as they would have been then.
    pub sample: KeySample,
}

/// The value of one setting, in its unit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SettingState {
    /// The value once the change in progress completes.
    pub requested: u64,
    /// The value that the coordinator uses.
    pub value: u64,
    /// The epoch that set `value`, or the layout version for a layout setting. 0 for an initial value.
    pub since: u64,
}

/// One line of history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct BranchInfo {
    /// The branch's number.
    pub id: BranchId,
    /// The action that started it, such as `Crash node-3`, or `Original`.
    pub label: String,
    /// When it diverged from its parent.
    pub start: Instant,
    /// The latest time it has reached.
    pub end: Instant,
}

/// The progress of a seek.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Seeking {
    /// The time to reach, or `None` while settling.
    pub target: Option<Instant>,
    /// The part that is done, from 0 to 1.
    pub fraction: f64,
    /// The time of the last action before `target`, or time zero if there is none.
    pub last_action: Instant,
}

/// Packet loss, delays and one-way cuts between nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Impairments {
    /// The percentage of messages dropped.
    pub loss_percent: u32,
    /// The delay added to every message, in milliseconds.
    pub delay_ms: u32,
    /// Slow nodes in id order, each with its additional delay in milliseconds.
    pub slow: Vec<(NodeId, u32)>,
    /// The pairs of a sender and a receiver whose messages are all dropped.
    pub cuts: Vec<(NodeId, NodeId)>,
}

/// Availability according to the nodes' actual conditions, whatever gossip has detected.
///
/// This is [`Health`](ringlab_core::internal::node::Health), counted in keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ClusterHealth {
    /// The number of nodes, excluding the coordinator.
    pub nodes: u32,
    /// The nodes that cannot serve requests, in id order.
    pub down: Vec<(NodeId, Condition)>,
    /// The number of keys.
    pub keys: u64,
    /// Keys with at least one replica down.
    pub under_replicated: u64,
    /// Keys with fewer than R replicas up.
    pub below_read_quorum: u64,
    /// Keys with fewer than W replicas up, in either layout of a change.
    pub below_write_quorum: u64,
    /// Keys with no replica up.
    pub without_replica: u64,
    /// Whether fallbacks count, so that requests for keys below a quorum may still succeed.
    pub is_sloppy: bool,
    /// Hints held by all nodes.
    pub hints: u64,
    /// Background requests completed in the last five whole seconds.
    pub recent_requests: u64,
    /// The number of those that failed.
    pub recent_errors: u64,
    /// Background reads answered in the same seconds, including those that begin a write.
    pub recent_reads: u64,
    /// The number of those that were stale or missing.
    pub recent_wrong_reads: u64,
    /// Keys whose last copy was destroyed since the last [`Action::AcceptLoss`]. `keys` excludes them.
    pub lost_keys: u64,
    /// Keys that went back to an earlier value since then, because a user's write lost its last copy.
    pub lost_writes: u64,
    /// Keys for which reads or writes fail, even with fallbacks.
    #[serde(default)]
    pub unavailable: u64,
    /// The nodes that have restarted, and serve nothing until their peers have confirmed that their
    /// disks are current.
    #[serde(default)]
    pub starting: Vec<NodeId>,
    /// The number of replicas of each key, if there are too few nodes for N of them.
    #[serde(default)]
    pub replicas_limit: Option<u32>,
    /// The nodes that were removed or replaced while down, with their names. They count as replicas
    /// until the change is committed, but are not in `nodes` or `down`.
    #[serde(default)]
    pub dead: Vec<(NodeId, String)>,
    /// The latest background request that failed.
    #[serde(default)]
    pub last_failure: Option<FailedRequest>,
    /// The affected keys, as the history counts them.
    #[doc(hidden)]
    #[serde(default)]
    pub impact: Impact,
}

/// The circumstances of a failed background request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FailedRequest {
    /// Whether it failed while writing, rather than in the read before.
    pub is_write: bool,
    /// Whether the coordinator refused to try.
    pub is_refused: bool,
    /// The replicas of its key that could not serve it.
    pub unavailable: Vec<NodeId>,
}

/// A node that a membership change is waiting for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Blocker {
    /// The node.
    pub node: NodeId,
    /// Its actual condition.
    pub condition: Condition,
    /// The action that lets the change continue.
    pub remedy: Action,
    /// A description of the remedy, such as `Restart node-3`.
    pub remedy_label: String,
}

/// A completed background request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RequestSample {
    /// The key's token.
    pub token: Token,
    /// Whether it was a write.
    pub is_write: bool,
    /// Whether it succeeded.
    pub ok: bool,
    /// The nodes whose replies were counted, including fallbacks.
    pub replicas: Vec<NodeId>,
}

/// A background message between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MessageSample {
    /// The sender.
    pub from: NodeId,
    /// The recipient.
    pub to: NodeId,
    /// The protocol it belongs to.
    pub kind: MessageKind,
}

/// A background protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum MessageKind {
    /// A failure detector probe or its answer.
    Gossip,
    /// A hint being handed off.
    Hint,
    /// Read repair or anti-entropy.
    Repair,
}

/// Primary ownership of the ring, once the change in progress completes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Ownership {
    /// Every virtual node in token order. Each owns the range that ends at its token.
    pub points: Vec<(Token, NodeId)>,
    /// The ranges that the last membership change moved, as (range, old primary, new primary).
    pub changed: Vec<(TokenRange, NodeId, NodeId)>,
}

/// The keys in a token range.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeyWindow {
    /// The range.
    pub range: TokenRange,
    /// The number of keys in it.
    pub total_keys: u64,
    /// Up to 64 of them, most requested first.
    pub keys: Vec<KeyLoad>,
}
