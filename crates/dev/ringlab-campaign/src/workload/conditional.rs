//! Conditional writes and values that expire, on keys of their own.
//!
//! This workload acts as a server whose nodes share its process, and passes all its writes through a
//! [`Sequencer`]. Each operation reads a key and then races several writes that require the tag that
//! it read, or an older one. Some of the writes are plain, and some of the values expire.

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::{Key, Value};
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Condition, ETag, Outcome, Request, RequestId, Sequencer};
use ringlab_core::time::Instant;

use crate::oracle::{Oracle, Writes};
use ringlab_sim::internal::world::cluster::{Cluster, Node};
use ringlab_sim::internal::world::random::SimRng;

const KEYS: u32 = 4;
/// Keeps request numbers distinct from those of the users.
const REQUEST_NUMBER_OFFSET: u64 = 1 << 41;
/// How long a request waits for its coordinator.
const TIMEOUT: Duration = Duration::from_millis(500);
const TTL_MAX: Duration = Duration::from_millis(300);
/// How many of a key's latest reads a write may take its tag from.
const READS_REUSED_MAX: u32 = 3;

pub(crate) struct ConditionalWrites {
    rng: SimRng,
    /// `None` lets writes run at once, to test that the check of tags can fail.
    sequencer: Option<Sequencer<usize>>,
    /// Every request so far, and the writes that its context covers. A put's value is its index.
    requests: Vec<(Request, Writes)>,
    /// The timeouts of the requests that have been sent and not answered, by index.
    deadlines: BTreeMap<usize, Instant>,
    /// The results of all reads.
    reads: BTreeMap<Key, Vec<Siblings>>,
    /// The request that succeeded with each tag.
    winners: BTreeMap<(Key, ETag), RequestId>,
}

impl ConditionalWrites {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            rng: SimRng::new(seed),
            sequencer: Some(Sequencer::default()),
            requests: Vec::new(),
            deadlines: BTreeMap::new(),
            reads: BTreeMap::new(),
            winners: BTreeMap::new(),
        }
    }

    #[cfg(test)]
    pub(crate) fn remove_sequencer(&mut self) {
        self.sequencer = None;
    }

    /// Returns the number of acknowledged writes that required a tag.
    #[cfg(test)]
    pub(crate) fn successes(&self) -> usize {
        self.winners.len()
    }

    pub(crate) fn start_operation(&mut self, cluster: &mut Cluster, oracle: &mut Oracle) {
        let name = format!("conditional-{}", self.rng.up_to(KEYS - 1));
        let key = Key::new(name.as_bytes()).expect("the name is short");
        self.requests.push((Request::get(key), Writes::default()));
        self.send(self.requests.len() - 1, cluster, oracle);
    }

    /// Forgets all requests in progress, as a process does when it is killed.
    pub(crate) fn restart(&mut self) {
        self.deadlines.clear();
        self.sequencer = self.sequencer.as_ref().map(|_| Sequencer::default());
    }

    /// Returns `None` if no request is in progress.
    pub(crate) fn next_timeout(&self) -> Option<Instant> {
        // Requests are sent out of order, so the first is not always the earliest.
        self.deadlines.values().min().copied()
    }

    pub(crate) fn handle_timeouts(&mut self, cluster: &mut Cluster, oracle: &mut Oracle) {
        let now = cluster.now();
        let expired = self.deadlines.extract_if(.., |_, at| *at <= now);
        for (index, _) in expired.collect::<Vec<_>>() {
            self.end_turn(index, cluster, oracle);
        }
    }

    /// Handles the reply to any request. Fails if another write has succeeded with the same tag
    /// (C8). That holds only for replies that arrive in time, so no checker can tell.
    pub(crate) fn receive(
        &mut self,
        id: RequestId,
        outcome: &Outcome,
        cluster: &mut Cluster,
        oracle: &mut Oracle,
    ) -> Result<(), String> {
        let index = id.number.checked_sub(REQUEST_NUMBER_OFFSET);
        let index = index.and_then(|index| usize::try_from(index).ok());
        let Some(index) = index.filter(|index| self.deadlines.remove(index).is_some()) else {
            return Ok(());
        };
        let request = self.requests[index].0.clone();
        let key = request.command().key();
        if let Outcome::Values(answer) = outcome {
            self.race(key, &answer.siblings, cluster, oracle);
        }
        self.end_turn(index, cluster, oracle);
        if let (Outcome::Stored(_), Some(Condition::Matches(tags))) = (outcome, request.condition())
            && let Some(other) = self.winners.insert((key.clone(), tags[0]), id)
        {
            return Err(format!(
                "{key:?}: {other:?} and {id:?} both succeeded with tag {}",
                tags[0]
            ));
        }
        Ok(())
    }

    /// Submits up to three writes to a key that has just been read.
    fn race(&mut self, key: &Key, found: &Siblings, cluster: &mut Cluster, oracle: &mut Oracle) {
        let reads = self.reads.entry(key.clone()).or_default();
        reads.push(found.clone());
        for _ in 0..=self.rng.up_to(2) {
            let reads = &self.reads[key];
            let age = self.rng.up_to(2 * READS_REUSED_MAX);
            let age = age.saturating_sub(READS_REUSED_MAX) as usize;
            let expected = reads[reads.len().saturating_sub(1 + age)].clone();
            let (index, write) = (self.requests.len(), self.draw_write(key, &expected));
            let admitted = match &mut self.sequencer {
                Some(sequencer) => sequencer.admit(&write, index),
                None => Some(index),
            };
            self.requests.push((write, oracle.read(key, &expected)));
            if let Some(index) = admitted {
                self.send(index, cluster, oracle);
            }
        }
    }

    fn draw_write(&mut self, key: &Key, expected: &Siblings) -> Request {
        let value = Value::new(self.requests.len().to_string().as_bytes());
        let put = Request::put(key.clone(), value.expect("a number is short"));
        let write = match self.rng.up_to(7) {
            0 => Request::delete(key.clone()),
            1 | 2 => put.with_ttl(Duration::from_micros(self.rng.micros_up_to(TTL_MAX).into())),
            _ => put,
        };
        match (self.rng.up_to(9), expected.etag()) {
            (0, _) => write.replacing(),
            (1, _) => write.with_context(&expected.context()),
            (_, None) => write.with_condition(Condition::Absent),
            (_, Some(tag)) => write.with_condition(Condition::Matches(vec![tag])),
        }
    }

    /// Sends a request to a random node that is up. Without one, the request times out.
    fn send(&mut self, index: usize, cluster: &mut Cluster, oracle: &mut Oracle) {
        self.deadlines.insert(index, cluster.now() + TIMEOUT);
        let nodes = cluster.nodes().map(Node::id);
        let nodes: Vec<NodeId> = nodes.filter(|&node| cluster.is_up(node)).collect();
        let choice = self.rng.up_to((nodes.len() as u32).saturating_sub(1));
        let Some(&coordinator) = nodes.get(choice as usize) else {
            return;
        };
        let (request, read) = &self.requests[index];
        let number = REQUEST_NUMBER_OFFSET + index as u64;
        let id = RequestId { number, leg: 0 };
        oracle.record_server_request(id, cluster.now(), request, read);
        cluster.send_direct(coordinator, id, request.clone());
    }

    fn end_turn(&mut self, index: usize, cluster: &mut Cluster, oracle: &mut Oracle) {
        let command = self.requests[index].0.command();
        let is_write = command.kind() != RequestKind::Get;
        if is_write && let Some(sequencer) = &mut self.sequencer {
            for next in sequencer.finish(command.key()) {
                self.send(next, cluster, oracle);
            }
        }
    }
}
