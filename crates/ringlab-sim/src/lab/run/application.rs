//! Serves the calls of an application under test, in the place of the HTTP server.
//!
//! A call travels to the server, its operations go to the coordinator, and the response travels
//! back. Faults spare the coordinator, which answers by its deadline, so every call ends.

mod api;
mod history;
mod listing;
mod report;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use ringlab::store::model::pair::Key;
use ringlab::store::protocol::message::{Command, Event, Message};
use ringlab::store::{Request, RequestId, Sequencer};
use ringlab::time::Instant;

use self::api::Success;
use self::history::History;
use super::metrics::Metrics;
use super::tracer::Tracer;
use crate::engine::{COORDINATOR, Engine};
use crate::lab::protocol::{
    Call, Disconnect, OperationError, OperationKind, Response, TestFailure,
};
use crate::world::cluster::tap::{Packet, Payload, Tapped};

/// Added to an operation's number to make a request number that users and traffic never reach.
const REQUEST_BASE: u64 = 1 << 61;
/// Maximum number of operations in the cluster at once, as in the server.
const RUNNING_MAX: usize = 384;
/// The number of latest operations whose messages are kept.
const TRACES_MAX: usize = 32;

/// Operations are known by their numbers, and a call by the number of its first operation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Application {
    history: History,
    /// The requests and responses between clients and the server, by arrival time and call.
    in_transit: BTreeMap<(Instant, u32), Direction>,
    /// The calls that have not ended, each with the number of operations that have no outcome.
    open_calls: BTreeMap<u32, usize>,
    /// For an operation of a batch, the next one on the same key.
    successors: BTreeMap<u32, u32>,
    /// The operations that may be validated and queued.
    unblocked: VecDeque<u32>,
    sequencer: Sequencer<(u32, Request)>,
    /// The operations that wait for room in `running`.
    admitted: VecDeque<(u32, Request)>,
    running: BTreeMap<u32, Request>,
    /// Every key that a write was sent for, in token order.
    written: BTreeSet<Key>,
    /// The calls in the order in which they ended.
    ended: Vec<u32>,
    tracers: VecDeque<(u32, Tracer)>,
    failure: Option<TestFailure>,
    has_diverged: bool,
}

#[derive(Clone, Copy, Debug)]
enum Direction {
    ToServer,
    ToClient,
}

impl Application {
    /// Returns the number that the next call will have.
    pub(crate) const fn next_number(&self) -> u32 {
        self.history.latest() + 1
    }

    /// Returns the number of the oldest call that has not ended.
    pub(crate) fn oldest_open_call(&self) -> Option<u32> {
        self.open_calls.keys().next().copied()
    }

    pub(crate) const fn ended_calls(&self) -> usize {
        self.ended.len()
    }

    pub(crate) fn written_keys(&self) -> impl Iterator<Item = &Key> {
        self.written.iter()
    }

    /// Returns the response to the call that was the `index`th to end.
    pub(crate) fn response(&self, index: usize) -> Option<Response> {
        let number = *self.ended.get(index)?;
        let disconnect = self.history.entry(number).call.transit.disconnect;
        let received = self.operations_of(number).filter(|_| disconnect.is_none());
        let results = received.filter_map(|number| {
            let entry = self.history.entry(number);
            Some(api::to_result(entry.operation(), entry.outcome.as_ref()?))
        });
        Some(Response {
            number,
            disconnect,
            results: results.collect(),
        })
    }

    pub(super) fn memory_bytes(&self) -> u64 {
        self.history.memory_bytes() + (self.written.len() * size_of::<Key>()) as u64
    }

    /// Sends a call from its client.
    pub(super) fn send(&mut self, call: &Call, now: Instant) {
        let number = self.next_number();
        self.history.record_sent(&Rc::new(call.clone()), now);
        self.open_calls.insert(number, call.operations.len());
        let direction = match call.transit.disconnect {
            None | Some(Disconnect::ResponseLost) => Direction::ToServer,
            Some(Disconnect::Refused | Disconnect::RequestLost) => Direction::ToClient,
        };
        let arrival = now + Duration::from_micros(call.transit.request_micros.into());
        self.in_transit.insert((arrival, number), direction);
    }

    pub(super) fn record_failure(&mut self, failure: &TestFailure, engine: &Engine) {
        self.has_diverged = failure.digest != engine.history().digest();
        self.failure = Some(failure.clone());
    }

    /// Returns when [`Self::deliver_next`] is due.
    pub(super) fn next_at(&self) -> Instant {
        let next = self.in_transit.first_key_value();
        next.map_or(Instant(u64::MAX), |(&(at, _), _)| at)
    }

    /// Delivers the next request to the server, or the next response to its client.
    pub(super) fn deliver_next(&mut self, engine: &mut Engine, metrics: &mut Metrics) {
        match self.in_transit.pop_first() {
            Some(((_, call), Direction::ToServer)) => {
                let mut latest_by_key = BTreeMap::new();
                for number in self.operations_of(call) {
                    let key = &self.history.entry(number).operation().key;
                    match latest_by_key.insert(key, number) {
                        Some(previous) => drop(self.successors.insert(previous, number)),
                        None => self.unblocked.push_back(number),
                    }
                }
                self.start_operations(engine);
            }
            Some(((now, call), Direction::ToClient)) => {
                for number in self.operations_of(call) {
                    self.history.record_ended(number, now);
                    let entry = self.history.entry(number);
                    let ok = matches!(entry.outcome, Some(Ok(_)))
                        && entry.call.transit.disconnect.is_none();
                    metrics.count_request(ok, now.since(entry.sent));
                }
                self.open_calls.remove(&call);
                self.ended.push(call);
            }
            None => {}
        }
    }

    /// Takes in the activity that one event caused. Returns whether an operation finished, which
    /// may have started others.
    pub(super) fn observe(&mut self, tapped: &[Tapped], engine: &mut Engine) -> bool {
        for (_, tracer) in &mut self.tracers {
            tracer.observe(tapped, engine);
        }
        let mut has_finished = false;
        for entry in tapped {
            match entry {
                Tapped::Event(_, Event::Named { request, dot }) => {
                    if let Some(number) = operation_of(*request) {
                        self.history.record_dot(number, *dot);
                    }
                }
                Tapped::Sent(Packet {
                    payload: Payload::Message(Message::Written { request, siblings }),
                    ..
                }) => {
                    if let Some(number) = operation_of(*request) {
                        self.history.record_stored(number, siblings);
                    }
                }
                &Tapped::Completed(id, _) => {
                    if let Some(number) = operation_of(id)
                        && let Some(outcome) = engine.cluster_mut().take_outcome(id)
                    {
                        self.complete(number, api::from_outcome(outcome), engine);
                        has_finished = true;
                    }
                }
                _ => {}
            }
        }
        if has_finished {
            self.start_operations(engine);
        }
        has_finished
    }

    /// Fails the operations that were sent to a cluster that has been replaced.
    pub(super) fn abandon_requests(&mut self, engine: &mut Engine) {
        let running: Vec<u32> = self.running.keys().copied().collect();
        for number in running {
            let error = OperationError {
                may_be_stored: self.history.entry(number).operation().op.is_write(),
                ..api::error(api::TIMEOUT, "the cluster was rebuilt")
            };
            self.complete(number, Err(error), engine);
        }
        self.start_operations(engine);
    }

    fn operations_of(&self, call: u32) -> Range<u32> {
        call..call + self.history.entry(call).call.operations.len() as u32
    }

    fn start_operations(&mut self, engine: &mut Engine) {
        while let Some(number) = self.unblocked.pop_front() {
            self.admit(number, engine);
        }
        while self.running.len() < RUNNING_MAX
            && let Some((number, request)) = self.admitted.pop_front()
        {
            let id = RequestId {
                number: REQUEST_BASE + u64::from(number),
                leg: 0,
            };
            if self.tracers.len() == TRACES_MAX {
                self.tracers.pop_front();
            }
            self.tracers
                .push_back((number, Tracer::following(id.number)));
            self.running.insert(number, request.clone());
            engine.cluster_mut().send_exact(COORDINATOR, id, request);
        }
    }

    /// Queues an operation for the coordinator, or finishes it if it needs none.
    fn admit(&mut self, number: u32, engine: &Engine) {
        let entry = self.history.entry(number);
        let operation = entry.operation();
        if operation.op == OperationKind::List {
            let page = listing::page(operation, self.written.iter(), engine);
            return self.finish(number, page, engine.now());
        }
        match api::to_request(operation, entry.call.processes) {
            Err(error) => self.finish(number, Err(error), engine.now()),
            Ok(write) if operation.op.is_write() => {
                self.written.insert(write.command().key().clone());
                let admitted = self.sequencer.admit(&write, (number, write.clone()));
                self.admitted.extend(admitted);
            }
            Ok(read) => self.admitted.push_back((number, read)),
        }
    }

    /// Finishes an operation that was sent to the coordinator.
    fn complete(
        &mut self,
        number: u32,
        outcome: Result<Success, OperationError>,
        engine: &mut Engine,
    ) {
        let Some(request) = self.running.remove(&number) else {
            return;
        };
        let written = match request.command() {
            Command::Get { .. } => None,
            Command::Put { key, value, .. } => Some((key, Some(value.clone()))),
            Command::Delete { key, .. } => Some((key, None)),
        };
        if let Some((key, value)) = written {
            self.admitted.extend(self.sequencer.finish(key));
            if let Ok(Success::Record(record)) = &outcome {
                engine.record_direct_write(key, value, record.clone());
            }
        }
        self.finish(number, outcome, engine.now());
    }

    fn finish(&mut self, number: u32, outcome: Result<Success, OperationError>, now: Instant) {
        self.history.record_outcome(number, outcome);
        self.unblocked.extend(self.successors.remove(&number));
        let entry = self.history.entry(number);
        let call = number - entry.index;
        let unfinished = self.open_calls.entry(call).or_insert(1);
        *unfinished -= 1;
        if *unfinished == 0 {
            let arrival = now + Duration::from_micros(entry.call.transit.response_micros.into());
            self.in_transit.insert((arrival, call), Direction::ToClient);
        }
    }
}

/// Returns the operation that made a request, if one did.
fn operation_of(id: RequestId) -> Option<u32> {
    u32::try_from(id.number.checked_sub(REQUEST_BASE)?).ok()
}
