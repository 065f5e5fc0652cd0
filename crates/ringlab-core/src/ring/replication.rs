//! Replication settings and preference lists.

use std::ops::Deref;

use super::spec::NodeId;

/// Maximum number of replicas per key.
pub const REPLICAS_MAX: usize = 8;

/// The number of replicas per key and the policy that selects them. A `u32` converts to that many
/// replicas with [`Spread::Any`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Replication {
    /// The replication factor, from 1 to [`REPLICAS_MAX`]. Larger values are clamped.
    pub n: u32,
    /// The replica selection policy.
    pub spread: Spread,
}

/// The policy that selects and orders the nodes of a preference list.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::{HashRing, Node, ring::{Replication, Spread}};
/// let nodes = [("amber", "us"), ("birch", "eu"), ("cedar", "eu")];
/// let nodes = nodes.map(|(name, zone)| Node::named(name).zone(zone));
/// let ring = HashRing::builder().nodes(nodes).build()?;
/// let second = |spread| ring.preference_list("user:42", Replication { n: 2, spread }).nth(1);
/// assert_eq!([second(Spread::Any), second(Spread::Zones)], [Some("cedar"), Some("amber")]);
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Spread {
    /// Takes nodes clockwise, ignoring zones (Dynamo, section 4.3).
    Any,
    /// Takes the first node of each zone clockwise, then the remaining nodes clockwise. Nodes
    /// without a zone count as one zone.
    Zones,
}

/// The replicas of a key, primary first. Stores up to [`REPLICAS_MAX`] ids inline and dereferences
/// to a slice.
#[derive(Clone, Copy)]
pub struct PreferenceList {
    nodes: [NodeId; REPLICAS_MAX],
    len: u32,
}

impl From<u32> for Replication {
    /// Selects `n` replicas with [`Spread::Any`].
    fn from(n: u32) -> Self {
        let spread = Spread::Any;
        Self { n, spread }
    }
}

impl Replication {
    /// Returns the replication factor, clamped to [`REPLICAS_MAX`].
    #[doc(hidden)] // For ringlab-plan.
    #[inline]
    pub fn replica_count(self) -> usize {
        (self.n as usize).min(REPLICAS_MAX)
    }
}

impl PreferenceList {
    pub(crate) const EMPTY: Self = Self {
        nodes: [NodeId(0); REPLICAS_MAX],
        len: 0,
    };

    /// Appends a node. Panics if the list already has [`REPLICAS_MAX`] nodes.
    #[inline]
    pub(crate) fn push(&mut self, node: NodeId) {
        self.nodes[self.len as usize] = node;
        self.len += 1;
    }
}

impl Deref for PreferenceList {
    type Target = [NodeId];

    #[inline]
    fn deref(&self) -> &[NodeId] {
        &self.nodes[..self.len as usize]
    }
}

impl FromIterator<NodeId> for PreferenceList {
    /// Takes the first [`REPLICAS_MAX`] nodes.
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Self {
        let mut list = Self::EMPTY;
        for node in nodes.into_iter().take(REPLICAS_MAX) {
            list.push(node);
        }
        list
    }
}

impl PartialEq for PreferenceList {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl Eq for PreferenceList {}

impl std::fmt::Debug for PreferenceList {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}
