//! Serves the calls of an application under test, in the place of the HTTP server and by the same
//! rules, those of the core's `store::api`.
//!
//! A call travels to the server, its operations go to their coordinators, and the response travels
//! back. A coordinator answers by its deadline unless it crashes, which fails its operations. So every
//! call ends.

mod encoding;
mod history;
mod listing;
mod nodes;
mod report;
mod updates;
mod watches;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use ringlab_core::internal::api::{
    ApiResult, Deployment, Operation, REQUESTS_MAX, Reply, Update, UpdateQueues,
};
use ringlab_core::internal::batch::{ResponseSize, group_by_key};
use ringlab_core::internal::protocol::{Command, Message};
use ringlab_core::internal::sorted::{SortedMap, SortedSet};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::{ClusterId, Siblings};
use ringlab_core::store::{Client, Event, Next, Outcome, Request, RequestId, Sequencer};
use ringlab_core::time::Instant;

use self::history::History;
pub(crate) use self::history::Success;
use self::watches::Poll;
use super::metrics::Metrics;
use super::tracer::Tracer;
use crate::engine::Engine;
use crate::lab::protocol::{Call, Disconnect, OperationKind, Response, TestFailure};
use crate::world::cluster::Observed;
use crate::world::cluster::packet::{Packet, Payload};

/// The first of the request numbers that users and traffic never reach. The low 32 bits are the
/// operation's number, and those above count its requests.
const REQUEST_BASE: u64 = 1 << 61;
/// Marks the request numbers of the further rounds of a read.
const FURTHER_READ: u64 = 1 << 60;
/// The number of latest operations whose messages are kept.
const TRACES_MAX: usize = 32;

/// Operations are known by their numbers, and a call by the number of its first operation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Application {
    history: History,
    /// What is on its way, by arrival time and call.
    in_transit: BTreeMap<(Instant, u32), Arrival>,
    /// The calls that have not ended.
    open_calls: BTreeMap<u32, OpenCall>,
    /// For an operation of a batch, the next one on the same key.
    successors: BTreeMap<u32, u32>,
    /// The operations that may be validated and queued.
    unblocked: VecDeque<u32>,
    /// The current request of each operation that has one.
    requests: BTreeMap<u32, Pending>,
    sequencer: Sequencer<u32>,
    updates: UpdateQueues<u32>,
    polls: SortedMap<u32, Poll>,
    /// The operations that wait for an answer, each with its coordinator.
    running: SortedMap<u32, NodeId>,
    /// The nodes that have been sent a request since they last crashed.
    coordinators: SortedSet<NodeId>,
    /// Every key that a write was sent for, in token order.
    written: BTreeSet<Key>,
    /// The calls in the order in which they ended.
    ended: Vec<u32>,
    tracers: VecDeque<(u32, Tracer)>,
    failure: Option<TestFailure>,
    has_diverged: bool,
}

#[derive(Clone, Debug)]
struct OpenCall {
    /// The number of operations that have no outcome.
    unfinished: usize,
    response: ResponseSize,
    /// The number of requests that it has made, besides the first of each get, put or delete.
    rounds: u32,
}

/// A request to a coordinator.
#[derive(Clone, Debug)]
struct Pending {
    id: RequestId,
    client: Client,
    purpose: Purpose,
}

#[derive(Clone, Debug)]
enum Purpose {
    /// The only request of a get, put or delete.
    Single(Operation),
    /// With the further operations that share the update.
    Update(Update, Vec<u32>),
    Watch,
}

#[derive(Clone, Copy, Debug)]
enum Arrival {
    ToServer,
    ToClient,
    /// The timer of a watch.
    Wakeup,
}

impl Application {
    /// Returns the number that the next call will have.
    pub(crate) const fn next_number(&self) -> u32 {
        self.history.latest() + 1
    }

    /// Returns the number of the oldest call that has not ended, other than a watch.
    pub(crate) fn oldest_open_call(&self) -> Option<u32> {
        let mut calls = self.open_calls.keys().copied();
        calls.find(|&call| self.history.entry(call).operation().op != OperationKind::Watch)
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
        let outcomes = received.filter_map(|number| self.history.entry(number).outcome.as_ref());
        Some(Response {
            number,
            disconnect,
            results: outcomes.map(encoding::encode).collect(),
        })
    }

    /// Returns what the client of an ended call has received for one operation, with deadlines in Unix time.
    pub(crate) fn outcome(
        &self,
        number: u32,
        engine: &Engine,
    ) -> Result<ApiResult<Success>, Disconnect> {
        let entry = self.history.entry(number);
        if let Some(disconnect) = entry.call.transit.disconnect {
            return Err(disconnect);
        }
        let outcome = entry
            .outcome
            .clone()
            .expect("a call ends after its operations");
        Ok(outcome.map(|success| encoding::to_unix_time(success, engine)))
    }

    pub(super) fn memory_bytes(&self) -> u64 {
        self.history.memory_bytes() + (self.written.len() * size_of::<Key>()) as u64
    }

    /// Sends a call from its client.
    pub(super) fn send(&mut self, call: &Call, now: Instant) {
        let number = self.next_number();
        self.history.record_sent(&Rc::new(call.clone()), now);
        let open = OpenCall {
            unfinished: call.operations.len(),
            response: ResponseSize::default(),
            rounds: 0,
        };
        self.open_calls.insert(number, open);
        let direction = match call.transit.disconnect {
            None | Some(Disconnect::ResponseLost) => Arrival::ToServer,
            Some(Disconnect::Refused | Disconnect::RequestLost) => Arrival::ToClient,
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

    /// Delivers the next request to the server or response to its client, or wakes a watch.
    pub(super) fn deliver_next(&mut self, engine: &mut Engine, metrics: &mut Metrics) {
        match self.in_transit.pop_first() {
            Some(((_, call), Arrival::ToServer)) => {
                let operations = &self.history.entry(call).call.operations;
                for group in group_by_key(operations.iter().map(|operation| &operation.key[..])) {
                    let numbers = group.iter().map(|&index| call + index as u32);
                    self.unblocked.extend(numbers.clone().next());
                    self.successors.extend(numbers.clone().zip(numbers.skip(1)));
                }
                self.start_operations(engine);
            }
            Some(((now, call), Arrival::ToClient)) => {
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
            Some(((_, call), Arrival::Wakeup)) => {
                self.wake_watch(call, engine);
                self.start_operations(engine);
            }
            None => {}
        }
    }

    /// Takes in the activity that one event caused. Returns whether an operation finished, which
    /// may have started others.
    pub(super) fn observe(&mut self, observed: &[Observed], engine: &mut Engine) -> bool {
        for (_, tracer) in &mut self.tracers {
            tracer.observe(observed, engine);
        }
        let mut has_finished = self.fail_crashed_coordinators(engine);
        for entry in observed {
            match entry {
                Observed::Event(_, Event::DotAssigned { request, dot }) => {
                    // The tombstone with which a read confirms an expiry is no write of its client.
                    if let Some(number) =
                        operation_of(*request).filter(|_| request.number & FURTHER_READ == 0)
                    {
                        self.history.record_dot(number, *dot);
                    }
                }
                Observed::Transmitted(Packet {
                    payload:
                        Payload::Message(
                            Message::Written { request, siblings }
                            | Message::Replicate {
                                request, siblings, ..
                            },
                        ),
                    ..
                }) => {
                    if let Some(number) = operation_of(*request) {
                        self.history.record_stored(number, siblings, engine.now());
                    }
                }
                Observed::Completed(id, outcome) => {
                    if let Some(number) = operation_of(*id) {
                        self.conclude(number, Some(outcome.clone()), engine);
                        has_finished = true;
                    }
                }
                Observed::Appended(_, _, record) => self.notice_append(record, engine.now()),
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
        self.fail_running(|_| true, engine);
        self.start_operations(engine);
    }

    /// Returns whether a coordinator has just crashed.
    fn fail_crashed_coordinators(&mut self, engine: &mut Engine) -> bool {
        let is_down = |&id: &NodeId| !engine.cluster().is_up(id);
        let crashed: Vec<NodeId> = self.coordinators.iter().copied().filter(is_down).collect();
        self.coordinators.retain(|id| !crashed.contains(id));
        for &id in &crashed {
            self.fail_running(|coordinator| coordinator == id, engine);
        }
        !crashed.is_empty()
    }

    fn fail_running(&mut self, is_gone: impl Fn(NodeId) -> bool, engine: &mut Engine) {
        let failed = self.running.iter().filter(|&(_, &id)| is_gone(id));
        for number in Vec::from_iter(failed.map(|(&number, _)| number)) {
            let id = self.requests[&number].id;
            engine.cluster_mut().abandon_request(id);
            self.conclude(number, None, engine);
        }
    }

    fn operations_of(&self, call: u32) -> Range<u32> {
        call..call + self.history.entry(call).call.operations.len() as u32
    }

    fn start_operations(&mut self, engine: &mut Engine) {
        loop {
            if let Some(number) = self.unblocked.pop_front() {
                if let Some(outcome) = self.admit(number, engine).transpose() {
                    self.finish(number, outcome, engine.now());
                }
            } else if self.running.len() < REQUESTS_MAX
                && let Some(number) = self.sequencer.pop_ready()
            {
                self.advance(number, engine);
            } else {
                return;
            }
        }
    }

    /// Takes the next step of a request whose turn has come, or whose round has ended.
    fn advance(&mut self, number: u32, engine: &mut Engine) {
        let processes = self.history.entry(number).call.processes;
        let pick = |client: &Client| nodes::pick_coordinator(client, processes, engine);
        let pending = self.requests.get_mut(&number);
        let Pending { id, client, .. } = pending.expect("the operation has a request");
        let id = *id;
        match client.next(&mut self.sequencer, number, pick) {
            Next::Wait => self.number_further_round(number),
            // The simulated server never restarts.
            Next::SaveEpoch(_) => self.advance(number, engine),
            Next::Send { to, request } => {
                self.record_round(number, id, to);
                engine.cluster_mut().send_direct(to, id, request);
            }
            Next::Done(record) => self.end_request(number, record, engine),
        }
    }

    fn record_round(&mut self, number: u32, id: RequestId, coordinator: NodeId) {
        self.tracers.retain(|(traced, _)| *traced != number);
        if self.tracers.len() == TRACES_MAX {
            self.tracers.pop_front();
        }
        self.tracers
            .push_back((number, Tracer::following(id.number)));
        self.coordinators.insert(coordinator);
        self.running.insert(number, coordinator);
    }

    /// Queues an operation for the coordinator, or returns its outcome if it needs none.
    fn admit(&mut self, number: u32, engine: &Engine) -> ApiResult<Option<Success>> {
        let sent = self.history.entry(number).operation();
        let deployment = self.deployment(number);
        match sent.op {
            OperationKind::List => return listing::page(sent, deployment, engine).map(Some),
            OperationKind::Increment | OperationKind::Touch => self.admit_update(number, engine)?,
            OperationKind::Watch => self.admit_watch(number, engine)?,
            OperationKind::Get | OperationKind::Put | OperationKind::Delete => {
                let operation = encoding::decode(sent, engine)?;
                self.open_call(number).1.response.admit(&operation)?;
                let request = deployment.request(&operation)?;
                self.submit(number, request, Purpose::Single(operation), engine);
            }
        }
        Ok(None)
    }

    /// Queues a request of operation `number`, behind the earlier writes of its key if it is a write.
    fn submit(&mut self, number: u32, request: Request, purpose: Purpose, engine: &Engine) {
        let id = match purpose {
            Purpose::Single(_) => request_id(number, 0),
            _ => self.next_request_id(number),
        };
        let default_r = engine.layout().placement().sizes.r;
        let is_fenced = self.deployment(number).is_one_process();
        let mut client = Client::new(request, default_r).with_fencing(is_fenced);
        if client.is_write() {
            self.written.insert(client.key().clone());
        }
        let first = client.next(&mut self.sequencer, number, |_| None);
        debug_assert_eq!(first, Next::Wait);
        self.requests.insert(
            number,
            Pending {
                id,
                client,
                purpose,
            },
        );
    }

    fn next_request_id(&mut self, number: u32) -> RequestId {
        let (_, call) = self.open_call(number);
        call.rounds += 1;
        request_id(number, call.rounds)
    }

    fn number_further_round(&mut self, number: u32) {
        let id = self.next_request_id(number);
        let pending = self.requests.get_mut(&number);
        let pending = pending.expect("the operation has a request");
        pending.id = id;
        if !pending.client.is_write() {
            pending.id.number |= FURTHER_READ;
        }
    }

    /// Handles a coordinator's answer, or `None` if there will be none. That may finish the operation.
    fn conclude(&mut self, number: u32, outcome: Option<Outcome>, engine: &mut Engine) {
        if self.running.remove(&number).is_some()
            && let Some(pending) = self.requests.get_mut(&number)
        {
            pending.client.handle_reply(&mut self.sequencer, outcome);
            self.advance(number, engine);
        }
    }

    fn end_request(&mut self, number: u32, record: ApiResult<Siblings>, engine: &mut Engine) {
        let pending = self.requests.remove(&number);
        let pending = pending.expect("the operation has a request");
        let written = match pending.client.request().command() {
            Command::Get { .. } => None,
            Command::Put { key, value, .. } => Some((key, Some(value.clone()))),
            Command::Delete { key, .. } => Some((key, None)),
        };
        if let Some((key, value)) = written
            && let Ok(record) = &record
        {
            self.history.record_stored(number, record, engine.now());
            engine.record_direct_write(key, value, record.clone());
        }
        let outcome = match pending.purpose {
            Purpose::Single(operation) => Some(self.reply(number, &operation, record, engine)),
            Purpose::Update(update, others) => {
                return self.continue_update(number, update, others, record, engine);
            }
            Purpose::Watch => self.continue_watch(number, record, engine),
        };
        if let Some(outcome) = outcome {
            self.finish(number, outcome, engine.now());
        }
    }

    fn reply(
        &mut self,
        number: u32,
        operation: &Operation,
        record: ApiResult<Siblings>,
        engine: &Engine,
    ) -> ApiResult<Success> {
        let (deployment, record) = (self.deployment(number), record?);
        let reply: Reply = match operation {
            Operation::Read(key, _) => deployment.versions(key, &record)?.into(),
            Operation::Write(write) => deployment.written(write, &record).into(),
        };
        let (_, call) = self.open_call(number);
        call.response
            .add(operation.key(), &reply.objects, |_| Ok(()))?;
        Ok(Success::new(record, reply, engine))
    }

    fn finish(&mut self, number: u32, outcome: ApiResult<Success>, now: Instant) {
        self.history.record_outcome(number, outcome);
        self.unblocked.extend(self.successors.remove(&number));
        let delay = self.history.entry(number).call.transit.response_micros;
        let (call, open) = self.open_call(number);
        open.unfinished -= 1;
        if open.unfinished == 0 {
            let arrival = now + Duration::from_micros(delay.into());
            self.in_transit.insert((arrival, call), Arrival::ToClient);
        }
    }

    /// Returns the call of an unfinished operation.
    fn open_call(&mut self, number: u32) -> (u32, &mut OpenCall) {
        let call = number - self.history.entry(number).index;
        let open = self.open_calls.get_mut(&call);
        (call, open.expect("a call ends after its operations"))
    }

    fn deployment(&self, number: u32) -> Deployment {
        let has_sequencer = !self.history.entry(number).call.processes;
        Deployment::new(ClusterId::default(), has_sequencer)
    }
}

fn request_id(operation: u32, round: u32) -> RequestId {
    let number = REQUEST_BASE + (u64::from(round) << 32) + u64::from(operation);
    RequestId { number, leg: 0 }
}

/// Returns the operation that made a request, if one did.
fn operation_of(id: RequestId) -> Option<u32> {
    let offset = id.number.checked_sub(REQUEST_BASE)?;
    (offset < REQUEST_BASE).then_some(offset as u32)
}
