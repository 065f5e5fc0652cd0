//! The messages between the dashboard and its worker, encoded with postcard.
//!
//! A key file is the one exception: it is posted as a `File` object, so its contents are not
//! copied.

use ringlab_sim::internal::dataset::loading::{ImportReport, Loading};
use ringlab_sim::internal::engine::protocol::KeySource;
use ringlab_sim::internal::lab::protocol::{Frame, Poll};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use wasm_bindgen::JsValue;

pub mod challenge;
mod channel;
pub mod marking;
pub mod link;
pub mod live;
pub mod keys;
pub mod placement;
pub mod plan;
pub mod test;
pub mod views;
#[cfg(test)]
mod tests;

pub use channel::{Channel, Envelope};

/// The sample's label in load reports.
pub const SAMPLE_NAME: &str = "npm-downloads-50k.csv";

/// The first byte of an encoded [`FromWorker::Reply`].
pub const REPLY_TAG: u8 = 5;

/// A message from the dashboard to the worker.
#[derive(Debug, Serialize, Deserialize)]
pub enum ToWorker {
    /// Replaces the keys of the current cluster.
    Load(KeySource),
    /// Cancels the running load and keeps the previous keys.
    CancelLoading,
    /// Repeats the load whose sample could not be downloaded.
    RetryDownload,
    /// Polls the cluster of this generation. Ignored if another has been opened since.
    Poll(u32, Box<Poll>),
    /// A request to a view's service.
    Request(Envelope),
}

/// A message from the worker to the dashboard.
#[derive(Debug, Serialize, Deserialize)]
pub enum FromWorker {
    /// A new cluster with this generation number is ready, and its revisions start over.
    Opened(u32),
    /// The reply to a poll.
    Frame(Box<Frame>),
    /// A key load made progress.
    Loading(LoadingState),
    /// A key load ended, successfully or not.
    Loaded(LoadOutcome),
    /// The worker panicked, and the engine is gone.
    Panicked(String),
    /// A message from a view's service.
    Reply(Envelope),
}

/// The state of a running key load.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadingState {
    /// The file name, or an empty string for generated keys.
    pub label: String,
    /// The progress so far.
    pub loading: Loading,
}

/// The outcome of a key load.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LoadOutcome {
    /// The keys are on the ring.
    Loaded(ImportReport),
    /// The load failed, and the previous keys are kept.
    Failed {
        /// The file name, or an empty string if there is no file.
        label: String,
        /// The error message, including its position if known.
        reason: String,
    },
    /// The user cancelled the load.
    Cancelled,
    /// The sample could not be downloaded, and the previous keys are kept.
    NotDownloaded(DownloadError),
}

/// The reason that a file of the dashboard could not be downloaded or started.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DownloadError {
    /// The file and the cause.
    pub message: String,
    /// Whether the server has another release than this page, so that only a reload helps.
    pub is_outdated: bool,
}

impl DownloadError {
    /// Converts a `Failure` of `web/loader/`.
    pub fn from_failure(failure: &JsValue) -> Self {
        let field = |name: &str| js_sys::Reflect::get(failure, &name.into()).unwrap_or_default();
        Self {
            message: field("message").as_string().unwrap_or_default(),
            is_outdated: field("isOutdated").is_truthy(),
        }
    }
}

/// Serializes a message.
#[must_use]
pub fn encode<M: Serialize>(message: &M) -> Vec<u8> {
    postcard::to_vec(message).expect("messages contain only types that postcard can serialize")
}

/// Deserializes a message. Returns `None` if `bytes` is malformed.
#[must_use]
pub fn decode<M: DeserializeOwned>(bytes: &[u8]) -> Option<M> {
    postcard::from_bytes(bytes).ok()
}
