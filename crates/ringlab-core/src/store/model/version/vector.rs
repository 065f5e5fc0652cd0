//! Actors, dots and version vectors.

use smallvec::SmallVec;

use super::Fencing;
use crate::ring::NodeId;
use crate::sorted;

/// The lowest [`Actor::since`] that denotes a hint's actor.
pub(crate) const HINT_SINCE_MIN: u64 = 1 << 63;

/// The highest plausible counter. No actor assigns this many dots.
const COUNTER_MAX: u64 = 1 << 62;

/// The number of a key's first actors whose counters say nothing about their order.
const UNORDERED_ACTORS_MAX: usize = 8;

/// An identity that assigns dots: a node, qualified by the layout version in which it last received
/// ranges.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Actor {
    /// The node that assigns the dots.
    pub node: NodeId,
    /// The layout version since which the node has kept every record that it assigned dots in. On a
    /// fallback, a number above all layout versions that is unique to the hint.
    pub since: u64,
}

impl Actor {
    /// Returns whether this actor belongs to a hint.
    #[must_use]
    pub(crate) const fn is_hint(self) -> bool {
        self.since >= HINT_SINCE_MIN
    }
}

/// The permanently unique identifier of one write to a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Dot {
    /// The actor that assigned the dot.
    pub actor: Actor,
    /// The actor's counter, which starts at 1 and strictly increases.
    pub counter: u64,
}

impl Dot {
    /// The dot of every preloaded row. Like the rows, it is the same on all replicas.
    pub const PRELOADED: Self = Self {
        actor: Actor {
            node: NodeId(u32::MAX),
            since: 0,
        },
        counter: 1,
    };
}

/// A set of dots, stored as the highest counter of each actor. It describes the writes that a
/// client has read or that a version supersedes.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::store::model::version::{Dot, VersionVector};
/// let dot = |counter| Dot { counter, ..Dot::PRELOADED };
/// let mut read = VersionVector::default();
/// read.include(dot(2));
/// // A dot implies all earlier dots of the same actor.
/// assert!(read.includes(dot(1)) && !read.includes(dot(3)));
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct VersionVector {
    /// Sorted by actor, without duplicates or zero counters, so equal vectors encode identically.
    /// One entry is stored inline, which avoids a heap allocation for a key that has only one actor.
    pub(super) counters: SmallVec<(Actor, u64), 1>,
    /// Set only in the context of a write that has passed through a sequencer. It belongs to the
    /// [`Version`](super::Version), whose released fields cannot grow.
    pub(crate) fencing: Option<Fencing>,
}

impl VersionVector {
    /// Returns whether the vector includes `dot`. O(log actors).
    #[must_use]
    pub fn includes(&self, dot: Dot) -> bool {
        match self.find_actor(dot.actor) {
            Ok(index) => dot.counter <= self.counters[index].1,
            Err(_) => false,
        }
    }

    /// Returns whether the vector includes every dot of `other`. O(actors of other x log actors).
    #[must_use]
    pub fn covers(&self, other: &Self) -> bool {
        other.dots().all(|dot| self.includes(dot))
    }

    /// Adds `dot` and all earlier dots of its actor. O(actors).
    pub fn include(&mut self, dot: Dot) {
        match self.find_actor(dot.actor) {
            Ok(index) => {
                let counter = &mut self.counters[index].1;
                *counter = dot.counter.max(*counter);
            }
            Err(index) => self.counters.insert(index, (dot.actor, dot.counter)),
        }
    }

    /// Adds every dot of `other`. O(actors of both).
    pub fn join(&mut self, other: &Self) {
        for &(actor, counter) in &other.counters {
            self.include(Dot { actor, counter });
        }
    }

    /// Returns the vector reduced to at most `max_actors` entries.
    ///
    /// A smaller context supersedes fewer versions, so truncation may create false siblings but
    /// never loses a write. Entries are kept in this order of priority:
    ///
    /// 1. The actor of preloaded rows. A row is never removed, so it stays hidden only while some
    ///    version supersedes it.
    /// 2. Actors whose versions are being `replaced` by this write.
    /// 3. The writer's actor, `own`.
    /// 4. The actors that have written the key most recently. In a vector that is near its limit,
    ///    those have the highest counters: see `Siblings::counter_floor`.
    #[must_use]
    pub fn truncated(
        mut self,
        max_actors: usize,
        own: Actor,
        replaced: impl Fn(Actor) -> bool,
    ) -> Self {
        if self.counters.len() <= max_actors {
            return self;
        }
        let priority = |&(actor, counter): &(Actor, u64)| {
            let is_preloaded = actor == Dot::PRELOADED.actor;
            (is_preloaded, replaced(actor), actor == own, counter, actor)
        };
        sorted::sort_by_key(&mut self.counters, |entry| {
            std::cmp::Reverse(priority(entry))
        });
        self.counters.truncate(max_actors);
        sorted::sort(&mut self.counters);
        self
    }

    /// Returns the highest plausible counter, or 0 if the vector is far from `max_actors` entries.
    pub(super) fn counter_floor(&self, max_actors: usize) -> u64 {
        if self.len() < UNORDERED_ACTORS_MAX.min(max_actors / 2) {
            return 0;
        }
        let counters = self.counters.iter().map(|&(_, counter)| counter);
        let plausible = counters.filter(|&counter| counter <= COUNTER_MAX);
        plausible.max().unwrap_or_default()
    }

    /// Returns the counter of `actor`, or 0 if it is absent or exceeds [`COUNTER_MAX`].
    pub(crate) fn counter_of(&self, actor: Actor) -> u64 {
        let counter = self.find_actor(actor).map(|index| self.counters[index].1);
        let counter = counter.ok().filter(|&counter| counter <= COUNTER_MAX);
        counter.unwrap_or_default()
    }

    /// Returns whether the vector has no dots.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.counters.is_empty()
    }

    /// Returns the number of actors.
    #[must_use]
    pub fn len(&self) -> usize {
        self.counters.len()
    }

    /// Returns the highest dot of each actor, sorted by actor.
    pub fn dots(&self) -> impl Iterator<Item = Dot> {
        let counters = self.counters.iter();
        counters.map(|&(actor, counter)| Dot { actor, counter })
    }

    fn find_actor(&self, actor: Actor) -> Result<usize, usize> {
        self.counters.binary_search_by_key(&actor, |entry| entry.0)
    }
}
