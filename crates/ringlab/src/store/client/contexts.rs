//! What a client has read of each key: its writes carry it, and its next answers are held against it.

use std::collections::VecDeque;

use super::Client;
use crate::sorted::LongMap;
use crate::store::model::pair::Key;
use crate::store::model::version::{ClusterId, ContextError, Dot, Siblings, VersionVector};
use crate::store::protocol::message::Answer;

/// Keys whose context a client keeps; the oldest is forgotten, and read again when needed.
pub const CONTEXTS_MAX: usize = 4_096;
/// Uses that it remembers, to know which key that is.
const USES_MAX: usize = 4 * CONTEXTS_MAX;

/// What it knows of the keys that it used last.
#[derive(Clone, Debug, Default)]
pub(super) struct Contexts {
    by_key: LongMap<Key, Known>,
    /// Each use of a key, the last one last: of one that was used again the earlier ones say nothing.
    uses: VecDeque<(u64, Key)>,
    used: u64,
}

#[derive(Clone, Debug)]
struct Known {
    /// What it read last, and not what it read before: an answer that lacks a write, which is in no value
    /// made of it, must not have it replaced.
    read: VersionVector,
    /// The last versions that it wrote or was shown: an answer without them is behind.
    versions: Vec<Dot>,
    /// Whether these are deletions, which are forgotten one day.
    is_gone: bool,
    used: u64,
}

impl Client {
    /// What it has read of a key, for an end user to carry to another client of the cluster. O(actors).
    ///
    /// ```
    /// use ringlab::store::client::Client;
    /// use ringlab::store::model::pair::Key;
    /// use ringlab::store::model::version::{ClusterId, ContextError};
    /// let (key, ours, theirs) = (Key::new(b"cart")?, ClusterId(7), ClusterId(8));
    /// let (one, mut other) = (Client::default(), Client::default());
    /// let context = one.context(&key, ours);
    /// assert_eq!(other.take_context(key.clone(), &context, ours), Ok(()));
    /// let error = ContextError::OtherCluster { theirs: ours, ours: theirs };
    /// assert_eq!(other.take_context(key, &context, theirs), Err(error));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub fn context(&self, key: &Key, cluster: ClusterId) -> Vec<u8> {
        let nothing = VersionVector::default();
        self.contexts.of(key).unwrap_or(&nothing).encode(cluster)
    }

    /// Takes what another client of the cluster has read of a key for read: its next write replaces that, and
    /// nothing where the other one had read nothing. O(actors).
    ///
    /// # Errors
    ///
    /// [`ContextError`] for what no client of this cluster gave out. Nothing has changed then.
    ///
    /// ```
    /// use ringlab::store::client::Client;
    /// use ringlab::store::model::pair::Key;
    /// use ringlab::store::model::version::{ClusterId, ContextError};
    /// let (key, cluster) = (Key::new(b"cart")?, ClusterId(7));
    /// let refused = Client::default().take_context(key, b"tea", cluster);
    /// assert_eq!(refused, Err(ContextError::Corrupt));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    pub fn take_context(
        &mut self,
        key: Key,
        context: &[u8],
        cluster: ClusterId,
    ) -> Result<(), ContextError> {
        let context = VersionVector::decode(context, cluster)?;
        let versions = context.dots().collect();
        self.contexts.keep(key, context, (versions, false));
        Ok(())
    }

    /// Whether an answer lacks something that this client has written or read of the key.
    ///
    /// ```
    /// use ringlab::store::client::Client;
    /// use ringlab::store::protocol::message::Answer;
    /// use ringlab::store::model::pair::Key;
    /// use ringlab::store::model::version::Siblings;
    /// let siblings = Siblings::default();
    /// let nothing = Answer { siblings, replicas: Vec::new(), fallbacks: Vec::new() };
    /// assert!(!Client::default().is_ahead_of(&Key::new(b"cart")?, &nothing));
    /// # Ok::<(), ringlab::keyspace::KeyError>(())
    /// ```
    #[must_use]
    pub fn is_ahead_of(&self, key: &Key, answer: &Answer) -> bool {
        self.contexts.are_ahead_of(key, &answer.siblings)
    }

    /// Keys whose context it keeps.
    ///
    /// ```
    /// assert_eq!(ringlab::store::client::Client::default().contexts(), 0);
    /// ```
    #[must_use]
    pub fn contexts(&self) -> usize {
        self.contexts.by_key.len()
    }
}

impl Contexts {
    pub(super) fn of(&self, key: &Key) -> Option<&VersionVector> {
        self.by_key.get(key).map(|known| &known.read)
    }

    fn are_ahead_of(&self, key: &Key, siblings: &Siblings) -> bool {
        self.by_key.get(key).is_some_and(|known| {
            let is_forgotten = known.is_gone && siblings.is_empty();
            let lacks = |&dot: &Dot| !siblings.knows(dot);
            !is_forgotten && known.versions.iter().any(lacks)
        })
    }

    /// An answer that is taken, though it may lack what is known.
    pub(super) fn was_shown(&mut self, key: Key, siblings: &Siblings) {
        let known = match self.by_key.get(&key) {
            Some(known) if self.are_ahead_of(&key, siblings) => {
                (known.versions.clone(), known.is_gone)
            }
            _ => versions_of(siblings),
        };
        self.keep(key, siblings.context(), known);
    }

    /// What a write leaves to carry on: nothing when another writer's version stands beside it,
    /// which this client has not read and must not replace unseen.
    pub(super) fn wrote(&mut self, key: Key, siblings: &Siblings) {
        if siblings.versions().len() == 1 {
            self.keep(key, siblings.context(), versions_of(siblings));
        } else {
            self.forget(&key);
        }
    }

    pub(super) fn forget(&mut self, key: &Key) {
        self.by_key.remove(key);
    }

    fn keep(&mut self, key: Key, read: VersionVector, (versions, is_gone): (Vec<Dot>, bool)) {
        self.used += 1;
        let known = Known {
            read,
            versions,
            is_gone,
            used: self.used,
        };
        self.uses.push_back((self.used, key.clone()));
        self.by_key.insert(key, known);
        while (self.by_key.len() > CONTEXTS_MAX || self.uses.len() > USES_MAX)
            && let Some((used, key)) = self.uses.pop_front()
        {
            let known = self.by_key.get(&key);
            let is_last = known.is_some_and(|known| known.used == used);
            if is_last && self.by_key.len() > CONTEXTS_MAX {
                self.by_key.remove(&key);
            } else if is_last {
                self.uses.push_back((used, key));
            }
        }
    }
}

/// The versions of a cell, and whether they are deletions.
fn versions_of(siblings: &Siblings) -> (Vec<Dot>, bool) {
    let versions = siblings.versions().iter().map(|version| version.dot);
    (versions.collect(), siblings.values().next().is_none())
}
