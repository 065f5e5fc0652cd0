//! What a run has come to, for judging it against a goal.

use super::ClusterHealth;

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
}
