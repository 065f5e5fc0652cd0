//! Causality tracking with dotted version vectors.
//!
//! See Almeida, Baquero, Gonçalves, Preguiça and Fonte, "Scalable and Accurate Causality Tracking
//! for Eventually Consistent Stores" (2014).
//!
//! A version vector entry covers all of an actor's dots up to a counter. This is accurate only if a
//! reader that sees a dot has also seen, or seen superseded, every earlier dot of that actor for
//! the key. Two rules ensure it:
//!
//! 1. Dots are assigned by a *replica of the key*, not by an arbitrary coordinator. The replica
//!    adds the version to its stored record and sends the whole record, never the new version
//!    alone.
//! 2. A replica that drops a key and later regains it becomes a new actor, because the record it
//!    receives may lack dots that it assigned (the bug in riak_kv#679). Each hint has its own actor
//!    too, because a fallback deletes the hints it has delivered.

mod bytes;
mod confirmation;
pub(crate) mod context;
mod digest;
mod expiry;
mod fencing;
mod renewal;
mod vector;

use std::sync::Arc;

use crate::store::model::pair::Value;

pub use self::context::ClusterId;
pub use self::context::ContextError;
pub use self::fencing::FencingToken;
pub(crate) use self::fencing::{Fencing, Seal};
pub(crate) use self::vector::HINT_SINCE_MIN;
pub use self::vector::{Actor, Dot, VersionVector};

/// An immutable version of a key, created by one write.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version {
    /// The unique identifier of the write.
    pub dot: Dot,
    /// The versions that the writer had read, which this one supersedes.
    pub context: VersionVector,
    /// The value, or `None` for a tombstone.
    pub value: Option<Value>,
}

/// A key's record: the versions that no other version supersedes. Empty if the key was never
/// written.
///
/// Clones are cheap and share their versions until one is modified.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::store::model::pair::Value;
/// use ringlab::ring::NodeId;
/// use ringlab::store::model::version::{Actor, Dot, Siblings, VersionVector};
/// let dot = |node| Dot { actor: Actor { node: NodeId(node), since: 1 }, counter: 1 };
/// let (one, other) = (Value::new(b"one")?, Value::new(b"other")?);
///
/// // Two blind writes become siblings.
/// let mut record = Siblings::default();
/// record.write(dot(1), VersionVector::default(), Some(one));
/// record.write(dot(2), VersionVector::default(), Some(other.clone()));
/// assert_eq!(record.values().count(), 2);
///
/// // A write that has read both replaces them.
/// record.write(dot(3), record.context(), Some(other.clone()));
/// assert!(record.values().eq([&other]));
/// # Ok::<(), ringlab::store::model::pair::ValueTooLong>(())
/// ```
#[derive(Clone, Debug, Default, Eq, PartialOrd, Ord)]
pub struct Siblings {
    /// Sorted by dot.
    versions: Arc<[Version]>,
    /// Versions with a lower fencing token are dropped. See [`fencing`].
    fence: FencingToken,
}

impl Siblings {
    /// Creates the record of a preloaded row: one version with [`Dot::PRELOADED`].
    #[must_use]
    pub fn preloaded(value: Value) -> Self {
        let dot = Dot::PRELOADED;
        let context = VersionVector::default();
        Self {
            versions: Arc::new([Version {
                dot,
                context,
                value: Some(value),
            }]),
            fence: FencingToken::default(),
        }
    }

    /// Merges `other` into this record, dropping superseded versions. O(siblings of both).
    ///
    /// The merge is commutative, associative and idempotent as long as no context was truncated.
    pub fn join(&mut self, other: &Self) {
        // Both sides drop what is below the higher fence first, or the other side would bring it back.
        if self.fence > other.fence {
            let mut other = other.clone();
            other.raise_fence(self.fence);
            return self.join(&other);
        }
        self.raise_fence(other.fence);
        debug_assert_eq!(self.fence, other.fence);
        if Arc::ptr_eq(&self.versions, &other.versions) {
            return;
        }
        self.expire_like(other);
        let is_superseded = |version: &Version| any_supersedes(&other.versions, version.dot);
        if self.versions.iter().all(is_superseded) {
            self.versions = other.versions.clone();
            return;
        }
        let is_known = |version: &Version| self.knows(version.dot);
        if !self.versions.iter().any(is_superseded) && other.versions.iter().all(is_known) {
            return;
        }
        let survives = |version: &&Version| !is_superseded(version);
        let mut versions: Vec<Version> = self.versions.iter().filter(survives).cloned().collect();
        for version in &*other.versions {
            if let Err(index) = find_dot(&versions, version.dot)
                && !any_supersedes(&versions, version.dot)
            {
                versions.insert(index, version.clone());
            }
        }
        self.versions = versions.into();
    }

    /// Adds a version that supersedes those covered by `context`. O(siblings).
    ///
    /// The caller must supply a new `dot` whose actor stores this record.
    pub fn write(&mut self, dot: Dot, context: VersionVector, value: Option<Value>) {
        self.write_with(dot, context, value, usize::MAX);
    }

    /// Adds a version like [`write`](Self::write), keeping at most `max_actors` entries of its
    /// context. See [`VersionVector::truncated`].
    ///
    /// Contexts are truncated only here, when a version is created. Versions are immutable, so
    /// replicas with different limits still converge. (riak_kv truncated on merge, which kept its
    /// replicas from converging.)
    pub fn write_with(
        &mut self,
        dot: Dot,
        context: VersionVector,
        value: Option<Value>,
        max_actors: usize,
    ) {
        // A caller may reuse the context of an old version. Its fencing token is then below the fence, and
        // the next merge would drop the new version with it.
        let fencing = context.fencing.filter(|it| it.token >= self.fence);
        let survives = |version: &&Version| !context.includes(version.dot);
        let mut versions: Vec<Version> = self.versions.iter().filter(survives).cloned().collect();
        let index = find_dot(&versions, dot).expect_err("the caller never reuses a dot");
        let has_version = |actor| {
            let mut dots = self.versions.iter().flat_map(Version::dots);
            dots.any(|dot| dot.actor == actor)
        };
        let mut context = context.truncated_except_origins(max_actors, dot.actor, has_version);
        let kept = fencing.filter(|fencing| fencing.keeps_token);
        context.fencing = kept.map(|fencing| Fencing {
            raises_fence: false,
            ..fencing
        });
        let version = Version {
            dot,
            context,
            value,
        };
        self.versions = if versions.is_empty() {
            Arc::new([version])
        } else {
            versions.insert(index, version);
            versions.into()
        };
        if let Some(fencing) = fencing.filter(|fencing| fencing.raises_fence) {
            self.raise_fence(fencing.token);
        }
    }

    /// Returns the highest counter of `actor` in any version's dot or context, or 0.
    pub(crate) fn counter_of(&self, actor: Actor) -> u64 {
        let versions = self.versions.iter();
        let counters = versions.map(|version| {
            let own = (version.dot.actor == actor).then_some(version.dot.counter);
            version.context.counter_of(actor).max(own.unwrap_or(0))
        });
        counters.max().unwrap_or_default()
    }

    /// Returns a counter that the dot of a write with `context` must exceed, so that a later truncation
    /// to `max_actors` can tell which actors are the oldest.
    ///
    /// Nothing else orders the actors of different nodes, or those of a node that was wiped. So once a
    /// key has many actors, its counters work as a Lamport clock. The stored versions count too, because
    /// the write's own context may be old or empty.
    pub(crate) fn counter_floor(&self, context: &VersionVector, max_actors: usize) -> u64 {
        let stored = self.versions.iter().map(|version| &version.context);
        let floors = stored
            .chain([context])
            .map(|it| it.counter_floor(max_actors));
        floors.max().unwrap_or_default()
    }

    /// Returns the dots of the versions that `context` does not cover.
    pub fn unread(&self, context: &VersionVector) -> impl Iterator<Item = Dot> {
        let kept = self.versions.iter().filter(|v| !context.fences_off(v));
        kept.map(|version| version.dot)
            .filter(|&dot| !context.includes(dot))
    }

    /// Resolves the siblings to one version whose context covers all the others.
    ///
    /// The highest counter wins, then the highest actor, so replicas with the same versions agree.
    /// Nodes that know the wall-clock time use it as the counter of such writes.
    #[must_use]
    pub fn last_writer_wins(&self) -> Self {
        let winner = self
            .versions
            .iter()
            .max_by_key(|version| self.rank(version));
        let Some(winner) = winner else {
            return Self::default();
        };
        let mut context = winner.context.clone();
        for other in self.versions.iter().filter(|other| other.dot != winner.dot) {
            context.join_superseded(&other.context);
            context.include(other.dot);
        }
        let version = Version {
            context,
            ..winner.clone()
        };
        Self {
            versions: Arc::new([version]),
            fence: self.fence,
        }
    }

    /// Returns the causal context that a reader of this record passes to its next write.
    #[must_use]
    pub fn context(&self) -> VersionVector {
        let mut context = VersionVector::default();
        for version in &*self.versions {
            context.join_superseded(&version.context);
            context.include(version.dot);
        }
        context
    }

    /// Returns the versions, sorted by dot.
    #[must_use]
    pub fn versions(&self) -> &[Version] {
        &self.versions
    }

    /// Returns the values, skipping tombstones. An absent or deleted key has none.
    pub fn values(&self) -> impl Iterator<Item = &Value> {
        self.versions
            .iter()
            .filter_map(|version| version.value.as_ref())
    }

    /// Returns the total size of the values, in bytes.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.values().map(|value| value.bytes().len() as u64).sum()
    }

    /// Returns whether the record has no versions, not even a tombstone.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.versions.is_empty()
    }

    /// Returns whether the record contains or supersedes `dot`.
    #[must_use]
    pub fn knows(&self, dot: Dot) -> bool {
        self.find_dot(dot).is_ok() || self.supersedes(dot)
    }

    fn supersedes(&self, dot: Dot) -> bool {
        any_supersedes(&self.versions, dot)
    }

    fn find_dot(&self, dot: Dot) -> Result<usize, usize> {
        find_dot(&self.versions, dot)
    }
}

impl PartialEq for Siblings {
    /// Compares pointers first, because replicas usually share the allocation.
    fn eq(&self, other: &Self) -> bool {
        self.fence == other.fence
            && (Arc::ptr_eq(&self.versions, &other.versions) || self.versions == other.versions)
    }
}

fn any_supersedes(versions: &[Version], dot: Dot) -> bool {
    versions.iter().any(|version| version.context.includes(dot))
}

fn find_dot(versions: &[Version], dot: Dot) -> Result<usize, usize> {
    versions.binary_search_by_key(&dot, |version| version.dot)
}

#[cfg(test)]
mod tests;
