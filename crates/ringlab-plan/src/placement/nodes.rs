//! Node descriptions and the ordered, uniquely named node list that placements share.

use ringlab_core::ring::hash::{Token, token};
use ringlab_core::ring::{NODES_MAX, NodeName};

use super::error::PlacementError;

/// A node to place keys on.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{PlacementError, WeightedNode};
///
/// let cache = WeightedNode::named("10.0.3.7:11211")?;
/// assert_eq!((cache.weight, cache.id), (1, None));
/// let web = WeightedNode { id: Some(7), ..WeightedNode::with_weight("web-7", 100)? };
/// assert_eq!((web.weight, web.id), (100, Some(7)));
/// assert!(WeightedNode::named("").is_err());
/// # Ok::<(), PlacementError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WeightedNode {
    /// The node's name, exactly as the algorithm hashes it.
    pub name: NodeName,
    /// The node's relative share of keys. The default is 1; a node with weight 0 owns no keys.
    pub weight: u32,
    /// An explicit id for systems that hash ids instead of names, such as HAProxy.
    pub id: Option<u32>,
}

impl WeightedNode {
    /// Creates a node with weight 1 and no id.
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::Name`] if the name is invalid.
    pub fn named(name: &str) -> Result<Self, PlacementError> {
        Self::with_weight(name, 1)
    }

    /// Creates a node with the given weight and no id.
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::Name`] if the name is invalid.
    pub fn with_weight(name: &str, weight: u32) -> Result<Self, PlacementError> {
        let name = name.parse().map_err(PlacementError::Name)?;
        let id = None;
        Ok(Self { name, weight, id })
    }

    /// Returns the hash of the node's name.
    pub(super) fn token(&self) -> Token {
        token(self.name.as_str().as_bytes())
    }
}

/// Nodes in insertion order, with an index by name.
#[derive(Clone, Debug, Default)]
pub(super) struct Nodes {
    list: Vec<WeightedNode>,
    /// Indices into `list`, sorted by name.
    by_name: Vec<u16>,
}

impl Nodes {
    /// Collects nodes, rejecting duplicate names and more than `NODES_MAX` nodes. O(nodes x log
    /// nodes).
    pub(super) fn new(
        nodes: impl IntoIterator<Item = WeightedNode>,
    ) -> Result<Self, PlacementError> {
        let mut list = Self::default();
        for node in nodes {
            list.add(node)?;
        }
        Ok(list)
    }

    pub(super) fn as_slice(&self) -> &[WeightedNode] {
        &self.list
    }

    pub(super) fn len(&self) -> usize {
        self.list.len()
    }

    /// Appends a node. Shifts O(nodes) two-byte index entries.
    pub(super) fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError> {
        let Err(slot) = self.search(node.name.as_str()) else {
            return Err(PlacementError::NameTaken(node.name));
        };
        let index = self.list.len();
        if index == NODES_MAX {
            return Err(PlacementError::Full {
                what: "nodes",
                limit: NODES_MAX as u64,
            });
        }
        // Node indices fit in a u16.
        self.by_name.insert(slot, index as u16);
        self.list.push(node);
        Ok(())
    }

    /// Removes a node and returns its former index. O(nodes).
    pub(super) fn remove(&mut self, name: &str) -> Result<usize, PlacementError> {
        let position = self.position(name)?;
        self.list.remove(position);
        self.by_name.retain(|&index| usize::from(index) != position);
        for index in &mut self.by_name {
            *index -= u16::from(usize::from(*index) > position);
        }
        Ok(position)
    }

    /// Sets a node's weight and returns its index. O(log nodes).
    pub(super) fn reweight(&mut self, name: &str, weight: u32) -> Result<usize, PlacementError> {
        let position = self.position(name)?;
        self.list[position].weight = weight;
        Ok(position)
    }

    /// Returns a copy with `node` appended.
    pub(super) fn with(&self, node: WeightedNode) -> Result<Self, PlacementError> {
        let mut nodes = self.clone();
        nodes.add(node)?;
        Ok(nodes)
    }

    /// Returns a copy without the named node.
    pub(super) fn without(&self, name: &str) -> Result<Self, PlacementError> {
        let mut nodes = self.clone();
        nodes.remove(name)?;
        Ok(nodes)
    }

    /// Returns a copy with one node's weight changed.
    pub(super) fn reweighted(&self, name: &str, weight: u32) -> Result<Self, PlacementError> {
        let mut nodes = self.clone();
        nodes.reweight(name, weight)?;
        Ok(nodes)
    }

    /// Returns the index of the named node. O(log nodes).
    pub(super) fn position(&self, name: &str) -> Result<usize, PlacementError> {
        let found = self.search(name).map(|slot| self.by_name[slot].into());
        found.map_err(|_| PlacementError::UnknownNode(name.to_owned()))
    }

    /// Searches `by_name` for `name`, returning its slot or insertion point.
    fn search(&self, name: &str) -> Result<usize, usize> {
        self.by_name
            .binary_search_by(|&index| self.list[usize::from(index)].name.as_str().cmp(name))
    }
}

/// Rejects weights other than 1, for unweighted algorithms.
pub(super) fn require_unit_weights(
    algorithm: &'static str,
    nodes: &[WeightedNode],
) -> Result<(), PlacementError> {
    match nodes.iter().find(|node| node.weight != 1) {
        None => Ok(()),
        Some(node) => Err(PlacementError::Weight {
            algorithm,
            weight: node.weight,
            known: "all nodes must have weight 1",
        }),
    }
}
