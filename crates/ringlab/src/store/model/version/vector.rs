//! Dots, and what a reader has seen as a largest one of each actor.

use crate::ring::NodeId;
use crate::sorted::{sort, sort_by_key};

/// From this number on, [`Actor::since`] is a hint's own.
pub(crate) const SINCE_OF_HINT: u64 = 1 << 63;

/// A higher counter is none: no actor lives for so long.
const COUNTER_MAX: u64 = 1 << 62;

/// Who gives dots: a node since the layout version in which it last received ranges.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Actor {
    /// The node.
    pub node: NodeId,
    /// The layout version since when it keeps every cell that it gave dots in; for what a fallback
    /// names, a number above all versions that is the hint's own.
    pub since: u64,
}

impl Actor {
    /// Whether it is a hint's own.
    ///
    /// ```
    /// use ringlab::store::model::version::Actor;
    /// assert!(!Actor { since: 1, ..Actor::default() }.is_hint());
    /// ```
    #[must_use]
    pub const fn is_hint(self) -> bool {
        self.since >= SINCE_OF_HINT
    }
}

/// The name of one write of a key: unique for ever.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Dot {
    /// Who gave it.
    pub actor: Actor,
    /// From 1, growing, never given twice.
    pub counter: u64,
}

impl Dot {
    /// The dot of every bulk-loaded row: the same on each replica, as the rows are.
    pub const LOADED: Self = Self {
        actor: Actor {
            node: NodeId(u32::MAX),
            since: 0,
        },
        counter: 1,
    };
}

/// The dots that a client has read, and a version supersedes: for each actor a largest counter.
///
/// ```
/// use ringlab::store::model::version::{Dot, VersionVector};
/// let dot = |counter| Dot { counter, ..Dot::LOADED };
/// let mut read = VersionVector::default();
/// read.include(dot(2));
/// // Who has read a dot has read all before it of the same actor.
/// assert!(read.includes(dot(1)) && !read.includes(dot(3)));
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct VersionVector {
    /// By actor, each once, counters above 0: equal vectors are equal bytes.
    pub(super) counters: Vec<(Actor, u64)>,
}

impl VersionVector {
    /// Whether `dot` was read. O(log actors).
    ///
    /// ```
    /// use ringlab::store::model::version::{Dot, VersionVector};
    /// let mut read = VersionVector::default();
    /// assert!(!read.includes(Dot::LOADED));
    /// read.include(Dot::LOADED);
    /// assert!(read.includes(Dot::LOADED));
    /// ```
    #[must_use]
    pub fn includes(&self, dot: Dot) -> bool {
        match self.place(dot.actor) {
            Ok(place) => dot.counter <= self.counters[place].1,
            Err(_) => false,
        }
    }

    /// Whether all of `other` was read, too. O(actors of other, times log actors).
    ///
    /// ```
    /// use ringlab::store::model::version::{Dot, VersionVector};
    /// let (mut more, less) = (VersionVector::default(), VersionVector::default());
    /// more.include(Dot::LOADED);
    /// assert!(more.covers(&less) && !less.covers(&more));
    /// ```
    #[must_use]
    pub fn covers(&self, other: &Self) -> bool {
        other.dots().all(|dot| self.includes(dot))
    }

    /// Notes that `dot`, and all of its actor before it, was read. O(actors).
    ///
    /// ```
    /// use ringlab::store::model::version::{Dot, VersionVector};
    /// let mut read = VersionVector::default();
    /// read.include(Dot { counter: 7, ..Dot::LOADED });
    /// assert!(read.includes(Dot::LOADED), "an earlier one of the same actor");
    /// ```
    pub fn include(&mut self, dot: Dot) {
        match self.place(dot.actor) {
            Ok(place) => {
                let counter = &mut self.counters[place].1;
                *counter = dot.counter.max(*counter);
            }
            Err(place) => self.counters.insert(place, (dot.actor, dot.counter)),
        }
    }

    /// Notes that all of `other` was read. O(actors of both).
    ///
    /// ```
    /// use ringlab::store::model::version::{Dot, VersionVector};
    /// let (mut one, mut other) = (VersionVector::default(), VersionVector::default());
    /// other.include(Dot::LOADED);
    /// one.join(&other);
    /// assert_eq!(one, other);
    /// ```
    pub fn join(&mut self, other: &Self) {
        for &(actor, counter) in &other.counters {
            self.include(Dot { actor, counter });
        }
    }

    /// The same with so many actors at most. Dropped last is that of loaded rows: a row stays below its
    /// key for ever, and only a version that has read it hides it. Before it go the actors of what is
    /// `replaced` right now, and before them `own`. Dropped first are those of hints, which give no dots
    /// any more once they are handed over; then lives of a node with a lower number than another, which are
    /// mostly over; then those since whose first layout version is longest ago; then those who gave the
    /// fewest dots.
    ///
    /// Whoever has read less supersedes less: a version may stand beside one that it replaced, and
    /// none is lost.
    ///
    /// ```
    /// use ringlab::store::model::version::{Actor, Dot, VersionVector};
    /// let since = |since| Actor { since, ..Actor::default() };
    /// let mut read = VersionVector::default();
    /// (1..=9).for_each(|version| read.include(Dot { actor: since(version), counter: 1 }));
    /// let short = read.truncated(2, since(1), |_| false);
    /// // Its own, and the youngest.
    /// assert!(short.includes(Dot { actor: since(1), counter: 1 }));
    /// assert!(short.includes(Dot { actor: since(9), counter: 1 }));
    /// assert_eq!(short.len(), 2);
    /// ```
    #[must_use]
    pub fn truncated(
        mut self,
        actors: usize,
        own: Actor,
        replaced: impl Fn(Actor) -> bool,
    ) -> Self {
        if self.counters.len() <= actors {
            return self;
        }
        let known = self.counters.clone();
        let is_over = |actor: Actor| {
            let is_later = |other: Actor| other.node == actor.node && other > actor;
            known
                .iter()
                .any(|&(other, _)| is_later(other) && !other.is_hint())
        };
        let worth = |&(actor, counter): &(Actor, u64)| {
            (
                actor == Dot::LOADED.actor,
                replaced(actor),
                actor == own,
                !actor.is_hint(),
                !is_over(actor),
                actor.since,
                counter,
                actor.node,
            )
        };
        sort_by_key(&mut self.counters, |entry| std::cmp::Reverse(worth(entry)));
        self.counters.truncate(actors);
        sort(&mut self.counters);
        self
    }

    /// The largest counter of an actor that can be, or 0.
    pub(crate) fn counter_of(&self, actor: Actor) -> u64 {
        let counter = self.place(actor).map(|place| self.counters[place].1);
        let counter = counter.ok().filter(|&counter| counter <= COUNTER_MAX);
        counter.unwrap_or_default()
    }

    /// Whether nothing was read.
    ///
    /// ```
    /// assert!(ringlab::store::model::version::VersionVector::default().is_empty());
    /// ```
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.counters.is_empty()
    }

    /// How many actors it names.
    ///
    /// ```
    /// use ringlab::store::model::version::{Dot, VersionVector};
    /// let mut read = VersionVector::default();
    /// (1..=9).for_each(|counter| read.include(Dot { counter, ..Dot::LOADED }));
    /// assert_eq!(read.len(), 1);
    /// ```
    #[must_use]
    pub fn len(&self) -> usize {
        self.counters.len()
    }

    /// The largest dot of each actor, by actor.
    pub(crate) fn dots(&self) -> impl Iterator<Item = Dot> {
        let counters = self.counters.iter();
        counters.map(|&(actor, counter)| Dot { actor, counter })
    }

    fn place(&self, actor: Actor) -> Result<usize, usize> {
        self.counters.binary_search_by_key(&actor, |entry| entry.0)
    }
}
