//! The requests of an application under test, and their results. They mirror the server's HTTP API.

use ringlab_core::internal::batch;
use serde::{Deserialize, Serialize};

use super::LabError;
use super::action::check_range;

/// Maximum number of operations in a call.
pub(crate) const OPERATIONS_MAX: usize = batch::OPERATIONS_MAX;
/// Maximum length of a client's name.
pub(crate) const CLIENT_BYTES_MAX: usize = 64;
/// Maximum delay of a client, in milliseconds: one day.
pub(crate) const CLIENT_DELAY_MS_MAX: u32 = 86_400_000;
/// Maximum length of [`TestFailure::message`].
pub(crate) const FAILURE_BYTES_MAX: usize = 1_024;

/// One round trip from an application to the server: a single operation or a batch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Call {
    /// The name of the client that sends it.
    pub client: String,
    /// The operations. Those on one key run in order, and the others overlap.
    pub operations: Vec<Operation>,
    /// What the network between the client and the server does to it.
    pub transit: Transit,
    /// Whether the server is one of a cluster of processes, which refuses conditional writes.
    pub processes: bool,
}

/// A get, put, delete, increment or touch, one page of a listing, or one long poll of a watch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Operation {
    /// What to do.
    pub op: OperationKind,
    /// The key, or the prefix of a listing.
    #[serde(with = "serde_bytes")]
    pub key: Vec<u8>,
    /// The value of a put.
    #[serde(with = "serde_bytes")]
    pub value: Vec<u8>,
    /// The content type of a put.
    pub content_type: Option<String>,
    /// The seconds until the value of a put or a touch, or a new counter, expires.
    pub ttl: Option<u64>,
    /// The deadline of a put's value, in milliseconds of simulated time, in place of `ttl`.
    pub expires_at_ms: Option<u64>,
    /// The causal context of a write. Without one, the write replaces whatever it finds.
    pub context: Option<String>,
    /// The `If-Match` header of a write: quoted ETags, or `*`.
    pub if_match: Option<String>,
    /// The `If-None-Match` header of a write: quoted ETags, or `*`.
    pub if_none_match: Option<String>,
    /// The read quorum.
    pub r: Option<u32>,
    /// The write quorum.
    pub w: Option<u32>,
    /// Where a listing continues.
    pub cursor: Option<String>,
    /// The most keys in a page of a listing.
    pub limit: Option<u32>,
    /// The lowest key of a listing, inclusive.
    #[serde(with = "serde_bytes")]
    pub start: Option<Vec<u8>>,
    /// The upper bound of a listing, exclusive.
    #[serde(with = "serde_bytes")]
    pub end: Option<Vec<u8>>,
    /// Whether a listing begins with the highest key.
    pub reverse: bool,
    /// Whether a listing also returns the values.
    pub values: bool,
    /// What an increment adds, by default 1.
    pub by: Option<i64>,
    /// The ETag that a watch has last seen, or `none` for a missing key.
    pub after: Option<String>,
    /// How long a watch waits for a change, in milliseconds. With 0, it confirms the key's state.
    pub wait_ms: Option<u64>,
}

/// The kind of an [`Operation`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum OperationKind {
    /// Reads a key.
    #[default]
    Get,
    /// Writes a key.
    Put,
    /// Deletes a key.
    Delete,
    /// Lists one page of the keys with a prefix.
    List,
    /// Adds to a counter. Its result has the new value.
    Increment,
    /// Waits for a key to change, and has status 304 if it does not. It must be alone in its call.
    Watch,
    /// Moves a value's deadline. Its result has the new one in an empty value, or status 404.
    Touch,
}

/// The delays and the fate of a call between the client and the server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Transit {
    /// Microseconds until the request reaches the server.
    pub request_micros: u32,
    /// Microseconds until the response reaches the client.
    pub response_micros: u32,
    /// How the connection fails, if it does.
    pub disconnect: Option<Disconnect>,
}

/// A failure of the connection between a client and the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Disconnect {
    /// No connection was made, so the client knows that nothing ran.
    Refused,
    /// The connection broke before the server had the request.
    RequestLost,
    /// The connection broke after the server had run the request. To the client, this looks the
    /// same as a lost request.
    ResponseLost,
}

/// A fault of one client, or the end of one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClientFault {
    /// Breaks its open connections, and refuses new ones.
    Disconnect,
    /// Delays each further request and response by this many milliseconds.
    Delay(u32),
    /// Ends both of those.
    Reconnect,
    /// Stops the client, which receives no response to its open calls.
    Crash {
        /// Whether the requests that have not reached the server are lost.
        loses_requests: bool,
    },
}

/// What a client receives for a [`Call`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Response {
    /// The number of the call's first operation. A run counts its operations from 1.
    pub number: u32,
    /// How the connection failed, in which case there are no results.
    pub disconnect: Option<Disconnect>,
    /// The result of each operation.
    pub results: Vec<OperationResult>,
}

/// The result of an [`Operation`], with the status and fields that the server would send.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct OperationResult {
    /// The HTTP status.
    pub status: u16,
    /// The causal context for the next write.
    pub context: Option<String>,
    /// The ETag, with its quotes.
    pub etag: Option<String>,
    /// The values that a get returned. Concurrent values with equal content appear once.
    pub siblings: Vec<Sibling>,
    /// The keys in a page of a listing.
    pub keys: Vec<serde_bytes::ByteBuf>,
    /// If a listing asked for values, what a get of each of its keys would return.
    pub entries: Vec<Self>,
    /// The cursor of the next page, unless this is the last.
    pub cursor: Option<String>,
    /// The reason for a failure.
    pub error: Option<OperationError>,
}

/// One of a key's values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Sibling {
    /// The bytes.
    #[serde(with = "serde_bytes")]
    pub value: Vec<u8>,
    /// The content type.
    pub content_type: String,
    /// The deadline, in milliseconds of simulated time.
    pub expires_at_ms: Option<u64>,
}

/// The reason that an operation failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OperationError {
    /// The HTTP status.
    pub status: u16,
    /// The server's error code, such as `quorum_unreachable`.
    pub code: String,
    /// An explanation for people.
    pub message: String,
    /// Whether the write may have taken effect, or still may.
    pub may_be_stored: bool,
}

/// The failure of the test that made a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TestFailure {
    /// The number of the operation whose error ended the test, or else of the last one to end.
    pub operation: Option<u32>,
    /// The start of the error's message.
    pub message: String,
    /// The history digest at that moment, by which a replay can tell that it is the same run.
    pub digest: u64,
}

impl Call {
    pub(super) fn check(&self) -> Result<(), LabError> {
        let operations = self.operations.len() as u64;
        check_range(
            "the number of operations",
            operations,
            1,
            OPERATIONS_MAX as u64,
        )?;
        check_client(&self.client)
    }
}

impl ClientFault {
    pub(super) fn check(self, client: &str) -> Result<(), LabError> {
        if let Self::Delay(ms) = self {
            check_range("the delay in milliseconds", ms, 0, CLIENT_DELAY_MS_MAX)?;
        }
        check_client(client)
    }
}

fn check_client(name: &str) -> Result<(), LabError> {
    let (length, max) = (name.len() as u64, CLIENT_BYTES_MAX as u64);
    check_range("the length of the client's name", length, 1, max)
}

impl TestFailure {
    pub(super) fn check(&self) -> Result<(), LabError> {
        let length = self.message.len() as u64;
        check_range(
            "the length of the message",
            length,
            0,
            FAILURE_BYTES_MAX as u64,
        )
    }
}

impl OperationKind {
    /// Returns whether the operation is a put, a delete, an increment or a touch.
    #[must_use]
    pub const fn is_write(self) -> bool {
        matches!(
            self,
            Self::Put | Self::Delete | Self::Increment | Self::Touch
        )
    }

    /// Returns whether the operation is a get, a put or a delete, which takes one request.
    pub(crate) const fn is_single(self) -> bool {
        matches!(self, Self::Get | Self::Put | Self::Delete)
    }
}

impl Operation {
    pub(crate) const fn is_conditional(&self) -> bool {
        let reads_first = matches!(self.op, OperationKind::Increment | OperationKind::Touch);
        reads_first || self.if_match.is_some() || self.if_none_match.is_some()
    }
}
