//! Queries for the points and token ranges that each node owns.

use super::nodes::Point;
use super::{NodeId, Ring, TokenRange};
use crate::ring::hash::Token;

impl Ring {
    /// Iterates over each point's token and owner, in token order. If points collide, only the
    /// owning one is included. O(1) per point on average.
    pub fn points(&self) -> impl Iterator<Item = (Token, NodeId)> {
        self.points_from(Token(0))
    }

    /// Iterates like [`Self::points`], starting at the first point at or after `token`.
    fn points_from(&self, token: Token) -> impl Iterator<Item = (Token, NodeId)> {
        let mut last = None;
        self.clockwise(token).filter_map(move |point| {
            let token = self.nodes.token(point);
            let is_first = last.replace(token) != Some(token);
            is_first.then_some((token, self.nodes.id(point.slot)?))
        })
    }

    /// Returns the length of [`Self::points`]: the number of virtual nodes, less any collisions.
    /// O(1).
    #[must_use]
    pub fn point_count(&self) -> usize {
        self.points.len() - self.points.shadowed()
    }

    /// Iterates clockwise over all ranges and their owners, starting with the range that contains
    /// token 0. O(1) per range on average.
    ///
    /// ```
    /// # use ringlab_core as ringlab;
    /// use ringlab::{HashRing, ring::TokenRange};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let widths = ring.ring().ranges().map(|(range, _)| range.width());
    /// assert_eq!(widths.sum::<u128>(), TokenRange::RING_WIDTH);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    pub fn ranges(&self) -> impl Iterator<Item = (TokenRange, NodeId)> {
        self.ranges_from(Token(0))
    }

    /// Iterates clockwise over all ranges and their owners, starting with the range that contains
    /// `token`. O(1) per range on average.
    pub fn ranges_from(&self, token: Token) -> impl Iterator<Item = (TokenRange, NodeId)> {
        let mut after = self.token_before(token);
        self.points_from(token).map(move |(to, owner)| {
            let range = TokenRange {
                after: after.replace(to).unwrap_or(to),
                to,
            };
            (range, owner)
        })
    }

    /// Returns the range that contains `token` and its owner, or `None` if there are no storage
    /// nodes. O(1) on average.
    #[must_use]
    pub fn range_at(&self, token: Token) -> Option<(TokenRange, NodeId)> {
        let point = self.clockwise(token).next()?;
        let to = self.nodes.token(point);
        let after = self.token_before(to)?;
        Some((TokenRange { after, to }, self.nodes.id(point.slot)?))
    }

    /// Returns the sorted tokens of the points a node owns, or none for an unknown node. O(v log v)
    /// for v virtual nodes.
    #[must_use]
    pub fn tokens_of(&self, id: NodeId) -> Vec<Token> {
        let mut tokens: Vec<Token> = self.owned(id).collect();
        tokens.sort_unstable();
        tokens
    }

    /// Counts the tokens a node owns, out of [`TokenRange::RING_WIDTH`]. Returns 0 for an unknown
    /// node. O(the node's virtual nodes).
    #[must_use]
    pub fn width_of(&self, id: NodeId) -> u128 {
        let range = |to| TokenRange {
            after: self.token_before(to).unwrap_or(to),
            to,
        };
        self.owned(id).map(|token| range(token).width()).sum()
    }

    /// Iterates over the tokens of a node's unshadowed points, unsorted.
    fn owned(&self, id: NodeId) -> impl Iterator<Item = Token> {
        let slots = self.nodes.slot(id).into_iter();
        let points = slots.flat_map(|slot| Point::of(slot, 0..self.nodes.points(slot)));
        let is_first = move |token| self.points.shadowed() == 0 || self.primary(token) == Some(id);
        points
            .map(|point| self.nodes.token(point))
            .filter(move |&token| is_first(token))
    }

    /// Iterates counter-clockwise over all points, starting just before `token`. Yields each
    /// point's token, node slot and zone number.
    pub(crate) fn counter_clockwise(
        &self,
        token: Token,
    ) -> impl Iterator<Item = (Token, u16, u16)> {
        let position = self.points.locate(&self.nodes, token);
        let describe = |point: Point| {
            let zone = self.nodes.zone(point.slot);
            (self.nodes.token(point), point.slot, zone)
        };
        self.points.counter_clockwise(position).map(describe)
    }

    /// Iterates clockwise over all points, starting at or after `token`.
    fn clockwise(&self, token: Token) -> impl Iterator<Item = Point> {
        self.points
            .clockwise(self.points.locate(&self.nodes, token))
    }

    /// Returns the token of the nearest point strictly before `token`.
    fn token_before(&self, token: Token) -> Option<Token> {
        let position = self.points.locate(&self.nodes, token);
        let before = self.points.before(position)?;
        Some(self.nodes.token(before))
    }

    /// Returns both [`Self::token_before`] and the owner of `token` from a single search.
    pub(crate) fn token_before_and_owner(&self, token: Token) -> Option<(Token, NodeId)> {
        let position = self.points.locate(&self.nodes, token);
        let before = self.points.before(position)?;
        Some((self.nodes.token(before), self.owner_at(position)?))
    }
}
