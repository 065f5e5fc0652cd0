//! The survey's algorithms that Ringlab does not ship, implemented from their papers or wrapped
//! from crates. All are unweighted and use Ringlab's key hash.

mod binomial;
mod dx;
mod memento;
mod numbered;
mod slots;

use ringlab::placement::{Placement, PlacementError, WeightedNode};
use ringlab::ring::hash::token;

use self::binomial::Binomial;
use self::dx::Dx;
use self::memento::Memento;
use self::numbered::{Flip, JumpBack, Numbered};
use crate::split_mix::SplitMix64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::comparison) enum Published {
    Dx,
    Memento,
    Flip,
    JumpBack,
    Binomial,
}

impl Published {
    pub(super) const ALL: [Self; 5] = [
        Self::Dx,
        Self::Memento,
        Self::Flip,
        Self::JumpBack,
        Self::Binomial,
    ];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Dx => "dx",
            Self::Memento => "memento",
            Self::Flip => "flip",
            Self::JumpBack => "jump-back",
            Self::Binomial => "binomial",
        }
    }

    /// Returns whether buckets are numbered consecutively, so that only the last can be removed.
    pub(super) const fn removes_last_only(self) -> bool {
        match self {
            Self::Dx | Self::Memento => false,
            Self::Flip | Self::JumpBack | Self::Binomial => true,
        }
    }

    pub(super) fn place(self, nodes: Vec<WeightedNode>) -> Box<dyn Placement> {
        match self {
            Self::Dx => Box::new(BucketPlacement::<Dx>::new(nodes)),
            Self::Memento => Box::new(BucketPlacement::<Memento>::new(nodes)),
            Self::Flip => Box::new(BucketPlacement::<Numbered<Flip>>::new(nodes)),
            Self::JumpBack => Box::new(BucketPlacement::<Numbered<JumpBack>>::new(nodes)),
            Self::Binomial => Box::new(BucketPlacement::<Numbered<Binomial>>::new(nodes)),
        }
    }
}

/// A mapping from hashes to node indices.
trait Buckets: Clone + Send + Sync + 'static {
    fn new(nodes: usize) -> Self;

    /// Returns the node index for `hash`. There must be at least one node.
    fn node(&self, hash: u64) -> usize;

    /// Appends a node.
    fn add(&mut self);

    /// Removes the node at `index`.
    fn remove(&mut self, index: usize);
}

/// Adapts [`Buckets`] to [`Placement`].
#[derive(Clone)]
struct BucketPlacement<B> {
    nodes: Vec<WeightedNode>,
    buckets: B,
}

impl<B: Buckets> BucketPlacement<B> {
    fn new(nodes: Vec<WeightedNode>) -> Self {
        let buckets = B::new(nodes.len());
        Self { nodes, buckets }
    }

    /// Finds a node's index, searching from the most recently added.
    fn index_of(&self, name: &str) -> Result<usize, PlacementError> {
        let index = self
            .nodes
            .iter()
            .rposition(|node| node.name.as_str() == name);
        index.ok_or_else(|| PlacementError::UnknownNode(name.to_owned()))
    }
}

impl<B: Buckets> Placement for BucketPlacement<B> {
    fn nodes(&self) -> &[WeightedNode] {
        &self.nodes
    }

    fn primary(&self, key: &[u8]) -> Option<usize> {
        (!self.nodes.is_empty()).then(|| self.buckets.node(token(key).0))
    }

    /// Selects only the primary. The papers define no replicas and the comparison needs none.
    fn first(&self, key: &[u8], owners: &mut [usize]) -> usize {
        let first = owners.first_mut().zip(self.primary(key));
        first.map_or(0, |(first, primary)| {
            *first = primary;
            1
        })
    }

    fn add(&mut self, node: WeightedNode) -> Result<(), PlacementError> {
        self.nodes.push(node);
        self.buckets.add();
        Ok(())
    }

    fn remove(&mut self, name: &str) -> Result<(), PlacementError> {
        let index = self.index_of(name)?;
        self.nodes.remove(index);
        self.buckets.remove(index);
        Ok(())
    }

    fn reweight(&mut self, name: &str, _: u32) -> Result<(), PlacementError> {
        self.index_of(name)?;
        Err(PlacementError::Unable {
            algorithm: "a published algorithm",
            what: "reweight a node: all nodes have weight 1",
        })
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}
