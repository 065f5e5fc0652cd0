//! What changes hands between two rings: which ranges, from which node to which. It knows no keys
//! and moves no data.
//!
//! Between two neighbouring virtual nodes of either ring every token has one preference list
//! before and one after, so it is enough to compare the lists once a segment.

mod changes;
mod comparison;
mod merge;
mod segments;

#[cfg(test)]
mod tests;

use self::comparison::Found;
use self::merge::{Chain, Merger};
use self::segments::{everywhere, primary_segments, segments};
use crate::ring::{NodeId, Replication, Ring, TokenRange};

/// A range whose primary changed.
///
/// ```
/// use ringlab::{HashRing, ring::movement::{Move, primary_moves}};
/// let before = HashRing::builder().nodes(["amber", "birch"]).build()?;
/// let after = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?;
/// let Move { range, from, to } = primary_moves(before.ring(), after.ring())[0];
/// assert_eq!(before.ring().primary(range.to), Some(from));
/// assert_eq!(after.ring().primary(range.to), Some(to));
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Move {
    /// The tokens.
    pub range: TokenRange,
    /// Their primary before.
    pub from: NodeId,
    /// Their primary after.
    pub to: NodeId,
}

/// Data to send: what `from` holds in `range`, to a node that has to hold it from now on. See
/// [`exchanges`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Transfer {
    /// The tokens.
    pub range: TokenRange,
    /// Who sends.
    pub from: NodeId,
    /// Who receives.
    pub to: NodeId,
}

/// A range that a node holds from now on and held not before: its copy is a new one.
///
/// ```
/// use ringlab::{HashRing, ring::movement::Movement, ring::TokenRange};
/// let ring = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?;
/// let (one, two) = ((ring.ring(), 1.into()), (ring.ring(), 2.into()));
/// // A second copy of everything.
/// let movement = Movement::between(one, two, |_| true);
/// let widths = movement.gains().iter().map(|gained| gained.range.width());
/// assert_eq!(widths.sum::<u128>(), TokenRange::RING_WIDTH);
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Gained {
    /// The tokens.
    pub range: TokenRange,
    /// Who holds them from now on.
    pub node: NodeId,
}

/// A range that a node held and holds no longer: its copy may go once the layout is retired.
///
/// ```
/// let before = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
/// let mut after = before.clone();
/// after.remove("birch")?;
/// let movement = before.movement_to(&after, 1)?;
/// let birch = before.id("birch")?;
/// assert!(movement.exact().drops().iter().all(|dropped| dropped.node == birch));
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Dropped {
    /// The tokens.
    pub range: TokenRange,
    /// Who held them.
    pub node: NodeId,
}

/// The whole difference between two rings, each with its replication. Every list is in order of the
/// tokens where its ranges end, with neighbours of the same nodes merged.
///
/// **Who sends to whom.** Within one range let *gained* be the owners after that were none
/// before, and *lost* the owners before that are none after, both in the order of their lists.
/// `gained[i]` receives from `lost[i]`: it becomes an exact copy of the one it displaces, so every
/// write quorum that counted on `lost[i]` still stands with `gained[i]` in its place, and
/// intersecting quorums go on intersecting. A gained node without a partner receives from every
/// owner before; a lost node without a partner sends to every owner after. A dead sender is
/// replaced by all living owners before; where none lives the range is lost.
///
/// ```
/// use ringlab::HashRing;
/// use ringlab::ring::movement::Movement;
///
/// let before = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?;
/// let mut after = before.clone();
/// after.add("dogwood")?;
/// let (dogwood, two) = (after.id("dogwood")?, 2.into());
///
/// let movement = Movement::between((before.ring(), two), (after.ring(), two), |_| true);
/// assert!(movement.primaries().iter().all(|moved| moved.to == dogwood));
/// assert_eq!(movement.moved_width(), after.ring().width_of(dogwood));
/// // It gets a copy of each range that it gains, from the node that drops it.
/// assert!(movement.gains().iter().all(|gained| gained.node == dogwood));
/// assert!(movement.copies().iter().all(|sent| sent.to == dogwood));
/// assert_eq!(movement.copies().len(), movement.drops().len());
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Movement {
    primaries: Vec<Move>,
    copies: Vec<Transfer>,
    gains: Vec<Gained>,
    drops: Vec<Dropped>,
    rerouted: Vec<TokenRange>,
    to_copy: Vec<TokenRange>,
    lost: Vec<TokenRange>,
}

impl Movement {
    /// The difference from `before` to `after`, exact. `alive` says which owners can still send.
    /// O(nodes, plus the virtual nodes that changed times n); where many changed, or keys are
    /// replicated otherwise, O(virtual nodes of both rings, times n).
    ///
    /// ```
    /// use ringlab::{HashRing, ring::movement::Movement};
    /// let before = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut after = before.clone();
    /// after.remove("amber")?;
    /// let (amber, one) = (before.id("amber")?, 1.into());
    /// // It died, and had the only copies.
    /// let alive = |node| node != amber;
    /// let movement = Movement::between((before.ring(), one), (after.ring(), one), alive);
    /// assert_eq!(movement.lost_width(), before.ring().width_of(amber));
    /// assert!(movement.lost().iter().all(|range| before.ring().primary(range.to) == Some(amber)));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn between(
        before: (&Ring, Replication),
        after: (&Ring, Replication),
        alive: impl Fn(NodeId) -> bool,
    ) -> Self {
        Self::over(segments(before, after), before, after, alive)
    }

    /// The difference that shows in these segments.
    fn over(
        segments: Vec<TokenRange>,
        (before, was): (&Ring, Replication),
        (after, is): (&Ring, Replication),
        alive: impl Fn(NodeId) -> bool,
    ) -> Self {
        let mut found = Found::default();
        for range in segments {
            found.compare(
                range,
                before.preference_list(range.to, was),
                after.preference_list(range.to, is),
                &alive,
            );
        }
        found.finish()
    }

    /// Ranges whose primary changed. O(1), as are the other lists.
    ///
    /// ```
    /// use ringlab::HashRing;
    /// let before = HashRing::builder().node("amber").build()?;
    /// let after = HashRing::builder().node("birch").build()?;
    /// let movement = before.movement_to(&after, 1)?;
    /// // All of it, which is one range.
    /// assert_eq!(movement.exact().primaries().len(), 1);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn primaries(&self) -> &[Move] {
        &self.primaries
    }

    /// Who sends which range to whom, so that every owner after has its copy and all that was
    /// acknowledged: more than [`Self::gains`] where a lost node has no partner.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::movement::Movement};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let (two, one) = ((ring.ring(), 2.into()), (ring.ring(), 1.into()));
    /// // One copy less. The node that drops its copy may have a write that the other one lacks.
    /// let movement = Movement::between(two, one, |_| true);
    /// assert_eq!(movement.gains(), []);
    /// assert!(!movement.drops().is_empty());
    /// assert_eq!(movement.copies().len(), movement.drops().len());
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn copies(&self) -> &[Transfer] {
        &self.copies
    }

    /// Who holds which range from now on and did not before.
    ///
    /// ```
    /// let before = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut after = before.clone();
    /// after.add("cedar")?;
    /// let movement = before.movement_to(&after, 2)?;
    /// let mut gains = movement.exact().gains().iter();
    /// assert!(gains.all(|gained| movement.name(gained.node) == Some("cedar")));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn gains(&self) -> &[Gained] {
        &self.gains
    }

    /// Who holds which range no longer.
    ///
    /// ```
    /// let before = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut after = before.clone();
    /// after.remove("birch")?;
    /// let (movement, birch) = (before.movement_to(&after, 2)?, before.id("birch")?);
    /// assert!(movement.exact().drops().iter().all(|dropped| dropped.node == birch));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn drops(&self) -> &[Dropped] {
        &self.drops
    }

    /// Of the ranges with another primary, those that the new one held already.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::movement::Movement};
    /// let before = HashRing::builder().nodes(["amber", "birch", "cedar"]).build()?;
    /// let mut after = before.clone();
    /// after.remove("amber")?;
    /// let two = 2.into();
    /// // Who comes after the primary has a copy, and takes over at once.
    /// let movement = Movement::between((before.ring(), two), (after.ring(), two), |_| true);
    /// assert_eq!(movement.rerouted_width(), movement.moved_width());
    /// assert_eq!(movement.to_copy(), []);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn rerouted(&self) -> &[TokenRange] {
        &self.rerouted
    }

    /// Of the ranges with another primary, those that have to be sent to the new one first.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::movement::Movement};
    /// let before = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut after = before.clone();
    /// after.add("cedar")?;
    /// let two = 2.into();
    /// // The new node has nothing yet.
    /// let movement = Movement::between((before.ring(), two), (after.ring(), two), |_| true);
    /// assert_eq!(movement.to_copy_width(), movement.moved_width());
    /// assert_eq!(movement.rerouted(), []);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn to_copy(&self) -> &[TokenRange] {
        &self.to_copy
    }

    /// Ranges with new owners of which no living node has a copy; all ranges when no node stores any
    /// more.
    ///
    /// ```
    /// use ringlab::{HashRing, ring::movement::Movement};
    /// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let (one, two) = ((ring.ring(), 1.into()), (ring.ring(), 2.into()));
    /// // There is to be a second copy, and nobody lives who has the first.
    /// let movement = Movement::between(one, two, |_| false);
    /// assert_eq!(movement.lost_width(), ringlab::ring::TokenRange::RING_WIDTH);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn lost(&self) -> &[TokenRange] {
        &self.lost
    }

    /// How many tokens of [`TokenRange::RING_WIDTH`] have another primary. O(their ranges), as for
    /// the other widths.
    ///
    /// ```
    /// let before = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut after = before.clone();
    /// after.remove("birch")?;
    /// let (movement, birch) = (before.movement_to(&after, 1)?, before.id("birch")?);
    /// assert_eq!(movement.exact().moved_width(), before.ring().width_of(birch));
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn moved_width(&self) -> u128 {
        width(self.primaries.iter().map(|moved| moved.range))
    }

    /// How many tokens are in the ranges of [`Self::rerouted`].
    ///
    /// ```
    /// let before = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut after = before.clone();
    /// after.remove("birch")?;
    /// // Both had everything.
    /// let movement = before.movement_to(&after, 2)?;
    /// assert_eq!(movement.exact().rerouted_width(), movement.exact().moved_width());
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn rerouted_width(&self) -> u128 {
        width(self.rerouted.iter().copied())
    }

    /// How many tokens are in the ranges of [`Self::to_copy`].
    ///
    /// ```
    /// let before = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut after = before.clone();
    /// after.remove("birch")?;
    /// // Nobody else had what was there.
    /// let movement = before.movement_to(&after, 1)?;
    /// assert_eq!(movement.exact().to_copy_width(), movement.exact().moved_width());
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn to_copy_width(&self) -> u128 {
        width(self.to_copy.iter().copied())
    }

    /// How many tokens are in the ranges of [`Self::lost`].
    ///
    /// ```
    /// let before = ringlab::HashRing::builder().nodes(["amber", "birch"]).build()?;
    /// let mut after = before.clone();
    /// after.remove("birch")?;
    /// // Who leaves in good order sends what it has first.
    /// assert_eq!(before.movement_to(&after, 1)?.exact().lost_width(), 0);
    /// # Ok::<(), ringlab::ring::RingError>(())
    /// ```
    #[must_use]
    pub fn lost_width(&self) -> u128 {
        width(self.lost.iter().copied())
    }
}

/// The ranges whose primary changed, alone: what [`Movement::primaries`] tells under any
/// replication; none where nobody stores on one of both rings. O(nodes, plus the virtual nodes that
/// changed times their logarithm).
///
/// ```
/// use ringlab::{HashRing, ring::movement::primary_moves};
/// let before = HashRing::builder().nodes(["amber", "birch"]).build()?;
/// let mut after = before.clone();
/// after.add("cedar")?;
/// let moves = primary_moves(before.ring(), after.ring());
/// let moved: u128 = moves.iter().map(|moved| moved.range.width()).sum();
/// assert_eq!(moved, after.ring().width_of(after.id("cedar")?));
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[must_use]
pub fn primary_moves(before: &Ring, after: &Ring) -> Vec<Move> {
    let mut moves = Chain::default();
    primary_segments(before, after, |range, to| {
        if let Some(from) = before.primary(range.to)
            && from != to
        {
            moves.next(range, (from, to));
        }
    });
    moves_of(moves)
}

/// What everyone who held a range before sends to everyone who holds it after, so that each of
/// these has all that any of those had. O(virtual nodes of both rings, times n squared).
///
/// ```
/// use ringlab::{HashRing, ring::movement::exchanges, ring::TokenRange};
/// let ring = HashRing::builder().nodes(["amber", "birch"]).build()?;
/// let both = (ring.ring(), 2.into());
/// // Each sends all it has to the other.
/// let sent = exchanges(both, both);
/// assert_eq!(sent.len(), 2);
/// assert!(sent.iter().all(|sent| sent.range.width() == TokenRange::RING_WIDTH));
/// # Ok::<(), ringlab::ring::RingError>(())
/// ```
#[must_use]
pub fn exchanges(before: (&Ring, Replication), after: (&Ring, Replication)) -> Vec<Transfer> {
    let mut sent = Merger::default();
    for range in everywhere(before.0, after.0) {
        let sources = before.0.preference_list(range.to, before.1);
        let targets = after.0.preference_list(range.to, after.1);
        let pairs = sources
            .iter()
            .flat_map(|&from| targets.iter().map(move |&to| (from, to)));
        sent.next(
            range,
            pairs.filter(|(from, to)| from != to).collect::<Vec<_>>(),
        );
    }
    let transfer = |(range, (from, to))| Transfer { range, from, to };
    sent.finish().map(transfer).collect()
}

fn moves_of(merged: Chain<(NodeId, NodeId)>) -> Vec<Move> {
    let moved = |(range, (from, to))| Move { range, from, to };
    merged.finish().map(moved).collect()
}

fn width(ranges: impl Iterator<Item = TokenRange>) -> u128 {
    ranges.map(TokenRange::width).sum()
}
