//! An adapter that turns an immutable [`Table`] into a [`Placement`] by rebuilding it on every
//! change.

use super::Placement;
use super::error::PlacementError;
use super::nodes::{Nodes, WeightedNode};

/// An immutable lookup structure built from a list of nodes. [`Rebuilt`] makes it a placement.
pub trait Table: Clone + Send + Sync + 'static {
    /// The algorithm's parameters.
    type Settings: Clone + Send + Sync;

    /// Builds the table for `nodes`.
    ///
    /// # Errors
    ///
    /// Returns [`PlacementError::Weight`] for an unsupported weight, or [`PlacementError::Full`] if
    /// the nodes exceed a size limit.
    fn build(settings: &Self::Settings, nodes: &[WeightedNode]) -> Result<Self, PlacementError>;

    /// See [`Placement::primary`].
    fn primary(&self, key: &[u8]) -> Option<usize>;

    /// See [`Placement::first`].
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize;
}

/// A placement that rebuilds its lookup table on every change.
///
/// [`Maglev`], [`MultiProbe`], [`Rendezvous`], [`Modulo`] and [`Compatible`] are aliases of this
/// type.
///
/// [`Maglev`]: super::Maglev
/// [`MultiProbe`]: super::MultiProbe
/// [`Rendezvous`]: super::Rendezvous
/// [`Modulo`]: super::Modulo
/// [`Compatible`]: super::Compatible
#[derive(Clone, Debug)]
pub struct Rebuilt<T: Table> {
    settings: T::Settings,
    nodes: Nodes,
    table: T,
}

impl<T: Table> Rebuilt<T> {
    /// Creates a placement with the given settings. O(nodes x log nodes) plus building the table.
    ///
    /// # Errors
    ///
    /// See [`Placement::add`].
    pub fn with_settings(
        settings: T::Settings,
        nodes: impl IntoIterator<Item = WeightedNode>,
    ) -> Result<Self, PlacementError> {
        let nodes = Nodes::new(nodes)?;
        let table = T::build(&settings, nodes.as_slice())?;
        Ok(Self {
            settings,
            nodes,
            table,
        })
    }

    pub(super) const fn table(&self) -> &T {
        &self.table
    }

    /// Replaces the nodes and the table. Changes nothing on error.
    fn rebuild(&mut self, nodes: Nodes) -> Result<(), PlacementError> {
        self.table = T::build(&self.settings, nodes.as_slice())?;
        self.nodes = nodes;
        Ok(())
    }
}

impl<T: Table<Settings: Default>> Rebuilt<T> {
    /// Creates a placement with default settings. O(nodes x log nodes) plus building the table.
    ///
    /// # Errors
    ///
    /// See [`Placement::add`].
    pub fn new(nodes: impl IntoIterator<Item = WeightedNode>) -> Result<Self, PlacementError> {
        Self::with_settings(T::Settings::default(), nodes)
    }
}

impl<T: Table> Placement for Rebuilt<T> {
    fn nodes(&self) -> &[WeightedNode] {
        self.nodes.as_slice()
    }

    #[inline]
    fn primary(&self, key: &[u8]) -> Option<usize> {
        self.table.primary(key)
    }

    #[inline]
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        self.table.first(key, owners)
    }

    fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError> {
        self.rebuild(self.nodes.with(node)?)
    }

    fn remove(&mut self, name: &str) -> Result<(), PlacementError> {
        self.rebuild(self.nodes.without(name)?)
    }

    fn reweight(&mut self, name: &str, weight: u32) -> Result<(), PlacementError> {
        self.rebuild(self.nodes.reweighted(name, weight)?)
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}
