//! Who owns which tokens of a ring, range by range and node by node.

use super::nodes::Point;
use super::{NodeId, Ring, TokenRange};
use crate::ring::hash::Token;
use crate::sorted::sort;

impl Ring {
    /// Every token that a node owns and that node, in order of tokens. Of virtual nodes at one
    /// token only the owner's is told. O(1) on average for each.
    ///
    /// ```
    /// let ring = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let points: Vec<_> = ring.ring().points().collect();
    /// assert_eq!(points.len(), ring.ring().point_count());
    /// assert!(points.iter().all(|&(token, owner)| ring.ring().primary(token) == Some(owner)));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    pub fn points(&self) -> impl Iterator<Item = (Token, NodeId)> {
        self.points_from(Token(0))
    }

    /// The same once around, from the first at or after `token`.
    fn points_from(&self, token: Token) -> impl Iterator<Item = (Token, NodeId)> {
        let mut last = None;
        self.clockwise(token).filter_map(move |point| {
            let token = self.nodes.token(point);
            let first_there = last.replace(token) != Some(token);
            first_there.then_some((token, self.nodes.id(point.slot)?))
        })
    }

    /// How many tokens [`Self::points`] has: one for each virtual node, unless several share a token. O(1).
    ///
    /// ```
    /// let ring = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// assert_eq!(ring.ring().point_count(), 2 * 160);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn point_count(&self) -> usize {
        self.points.len() - self.points.shadowed()
    }

    /// Every range and its owner, clockwise from the one that token 0 is in. O(1) on average for
    /// each.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::TokenRange};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let widths = ring.ring().ranges().map(|(range, _)| range.width());
    /// assert_eq!(widths.sum::<u128>(), TokenRange::RING_WIDTH);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    pub fn ranges(&self) -> impl Iterator<Item = (TokenRange, NodeId)> {
        self.ranges_from(Token(0))
    }

    /// Every range and its owner, once around, clockwise from the one that `token` is in. O(1) on
    /// average for each.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::hash::token};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let (ring, from) = (ring.ring(), token(b"user:42"));
    /// assert_eq!(ring.ranges_from(from).next(), ring.range_at(from));
    /// assert_eq!(ring.ranges_from(from).count(), ring.ranges().count());
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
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

    /// The range that a token is in and its owner; `None` on a ring where nobody stores. O(1) on
    /// average.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::hash::token};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let (range, owner) = ring.ring().range_at(token(b"user:42")).expect("there are nodes");
    /// assert!(range.contains(token(b"user:42")));
    /// assert_eq!(ring.name(owner), ring.primary("user:42"));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn range_at(&self, token: Token) -> Option<(TokenRange, NodeId)> {
        let point = self.clockwise(token).next()?;
        let to = self.nodes.token(point);
        let after = self.token_before(to)?;
        Some((TokenRange { after, to }, self.nodes.id(point.slot)?))
    }

    /// The tokens that a node owns, in order; none for an unknown node. O(its virtual nodes, times
    /// their logarithm).
    ///
    /// ```
    /// let ring = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let tokens = ring.ring().tokens_of(ring.id("amber")?);
    /// assert_eq!(tokens.len(), 160);
    /// assert!(tokens.is_sorted());
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn tokens_of(&self, id: NodeId) -> Vec<Token> {
        let mut tokens: Vec<Token> = self.owned(id).collect();
        sort(&mut tokens);
        tokens
    }

    /// How much of the ring a node owns, in tokens of [`TokenRange::RING_WIDTH`]; 0 for an unknown
    /// node. O(its virtual nodes).
    ///
    /// ```
    /// use ringlab::{HashRing, ring::TokenRange};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let width = |name| ring.id(name).map(|id| ring.ring().width_of(id));
    /// assert_eq!(width("amber")? + width("birch")?, TokenRange::RING_WIDTH);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn width_of(&self, id: NodeId) -> u128 {
        let range = |to| TokenRange {
            after: self.token_before(to).unwrap_or(to),
            to,
        };
        self.owned(id).map(|token| range(token).width()).sum()
    }

    /// The tokens that a node owns, in no order.
    fn owned(&self, id: NodeId) -> impl Iterator<Item = Token> {
        let slots = self.nodes.slot(id).into_iter();
        let points = slots.flat_map(|slot| Point::of(slot, 0..self.nodes.points(slot)));
        let is_first = move |token| self.points.shadowed() == 0 || self.primary(token) == Some(id);
        points
            .map(|point| self.nodes.token(point))
            .filter(move |&token| is_first(token))
    }

    /// All points once around, counter-clockwise from the last before `token`: where it stands,
    /// and numbers of its node and of the node's zone.
    pub(crate) fn counter_clockwise(
        &self,
        token: Token,
    ) -> impl Iterator<Item = (Token, u16, u16)> {
        let place = self.points.locate(&self.nodes, token);
        let told = |point: Point| {
            let zone = self.nodes.zone(point.slot);
            (self.nodes.token(point), point.slot, zone)
        };
        self.points.counter_clockwise(place).map(told)
    }

    /// All points once around, from the first at or after `token`.
    fn clockwise(&self, token: Token) -> impl Iterator<Item = Point> {
        self.points
            .clockwise(self.points.locate(&self.nodes, token))
    }

    /// The last token before this one, counter-clockwise, at which a point stands.
    fn token_before(&self, token: Token) -> Option<Token> {
        let place = self.points.locate(&self.nodes, token);
        let before = self.points.before(place)?;
        Some(self.nodes.token(before))
    }

    /// That, and who owns this token: both from one search.
    pub(crate) fn token_before_and_owner(&self, token: Token) -> Option<(Token, NodeId)> {
        let place = self.points.locate(&self.nodes, token);
        let before = self.points.before(place)?;
        Some((self.nodes.token(before), self.owner_at(place)?))
    }
}
