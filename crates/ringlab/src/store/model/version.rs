//! Versions of a key's value: dots, version vectors, siblings (dotted version vectors). It knows
//! no replicas, no messages.
//!
//! Almeida, Baquero, Gonçalves, Preguiça, Fonte: "Scalable and Accurate Causality Tracking for
//! Eventually Consistent Stores" (2014).
//!
//! A vector says "all dots of this actor up to this counter". That is only true of what a reader
//! saw when whoever sees a dot has also seen, or seen superseded, every earlier dot of that actor
//! for that key. Two rules give it:
//!
//! 1. The actor is a *replica of the key*, not any coordinator: it makes the new version in its
//!    stored cell, and the whole cell travels, never the new version alone.
//! 2. A replica that let a key go and received it again is a new actor, for it may have been
//!    handed a cell without dots that it gave itself (the mistake of riak_kv#679). So is each hint
//!    of a fallback, which forgets what it handed over.

mod bytes;
mod context;
mod vector;

use std::sync::Arc;

use crate::store::model::pair::Value;

pub use self::context::{ClusterId, ContextError};
pub(crate) use self::vector::SINCE_OF_HINT;
pub use self::vector::{Actor, Dot, VersionVector};

/// One write: never changed once made.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version {
    /// Its name.
    pub dot: Dot,
    /// What its writer had read: what it supersedes.
    pub context: VersionVector,
    /// What was written; `None` is a tombstone.
    pub value: Option<Value>,
}

/// A cell: the versions of a key that do not supersede each other; none for a key never written.
/// Cheap to clone: whoever was handed a cell shares it until there is another.
///
/// ```
/// use ringlab::store::model::pair::Value;
/// use ringlab::ring::NodeId;
/// use ringlab::store::model::version::{Actor, Dot, Siblings, VersionVector};
/// let dot = |node| Dot { actor: Actor { node: NodeId(node), since: 1 }, counter: 1 };
/// let (one, other) = (Value::new(b"one")?, Value::new(b"other")?);
///
/// // Two writers who have read nothing.
/// let mut cell = Siblings::default();
/// cell.write(dot(1), VersionVector::default(), Some(one));
/// cell.write(dot(2), VersionVector::default(), Some(other.clone()));
/// assert_eq!(cell.values().count(), 2);
///
/// // One who has read both.
/// cell.write(dot(3), cell.context(), Some(other.clone()));
/// assert!(cell.values().eq([&other]));
/// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
/// ```
#[derive(Clone, Debug, Default, Eq, PartialOrd, Ord)]
pub struct Siblings {
    /// By dot.
    versions: Arc<[Version]>,
}

impl Siblings {
    /// The cell of a bulk-loaded row.
    ///
    /// ```
    /// use ringlab::{store::model::pair::Value, store::model::version::Siblings};
    /// let value = Value::new(b"42")?;
    /// assert!(Siblings::loaded(value.clone()).values().eq([&value]));
    /// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
    /// ```
    #[must_use]
    pub fn loaded(value: Value) -> Self {
        let (dot, context) = (Dot::LOADED, VersionVector::default());
        Self {
            versions: Arc::new([Version {
                dot,
                context,
                value: Some(value),
            }]),
        }
    }

    /// Takes all that `other` knows: commutative, associative, idempotent, as long as no context was cut.
    /// O(siblings of both).
    ///
    /// ```
    /// use ringlab::store::model::pair::Value;
    /// use ringlab::store::model::version::{Dot, Siblings};
    /// let loaded = Siblings::loaded(Value::new(b"42")?);
    /// let mut newer = loaded.clone();
    /// newer.write(Dot { counter: 2, ..Dot::LOADED }, loaded.context(), None);
    /// let mut replica = loaded;
    /// replica.join(&newer);
    /// assert_eq!(replica, newer);
    /// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
    /// ```
    pub fn join(&mut self, other: &Self) {
        if Arc::ptr_eq(&self.versions, &other.versions) {
            return;
        }
        let is_gone = |version: &Version| supersede(&other.versions, version.dot);
        if self.versions.iter().all(is_gone) {
            self.versions = other.versions.clone();
            return;
        }
        let is_known = |version: &Version| self.knows(version.dot);
        if !self.versions.iter().any(is_gone) && other.versions.iter().all(is_known) {
            return;
        }
        let stays = |version: &&Version| !is_gone(version);
        let mut versions: Vec<Version> = self.versions.iter().filter(stays).cloned().collect();
        for version in &*other.versions {
            if let Err(place) = place(&versions, version.dot)
                && !supersede(&versions, version.dot)
            {
                versions.insert(place, version.clone());
            }
        }
        self.versions = versions.into();
    }

    /// Writes over what `context` has read. `dot` must be new, and its actor must have this cell
    /// in its store. O(siblings).
    ///
    /// ```
    /// use ringlab::store::model::version::{Dot, Siblings, VersionVector};
    /// let mut cell = Siblings::default();
    /// cell.write(Dot::LOADED, VersionVector::default(), None);
    /// assert_eq!((cell.versions().len(), cell.values().count()), (1, 0), "a tombstone");
    /// ```
    pub fn write(&mut self, dot: Dot, context: VersionVector, value: Option<Value>) {
        self.write_with(dot, context, value, usize::MAX);
    }

    /// Writes over what `context` has read, and keeps so many actors of it; see
    /// [`VersionVector::truncated`]. Only here, where a version is made, is a context ever cut: a
    /// version never changes, so replicas that keep more or fewer agree (riak_kv cut what it
    /// merged, and its replicas never did).
    ///
    /// ```
    /// use ringlab::store::model::version::{Dot, Siblings, VersionVector};
    /// let mut read = VersionVector::default();
    /// read.include(Dot::LOADED);
    /// let mut cell = Siblings::default();
    /// cell.write_with(Dot { counter: 2, ..Dot::LOADED }, read, None, 0);
    /// assert!(cell.versions()[0].context.is_empty());
    /// ```
    pub fn write_with(
        &mut self,
        dot: Dot,
        context: VersionVector,
        value: Option<Value>,
        actors: usize,
    ) {
        let stays = |version: &&Version| !context.includes(version.dot);
        let mut versions: Vec<Version> = self.versions.iter().filter(stays).cloned().collect();
        let place = place(&versions, dot)
            .expect_err("a dot is given once: the caller counts and never repeats");
        let is_here = |actor| {
            self.versions
                .iter()
                .any(|version| version.dot.actor == actor)
        };
        let version = Version {
            dot,
            context: context.truncated(actors, dot.actor, is_here),
            value,
        };
        versions.insert(place, version);
        self.versions = versions.into();
    }

    /// The largest counter of an actor that a writer of these versions had read, or 0.
    pub(crate) fn counter_of(&self, actor: Actor) -> u64 {
        let read = self.versions.iter();
        let read = read.map(|version| version.context.counter_of(actor));
        read.max().unwrap_or_default()
    }

    /// Versions that a reader of `context` has not read.
    ///
    /// ```
    /// use ringlab::store::model::pair::Value;
    /// use ringlab::store::model::version::{Dot, Siblings, VersionVector};
    /// let cell = Siblings::loaded(Value::new(b"42")?);
    /// assert!(cell.unread(&VersionVector::default()).eq([Dot::LOADED]));
    /// assert_eq!(cell.unread(&cell.context()).count(), 0);
    /// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
    /// ```
    pub fn unread(&self, context: &VersionVector) -> impl Iterator<Item = Dot> {
        let dots = self.versions.iter().map(|version| version.dot);
        dots.filter(|&dot| !context.includes(dot))
    }

    /// One of the versions, the same on every replica that has the same ones, as if its writer had
    /// read all others: the one with the highest counter, then of the highest actor. No clock is
    /// asked, for clocks that differ would only seem to know which was the last.
    ///
    /// ```
    /// use ringlab::store::model::version::{Dot, Siblings, VersionVector};
    /// let second = Dot { counter: 2, ..Dot::LOADED };
    /// let mut cell = Siblings::default();
    /// cell.write(second, VersionVector::default(), None);
    /// cell.write(Dot::LOADED, VersionVector::default(), None);
    /// let last = cell.last_alone();
    /// assert!(last.versions().iter().map(|version| version.dot).eq([second]));
    /// assert!(last.knows(Dot::LOADED));
    /// ```
    #[must_use]
    pub fn last_alone(&self) -> Self {
        let versions = self.versions.iter();
        let last = versions.max_by_key(|version| (version.dot.counter, version.dot.actor));
        let Some(last) = last else {
            return Self::default();
        };
        let mut context = last.context.clone();
        for other in self.versions.iter().filter(|other| other.dot != last.dot) {
            context.join(&other.context);
            context.include(other.dot);
        }
        let version = Version {
            context,
            ..last.clone()
        };
        Self {
            versions: Arc::new([version]),
        }
    }

    /// What a reader of this cell has read, and carries into its next write.
    ///
    /// ```
    /// use ringlab::store::model::pair::Value;
    /// use ringlab::store::model::version::{Dot, Siblings};
    /// assert!(Siblings::loaded(Value::new(b"42")?).context().includes(Dot::LOADED));
    /// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
    /// ```
    #[must_use]
    pub fn context(&self) -> VersionVector {
        let mut context = VersionVector::default();
        for version in &*self.versions {
            context.join(&version.context);
            context.include(version.dot);
        }
        context
    }

    /// The versions, by dot.
    ///
    /// ```
    /// use ringlab::store::model::pair::Value;
    /// use ringlab::store::model::version::{Dot, Siblings};
    /// assert_eq!(Siblings::loaded(Value::new(b"42")?).versions()[0].dot, Dot::LOADED);
    /// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
    /// ```
    #[must_use]
    pub fn versions(&self) -> &[Version] {
        &self.versions
    }

    /// The values, without tombstones; none when the key is not there.
    ///
    /// ```
    /// use ringlab::{store::model::pair::Value, store::model::version::Siblings};
    /// let values: Vec<_> = Siblings::loaded(Value::new(b"42")?).values().cloned().collect();
    /// assert_eq!(values[0].bytes(), b"42");
    /// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
    /// ```
    pub fn values(&self) -> impl Iterator<Item = &Value> {
        self.versions
            .iter()
            .filter_map(|version| version.value.as_ref())
    }

    /// What its values take, in bytes.
    ///
    /// ```
    /// use ringlab::{store::model::pair::Value, store::model::version::Siblings};
    /// assert_eq!(Siblings::loaded(Value::new(b"42")?).bytes(), 2);
    /// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
    /// ```
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.values().map(|value| value.bytes().len() as u64).sum()
    }

    /// Whether the key was never written.
    ///
    /// ```
    /// assert!(ringlab::store::model::version::Siblings::default().is_empty());
    /// ```
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.versions.is_empty()
    }

    /// Whether it holds `dot` or knows a version that supersedes it.
    ///
    /// ```
    /// use ringlab::store::model::pair::Value;
    /// use ringlab::store::model::version::{Dot, Siblings};
    /// let mut cell = Siblings::loaded(Value::new(b"42")?);
    /// cell.write(Dot { counter: 2, ..Dot::LOADED }, cell.context(), None);
    /// assert!(cell.knows(Dot::LOADED), "what replaced it is there");
    /// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
    /// ```
    #[must_use]
    pub fn knows(&self, dot: Dot) -> bool {
        self.place(dot).is_ok() || self.supersedes(dot)
    }

    fn supersedes(&self, dot: Dot) -> bool {
        supersede(&self.versions, dot)
    }

    fn place(&self, dot: Dot) -> Result<usize, usize> {
        place(&self.versions, dot)
    }
}

impl PartialEq for Siblings {
    /// Replicas mostly share a cell: then nothing of it is read.
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.versions, &other.versions) || self.versions == other.versions
    }
}

fn supersede(versions: &[Version], dot: Dot) -> bool {
    versions.iter().any(|version| version.context.includes(dot))
}

fn place(versions: &[Version], dot: Dot) -> Result<usize, usize> {
    versions.binary_search_by_key(&dot, |version| version.dot)
}

#[cfg(test)]
mod tests;
