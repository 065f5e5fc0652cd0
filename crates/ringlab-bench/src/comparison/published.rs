//! The algorithms that the published comparison has and Ringlab has not, so that it is whole: written after
//! their papers, or taken from a crate. All hash a key as Ringlab does, and all nodes have weight 1.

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
use crate::draws::Draws;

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

    /// Whether its buckets are numbered in order, so that only the last one can go.
    pub(super) const fn shrinks_at_its_end(self) -> bool {
        match self {
            Self::Dx | Self::Memento => false,
            Self::Flip | Self::JumpBack | Self::Binomial => true,
        }
    }

    pub(super) fn place(self, nodes: Vec<WeightedNode>) -> Box<dyn Placement> {
        match self {
            Self::Dx => Box::new(Placed::<Dx>::new(nodes)),
            Self::Memento => Box::new(Placed::<Memento>::new(nodes)),
            Self::Flip => Box::new(Placed::<Numbered<Flip>>::new(nodes)),
            Self::JumpBack => Box::new(Placed::<Numbered<JumpBack>>::new(nodes)),
            Self::Binomial => Box::new(Placed::<Numbered<Binomial>>::new(nodes)),
        }
    }
}

/// Buckets, each of them a node, which is told by its place among the nodes.
trait Buckets: Clone + Send + Sync + 'static {
    fn new(nodes: usize) -> Self;

    /// The node of a hash. There is one.
    fn node(&self, hash: u64) -> usize;

    /// A node comes, the last in order.
    fn add(&mut self);

    /// The node at this place goes.
    fn remove(&mut self, place: usize);
}

/// Nodes in their buckets.
#[derive(Clone)]
struct Placed<B> {
    nodes: Vec<WeightedNode>,
    buckets: B,
}

impl<B: Buckets> Placed<B> {
    fn new(nodes: Vec<WeightedNode>) -> Self {
        let buckets = B::new(nodes.len());
        Self { nodes, buckets }
    }

    /// The place of a node: whoever came last is found first.
    fn place_of(&self, name: &str) -> Result<usize, PlacementError> {
        let place = self
            .nodes
            .iter()
            .rposition(|node| node.name.as_str() == name);
        place.ok_or_else(|| PlacementError::UnknownNode(name.to_owned()))
    }
}

impl<B: Buckets> Placement for Placed<B> {
    fn nodes(&self) -> &[WeightedNode] {
        &self.nodes
    }

    fn primary(&self, key: &[u8]) -> Option<usize> {
        (!self.nodes.is_empty()).then(|| self.buckets.node(token(key).0))
    }

    /// The primary alone: the papers have no replicas, and the comparison asks for none.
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
        let place = self.place_of(name)?;
        self.nodes.remove(place);
        self.buckets.remove(place);
        Ok(())
    }

    fn reweight(&mut self, name: &str, _: u32) -> Result<(), PlacementError> {
        self.place_of(name)?;
        Err(PlacementError::Unable {
            algorithm: "a published algorithm",
            what: "weigh a node: all have weight 1",
        })
    }

    fn boxed(&self) -> Box<dyn Placement> {
        Box::new(self.clone())
    }
}
