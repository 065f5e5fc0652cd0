//! Metrics over simulated time.

use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::time::Instant;
use serde::{Deserialize, Serialize};

use super::BranchId;

/// The metrics of one branch, from time zero to its last whole second.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Series {
    /// The branch.
    pub branch: BranchId,
    /// Up to 600 consecutive intervals. The latest 300 last one second; older ones are merged.
    pub samples: Vec<Sample>,
    /// The latest 200 faults and changes, oldest first.
    pub markers: Vec<Marker>,
}

/// The metrics of one interval. Divide the counts by `length` to get rates.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Sample {
    /// When the interval began.
    pub start: Instant,
    /// How long it lasted.
    pub length: Duration,
    /// Background requests that succeeded.
    pub ok: u64,
    /// Background requests that failed.
    pub errors: u64,
    /// The median latency of those requests, failures included, to within 2%.
    pub p50: Option<Duration>,
    /// Their 99th percentile latency.
    pub p99: Option<Duration>,
    /// Hints held at the end of the interval.
    pub hints: u64,
    /// Key and value bytes that membership changes copied.
    pub bytes_moved: u64,
    /// Key and value bytes sent by hinted handoff, read repair and anti-entropy.
    pub bytes_repaired: u64,
    /// The fewest keys held by a node at the end of the interval, replicas included.
    pub keys_min: u64,
    /// The mean number of keys held.
    pub keys_mean: f64,
    /// The most keys held by a node.
    pub keys_max: u64,
    /// The keys held by each node. Empty if there are more than 12 nodes.
    pub keys: Vec<(NodeId, u64)>,
    /// Background reads that were answered, including those that begin a write.
    pub reads: u64,
    /// Reads that returned an older version than one acknowledged before they began.
    pub stale_reads: u64,
    /// Reads that found nothing, although a value had been loaded or acknowledged.
    pub missing_reads: u64,
}

/// An action on the time axis.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Marker {
    /// When it was taken.
    pub at: Instant,
    /// Its category.
    pub kind: MarkerKind,
    /// A description, such as `Crash node-3`.
    pub label: String,
}

/// The category of an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum MarkerKind {
    /// A fault was injected.
    Fault,
    /// A fault was ended.
    Recovery,
    /// The nodes or settings changed.
    Change,
    /// The workload changed.
    Workload,
}
