//! What the dashboard's Test tab shows of a run of `simulate`: its requests and its faults.

use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::{
    ClientFault, Disconnect, Marker, OperationError, OperationKind, Sequence, TestFailure,
};

/// The part of an application's test that every frame has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TestReport {
    /// Whether the run has reached the test's failure.
    pub has_failed: bool,
    /// Rises with each change of the branch's [`TestHistory`].
    pub revision: u32,
    /// The watched operation, if it is one of the latest.
    pub selected: Option<TracedOperation>,
}

/// An operation and its messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TracedOperation {
    /// The client that sent it.
    pub client: String,
    /// What it does.
    pub kind: OperationKind,
    /// The start of its key, as text.
    pub key: String,
    /// The start of a put's value, as text.
    pub value: String,
    /// When the client stopped waiting for it.
    pub ended: Option<Instant>,
    /// The messages of its latest round.
    pub sequence: Sequence,
}

/// Everything that an application's test has done so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TestHistory {
    /// The test's failure, once the run has reached it.
    pub failure: Option<TestFailure>,
    /// Whether the history differed from the test's when the run reached the failure.
    pub has_diverged: bool,
    /// The operations in the order in which they were sent. Number `n` is at index `n - 1`.
    pub operations: Vec<OperationSummary>,
    /// The faults, their ends and the changes of the cluster, oldest first.
    pub faults: Vec<TestFault>,
}

/// A fault among a test's operations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TestFault {
    /// Its time and description.
    pub marker: Marker,
    /// The number of operations that were sent before it.
    pub after: u32,
    /// The client that it struck, and how. `None` stands for the cluster.
    pub client: Option<(String, ClientFault)>,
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

/// The reason that a client did not wait for a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Abandonment {
    /// It timed out, or cancelled the request.
    GaveUp,
    /// It crashed, and the request ran all the same.
    Crashed,
    /// It crashed, and the request never reached the server.
    CrashedUnsent,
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
    /// The start of the key or prefix, as text.
    pub key: String,
    /// Identifies the whole key: the number of its first operation.
    pub key_id: u32,
    /// The start of a put's value, or what an increment adds, as text.
    pub value: String,
    /// A hash of a put's whole value.
    pub value_hash: u64,
    /// The condition of a write.
    pub condition: Option<WriteCondition>,
    /// Whether it is a write with a causal context.
    pub has_context: bool,
    /// The time to live that a put asked for, in seconds.
    pub ttl: Option<u64>,
    /// When the client sent it.
    pub sent: Instant,
    /// When the client received the response, saw the connection fail, or stopped waiting.
    pub ended: Option<Instant>,
    /// How the connection failed, once the client has seen that.
    pub disconnect: Option<Disconnect>,
    /// Why the client stopped waiting, if it did.
    pub abandonment: Option<Abandonment>,
    /// When the server finished it.
    pub finished: Option<Instant>,
    /// The server's reason for failing it.
    pub error: Option<OperationError>,
    /// The values that a get found, as text, each with the number of the put that wrote it. For a listing,
    /// its first keys.
    pub found: Vec<(String, Option<u32>)>,
    /// The number of keys that a listing found.
    pub listed: u32,
    /// Whether it is a watch that ended without a change.
    pub is_unchanged: bool,
    /// The last read of the key that the client had completed when it sent this operation.
    pub last_read: Option<u32>,
    /// For a read that returned an older value than some client had seen: the operation that saw the
    /// newer one, and the write of that.
    pub missed: Option<(u32, u32)>,
    /// The first operation whose read found this write.
    pub first_seen_by: Option<u32>,
    /// The writes whose versions this write superseded.
    pub replaced: Vec<u32>,
    /// The superseded writes that are lost updates.
    pub lost: Vec<u32>,
    /// The deadline of the value that a write stored.
    pub expires_at: Option<Instant>,
    /// When a later write superseded this one.
    pub replaced_at: Option<Instant>,
}

impl TestHistory {
    /// Returns the operation with this number.
    ///
    /// # Panics
    ///
    /// Panics if there is none.
    #[must_use]
    pub fn operation(&self, number: u32) -> &OperationSummary {
        &self.operations[number as usize - 1]
    }
}

impl OperationSummary {
    /// Returns whether the client got an error, or no response.
    #[must_use]
    pub const fn has_failed(&self) -> bool {
        self.ended.is_some()
            && (self.error.is_some() || self.disconnect.is_some() || self.abandonment.is_some())
    }

    /// Returns whether the request is on its way to the server, or running there.
    #[must_use]
    pub const fn is_running(&self) -> bool {
        let is_lost = matches!(
            self.disconnect,
            Some(Disconnect::Refused | Disconnect::RequestLost)
        ) || matches!(self.abandonment, Some(Abandonment::CrashedUnsent));
        self.finished.is_none() && !is_lost
    }

    /// Returns whether it is a write that the server has acknowledged, or that a read has found.
    #[must_use]
    pub const fn took_effect(&self) -> bool {
        let found_nothing = matches!(self.kind, OperationKind::Touch) && self.expires_at.is_none();
        match &self.error {
            _ if !self.kind.is_write() => false,
            Some(error) => error.may_be_stored && self.first_seen_by.is_some(),
            None => self.finished.is_some() && !found_nothing || self.first_seen_by.is_some(),
        }
    }

    /// Returns the deadline of the value that it stored, if that has come by `now` and no write came first.
    #[must_use]
    pub fn expiry(&self, now: Instant) -> Option<Instant> {
        (self.expires_at).filter(|&deadline| deadline <= self.replaced_at.unwrap_or(now))
    }
}
