//! Algorithms that map keys to nodes: Ringlab's ring, other published algorithms, and bit-exact
//! reimplementations of the placements in production systems. All implement [`Placement`].
//!
//! Lookups identify a node by its index in [`Placement::nodes`], so they neither allocate nor clone
//! a name. [`registry`] lists the placements that can be chosen by name. See
//! `docs/guides/choosing.md` for help choosing an algorithm.

mod anchor;
mod bounded;
mod cassandra;
mod circle;
mod distinct;
mod draws;
mod error;
pub(crate) mod import;
mod jump;
mod maglev;
mod modulo;
mod multi_probe;
mod nodes;
mod partitions;
mod rebuilt;
mod redis;
pub mod registry;
mod rendezvous;
pub(crate) mod system;
pub mod topology;
mod virtual_nodes;

#[cfg(test)]
mod tests;

pub use self::anchor::Anchor;
pub use self::bounded::BoundedLoads;
pub use self::cassandra::{Cassandra, CassandraNode, CassandraStrategy, cassandra_token};
pub use self::error::PlacementError;
pub use self::jump::{Jump, jump_bucket};
pub use self::maglev::{Maglev, MaglevTable, TableSize};
pub use self::modulo::{Modulo, ModuloTable};
pub use self::multi_probe::{MultiProbe, MultiProbeTable, ProbeCount};
pub use self::nodes::WeightedNode;
pub use self::partitions::Partitions;
pub use self::rebuilt::{Rebuilt, Table};
pub(crate) use self::redis::REDIS_SLOTS;
pub use self::redis::{RedisCluster, RedisGroup, redis_slot};
pub(crate) use self::registry::VIRTUAL_NODES;
pub use self::rendezvous::{Rendezvous, RendezvousTable};
use self::system::Continuum;
pub use self::system::{Compatible, System, SystemTable};
pub use self::topology::Topology;
pub use self::virtual_nodes::VirtualNodes;
#[doc(inline)]
pub use ringlab_core::internal::sorted::SortedMap;

/// Number of CRC lookup tables, and so of bytes processed per step. WebAssembly builds use one
/// table to keep the module small.
const CRC_TABLES: usize = if cfg!(target_arch = "wasm32") { 1 } else { 16 };

/// A mapping from keys to nodes.
///
/// The same nodes in the same order give the same mapping on every platform. Each implementation
/// documents the cost of its operations, where `n` is the number of owners requested.
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Maglev, Placement, PlacementError, WeightedNode};
///
/// let names = ["amber", "birch", "cedar"];
/// let nodes: Result<Vec<_>, _> = names.into_iter().map(WeightedNode::named).collect();
/// let mut maglev = Maglev::new(nodes?)?;
/// let owner = maglev.primary(b"user:42").expect("there are nodes");
/// let name = maglev.nodes()[owner].name.clone();
/// maglev.remove(name.as_str())?;
/// assert_ne!(maglev.nodes()[maglev.primary(b"user:42").expect("two are left")].name, name);
/// # Ok::<(), PlacementError>(())
/// ```
pub trait Placement: Send + Sync {
    /// Returns the nodes in index order. Removing a node shifts all later indices down by one.
    fn nodes(&self) -> &[WeightedNode];

    /// Returns the index of the node that owns `key`, or `None` if no node can own it.
    fn primary(&self, key: &[u8]) -> Option<usize>;

    /// Fills `owners` with the indices of the key's first distinct owners, primary first, and
    /// returns how many were written. Does not allocate.
    ///
    /// The count is less than `owners.len()` if too few nodes can own the key.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize;

    /// Appends a node.
    ///
    /// # Errors
    ///
    /// - [`PlacementError::NameTaken`] if the name is in use.
    /// - [`PlacementError::Weight`] if the algorithm does not support the weight.
    /// - [`PlacementError::Full`] if a size limit would be exceeded.
    /// - [`PlacementError::Topology`] if the algorithm hashes ids and the id is in use.
    /// - [`PlacementError::Unable`] if the algorithm cannot add nodes.
    fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError>;

    /// Removes the node called `name`.
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::UnknownNode`] if there is no such node, or
    /// [`PlacementError::Unable`] if the algorithm cannot remove it.
    fn remove(&mut self, name: &str) -> Result<(), PlacementError>;

    /// Changes the weight of the node called `name`.
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::UnknownNode`] if there is no such node, and
    /// [`PlacementError::Weight`], [`PlacementError::Full`] or [`PlacementError::Unable`] as
    /// [`Self::add`] does.
    fn reweight(&mut self, name: &str, weight: u32) -> Result<(), PlacementError>;

    /// Assigns a key or request to a node and returns its index, or `None` if no node can own it.
    ///
    /// Only [`BoundedLoads`] tracks assignments. For other algorithms this equals
    /// [`Self::primary`].
    fn assign(&mut self, key: &[u8]) -> Option<usize> {
        self.primary(key)
    }

    /// Releases one assignment from the node called `name`. Does nothing if the node was removed.
    ///
    /// If a new node has reused the name, the caller must not release the old node's assignments.
    ///
    /// ```
    /// # use ringlab_plan as ringlab;
    /// use ringlab::placement::{Placement, WeightedNode, registry::Descriptor};
    /// let nodes = vec![WeightedNode::named("amber")?, WeightedNode::named("birch")?];
    /// let mut placement = Descriptor::bounded_loads(1_250).place(nodes)?;
    /// assert_eq!(placement.assign(b"user:42"), Some(1));
    /// assert_eq!(placement.assign(b"user:42"), Some(1));
    /// // Birch is full now, until one is released.
    /// assert_eq!(placement.primary(b"user:42"), Some(0));
    /// placement.release("birch");
    /// assert_eq!(placement.primary(b"user:42"), Some(1));
    /// # Ok::<(), ringlab::placement::PlacementError>(())
    /// ```
    fn release(&mut self, name: &str) {
        let _ = name;
    }

    /// Returns an independent copy of this placement.
    fn boxed(&self) -> Box<dyn Placement>;
}

impl Clone for Box<dyn Placement> {
    fn clone(&self) -> Self {
        self.as_ref().boxed()
    }
}
