//! A reference model of causality, against which stored siblings are compared.
//!
//! It derives what each write supersedes from the replies that clients received, using exact sets
//! of dots instead of version vectors.

use std::collections::{BTreeMap, BTreeSet};

use ringlab::store::model::pair::Key;
use ringlab::store::model::version::{Dot, Siblings};
use ringlab::store::protocol::message::{Command, Outcome, RequestId};

#[derive(Default)]
pub(crate) struct Causality {
    /// For each key, every write and the writes that it supersedes.
    writes: BTreeMap<Key, BTreeMap<Dot, BTreeSet<Dot>>>,
    /// The dots of tombstones.
    deletions: BTreeSet<Dot>,
    /// The causal history that each client last read for each key.
    read: BTreeMap<(usize, Key), BTreeSet<Dot>>,
    /// The client and key of each request, and what that client had read.
    requests: BTreeMap<RequestId, (usize, Key, BTreeSet<Dot>)>,
    /// Requests that delete.
    deletes: BTreeSet<RequestId>,
}

impl Causality {
    pub(crate) fn preload(&mut self, key: Key) {
        let writes = self.writes.entry(key).or_default();
        writes.insert(Dot::PRELOADED, BTreeSet::new());
    }

    pub(crate) fn on_request(&mut self, id: RequestId, client: usize, command: &Command) {
        let key = command.key().clone();
        let read = self.read.get(&(client, key.clone())).cloned();
        let read = read.unwrap_or_default();
        self.requests.insert(id, (client, key, read));
        if matches!(command, Command::Delete { .. }) {
            self.deletes.insert(id);
        }
    }

    /// Records the dot of a write. Fails if the key already has that dot.
    pub(crate) fn on_dot_assigned(&mut self, id: RequestId, dot: Dot) -> Result<(), String> {
        let (_, key, read) = &self.requests[&id];
        let writes = self.writes.entry(key.clone()).or_default();
        if self.deletes.contains(&id) {
            self.deletions.insert(dot);
        }
        match writes.insert(dot, read.clone()) {
            None => Ok(()),
            Some(_) => Err(format!("{dot:?} was assigned twice for {key:?}")),
        }
    }

    /// Records that a last-writer-wins write supersedes versions its client had not read.
    pub(crate) fn on_dropped(&mut self, id: RequestId, dot: Dot, versions: &[Dot]) {
        let (_, key, _) = &self.requests[&id];
        let Some(writes) = self.writes.get_mut(key) else {
            return;
        };
        let before = versions.iter().filter_map(|version| writes.get(version));
        let mut replaced: BTreeSet<Dot> = before.flatten().copied().collect();
        replaced.extend(versions);
        writes.entry(dot).or_default().extend(replaced);
    }

    pub(crate) fn key_of(&self, id: RequestId) -> &Key {
        &self.requests[&id].1
    }

    pub(crate) fn on_reply(&mut self, id: RequestId, outcome: &Outcome) {
        let (client, key, _) = self.requests[&id].clone();
        let siblings = match outcome {
            Outcome::Values(answer) => &answer.siblings,
            Outcome::Stored(answer) if answer.siblings.versions().len() == 1 => &answer.siblings,
            Outcome::Stored(_) => {
                // The client has not seen the siblings of its write, so it will read again.
                self.read.remove(&(client, key));
                return;
            }
            _ => return,
        };
        let known = self.history(&key, siblings);
        self.read.insert((client, key), known);
    }

    /// Records a last-writer-wins read. It returns one version, but its context also covers the
    /// hidden ones, so the client's next write supersedes them.
    pub(crate) fn on_merged_read(&mut self, id: RequestId, siblings: &Siblings) {
        let (client, key, _) = self.requests[&id].clone();
        let writes = self.writes.get(&key).into_iter().flatten();
        let covered = writes.map(|(dot, _)| *dot);
        let covered: Vec<Dot> = covered.filter(|&dot| siblings.knows(dot)).collect();
        self.read.entry((client, key)).or_default().extend(covered);
    }

    /// Returns the writes of a key that have not been superseded.
    pub(crate) fn expected(&self, key: &Key) -> BTreeSet<Dot> {
        let Some(writes) = self.writes.get(key) else {
            return BTreeSet::new();
        };
        let replaced: BTreeSet<Dot> = writes.values().flatten().copied().collect();
        let writes = writes.keys().copied();
        writes.filter(|dot| !replaced.contains(dot)).collect()
    }

    /// Like [`expected`](Self::expected), but considers only the acknowledged writes and the
    /// history of `cell`.
    pub(crate) fn expected_of(
        &self,
        key: &Key,
        acknowledged: &BTreeSet<Dot>,
        cell: &Siblings,
    ) -> BTreeSet<Dot> {
        let mut counted = self.history(key, cell);
        counted.extend(acknowledged);
        let writes = self.writes.get(key).into_iter().flatten();
        let counting = writes.filter(|(dot, _)| counted.contains(dot));
        let replaced: BTreeSet<Dot> = counting
            .flat_map(|(_, replaced)| replaced.clone())
            .collect();
        counted.difference(&replaced).copied().collect()
    }

    /// Returns whether only tombstones remain of a key.
    pub(crate) fn is_deleted(&self, key: &Key) -> bool {
        self.expected(key).is_subset(&self.deletions)
    }

    /// Drops the history of a purged key, so that later writes supersede nothing.
    pub(crate) fn forget(&mut self, key: &Key) {
        self.writes.remove(key);
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &Key> {
        self.writes.keys()
    }

    /// Returns whether `siblings` contains a write or its successor.
    pub(crate) fn has(&self, key: &Key, siblings: &Siblings, dot: Dot) -> bool {
        let writes = self.writes.get(key);
        siblings.versions().iter().any(|version| {
            let replaced = writes.and_then(|writes| writes.get(&version.dot));
            version.dot == dot || replaced.is_some_and(|replaced| replaced.contains(&dot))
        })
    }

    fn history(&self, key: &Key, siblings: &Siblings) -> BTreeSet<Dot> {
        let mut known = BTreeSet::new();
        for version in siblings.versions() {
            known.insert(version.dot);
            let replaced = self
                .writes
                .get(key)
                .and_then(|writes| writes.get(&version.dot));
            known.extend(replaced.into_iter().flatten());
        }
        known
    }
}
