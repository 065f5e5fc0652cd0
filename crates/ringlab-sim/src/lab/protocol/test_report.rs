//! The report in the dashboard's Test tab: the reads and writes of some keys in a run of `simulate`.

use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::{Disconnect, OperationError, OperationKind, Sequence, TestFailure};

/// The operations on the selected operation's key, and on any other keys that the user follows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TestReport {
    /// The test's failure, once the run has reached it.
    pub failure: Option<TestFailure>,
    /// Whether the history differed from the test's when the run reached the failure.
    pub has_diverged: bool,
    /// The number of the selected operation, or 0 if there is none yet.
    pub selected: u32,
    /// Up to 100 keys: the selected one, the followed ones, those with lost updates, then the others.
    pub keys: Vec<TestedKey>,
    /// Up to 100 operations on those keys, around the selected one, in the order they were sent.
    pub operations: Vec<OperationSummary>,
    /// The number of operations on those keys.
    pub total_operations: u32,
    /// The first three lost updates of those keys.
    pub lost_updates: Vec<LostUpdate>,
    /// The messages of the selected operation, if it is one of the latest.
    pub sequence: Option<Sequence>,
}

/// A key or prefix that the application used.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TestedKey {
    /// The start of the key, as text.
    pub label: String,
    /// The number of its latest operation.
    pub latest: u32,
    /// Whether it has a [`LostUpdate`].
    pub has_lost_update: bool,
    /// The watched operation that makes the report follow this key, if there is one.
    #[serde(default)]
    pub followed_by: Option<u32>,
}

/// What must hold for a conditional write to be stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WriteCondition {
    /// The key has no value: `If-None-Match: *`.
    Absent,
    /// The key has a value: `If-Match: *`.
    Present,
    /// The key still has the value that the client saw: `If-Match` with an ETag.
    Unchanged,
}

/// An operation and what has become of it so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OperationSummary {
    /// The operation's number in the run, from 1.
    pub number: u32,
    /// The client that sent it.
    pub client: String,
    /// What it does.
    pub kind: OperationKind,
    /// The start of a put's value, or what an increment adds, as text.
    pub value: String,
    /// Whether it is a write with a condition.
    pub is_conditional: bool,
    /// Whether it is a write with a causal context.
    pub has_context: bool,
    /// When the client sent it.
    pub sent: Instant,
    /// When the client received the response, or saw the connection fail.
    pub ended: Option<Instant>,
    /// How the connection failed, once the client has seen that.
    pub disconnect: Option<Disconnect>,
    /// Whether the server has finished it.
    pub is_finished: bool,
    /// The server's reason for failing it.
    pub error: Option<OperationError>,
    /// The values that a get found, as text, each with the number of the put that wrote it.
    pub found: Vec<(String, Option<u32>)>,
    /// The number of keys that a listing found.
    pub listed: u32,
    /// The writes whose versions this write superseded.
    pub replaced: Vec<u32>,
    /// The superseded writes that are lost updates.
    pub lost: Vec<u32>,
    /// The start of the key or prefix, as text.
    #[serde(default)]
    pub key: String,
    /// The condition of a write.
    #[serde(default)]
    pub condition: Option<WriteCondition>,
    /// The time to live that a put asked for, in seconds.
    #[serde(default)]
    pub ttl: Option<u64>,
    /// The deadline of the value that a put stored.
    #[serde(default)]
    pub expires_at: Option<Instant>,
    /// Whether that deadline has passed, and no write replaced the value before it.
    #[serde(default)]
    pub has_expired: bool,
    /// Whether it is a watch that ended without a change.
    #[serde(default)]
    pub is_unchanged: bool,
}

/// A plain write that replaced a version which its client's last read of the key did not include.
/// If the value was computed from that read, the other write's change is gone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LostUpdate {
    /// The client's last read.
    pub read: OperationSummary,
    /// The write that the read did not include.
    pub lost: OperationSummary,
    /// The write that replaced it.
    pub write: OperationSummary,
}
