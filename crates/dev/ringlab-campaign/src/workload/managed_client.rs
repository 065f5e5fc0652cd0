//! A simulated user that delegates contexts, retries and timeouts to a [`Session`].
//!
//! It infers from the responses alone which writes the client's contexts should cover, so that the
//! oracle can check the client too.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use ringlab_core::internal::protocol::{Command, RequestKind};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::{Answer, Outcome, Refusal, Request, RequestId};
use ringlab_core::time::Instant;

use super::user::{make_value, random_options, value_names};
use super::{Operation, OperationData, OperationRecord, OperationStatus};
use crate::oracle::Writes;
use ringlab_sim::internal::world::random::SimRng;
use ringlab_sim::internal::world::session::{self, Retries, Session};

/// Offset that keeps request numbers distinct from those of other users.
const REQUEST_NUMBER_OFFSET: u64 = 1 << 40;

/// Runs queued operations through a [`Session`] and returns the resulting actions to the caller.
#[derive(Clone, Debug)]
pub(super) struct ManagedClient {
    number: usize,
    client: Session,
    rng: SimRng,
    waiting: VecDeque<Operation>,
    active: Option<ActiveOperation>,
    /// The writes that the client's context should cover, by key.
    known: BTreeMap<Key, Known>,
    /// The client's pending retry and timeout timers.
    timers: BTreeSet<(Instant, Timer)>,
    requests: u64,
    written: u64,
}

/// The writes and values seen in a response.
#[derive(Clone, Debug, Default)]
struct Known {
    writes: Writes,
    values: BTreeSet<String>,
}

#[derive(Clone, Debug)]
struct ActiveOperation {
    began: Instant,
    command: Command,
    /// The unique name of the value to write, for a put.
    name: Option<String>,
    what: OperationData,
    writes: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Timer {
    Retry(u64),
    Timeout(RequestId),
}

/// An action for the caller to perform.
pub(super) enum Action {
    /// Send a request whose context covers `read`.
    Send {
        to: NodeId,
        id: RequestId,
        request: Request,
        read: Writes,
    },
    /// Abandon a request that timed out.
    GiveUp(RequestId),
    /// Record a completed operation.
    Complete(OperationRecord),
}

impl ManagedClient {
    /// Creates a client for user `number`, with retries enabled.
    pub(super) fn new(number: usize, seed: u64) -> Self {
        let mut client = Session::default();
        client.set_retries(Retries::STANDARD);
        Self {
            number,
            client,
            rng: SimRng::new(seed),
            waiting: VecDeque::new(),
            active: None,
            known: BTreeMap::new(),
            timers: BTreeSet::new(),
            requests: 0,
            written: 0,
        }
    }

    /// Returns whether the client supports `operation`. It always writes with its latest context.
    pub(super) const fn supports(operation: Operation) -> bool {
        matches!(
            operation,
            Operation::Get(_) | Operation::Put(..) | Operation::Modify(..) | Operation::Delete(_)
        )
    }

    /// Disables retries, so that failures are reported immediately.
    pub(super) const fn disable_retries(&mut self) {
        self.client.set_retries(Retries::NONE);
    }

    /// Queues an operation. Modifies and deletes get an explicit read first, because the client
    /// would otherwise reuse a cached context.
    pub(super) fn enqueue(&mut self, operation: Operation) {
        if let Operation::Modify(key, _) | Operation::Delete(key) = operation {
            self.waiting.push_back(Operation::Get(key));
        }
        self.waiting.push_back(operation);
    }

    /// Returns the number of queued operations.
    pub(super) fn queued(&self) -> usize {
        self.waiting.len()
    }

    pub(super) const fn is_idle(&self) -> bool {
        self.active.is_none()
    }

    pub(super) fn awaits(&self, id: RequestId) -> bool {
        self.client.is_pending(id.number)
    }

    /// Returns the deadline of the earliest timer.
    pub(super) fn next_at(&self) -> Option<Instant> {
        self.timers.first().map(|(at, _)| *at)
    }

    /// Starts the next queued operation if none is in progress.
    pub(super) fn start_next(&mut self, coordinators: &[NodeId], now: Instant) -> Vec<Action> {
        let Some(operation) = self.waiting.pop_front_if(|_| self.active.is_none()) else {
            return Vec::new();
        };
        let key = operation.key();
        let mut name = None;
        let request = match operation {
            Operation::Delete(_) => Request::delete(key),
            Operation::Put(_, size) | Operation::Modify(_, size) => {
                self.written += 1;
                let value_name = format!("{}.{}", self.number, self.written);
                let value = make_value(&value_name, size);
                name = Some(value_name);
                Request::put(key, value)
            }
            _ => Request::get(key),
        };
        self.active = Some(ActiveOperation {
            began: now,
            command: request.command().clone(),
            name,
            what: OperationData::Read(Vec::new()),
            writes: 0,
        });
        self.requests += 1;
        let number = REQUEST_NUMBER_OFFSET + self.requests;
        self.client.set_options(random_options(&mut self.rng));
        self.client.set_coordinators(coordinators.iter().copied());
        let action = self.client.submit(&mut self.rng, number, request);
        Vec::from_iter(self.apply(action, now))
    }

    /// Handles a response that covers the writes in `read`, or `None` for a timeout.
    pub(super) fn handle_response(
        &mut self,
        id: RequestId,
        outcome: Option<&Outcome>,
        read: Writes,
        coordinators: &[NodeId],
        now: Instant,
    ) -> Vec<Action> {
        self.client.set_coordinators(coordinators.iter().copied());
        let action = self
            .client
            .handle_reply(&mut self.rng, id, outcome.cloned());
        // The client accepted the response if it finished or moved to the next leg instead of
        // retrying.
        let is_accepted = match &action {
            Some(session::Action::Finish { .. }) => true,
            Some(session::Action::Send { id: next, .. }) => next.leg == id.leg + 1,
            _ => false,
        };
        if is_accepted && let Some(outcome) = outcome {
            self.update_known(outcome, read);
        }
        Vec::from_iter(self.apply(action, now))
    }

    /// Fires all timers that are due at `now`.
    pub(super) fn handle_timeout(&mut self, coordinators: &[NodeId], now: Instant) -> Vec<Action> {
        let mut actions = Vec::new();
        while let Some(&(at, timer)) = self.timers.first().filter(|(at, _)| *at <= now) {
            self.timers.remove(&(at, timer));
            match timer {
                Timer::Retry(number) => {
                    self.client.set_coordinators(coordinators.iter().copied());
                    let action = self.client.retry(&mut self.rng, number);
                    actions.extend(self.apply(action, now));
                }
                Timer::Timeout(id) if self.awaits(id) => {
                    actions.push(Action::GiveUp(id));
                    actions.extend(self.handle_response(
                        id,
                        None,
                        Writes::default(),
                        coordinators,
                        now,
                    ));
                }
                Timer::Timeout(_) => {}
            }
        }
        actions
    }

    fn update_known(&mut self, outcome: &Outcome, read: Writes) {
        let Some(active) = &mut self.active else {
            return;
        };
        let key = active.command.key();
        match outcome {
            Outcome::Values(answer) => {
                if let OperationData::Read(values) = &mut active.what {
                    *values = value_names(answer).into_iter().collect();
                }
                // A put replaces no siblings that only its own read has found.
                let is_put = active.command.kind() == RequestKind::Put;
                let known = match is_put && answer.siblings.values().count() > 1 {
                    true => Known::default(),
                    false => Known::new(answer, read),
                };
                self.known.insert(key.clone(), known);
            }
            Outcome::Stored(answer) if answer.siblings.versions().len() == 1 => {
                self.known.insert(key.clone(), Known::new(answer, read));
            }
            _ => {}
        }
    }

    fn apply(&mut self, action: Option<session::Action>, now: Instant) -> Option<Action> {
        match action? {
            session::Action::Send {
                to,
                id,
                request,
                timeout,
            } => {
                self.timers.insert((now + timeout, Timer::Timeout(id)));
                let read = self.record_command(request.command());
                Some(Action::Send {
                    to,
                    id,
                    request,
                    read,
                })
            }
            session::Action::Wait { number, delay } => {
                self.timers.insert((now + delay, Timer::Retry(number)));
                None
            }
            session::Action::Finish { outcome, .. } => {
                self.complete(outcome.as_ref(), now).map(Action::Complete)
            }
        }
    }

    /// Records an outgoing command and returns the writes that its context covers.
    fn record_command(&mut self, command: &Command) -> Writes {
        let known = self.known.get(command.key()).cloned().unwrap_or_default();
        if let Some(active) = self
            .active
            .as_mut()
            .filter(|_| command.kind() != RequestKind::Get)
        {
            active.writes += 1;
            let replaced = known.values.into_iter().collect();
            active.what = match active.name.clone() {
                Some(value) => OperationData::Wrote { value, replaced },
                None => OperationData::Deleted(replaced),
            };
        }
        known.writes
    }

    fn complete(&mut self, outcome: Option<&Outcome>, now: Instant) -> Option<OperationRecord> {
        let active = self.active.take()?;
        let is_write = !matches!(active.what, OperationData::Read(_));
        let end = match outcome {
            Some(Outcome::Stored(_) | Outcome::Values(_)) => OperationStatus::Done,
            // These refusals can hit a duplicate whose original is still in flight, or was stored by
            // a replica that has since crashed.
            Some(Outcome::Refused(
                Refusal::RepeatedId
                | Refusal::TooManySiblings { .. }
                | Refusal::SiblingsTooLarge { .. },
            )) => OperationStatus::Unknown,
            Some(Outcome::Refused(_)) if is_write => OperationStatus::Refused,
            _ => OperationStatus::Unknown,
        };
        Some(OperationRecord {
            began: active.began.0,
            ended: now.0,
            user: self.number,
            key: String::from_utf8_lossy(active.command.key().bytes()).into_owned(),
            what: active.what,
            writes: active.writes,
            end,
        })
    }
}

impl Known {
    fn new(answer: &Answer, writes: Writes) -> Self {
        let values = value_names(answer).into_iter().collect();
        Self { writes, values }
    }
}
