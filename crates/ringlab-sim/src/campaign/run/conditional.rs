//! The workload and the checks of a [trial with conditional writes](Trial::with_conditional_writes).
//!
//! It acts as a server whose nodes share its process, and passes all writes through a [`Sequencer`].
//! Each operation reads a key and then races several writes that require the tag that it read, or
//! an older one. Some of the writes are plain, and some of the values expire.

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab::store::model::pair::{Key, Value};
use ringlab::store::model::version::Siblings;
use ringlab::store::protocol::message::{Outcome, RequestId, RequestKind};
use ringlab::store::{Condition, ETag, Request, Sequencer};
use ringlab::time::Instant;

use crate::campaign::checker::{Check, Violations};
#[cfg(doc)]
use crate::campaign::trial::Trial;
use crate::world::cluster::{Cluster, Node};
use crate::world::random::SimRng;

const KEYS: u32 = 4;
/// How long a request waits for its coordinator.
const TIMEOUT: Duration = Duration::from_millis(500);
const TTL_MAX: Duration = Duration::from_millis(300);
/// How many of a key's latest reads a write may take its tag from.
const READS_REUSED_MAX: u32 = 3;

pub(super) struct ConditionalWrites {
    rng: SimRng,
    /// `None` lets writes run at once, to test that the checks can fail.
    sequencer: Option<Sequencer<u64>>,
    /// Every request so far. Its index is its number, and the value of a put.
    requests: Vec<Tracked>,
    /// The timeouts of the requests that have been sent and not answered, by number.
    deadlines: BTreeMap<u64, Instant>,
    /// The results of all reads.
    reads: BTreeMap<Key, Vec<Siblings>>,
    /// The request that succeeded with each tag.
    winners: BTreeMap<(Key, ETag), u64>,
    /// Whether the nodes' clocks agree, so that deadlines can be checked.
    has_exact_clocks: bool,
}

struct Tracked {
    request: Request,
    sent_at: Instant,
    ttl: Option<Duration>,
    /// The record whose tag this write requires.
    expected: Option<Siblings>,
    /// The reason that reads of this put's value are wrong, and from when.
    forbidden: Option<(Instant, Check, &'static str)>,
}

impl ConditionalWrites {
    pub(super) fn new(seed: u64, has_exact_clocks: bool) -> Self {
        Self {
            rng: SimRng::new(seed),
            sequencer: Some(Sequencer::default()),
            requests: Vec::new(),
            deadlines: BTreeMap::new(),
            reads: BTreeMap::new(),
            winners: BTreeMap::new(),
            has_exact_clocks,
        }
    }

    #[cfg(test)]
    pub(super) fn remove_sequencer(&mut self) {
        self.sequencer = None;
    }

    /// Returns the number of acknowledged writes that required a tag.
    #[cfg(test)]
    pub(super) fn successes(&self) -> usize {
        self.winners.len()
    }

    pub(super) fn start_operation(&mut self, cluster: &mut Cluster) {
        let name = format!("conditional-{}", self.rng.up_to(KEYS - 1));
        let key = Key::new(name.as_bytes()).expect("the name is short");
        let number = self.track(Request::get(key), None, None);
        self.send(number, cluster);
    }

    /// Forgets all requests in progress, as a process does when it is killed.
    pub(super) fn restart(&mut self) {
        self.deadlines.clear();
        self.sequencer = self.sequencer.as_ref().map(|_| Sequencer::default());
    }

    pub(super) fn next_timeout(&self) -> Option<Instant> {
        // Requests are sent out of order, so the first is not always the earliest.
        self.deadlines.values().min().copied()
    }

    pub(super) fn handle_timeouts(&mut self, cluster: &mut Cluster) {
        let now = cluster.now();
        let expired = self.deadlines.extract_if(.., |_, at| *at <= now);
        for (number, _) in expired.collect::<Vec<_>>() {
            self.end_turn(number, cluster);
        }
    }

    pub(super) fn handle_response(
        &mut self,
        number: u64,
        outcome: &Outcome,
        cluster: &mut Cluster,
        violations: &mut Violations,
    ) {
        if self.deadlines.remove(&number).is_none() {
            return;
        }
        let now = cluster.now();
        match outcome {
            Outcome::Values(answer) => {
                self.check_read(number, &answer.siblings, now, violations);
                self.race(number, &answer.siblings, cluster);
            }
            Outcome::Stored(_) => self.check_success(number, now, violations),
            Outcome::Refused(_) => {
                let reason = (Instant::ZERO, Check::RefusedIsNotStored, "was refused");
                self.requests[number as usize].forbidden = Some(reason);
            }
            Outcome::QuorumUnreachable { .. } | Outcome::NoAnswer => {}
        }
        self.end_turn(number, cluster);
    }

    fn check_read(&self, number: u64, found: &Siblings, now: Instant, violations: &mut Violations) {
        for writer in found.values().map(writer_of) {
            if let Some((since, check, reason)) = self.requests[writer].forbidden
                && since <= self.requests[number as usize].sent_at
            {
                let message = format!("read {number} returned write {writer}, which {reason}");
                violations.report(check, now, message);
            }
        }
    }

    fn check_success(&mut self, number: u64, now: Instant, violations: &mut Violations) {
        let write = &self.requests[number as usize];
        let (key, expected) = (
            write.request.command().key().clone(),
            write.expected.clone(),
        );
        if let Some(ttl) = write.ttl.filter(|_| self.has_exact_clocks) {
            self.forbid(number as usize, now + ttl, "has expired");
        }
        let Some((expected, tag)) = expected.and_then(|record| {
            let tag = record.etag()?;
            Some((record, tag))
        }) else {
            return;
        };
        if let Some(other) = self.winners.insert((key, tag), number) {
            let message = format!("writes {other} and {number} both succeeded with tag {tag}");
            violations.report(Check::NoLostUpdate, now, message);
        }
        for writer in expected.values().map(writer_of) {
            self.forbid(writer, now, "a conditional write has replaced");
        }
    }

    fn forbid(&mut self, writer: usize, since: Instant, reason: &'static str) {
        let forbidden = &mut self.requests[writer].forbidden;
        if forbidden.is_none_or(|(earlier, ..)| since < earlier) {
            *forbidden = Some((since, Check::DeletedStaysDeleted, reason));
        }
    }

    /// Submits up to three writes to the key that request `read` has just read.
    fn race(&mut self, read: u64, found: &Siblings, cluster: &mut Cluster) {
        let key = self.requests[read as usize].request.command().key().clone();
        let reads = self.reads.entry(key.clone()).or_default();
        reads.push(found.clone());
        for _ in 0..=self.rng.up_to(2) {
            let reads = &self.reads[&key];
            let age = self.rng.up_to(2 * READS_REUSED_MAX);
            let age = age.saturating_sub(READS_REUSED_MAX) as usize;
            let expected = reads[reads.len().saturating_sub(1 + age)].clone();
            let number = self.track_write(key.clone(), expected);
            let write = &self.requests[number as usize].request;
            let admitted = match &mut self.sequencer {
                Some(sequencer) => sequencer.admit(write, number),
                None => Some(number),
            };
            if let Some(number) = admitted {
                self.send(number, cluster);
            }
        }
    }

    fn track_write(&mut self, key: Key, expected: Siblings) -> u64 {
        let value = Value::new(self.requests.len().to_string().as_bytes());
        let mut write = match self.rng.up_to(7) {
            0 => Request::delete(key),
            _ => Request::put(key, value.expect("a number is short")),
        };
        let ttl = Duration::from_micros(self.rng.micros_up_to(TTL_MAX).into());
        let ttl = (self.rng.up_to(3) == 0).then_some(ttl);
        if let Some(ttl) = ttl {
            write = write.with_ttl(ttl);
        }
        let (write, expected) = match (self.rng.up_to(9), expected.etag()) {
            (0, _) => (write.replacing(), None),
            (1, _) => (write.with_context(&expected.context()), None),
            (_, None) => (write.with_condition(Condition::Absent), None),
            (_, Some(tag)) => {
                let condition = Condition::Matches(vec![tag]);
                (write.with_condition(condition), Some(expected))
            }
        };
        self.track(write, ttl, expected)
    }

    fn track(
        &mut self,
        request: Request,
        ttl: Option<Duration>,
        expected: Option<Siblings>,
    ) -> u64 {
        self.requests.push(Tracked {
            request,
            sent_at: Instant::ZERO,
            ttl,
            expected,
            forbidden: None,
        });
        self.requests.len() as u64 - 1
    }

    /// Sends a request to a random node that is up. Without one, the request times out.
    fn send(&mut self, number: u64, cluster: &mut Cluster) {
        let tracked = &mut self.requests[number as usize];
        tracked.sent_at = cluster.now();
        self.deadlines.insert(number, cluster.now() + TIMEOUT);
        let nodes = cluster.nodes().map(Node::id);
        let nodes: Vec<NodeId> = nodes.filter(|&node| cluster.is_up(node)).collect();
        let index = self.rng.up_to((nodes.len() as u32).saturating_sub(1));
        if let Some(&coordinator) = nodes.get(index as usize) {
            let id = RequestId { number, leg: 0 };
            cluster.send_direct(coordinator, id, tracked.request.clone());
        }
    }

    fn end_turn(&mut self, number: u64, cluster: &mut Cluster) {
        let command = self.requests[number as usize].request.command();
        let is_write = command.kind() != RequestKind::Get;
        if is_write && let Some(sequencer) = &mut self.sequencer {
            for next in sequencer.finish(command.key()) {
                self.send(next, cluster);
            }
        }
    }
}

/// Returns the number of the request that wrote `value`.
fn writer_of(value: &Value) -> usize {
    let text = String::from_utf8_lossy(value.bytes());
    text.parse().expect("every value is a request number")
}
