//! The two lookup tables that proxies use: a ring of points, and buckets indexed by remainder.

use super::super::layout::entry_position;
use super::super::{LayoutKind, Node, RangeLayout};
use crate::placement::distinct::first_distinct;
use crate::placement::system::{check_point_limit, numbered, total_weight, widen};
use crate::placement::{Continuum, PlacementError, WeightedNode};

/// A table over some of a topology's nodes.
pub(super) struct Table {
    shape: Shape,
    /// The node index of each owner in `shape`.
    members: Vec<usize>,
    /// The nodes to try after all members.
    backups: Vec<usize>,
}

pub(super) enum Shape {
    Ring(Continuum),
    Buckets(Vec<u16>),
}

impl Shape {
    /// Gives each node as many consecutive buckets as its weight.
    pub(super) fn runs(nodes: &[WeightedNode]) -> Result<Self, PlacementError> {
        check_point_limit(total_weight(nodes))?;
        let runs =
            numbered(nodes).map(|(index, node)| std::iter::repeat_n(index, node.weight as usize));
        Ok(Self::Buckets(runs.flatten().collect()))
    }
}

impl Table {
    /// Builds a table over `members`, which `shape` receives in the given order.
    pub(super) fn new(
        nodes: &[Node],
        members: Vec<usize>,
        shape: impl FnOnce(Vec<WeightedNode>) -> Result<Shape, PlacementError>,
    ) -> Result<Self, PlacementError> {
        let weighted = members.iter().map(|&index| nodes[index].weighted());
        Ok(Self {
            shape: shape(weighted.collect::<Result<_, _>>()?)?,
            members,
            backups: super::select(nodes, Node::is_standing_by),
        })
    }

    /// Adapts a 32-bit hash to the table: rings are 64 bits wide, but remainders must not change.
    #[inline]
    pub(super) const fn fit(&self, hash: u32) -> u64 {
        match self.shape {
            Shape::Ring(_) => widen(hash),
            Shape::Buckets(_) => hash as u64,
        }
    }

    #[inline]
    pub(super) fn owner(&self, hash: u64) -> Option<usize> {
        let member = match &self.shape {
            Shape::Ring(ring) => ring.owner(hash),
            Shape::Buckets(owners) => bucket(owners, hash).map(|bucket| owners[bucket].into()),
        };
        member.map_or_else(
            || self.backups.first().copied(),
            |member| Some(self.members[member]),
        )
    }

    pub(super) fn preference(&self, hash: u64, nodes: &mut [usize]) -> usize {
        let found = match &self.shape {
            Shape::Ring(ring) => ring.first(hash, nodes),
            Shape::Buckets(owners) => {
                let (before, from) = owners.split_at(bucket(owners, hash).unwrap_or_default());
                let onward = from.iter().chain(before).map(|&owner| owner.into());
                first_distinct(onward, self.members.len(), nodes)
            }
        };
        let (listed, rest) = nodes.split_at_mut(found);
        listed
            .iter_mut()
            .for_each(|node| *node = self.members[*node]);
        let backups = self.backups.iter().filter(|node| !listed.contains(node));
        found + super::fill(rest, backups.copied())
    }

    pub(super) fn size(&self) -> usize {
        match &self.shape {
            Shape::Ring(ring) => ring.len(),
            Shape::Buckets(owners) => owners.len(),
        }
    }

    /// Iterates over the members, then the backups.
    pub(super) fn nodes(&self) -> impl Iterator<Item = usize> {
        self.members.iter().chain(&self.backups).copied()
    }

    pub(super) fn position(&self, hash: u64) -> u64 {
        match &self.shape {
            Shape::Ring(_) => hash,
            Shape::Buckets(owners) => {
                bucket(owners, hash).map_or(0, |bucket| entry_position(bucket, owners.len()))
            }
        }
    }

    pub(super) fn layout(&self) -> RangeLayout {
        match &self.shape {
            Shape::Ring(ring) => RangeLayout::ring(ring.range_ends(), |hash| self.owner(hash)),
            Shape::Buckets(owners) => {
                RangeLayout::table(LayoutKind::Buckets, owners.len().max(1), |bucket| {
                    self.owner(bucket as u64)
                })
            }
        }
    }
}

#[inline]
fn bucket(owners: &[u16], hash: u64) -> Option<usize> {
    Some(hash.checked_rem(owners.len() as u64)? as usize)
}
