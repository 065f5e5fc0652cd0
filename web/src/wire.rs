//! The messages between the dashboard and its worker, encoded with postcard.
//!
//! A key file is the one exception: it is posted as a `File` object, so its contents are not
//! copied.

use std::sync::Arc;

use ringlab::ring::NodeSpec;
use ringlab_sim::dataset::loading::{ImportReport, Loading};
use ringlab_sim::engine::protocol::{ClusterSpec, KeySource, PollRequest, Snapshot};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

mod comparison;
#[cfg(test)]
mod tests;

pub use comparison::{Comparison, ComparisonRequest, ComparisonStatus, Moved, NodeCounts, Removal};

/// The sample's label in load reports.
pub const SAMPLE_NAME: &str = "npm-downloads-50k.csv";

/// A message from the dashboard to the worker.
#[derive(Debug, Serialize, Deserialize)]
pub enum ToWorker {
    /// Loads the spec's keys and builds a new cluster from it.
    Open(Arc<ClusterSpec>),
    /// Replaces the keys of the current cluster.
    Load(KeySource),
    /// Cancels the running load and keeps the previous keys.
    CancelLoading,
    /// Applies commands, advances the simulation and requests a snapshot.
    Poll(PollRequest),
    /// Parses another system's configuration.
    ParseConfig(String),
    /// Starts a placement comparison for the most recently parsed configuration.
    Compare(ComparisonRequest),
    /// Cancels the running comparison.
    CancelComparison,
}

/// A message from the worker to the dashboard.
#[derive(Debug, Serialize, Deserialize)]
pub enum FromWorker {
    /// The worker is ready to receive messages.
    Started,
    /// The cluster requested by `Open` is ready, and its revisions start over.
    Opened,
    /// The reply to a poll.
    Snapshot(Box<Snapshot>),
    /// A key load made progress.
    Loading(LoadingState),
    /// A key load ended, successfully or not.
    Loaded(LoadOutcome),
    /// The reply to `ParseConfig`.
    Topology(ParsedConfig),
    /// The worker panicked, and the engine is gone.
    Panicked(String),
    /// The progress or result of a `Compare`.
    ComparisonStatus(ComparisonStatus),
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
}

/// The maximum size of an imported configuration.
pub const CONFIG_BYTES_MAX: usize = 16 << 20;

/// The result of parsing another system's configuration.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub enum ParsedConfig {
    /// The input was empty.
    #[default]
    Nothing,
    /// The format, at least one usable cluster, and the error of the first unusable one, if any.
    Clusters(ConfigFormat, Vec<Cluster>, Option<ConfigError>),
    /// The input has no usable cluster.
    Invalid(ConfigError),
}

/// An error in an imported configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigError {
    /// The 1-based line number.
    pub line: usize,
    /// The 1-based column, in characters.
    pub column: usize,
    /// A description of the problem.
    pub what: String,
}

/// A set of nodes across which an imported system distributes keys.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Cluster {
    /// The name in the configuration, or an empty string if it has none.
    pub name: String,
    /// The nodes in configuration order, with ids starting at 1.
    pub nodes: Vec<NodeSpec>,
}

/// A supported configuration format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConfigFormat {
    /// nginx `upstream` blocks.
    Nginx,
    /// `HAProxy` `backend` sections.
    Haproxy,
    /// twemproxy pools.
    Twemproxy,
    /// The output of Redis's `CLUSTER NODES`.
    RedisNodes,
    /// The output of Redis's `CLUSTER SHARDS`.
    RedisGroups,
    /// The output of Cassandra's `nodetool ring`.
    Cassandra,
    /// The output of Cassandra's `nodetool describering`.
    CassandraRanges,
}

/// Serializes a message.
#[must_use]
pub fn encode<M: Serialize>(message: &M) -> Vec<u8> {
    postcard::to_stdvec(message).expect("messages contain only types that postcard can serialize")
}

/// Deserializes a message. Returns `None` if `bytes` is malformed.
#[must_use]
pub fn decode<M: DeserializeOwned>(bytes: &[u8]) -> Option<M> {
    postcard::from_bytes(bytes).ok()
}
