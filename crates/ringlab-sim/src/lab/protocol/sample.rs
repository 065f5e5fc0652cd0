//! The keys that a picture of the cluster draws one by one.

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use serde::{Deserialize, Serialize};

/// The few hundred keys that a picture draws in place of the whole key set, or all keys if there are few.
/// They are chosen so that each node's share of the sample matches its share of all keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeySample {
    /// The number of keys that the sample stands for.
    pub total_keys: u64,
    /// The sampled keys. If those are all, they are followed by any deleted keys that a disk still holds,
    /// with only those nodes as their replicas.
    pub keys: Vec<SampledKey>,
    /// The owner of each remainder under `hash mod n`, before and after the last change. `None`
    /// unless that change added or removed a node.
    pub modulo: Option<[Vec<NodeId>; 2]>,
    /// The tokens of the keys whose loss has not been accepted, sampled at the same rate as `keys`.
    #[serde(default)]
    pub lost: Vec<Token>,
    /// The lost keys themselves, if both they and the remaining keys are few enough to be named.
    #[serde(default)]
    pub lost_names: Vec<Vec<u8>>,
    /// The former replicas that the last change removed or replaced while they were down.
    #[serde(default)]
    pub dead: Vec<NodeId>,
}

/// A key, and what the last membership change does to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SampledKey {
    /// The key.
    pub key: Vec<u8>,
    /// Its place on the ring.
    pub token: Token,
    /// Its primary before the change.
    pub from: NodeId,
    /// Its primary after the change.
    pub to: NodeId,
    /// Its replicas after the change, primary first.
    pub replicas: Vec<NodeId>,
    /// Its replicas before the change, if they differ. A change of settings has them only while it runs.
    #[serde(default)]
    pub former: Vec<NodeId>,
}

impl SampledKey {
    /// Creates a candidate for a sample. Its name and replicas are empty, and do not allocate.
    #[must_use]
    pub const fn new(token: Token, from: NodeId, to: NodeId) -> Self {
        Self {
            key: Vec::new(),
            token,
            from,
            to,
            replicas: Vec::new(),
            former: Vec::new(),
        }
    }

    pub(crate) fn set_former(&mut self, replicas: &[NodeId]) {
        if replicas != self.replicas {
            self.former = replicas.to_vec();
        }
    }
}

/// What the nodes' disks and conditions say about a sampled key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeyState {
    /// Whether it has yet to reach its new primary: the change is not committed, and the key's new
    /// replicas do not all hold it.
    pub is_pending: bool,
    /// Whether too few of its replicas can be reached for a read or for a write.
    pub lacks_quorum: bool,
    /// Whether too few can be reached for a read.
    #[serde(default)]
    pub lacks_read_quorum: bool,
    /// Whether too few can be reached for a write.
    #[serde(default)]
    pub lacks_write_quorum: bool,
    /// Whether its [former](SampledKey::former) replicas still serve it.
    #[serde(default)]
    pub is_on_former: bool,
    /// A bit for each of its [replicas](SampledKey::replicas) that has no copy, from the lowest.
    #[serde(default)]
    pub(crate) missing: u16,
    /// A bit for each of its [former](SampledKey::former) replicas that lacks its copy.
    #[serde(default)]
    pub(crate) missing_before: u16,
}

impl KeyState {
    /// Returns whether the replica at `rank` has yet to receive the key, or has lost its disk.
    #[must_use]
    pub const fn is_missing_at(self, rank: usize) -> bool {
        rank < u16::BITS as usize && self.missing >> rank & 1 == 1
    }

    /// Returns whether the [former](SampledKey::former) replica at `rank` has lost its disk, or has
    /// missed the key while it serves it.
    #[must_use]
    pub const fn is_missing_before(self, rank: usize) -> bool {
        rank < u16::BITS as usize && self.missing_before >> rank & 1 == 1
    }
}
