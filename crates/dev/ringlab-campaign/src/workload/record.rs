//! Records of completed operations. Field and variant names are part of the history file format.

use serde::{Deserialize, Serialize};

/// A completed operation, which is one line of a history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OperationRecord {
    /// The start time, in microseconds.
    pub began: u64,
    /// The time of the final response or timeout, in microseconds.
    pub ended: u64,
    /// The index of the user.
    pub user: usize,
    /// The key operated on.
    pub key: String,
    /// The values read or written.
    pub what: OperationData,
    /// Number of times the write was sent, including retries.
    pub writes: u32,
    /// The outcome, as seen by the user.
    pub end: OperationStatus,
}

/// The values that an operation read or wrote.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OperationData {
    /// A read that returned these values.
    Read(Vec<String>),
    /// A put that supersedes the values the user had read.
    Wrote {
        /// The written value, unique within the run.
        value: String,
        /// The superseded values.
        replaced: Vec<String>,
    },
    /// A delete of these previously read values.
    Deleted(Vec<String>),
    /// An addition of this element to a set.
    Added(String),
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OperationStatus {
    /// The operation succeeded.
    Done,
    /// The operation was rejected and had no effect.
    Refused,
    /// The operation may or may not have taken effect.
    Unknown,
}
