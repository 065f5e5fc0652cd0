//! The background clients: an open-loop stream of reads and read-modify-writes.
//!
//! Requests need no timeout of their own, because faults spare the coordinator and its link to the
//! clients, and the coordinator answers by its deadline.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::protocol::Command;
use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::keyspace::Keyspace;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::{Answer, Outcome, RequestId};
use ringlab_core::time::Instant;

use super::key_chooser::KeyChooser;
use crate::engine::COORDINATOR;
use crate::lab::protocol::{RequestSample, Workload};
use crate::world::cluster::Cluster;
use crate::world::random::SimRng;

/// The first request number, far above those of the users' requests.
const FIRST_NUMBER: u64 = 1 << 62;

#[derive(Clone, Debug)]
pub(super) struct Traffic {
    workload: Workload,
    pub(super) keys: KeyChooser,
    /// Separate from the cluster's, so that branches with different faults get the same requests.
    rng: SimRng,
    /// When the workload was set, and the requests sent since.
    since: Instant,
    sent: u64,
    next_at: Instant,
    next_number: u64,
    pending: BTreeMap<u64, Pending>,
    /// The keys that users have asked for. A rewrite would outdate a user's causal context, and so turn
    /// their next put into a sibling.
    reserved: SortedSet<Key>,
}

#[derive(Clone, Debug)]
struct Pending {
    key: Key,
    began: Instant,
    is_write: bool,
}

impl Traffic {
    pub(super) fn new(workload: Workload, keyspace: Arc<Keyspace>, seed: u64) -> Self {
        let mut traffic = Self {
            workload,
            keys: KeyChooser::new(keyspace),
            rng: SimRng::new(!seed),
            since: Instant::ZERO,
            sent: 0,
            next_at: Instant::ZERO,
            next_number: FIRST_NUMBER,
            pending: BTreeMap::new(),
            reserved: SortedSet::new(),
        };
        traffic.schedule();
        traffic
    }

    pub(super) const fn workload(&self) -> Workload {
        self.workload
    }

    pub(super) fn set_workload(&mut self, workload: Workload, now: Instant) {
        (self.workload, self.since, self.sent) = (workload, now, 0);
        self.schedule();
    }

    /// Turns all further writes of `key` into reads, including those that are still at their own read.
    pub(super) fn reserve(&mut self, key: &[u8]) {
        self.reserved.extend(Key::new(key));
    }

    /// Returns when [`Self::send_next`] is due.
    pub(super) const fn next_at(&self) -> Instant {
        self.next_at
    }

    /// Sends the read that begins a request, and returns its number and key.
    pub(super) fn send_next(&mut self, cluster: &mut Cluster) -> Option<(u64, Key)> {
        self.sent += 1;
        self.schedule();
        let key = self.keys.choose(self.workload.skew, &mut self.rng)?;
        let is_write = self.rng.up_to(99) < self.workload.write_percent;
        let id = RequestId {
            number: self.next_number,
            leg: 0,
        };
        self.next_number += 1;
        cluster.request(COORDINATOR, id, Command::Get { key: key.clone() });
        self.pending.insert(
            id.number,
            Pending {
                key: key.clone(),
                began: cluster.now(),
                is_write,
            },
        );
        Some((id.number, key))
    }

    /// Returns the key of an unfinished request.
    pub(super) fn key_of(&self, id: RequestId) -> Option<&Key> {
        Some(&self.pending.get(&id.number)?.key)
    }

    /// Continues a request, or returns its result and latency if it is complete.
    pub(super) fn handle_reply(
        &mut self,
        id: RequestId,
        outcome: Outcome,
        cluster: &mut Cluster,
    ) -> Option<(RequestSample, Duration)> {
        let mut request = self.pending.remove(&id.number)?;
        if id.leg == 0 && self.reserved.contains(&request.key) {
            request.is_write = false;
        }
        if let Outcome::Values(answer) = &outcome
            && request.is_write
            && let Some(put) = rewrite(&request.key, answer)
        {
            cluster.request(COORDINATOR, RequestId { leg: 1, ..id }, put);
            self.pending.insert(id.number, request);
            return None;
        }
        let (ok, mut replicas, fallbacks) = match outcome {
            Outcome::Values(answer) | Outcome::Stored(answer) => {
                (true, answer.replicas, answer.fallbacks)
            }
            Outcome::QuorumUnreachable {
                replicas,
                fallbacks,
                ..
            } => (false, replicas, fallbacks),
            _ => (false, Vec::new(), Vec::new()),
        };
        replicas.extend(fallbacks.iter().map(|fallback| fallback.node));
        let sample = RequestSample {
            token: request.key.token(),
            is_write: request.is_write,
            ok,
            replicas,
        };
        Some((sample, cluster.now().since(request.began)))
    }

    /// Forgets the requests sent to a cluster that has been replaced.
    pub(super) fn abandon_requests(&mut self) {
        self.pending.clear();
    }

    /// Places each request in the middle of its time slot, so that it is never due at once.
    fn schedule(&mut self) {
        let offset = (self.sent * 1_000_000 + 500_000).checked_div(self.workload.rate.into());
        self.next_at = Instant(offset.map_or(u64::MAX, |offset| self.since.0 + offset));
    }
}

/// Returns the put that stores the value just read. Deleted keys and conflicting values are a
/// user's doing, and are left alone.
fn rewrite(key: &Key, answer: &Answer) -> Option<Command> {
    let value = answer.siblings.values().next()?;
    let mut versions = answer.siblings.versions().iter();
    versions
        .all(|version| version.value.as_ref() == Some(value))
        .then(|| Command::Put {
            key: key.clone(),
            context: answer.siblings.context(),
            value: value.clone(),
        })
}
