//! Messages for comparing an imported system's placement with a ring of the same nodes.

use std::rc::Rc;

use ringlab::ring::NodeName;
use serde::{Deserialize, Serialize};

/// The parameters of a comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComparisonRequest {
    /// The index of the cluster in the most recently parsed configuration.
    pub cluster: usize,
    /// The ring's virtual nodes per unit of weight.
    pub virtual_nodes: u32,
    /// The index of the node whose removal is simulated. `None` selects the system's fullest node.
    pub leaving: Option<usize>,
}

/// The status of a comparison.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ComparisonStatus {
    /// No comparison was requested, or there are no keys.
    #[default]
    Nothing,
    /// Keys are being placed, once with all nodes and once with one node removed.
    Running {
        /// The number of placements computed so far.
        done: u64,
        /// The total number of placements to compute.
        total: u64,
    },
    /// The comparison has finished.
    Finished(Rc<Comparison>),
    /// The system or the ring rejected the nodes, for this reason.
    Refused(String),
    /// The user cancelled the comparison.
    Cancelled,
}

/// The distribution of the same keys in an imported system and on a ring of the same nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparison {
    /// The index of the cluster in the configuration.
    pub cluster: usize,
    /// The per-node counts, in configuration order.
    pub nodes: Vec<NodeCounts>,
    /// The number of keys that the system assigns to a node.
    pub keys: u64,
    /// The number of keys that the system assigns to no node.
    pub unassigned: u64,
    /// The effect of removing a node, or `None` if no other node could take its keys.
    pub removal: Option<Removal>,
}

/// The number of keys for which a node is the primary, under both placements.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeCounts {
    /// The node's name.
    pub name: NodeName,
    /// The configured weight, or the number of slots or tokens in systems that use those.
    pub weight: u64,
    /// The key count in the imported system.
    pub in_system: u64,
    /// The key count on Ringlab's ring.
    pub on_ring: u64,
}

/// The effect of removing one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Removal {
    /// The index of the removed node.
    pub leaving: usize,
    /// The keys that move in the imported system, or `None` if operators reassign them manually.
    pub in_system: Option<Moved>,
    /// The keys that move on Ringlab's ring.
    pub on_ring: Moved,
}

/// Counts of the keys whose primary changes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moved {
    /// All moved keys.
    pub keys: u64,
    /// The keys that move between two remaining nodes.
    pub needless: u64,
}
