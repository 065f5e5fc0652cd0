//! A reference model of causality, built from what clients have read.
//!
//! It tracks the exact set of writes that each write supersedes. Because it uses no version
//! vectors, it cannot share the store's bugs. The idea comes from riak_kv's `kv679_eqc`.

mod order;
mod renewals;
mod writes;

use std::collections::{BTreeMap, BTreeSet};

use ringlab_core::internal::protocol::{Command, Record, RequestKind};
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::{Dot, Siblings};
use ringlab_core::store::{Answer, Event, Outcome, RequestId};
use ringlab_core::time::Instant;

use ringlab_sim::internal::world::cluster::Observed;

pub(crate) use order::Intent;
pub use writes::Writes;

/// The user number of the requests that a simulated server makes.
const SERVER_USER: usize = usize::MAX;

/// A record of all client requests and the writes they produced.
#[derive(Clone, Debug, Default)]
pub struct Oracle {
    keys: BTreeMap<Key, KeyHistory>,
    requests: BTreeMap<RequestId, Request>,
    /// The writes whose context their coordinator read.
    replacing: BTreeSet<RequestId>,
    /// The puts with a time to live or a deadline.
    expiring: BTreeSet<RequestId>,
}

/// A request and the model's state when it was sent.
#[derive(Clone, Debug)]
pub struct Request {
    /// The index of the sending user.
    pub user: usize,
    /// The requested key.
    pub key: Key,
    /// Read, write or delete.
    pub kind: RequestKind,
    /// When the request was sent.
    pub began: Instant,
    /// The writes covered by the client's context.
    pub read: Writes,
    /// The key's writes that were acknowledged before the request was sent.
    pub acknowledged: Writes,
    /// The subset of `acknowledged` whose quorums had no fallbacks.
    pub acknowledged_by_owners: Writes,
}

/// The write history of one key.
#[derive(Clone, Debug, Default)]
pub struct KeyHistory {
    writes: Vec<Write>,
    /// The write index of each dot. A retried write can have several dots.
    dots: BTreeMap<Dot, usize>,
    acknowledged: Writes,
    acknowledged_by_owners: Writes,
    /// Writes covered by purged tombstones.
    purged: Writes,
    /// Writes dropped by last-writer-wins. Replicas may or may not still hold them.
    dropped: Writes,
    /// The origins of each renewal, by request number.
    renewals: BTreeMap<u64, Writes>,
    /// A simulated server's requests, by request number.
    orders: BTreeMap<u64, order::Order>,
    results: Writes,
}

/// A write that was assigned a dot.
#[derive(Clone, Debug)]
pub struct Write {
    /// The originating request, or `None` for a preloaded row.
    pub request: Option<RequestId>,
    /// Whether the write is a delete, or becomes one when its value expires.
    pub deletes: bool,
    /// The writes it supersedes, transitively.
    pub replaced: Writes,
}

/// A discrepancy between a stored record and the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// The record has neither this acknowledged write nor a superseding one.
    Lost(usize),
    /// The record still has this superseded write.
    Replaced(usize),
    /// The record has a dot that belongs to no known write.
    Foreign(Dot),
}

impl Oracle {
    /// Records that `key` has a preloaded row.
    pub fn record_preload(&mut self, key: &Key) {
        self.record_initial(key, Dot::PRELOADED);
    }

    /// Records that `key` starts with the version `dot`.
    pub(crate) fn record_initial(&mut self, key: &Key, dot: Dot) {
        let history = self.keys.entry(key.clone()).or_default();
        let index = history.add(dot, None, false, Writes::default());
        history.acknowledged.insert(index);
        history.acknowledged_by_owners.insert(index);
    }

    /// Records a request from a client whose context covers `read`.
    pub fn record_request(
        &mut self,
        id: RequestId,
        (user, began): (usize, Instant),
        (key, kind): (&Key, RequestKind),
        read: &Writes,
    ) {
        let history = self.keys.entry(key.clone()).or_default();
        let request = Request {
            user,
            key: key.clone(),
            kind,
            began,
            read: read.clone(),
            acknowledged: history.acknowledged.clone(),
            acknowledged_by_owners: history.acknowledged_by_owners.clone(),
        };
        self.requests.insert(id, request);
    }

    /// Records a request of a simulated server. A replacing write begins as a get.
    pub(crate) fn record_server_request(
        &mut self,
        id: RequestId,
        now: Instant,
        request: &ringlab_core::store::Request,
        read: &Writes,
    ) {
        let command = request.command();
        let kind = if request.is_replacing() {
            RequestKind::Get
        } else {
            command.kind()
        };
        self.record_request(id, (SERVER_USER, now), (command.key(), kind), read);
    }

    /// Records the write that follows the read of a replacing request, which found `versions`.
    /// Returns the request that wrote each of them, or `None` for a preloaded row.
    pub(crate) fn record_replacing_write(
        &mut self,
        id: RequestId,
        kind: RequestKind,
        now: Instant,
        versions: &[Dot],
    ) -> Vec<Option<RequestId>> {
        let get = self.requests[&previous_leg(id)].clone();
        let history = &self.keys[&get.key];
        let read = history.covered_by_dots(versions.iter().copied());
        let found = versions.iter().filter_map(|dot| history.dots.get(dot));
        let writers = found.map(|&index| history.writes[index].request).collect();
        self.record_request(id, (get.user, now), (&get.key, kind), &read);
        self.replacing.insert(id);
        writers
    }

    /// Returns the read that preceded the write `id`, if they make up a replacing request.
    pub(crate) fn read_before(&self, id: RequestId) -> Option<RequestId> {
        self.replacing.contains(&id).then(|| previous_leg(id))
    }

    /// Records that the write of request `id` was assigned `dot`.
    ///
    /// # Errors
    ///
    /// Returns a description if the dot was already used for this key or the request is unknown.
    pub fn record_dot(&mut self, id: RequestId, dot: Dot) -> Result<(), String> {
        let Some(request) = self.requests.get(&id) else {
            return Err(format!("{dot:?} was assigned to unknown request {id:?}"));
        };
        let history = self.keys.entry(request.key.clone()).or_default();
        if history.dots.contains_key(&dot) {
            let key = &request.key;
            return Err(format!(
                "{key:?}: {dot:?} was assigned a second time, to {id:?}"
            ));
        }
        let is_from_request = |write: &Write| write.request == Some(id);
        match history.writes.iter().position(is_from_request) {
            Some(index) => {
                history.dots.insert(dot, index);
            }
            None => {
                let deletes = request.kind == RequestKind::Delete || self.expiring.contains(&id);
                history.add(dot, Some(id), deletes, request.read.clone());
            }
        }
        Ok(())
    }

    /// Records an acknowledgement. Returns the write's index if `answer` contains or supersedes it.
    pub fn record_ack(&mut self, id: RequestId, answer: &Answer) -> Option<usize> {
        let request = self.requests.get(&id)?;
        let history = self.keys.get_mut(&request.key)?;
        let is_from_request = |write: &Write| write.request == Some(id);
        let index = history.writes.iter().position(is_from_request)?;
        let is_known = history.covered_by(&answer.siblings).contains(index);
        if history.may_be_missed(id) {
            return is_known.then_some(index);
        }
        history.acknowledged.insert(index);
        if answer.fallbacks.is_empty() {
            history.acknowledged_by_owners.insert(index);
        }
        is_known.then_some(index)
    }

    /// Records that a replica purged a tombstone-only record. The writes it covered may now be
    /// absent.
    pub fn record_purge(&mut self, key: &Key, record: &Siblings) {
        if let Some(history) = self.keys.get_mut(key) {
            let known = history.covered_by(record);
            history.purged.extend(&known);
        }
    }

    /// Records that last-writer-wins dropped these concurrent versions.
    pub fn record_drop(&mut self, id: RequestId, versions: &[Dot]) {
        let Some(request) = self.requests.get(&id) else {
            return;
        };
        if let Some(history) = self.keys.get_mut(&request.key) {
            for index in versions.iter().filter_map(|dot| history.dots.get(dot)) {
                history.dropped.insert(*index);
                history.dropped.extend(&history.writes[*index].replaced);
            }
        }
    }

    /// Records the dot, acknowledgement, purge or drop in an observation, if it has one.
    ///
    /// # Errors
    ///
    /// Fails like [`Self::record_dot`].
    pub fn record(&mut self, observation: &Observed) -> Result<(), String> {
        match observation {
            Observed::Requested(_, id, request) if expires(request) => {
                self.expiring.insert(*id);
            }
            Observed::Event(_, Event::DotAssigned { request, dot }) => {
                self.record_dot(*request, *dot)?
            }
            Observed::Event(_, Event::Dropped { request, versions }) => {
                self.record_drop(*request, versions);
            }
            Observed::Appended(_, _, Record::Forgotten(records)) => {
                for (key, record) in records.iter() {
                    self.record_purge(key, record);
                }
            }
            Observed::Replied(_, id, Outcome::Stored(answer)) => {
                self.record_ack(*id, answer);
            }
            _ => {}
        }
        Ok(())
    }

    /// Looks up a request by id.
    #[must_use]
    pub fn request(&self, id: RequestId) -> Option<&Request> {
        self.requests.get(&id)
    }

    /// Returns the writes that a client has seen after reading `siblings`.
    #[must_use]
    pub fn read(&self, key: &Key, siblings: &Siblings) -> Writes {
        self.keys
            .get(key)
            .map(|history| history.covered_by(siblings))
            .unwrap_or_default()
    }

    /// Returns every preloaded or requested key with its history.
    pub fn keys(&self) -> impl Iterator<Item = (&Key, &KeyHistory)> {
        self.keys.iter()
    }

    /// Returns the history of `key`.
    #[must_use]
    pub fn history(&self, key: &Key) -> Option<&KeyHistory> {
        self.keys.get(key)
    }
}

fn expires(request: &ringlab_core::store::Request) -> bool {
    request.ttl().is_some()
        || matches!(request.command(), Command::Put { value, .. } if value.expires_at().is_some())
}

const fn previous_leg(id: RequestId) -> RequestId {
    RequestId {
        leg: id.leg - 1,
        ..id
    }
}

impl KeyHistory {
    /// Returns the writes that `siblings` contain or supersede.
    #[must_use]
    pub fn covered_by(&self, siblings: &Siblings) -> Writes {
        self.covered_by_dots(siblings.versions().iter().map(|version| version.dot))
    }

    fn covered_by_dots(&self, dots: impl Iterator<Item = Dot>) -> Writes {
        let mut known = Writes::default();
        for dot in dots {
            if let Some(&index) = self.dots.get(&dot) {
                known.insert(index);
                known.extend(&self.writes[index].replaced);
            }
        }
        known
    }

    /// Returns the writes that `siblings` contain, supersede or end, plus all purged writes.
    fn accounted_for(&self, siblings: &Siblings) -> Writes {
        let mut known = self.covered_by(siblings);
        known.extend(&self.purged);
        self.add_ended_renewals(&mut known);
        self.add_overwritten(&mut known);
        known
    }

    /// Compares a converged record with the model. It must cover every acknowledged write and
    /// contain no superseded one.
    #[must_use]
    pub fn flaws(&self, siblings: &Siblings) -> Vec<Flaw> {
        let mut known = self.accounted_for(siblings);
        known.extend(&self.dropped);
        let lost = self.acknowledged.without(&known).map(Flaw::Lost);
        let mut flaws: Vec<Flaw> = lost.collect();
        let mut replaced = self.purged_values();
        let present = siblings.versions().iter().map(|version| version.dot);
        for &index in present.filter_map(|dot| self.dots.get(&dot)) {
            replaced.extend(&self.writes[index].replaced);
        }
        for index in self.acknowledged.iter() {
            replaced.extend(&self.writes[index].replaced);
        }
        for version in siblings.versions() {
            match self.dots.get(&version.dot) {
                None => flaws.push(Flaw::Foreign(version.dot)),
                Some(&index) if replaced.contains(index) => flaws.push(Flaw::Replaced(index)),
                Some(_) => {}
            }
        }
        flaws
    }

    /// Counts the acknowledged writes missing from `siblings` because last-writer-wins dropped
    /// them.
    #[must_use]
    pub fn dropped_from(&self, siblings: &Siblings) -> usize {
        let known = self.accounted_for(siblings);
        let lost = self.acknowledged.without(&known);
        lost.filter(|&index| self.dropped.contains(index)).count()
    }

    /// Returns the writes in `required` that `siblings` do not cover, excluding purged and dropped
    /// writes.
    pub fn unseen(&self, required: &Writes, siblings: &Siblings) -> Vec<usize> {
        self.missing_from(required, self.covered_by(siblings))
    }

    /// Returns the writes in `required` that are neither in `seen`, ended by it, purged nor dropped.
    pub(crate) fn missing_from(&self, required: &Writes, mut seen: Writes) -> Vec<usize> {
        seen.extend(&self.purged);
        seen.extend(&self.dropped);
        self.add_ended_renewals(&mut seen);
        self.add_overwritten(&mut seen);
        required.without(&seen).collect()
    }

    /// Returns the values in `siblings` that had been deleted and purged.
    pub fn resurrected(&self, siblings: &Siblings) -> Vec<usize> {
        let purged = self.purged_values();
        let dots = siblings.versions().iter().map(|version| version.dot);
        let present = dots.filter_map(|dot| self.dots.get(&dot).copied());
        present.filter(|&index| purged.contains(index)).collect()
    }

    /// Returns the purged writes other than deletes. A tombstone may reappear, but a value must
    /// not.
    fn purged_values(&self) -> Writes {
        let writes = self.purged.iter();
        writes
            .filter(|&index| !self.writes[index].deletes)
            .collect()
    }

    /// Returns the number of dots assigned to a write.
    #[must_use]
    pub fn dot_count(&self, index: usize) -> usize {
        self.dots.values().filter(|&&other| other == index).count()
    }

    /// Returns all writes, in the order they were first assigned a dot.
    #[must_use]
    pub fn writes(&self) -> &[Write] {
        &self.writes
    }

    /// Returns the acknowledged writes.
    #[must_use]
    pub const fn acknowledged(&self) -> &Writes {
        &self.acknowledged
    }

    fn add(
        &mut self,
        dot: Dot,
        request: Option<RequestId>,
        deletes: bool,
        replaced: Writes,
    ) -> usize {
        let index = self.writes.len();
        self.dots.insert(dot, index);
        self.writes.push(Write {
            request,
            deletes,
            replaced,
        });
        index
    }
}

#[cfg(test)]
mod tests;
