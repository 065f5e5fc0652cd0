//! An adapter that turns an immutable [`Table`] into a [`Placement`] by rebuilding it on every
//! change.

use super::Placement;
use super::error::PlacementError;
use super::nodes::{Nodes, WeightedNode};

/// An immutable lookup structure built from a list of nodes. To add a custom placement, implement
/// this trait and wrap the type in [`Rebuilt`].
///
/// ```
/// # use ringlab_plan as ringlab;
/// use ringlab::placement::{Placement, PlacementError, Rebuilt, Table, WeightedNode};
///
/// /// Places a key by its length.
/// #[derive(Clone)]
/// struct Lengths(usize);
///
/// impl Table for Lengths {
///     type Settings = ();
///     fn build((): &(), nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
///         Ok(Self(nodes.len()))
///     }
///     fn primary(&self, key: &[u8]) -> Option<usize> {
///         key.len().checked_rem(self.0)
///     }
///     fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
///         let found = self.0.min(owners.len());
///         (0..found).for_each(|after| owners[after] = (key.len() + after) % self.0);
///         found
///     }
/// }
///
/// let nodes = [WeightedNode::named("amber")?, WeightedNode::named("birch")?];
/// let mut placement = Rebuilt::<Lengths>::new(nodes)?;
/// assert_eq!(placement.primary(b"odd"), Some(1));
/// let mut owners = [0; 2];
/// assert_eq!(placement.first(b"odd", &mut owners), 2);
/// assert_eq!(owners, [1, 0]);
/// placement.remove("birch")?;
/// assert_eq!(placement.primary(b"odd"), Some(0));
/// # Ok::<(), PlacementError>(())
/// ```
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

/// A placement that calls [`Table::build`] on every change.
///
/// [`Maglev`], [`MultiProbe`], [`Rendezvous`], [`Modulo`] and [`Compatible`] are aliases of this
/// type. See [`Table`] for an example.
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
    /// Creates a placement with the given settings. O(nodes x log nodes) plus [`Table::build`].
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
    /// Creates a placement with default settings. O(nodes x log nodes) plus [`Table::build`].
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
