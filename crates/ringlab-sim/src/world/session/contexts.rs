//! The session's cache of causal contexts, used for writes and for detecting stale reads.

use std::collections::{BTreeMap, VecDeque};

use super::Session;
use ringlab_core::internal::model::ContextError;
use ringlab_core::store::Answer;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::{ClusterId, Dot, Siblings, VersionVector};

/// Maximum number of cached contexts. The least recently used is evicted and re-read on demand.
pub(super) const CONTEXTS_MAX: usize = 4_096;
/// Maximum length of the queue that tracks recency.
const USES_MAX: usize = 4 * CONTEXTS_MAX;

/// An LRU cache of causal contexts by key.
#[derive(Clone, Debug, Default)]
pub(super) struct ContextCache {
    by_key: BTreeMap<Key, CachedContext>,
    /// Uses of keys, oldest first. An entry is obsolete if its key has a later tick.
    uses: VecDeque<(u64, Key)>,
    tick: u64,
}

#[derive(Clone, Debug)]
struct CachedContext {
    /// The context of the latest answer only. If that answer missed a version, a value derived from
    /// it must not supersede that version.
    context: VersionVector,
    /// The newest versions that the session wrote or read. An answer without them is stale.
    versions: Vec<Dot>,
    /// Whether `versions` are all tombstones, which the cluster eventually purges.
    is_deleted: bool,
    tick: u64,
}

impl Session {
    /// Exports the causal context of `key` for another session of the same cluster. O(actors).
    ///
    /// ```
    /// use ringlab_sim::internal::world::session::Session;
    /// use ringlab_core::store::model::pair::Key;
    /// use ringlab_core::store::model::version::ClusterId;
    /// use ringlab_core::internal::model::ContextError;
    /// let key = Key::new(b"cart")?;
    /// let cluster = ClusterId(7);
    /// let reader = Session::default();
    /// let mut writer = Session::default();
    /// let context = reader.context(&key, cluster);
    /// assert_eq!(writer.import_context(key.clone(), &context, cluster), Ok(()));
    ///
    /// let foreign = writer.import_context(key, &context, ClusterId(8));
    /// assert!(matches!(foreign, Err(ContextError::OtherCluster { .. })));
    /// # Ok::<(), ringlab_core::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub fn context(&self, key: &Key, cluster: ClusterId) -> Vec<u8> {
        let empty = VersionVector::default();
        self.contexts.get(key).unwrap_or(&empty).encode(cluster)
    }

    /// Imports a context exported by [`Session::context`]. The next write to `key` supersedes
    /// exactly the versions that the exporter had read, which may be none. O(actors).
    ///
    /// # Errors
    ///
    /// Returns [`ContextError`] if the context is corrupt or belongs to another cluster. The session
    /// is then unchanged.
    pub fn import_context(
        &mut self,
        key: Key,
        context: &[u8],
        cluster: ClusterId,
    ) -> Result<(), ContextError> {
        let context = VersionVector::decode(context, cluster)?;
        let versions = context.dots().collect();
        self.contexts.insert(key, context, versions, false);
        Ok(())
    }

    /// Returns whether `answer` is stale: it misses a version that this session has written or read.
    pub(super) fn is_ahead_of(&self, key: &Key, answer: &Answer) -> bool {
        self.contexts.is_stale(key, &answer.siblings)
    }

    /// Returns the number of cached contexts.
    #[cfg(test)]
    pub(crate) fn contexts(&self) -> usize {
        self.contexts.by_key.len()
    }
}

impl ContextCache {
    pub(super) fn get(&self, key: &Key) -> Option<&VersionVector> {
        self.by_key.get(key).map(|cached| &cached.context)
    }

    fn is_stale(&self, key: &Key, siblings: &Siblings) -> bool {
        self.by_key.get(key).is_some_and(|cached| {
            let is_purged = cached.is_deleted && siblings.is_empty();
            let is_missing = |&dot: &Dot| !siblings.knows(dot);
            !is_purged && cached.versions.iter().any(is_missing)
        })
    }

    /// Caches the context of an accepted read, even a stale one.
    pub(super) fn record_read(&mut self, key: Key, siblings: &Siblings) {
        let (versions, is_deleted) = match self.by_key.get(&key) {
            Some(cached) if self.is_stale(&key, siblings) => {
                (cached.versions.clone(), cached.is_deleted)
            }
            _ => versions_of(siblings),
        };
        self.insert(key, siblings.context(), versions, is_deleted);
    }

    /// Caches the context of a successful write, unless the write has siblings.
    ///
    /// The context then stays as it was. A context that includes the write's dot would also include
    /// the earlier dots of its actor, and so possibly a sibling that the session has not read.
    pub(super) fn record_write(&mut self, key: Key, siblings: &Siblings) {
        if siblings.versions().len() == 1 {
            let (versions, is_deleted) = versions_of(siblings);
            self.insert(key, siblings.context(), versions, is_deleted);
        }
    }

    fn insert(&mut self, key: Key, context: VersionVector, versions: Vec<Dot>, is_deleted: bool) {
        self.tick += 1;
        let cached = CachedContext {
            context,
            versions,
            is_deleted,
            tick: self.tick,
        };
        self.uses.push_back((self.tick, key.clone()));
        self.by_key.insert(key, cached);
        while (self.by_key.len() > CONTEXTS_MAX || self.uses.len() > USES_MAX)
            && let Some((tick, key)) = self.uses.pop_front()
        {
            let cached = self.by_key.get(&key);
            let is_latest_use = cached.is_some_and(|cached| cached.tick == tick);
            if is_latest_use && self.by_key.len() > CONTEXTS_MAX {
                self.by_key.remove(&key);
            } else if is_latest_use {
                self.uses.push_back((tick, key));
            }
        }
    }
}

/// Returns the dots of `siblings` and whether they are all tombstones.
fn versions_of(siblings: &Siblings) -> (Vec<Dot>, bool) {
    let versions = siblings.versions().iter().map(|version| version.dot);
    (versions.collect(), siblings.values().next().is_none())
}
