//! A ring of points and the rules by which systems search it.

use super::super::circle::Circle;
use super::widen;

/// A ring of points with a system's key hash and search rule.
#[derive(Clone, Debug)]
pub struct Continuum {
    circle: Circle,
    hash: KeyHash,
    rule: Rule,
}

#[derive(Clone, Copy, Debug)]
enum KeyHash {
    Wide(fn(&[u8]) -> u64),
    /// Its results are mapped onto the ring by [`widen`].
    Narrow(fn(&[u8]) -> u32),
}

/// How a key's hash selects a point. Distances are measured clockwise.
#[derive(Clone, Copy, Debug)]
pub(super) enum Rule {
    /// The first point at or after the hash.
    AtOrAfter,
    /// The first point strictly after the hash.
    After,
    /// The closer of the two neighbouring points. The preceding point wins a tie.
    Nearer,
}

impl Continuum {
    /// Creates a continuum. If points collide, the first in `points` wins.
    pub(super) fn new(points: Vec<(u64, u16)>, hash: fn(&[u8]) -> u64, rule: Rule) -> Self {
        let circle = Circle::new(points);
        Self {
            circle,
            hash: KeyHash::Wide(hash),
            rule,
        }
    }

    /// Like [`Self::new`], for a 32-bit key hash.
    pub(super) fn narrow(points: Vec<(u64, u16)>, hash: fn(&[u8]) -> u32, rule: Rule) -> Self {
        let circle = Circle::new(points);
        Self {
            circle,
            hash: KeyHash::Narrow(hash),
            rule,
        }
    }

    #[inline]
    pub(crate) fn hash(&self, key: &[u8]) -> u64 {
        match self.hash {
            KeyHash::Wide(hash) => hash(key),
            KeyHash::Narrow(hash) => widen(hash(key)),
        }
    }

    #[inline]
    pub(crate) fn owner(&self, hash: u64) -> Option<usize> {
        self.locate(hash).map(|point| self.circle.owner(point))
    }

    /// Lists distinct owners so that each takes over when the points of those before it are gone.
    pub(crate) fn first(&self, hash: u64, owners: &mut [usize]) -> usize {
        match self.rule {
            Rule::Nearer => self.circle.nearest(hash, owners),
            Rule::AtOrAfter | Rule::After => self.circle.first_from(self.locate(hash), owners),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.circle.len()
    }

    /// Yields the owner of every point, clockwise from `hash`.
    pub(crate) fn owners_from(&self, hash: u64) -> impl Iterator<Item = usize> {
        self.circle.clockwise(self.locate(hash).unwrap_or_default())
    }

    /// Yields the last hash of each point's range, in no particular order.
    pub(crate) fn range_ends(&self) -> impl Iterator<Item = u64> {
        (0..self.circle.len()).map(|position| {
            let point = self.circle.point(position);
            match self.rule {
                Rule::AtOrAfter => point,
                Rule::After => point.wrapping_sub(1),
                Rule::Nearer => {
                    let previous = self.circle.point(self.circle.before(position));
                    previous.wrapping_add(point.wrapping_sub(previous) / 2)
                }
            }
        })
    }

    #[inline]
    fn locate(&self, hash: u64) -> Option<usize> {
        match self.rule {
            Rule::AtOrAfter => self.circle.at_or_after(hash),
            Rule::After => self.circle.after(hash),
            Rule::Nearer => {
                let after = self.circle.at_or_after(hash)?;
                let before = self.circle.before(after);
                let forward = self.circle.point(after).wrapping_sub(hash);
                let back = hash.wrapping_sub(self.circle.point(before));
                Some(if back <= forward { before } else { after })
            }
        }
    }
}
