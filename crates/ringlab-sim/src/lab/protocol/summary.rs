//! What a run has come to, for judging it against a goal.

use ringlab_core::ring::NodeId;

use super::{ClusterHealth, KeyReplicas, UserRequest};

/// Totals since time zero, and the state that they led to.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct RunSummary {
    /// Background requests that failed.
    pub failed_requests: u64,
    /// Background writes that succeeded since the latest action.
    pub recent_writes: u64,
    /// Users' gets that missed a write which was acknowledged before they began.
    pub stale_reads: u64,
    /// The values of the latest get by a user that returned several.
    pub siblings: Vec<Vec<u8>>,
    /// The acknowledged values that the key of that get has now.
    pub successors: Vec<Vec<u8>>,
    /// The most primaries of any node, relative to its fair share.
    pub peak: f64,
    /// The cluster's availability.
    pub health: ClusterHealth,
    /// The number of actions that the cluster accepted.
    pub actions: u32,
    /// The users' last [`USER_REQUESTS_MAX`](super::USER_REQUESTS_MAX) requests, oldest first.
    pub requests: Vec<UserRequest>,
    /// The key of the last of them.
    pub followed: Option<KeyReplicas>,
    /// Each node's fraction of the keys as primary, in id order.
    pub shares: Vec<(NodeId, f64)>,
}
