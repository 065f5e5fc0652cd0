//! Carries the calls of an application under test to the simulated [`Server`], and records them.
//!
//! A call travels to the server, its operations go to their coordinators, and the response travels
//! back. A coordinator answers by its deadline unless it crashes, which fails its operations. So every
//! call ends.

mod connections;
mod encoding;
mod history;
mod nodes;
mod report;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;
use std::rc::Rc;

use ringlab_core::internal::api::{ApiResult, Deployment, REQUESTS_MAX, Reply};
use ringlab_core::internal::batch::{ResponseSize, group_by_key};
use ringlab_core::internal::protocol::{Command, Message};
use ringlab_core::internal::sorted::{SortedMap, SortedSet};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::{ApiError, Client, Event, Outcome, RequestId};
use ringlab_core::time::Instant;

use self::connections::{Arrival, Connections};
use self::history::History;
pub(crate) use self::history::Success;
use super::metrics::Metrics;
use super::tracer::Tracer;
use crate::engine::Engine;
use crate::lab::protocol::{
    Abandonment, Action, Call, ClientFault, Disconnect, Marker, OperationKind, Response,
    TestFailure, TestFault,
};
use crate::server::{self, Server};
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
    connections: Connections,
    /// The calls that the server runs, or that their clients wait for.
    open_calls: BTreeMap<u32, OpenCall>,
    /// For an operation of a batch, the next one on the same key.
    successors: BTreeMap<u32, u32>,
    /// The operations that may be validated and queued.
    unblocked: VecDeque<u32>,
    server: Server,
    /// The operations that wait for an answer, each with its coordinator and the ID of its round.
    running: SortedMap<u32, (NodeId, RequestId)>,
    /// The nodes that have been sent a request since they last crashed.
    coordinators: SortedSet<NodeId>,
    /// Every key that a write was sent for, in token order.
    written: BTreeSet<Key>,
    /// The calls in the order in which their clients got a response, or saw the connection fail.
    ended: Vec<u32>,
    tracers: VecDeque<(u32, Tracer)>,
    faults: Rc<Vec<TestFault>>,
    failure: Option<TestFailure>,
    has_diverged: bool,
}

#[derive(Clone, Debug)]
struct OpenCall {
    /// The number of operations that are yet to get an outcome.
    unfinished: usize,
    response: ResponseSize,
    /// The number of requests that it has made, besides the first of each get, put or delete.
    rounds: u32,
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

    /// Returns the client of a call.
    pub(crate) fn client_of(&self, call: u32) -> &str {
        &self.history.entry(call).call.client
    }

    /// Returns whether a client waits for this call, and it is no watch.
    pub(crate) fn awaits_request(&self, call: u32) -> bool {
        self.is_awaited(call) && self.history.entry(call).operation().op != OperationKind::Watch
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
        let disconnect = self.history.entry(number).disconnect;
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
        if let Some(disconnect) = entry.disconnect {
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
        let arrives = self.connections.send_request(number, call, now);
        let open = OpenCall {
            unfinished: if arrives { call.operations.len() } else { 0 },
            response: ResponseSize::default(),
            rounds: 0,
        };
        self.open_calls.insert(number, open);
    }

    /// Injects a fault into a client, which may end its calls.
    pub(super) fn inject(
        &mut self,
        client: &str,
        fault: ClientFault,
        now: Instant,
        metrics: &mut Metrics,
    ) {
        self.connections.inject(client, fault);
        let loses_requests = match fault {
            ClientFault::Disconnect => true,
            ClientFault::Crash { loses_requests } => loses_requests,
            ClientFault::Delay(_) | ClientFault::Reconnect => return,
        };
        for call in Vec::from_iter(self.open_calls.keys().copied()) {
            if self.client_of(call) != client || !self.is_awaited(call) {
                continue;
            }
            let disconnect = match self.connections.interrupt(call, loses_requests) {
                Some(Arrival::Request) => {
                    self.open_call(call).1.unfinished = 0;
                    Disconnect::RequestLost
                }
                Some(Arrival::Response(Some(planned))) => planned,
                _ => Disconnect::ResponseLost,
            };
            let end = match (fault, disconnect) {
                (ClientFault::Disconnect, _) => (Some(disconnect), None),
                (_, Disconnect::ResponseLost) => (None, Some(Abandonment::Crashed)),
                _ => (None, Some(Abandonment::CrashedUnsent)),
            };
            self.end_call(call, end, now, metrics);
        }
    }

    /// Notes that a client has stopped waiting for a call. The server still runs it.
    pub(super) fn abandon(&mut self, call: u32, now: Instant, metrics: &mut Metrics) {
        if self.is_awaited(call) {
            let planned = self.connections.interrupt(call, false);
            let disconnect = match planned {
                Some(Arrival::Response(disconnect)) => disconnect,
                _ => None,
            };
            self.end_call(call, (disconnect, Some(Abandonment::GaveUp)), now, metrics);
        }
    }

    /// Notes an action that the time axis marks.
    pub(super) fn record_fault(&mut self, action: &Action, marker: &Marker) {
        let client = match action {
            Action::Client(client, fault) => Some((client.clone(), *fault)),
            _ => None,
        };
        Rc::make_mut(&mut self.faults).push(TestFault {
            marker: marker.clone(),
            after: self.history.latest(),
            client,
        });
    }

    pub(super) fn record_failure(&mut self, failure: &TestFailure, engine: &Engine) {
        self.has_diverged = failure.digest != engine.history().digest();
        self.failure = Some(failure.clone());
    }

    /// Returns when [`Self::deliver_next`] is due.
    pub(super) fn next_at(&self) -> Instant {
        let arrival = self.connections.next();
        let next = arrival.into_iter().chain(self.server.next_wakeup()).min();
        next.map_or(Instant(u64::MAX), |(at, _)| at)
    }

    /// Delivers the next request to the server or response to its client, or wakes a watch.
    pub(super) fn deliver_next(&mut self, engine: &mut Engine, metrics: &mut Metrics) {
        if let Some(wakeup @ (_, call)) = self.server.next_wakeup()
            && self
                .connections
                .next()
                .is_none_or(|arrival| wakeup < arrival)
        {
            let event = self.server.wake(call, engine);
            self.handle_event(event, engine);
            return self.start_operations(engine);
        }
        match self.connections.pop() {
            Some((call, Arrival::Request)) => {
                let operations = &self.history.entry(call).call.operations;
                for group in group_by_key(operations.iter().map(|operation| &operation.key[..])) {
                    let numbers = group.iter().map(|&index| call + index as u32);
                    self.unblocked.extend(numbers.clone().next());
                    self.successors.extend(numbers.clone().zip(numbers.skip(1)));
                }
                self.start_operations(engine);
            }
            Some((call, Arrival::Response(disconnect))) => {
                self.end_call(call, (disconnect, None), engine.now(), metrics)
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
                Observed::Appended(_, _, record) => self.server.handle_append(record, engine.now()),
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
        let failed = self.running.iter().filter(|(_, round)| is_gone(round.0));
        for (number, id) in Vec::from_iter(failed.map(|(&number, &(_, id))| (number, id))) {
            engine.cluster_mut().abandon_request(id);
            self.conclude(number, None, engine);
        }
    }

    fn operations_of(&self, call: u32) -> Range<u32> {
        call..call + self.history.entry(call).call.operations.len() as u32
    }

    fn start_operations(&mut self, engine: &mut Engine) {
        loop {
            self.handle_results(engine);
            if let Some(number) = self.unblocked.pop_front() {
                if let Some(outcome) = self.admit(number, engine).transpose() {
                    self.finish(number, outcome, engine.now());
                }
            } else if self.running.len() == REQUESTS_MAX || !self.send_round(engine) {
                // A request that has found no coordinator has a result.
                if !self.handle_results(engine) {
                    return;
                }
            }
        }
    }

    /// Passes an operation to the server, or returns its outcome if it needs no request.
    fn admit(&mut self, number: u32, engine: &Engine) -> ApiResult<Option<Success>> {
        let entry = self.history.entry(number);
        let deployment = Deployment::new(ClusterId::default(), !entry.call.processes);
        let sent = entry.operation();
        if sent.op == OperationKind::List {
            return nodes::list(encoding::decode_listing(sent)?, deployment, engine).map(Some);
        }
        if sent.op == OperationKind::Watch && entry.call.operations.len() > 1 {
            return Err(ApiError::bad_request("a watch must be alone in its call"));
        }
        let call = encoding::decode(sent, engine)?;
        if let server::Call::Single(operation) = &call {
            self.open_call(number).1.response.admit(operation)?;
        }
        self.server.call(number, call, deployment, engine)?;
        Ok(None)
    }

    /// Sends the server's next round, and returns whether it had one.
    fn send_round(&mut self, engine: &mut Engine) -> bool {
        let pick = |number, client: &Client| {
            nodes::pick_coordinator(client, self.history.entry(number).call.processes, engine)
        };
        let Some(round) = self.server.next_round(pick) else {
            return false;
        };
        let (number, coordinator, request) = (round.call, round.coordinator, round.request);
        let (is_first, is_write) = (round.is_first, round.client.is_write());
        if is_write {
            self.written.insert(round.client.key().clone());
        }
        let mut id = request_id(number, 0);
        if !is_first || !self.history.entry(number).operation().op.is_single() {
            let (_, call) = self.open_call(number);
            call.rounds += 1;
            id = request_id(number, call.rounds);
        }
        if !is_first && !is_write {
            id.number |= FURTHER_READ;
        }
        self.tracers.retain(|(traced, _)| *traced != number);
        if self.tracers.len() == TRACES_MAX {
            self.tracers.pop_front();
        }
        self.tracers
            .push_back((number, Tracer::following(id.number)));
        self.coordinators.insert(coordinator);
        self.running.insert(number, (coordinator, id));
        engine.cluster_mut().send_direct(coordinator, id, request);
        true
    }

    /// Handles a coordinator's answer, or `None` if there will be none. That may finish the operation.
    fn conclude(&mut self, number: u32, outcome: Option<Outcome>, engine: &mut Engine) {
        if self.running.remove(&number).is_some() {
            self.server.handle_reply(number, outcome);
            self.handle_results(engine);
        }
    }

    /// Returns whether any request had ended.
    fn handle_results(&mut self, engine: &mut Engine) -> bool {
        let mut has_any = false;
        while let Some(events) = self.server.next_events(engine) {
            has_any = true;
            for event in events {
                self.handle_event(event, engine);
            }
        }
        has_any
    }

    fn handle_event(&mut self, event: server::Event, engine: &mut Engine) {
        match event {
            server::Event::Stored(number, write, record) => {
                let value = match write.command() {
                    Command::Put { value, .. } => Some(value.clone()),
                    _ => None,
                };
                self.history.record_stored(number, &record, engine.now());
                engine.record_direct_write(write.command().key(), value, record);
            }
            server::Event::Ended(number, response) => {
                let outcome = response.and_then(|response| self.reply(number, response, engine));
                self.finish(number, outcome, engine.now());
            }
            server::Event::UpdateRead(numbers, _, record) => {
                self.history.record_read(numbers[0], &record);
            }
            _ => {}
        }
    }

    fn reply(
        &mut self,
        number: u32,
        response: server::Response,
        engine: &Engine,
    ) -> ApiResult<Success> {
        let (reply, record): (Reply, _) = match response {
            server::Response::Read(versions, record) => (versions.into(), record),
            server::Response::Written(written, record) => (written.into(), record),
            server::Response::Updated { reply, record, .. } => (reply, record),
            server::Response::Unchanged => return Ok(Success::Unchanged),
        };
        let entry = self.history.entry(number);
        let sent = entry.operation();
        if let Some(call) = self.open_calls.get_mut(&(number - entry.index))
            && sent.op.is_single()
        {
            call.response.add(&sent.key, &reply.objects, |_| Ok(()))?;
        }
        Ok(Success::new(record, reply, engine))
    }

    fn finish(&mut self, number: u32, outcome: ApiResult<Success>, now: Instant) {
        self.history.record_outcome(number, outcome, now);
        self.unblocked.extend(self.successors.remove(&number));
        let (call, open) = self.open_call(number);
        open.unfinished -= 1;
        if open.unfinished > 0 {
            return;
        }
        if self.is_awaited(call) {
            (self.connections).send_response(call, &self.history.entry(call).call, now);
        } else {
            self.open_calls.remove(&call);
        }
    }

    fn is_awaited(&self, call: u32) -> bool {
        self.open_calls.contains_key(&call) && self.history.entry(call).ended.is_none()
    }

    /// Ends a call for its client.
    fn end_call(
        &mut self,
        call: u32,
        (disconnect, abandonment): (Option<Disconnect>, Option<Abandonment>),
        now: Instant,
        metrics: &mut Metrics,
    ) {
        let was_received = disconnect.is_none() && abandonment.is_none();
        for number in self.operations_of(call) {
            (self.history).record_ended(number, now, disconnect, abandonment);
            let entry = self.history.entry(number);
            let ok = was_received && matches!(entry.outcome, Some(Ok(_)));
            metrics.count_request(ok, now.since(entry.sent));
        }
        if self.open_call(call).1.unfinished == 0 {
            self.open_calls.remove(&call);
        }
        if abandonment.is_none() {
            self.ended.push(call);
        }
    }

    /// Returns the call of an unfinished operation.
    fn open_call(&mut self, number: u32) -> (u32, &mut OpenCall) {
        let call = number - self.history.entry(number).index;
        let open = self.open_calls.get_mut(&call);
        (call, open.expect("a call ends after its operations"))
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
