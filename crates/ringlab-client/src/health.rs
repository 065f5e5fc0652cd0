//! The response of `/v1/admin/health`.

use serde::{Deserialize, Serialize};

/// What a cluster of Ringlab nodes can do at the moment. Shares are of the ring, from 0 to 1.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Health {
    /// Whether every key has a read and a write quorum, as in the status.
    pub ready: bool,
    /// Replicas per key in effect. This is lower than the setting if there are too few nodes.
    pub n: u32,
    /// Replicas that must answer a read, in effect.
    pub r: u32,
    /// Replicas that must store a write, in effect.
    pub w: u32,
    /// The fewest complete copies that any key has on nodes that are up.
    pub copies: u32,
    /// The share with fewer than `n` such copies.
    pub under_replicated: f64,
    /// The share whose own replicas lack a read or a write quorum.
    pub no_quorum: f64,
    /// The parts of the ring that `no_quorum` adds up, each as its start and end from 0 to 1.
    #[serde(default)]
    pub no_quorum_ranges: Vec<[f64; 2]>,
    /// The share in which reads fail. With sloppy quorums, it can be less than `no_quorum`.
    pub unreadable: f64,
    /// The share in which writes fail. During a change, they need a quorum in both layouts.
    pub unwritable: f64,
    /// The share in which only puts fail, for lack of disk space.
    pub low_on_space: f64,
    /// The share in which every copy of an acknowledged write may be gone.
    pub possibly_lost: f64,
    /// The parts of the ring that `possibly_lost` adds up, each as its start and end from 0 to 1.
    #[serde(default)]
    pub possibly_lost_ranges: Vec<[f64; 2]>,
    /// The same in words, most serious first. Empty if the cluster is healthy.
    pub problems: Vec<String>,
}
