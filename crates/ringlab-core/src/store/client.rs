//! The client for programs that drive nodes themselves, such as the simulator and so the dashboard.
//! [`Cluster`](crate::Cluster) and the server do not use it: their client is in `store/api.rs`.
//!
//! [`Client`] is a state machine that performs no I/O. It chooses a request's coordinator, remembers its
//! causal context, and retries it.
//!
//! # Request flow
//!
//! 1. The driver passes a get, put or delete to [`Client::step`].
//! 2. The client sends it to a random [coordinator](crate::store::coordinator), which contacts the
//!    replicas. The client itself does not need the ring.
//! 3. The driver passes the response, or a timeout, back as a [`ClientInput::Reply`].
//! 4. The client caches the key's causal context and returns exactly one [`ClientAction::Finish`].
//!
//! A write can [carry the cached context](ClientInput::SubmitWithCachedContext), which identifies
//! the versions it supersedes. Only a get brings siblings into that context. If none is cached, the
//! client reads the key first, and a put then replaces a single value but no siblings. Each round trip
//! to a coordinator is called a *leg*.
//!
//! # Retries
//!
//! If [`Retries`] allows it, the client retries reads that failed or timed out, and writes that
//! were rejected before anything was stored. It never retries a write whose outcome is unknown,
//! such as one that timed out. The cluster would treat the retry as a new write, which could become
//! a sibling of the original or overwrite a later update. The application should read the key and
//! decide.
//!
//! # Reading your own writes
//!
//! The client also retries a read that misses a version it has already written or read. This is
//! best effort: truncated contexts and purged tombstones look just like stale data, so the last
//! answer is accepted when retries run out.

mod contexts;
mod retries;
mod v1;

use std::collections::BTreeMap;
use std::time::Duration;

use crate::ring::NodeId;
use crate::store::model::version::Siblings;
use crate::store::protocol::{Options, Outcome, Random, Refusal, Request, RequestId, RequestKind};

pub use self::contexts::CONTEXTS_MAX;
use self::contexts::ContextCache;
use self::retries::RetryBudget;
pub use self::retries::{REQUESTS_PER_RETRY, RETRY_BUDGET_MAX, Retries};
pub use self::v1::{ClientEffect, ClientRequest};

/// Maximum number of in-flight requests per client. Further requests are rejected.
pub const REQUESTS_MAX: usize = 4_096;
/// The leg number at which retries stop, which keeps it within a `u8`.
const LEGS_MAX: u8 = 200;
/// The default response timeout. It exceeds the coordinator's default request deadline.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of attempts when coordinators respond with [`Refusal::NotInCluster`].
pub const ATTEMPTS_MAX: u32 = 3;

/// An input to [`Client::step`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ClientInput {
    /// Starts a request, which is sent as it is.
    Submit {
        /// Must be unique across all clients and their restarts, because nodes use it to detect
        /// duplicates.
        number: u64,
        /// The request, with its context, condition, time to live and options.
        request: Request,
    },
    /// Like [`Self::Submit`], but a write also supersedes the versions that this client last read or
    /// wrote. A [replacing](Request::replacing) or conditional write is sent as it is.
    SubmitWithCachedContext {
        /// As in [`Self::Submit`].
        number: u64,
        /// The request. Its options also apply to a read that precedes it.
        request: Request,
    },
    /// Ends a [`ClientAction::Send`]. Replies to earlier legs and finished requests are ignored.
    Reply {
        /// The ID of the leg.
        id: RequestId,
        /// The coordinator's response, or `None` after a timeout.
        outcome: Option<Outcome>,
    },
    /// Ends a [`ClientAction::Wait`].
    BackoffElapsed {
        /// The request to retry.
        number: u64,
    },
}

/// What the driver must do after [`Client::step`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClientAction {
    /// Send a request to a coordinator, and pass a [`ClientInput::Reply`] when it responds or the
    /// time is up.
    Send {
        /// The coordinator.
        to: NodeId,
        /// The ID of this leg.
        id: RequestId,
        /// The request.
        request: Request,
        /// The response timeout.
        timeout: Duration,
    },
    /// Pass [`ClientInput::BackoffElapsed`] after a delay.
    Wait {
        /// The request to retry.
        number: u64,
        /// The backoff delay.
        delay: Duration,
    },
    /// Deliver a request's final result to the application.
    Finish {
        /// The number that the request was submitted with.
        number: u64,
        /// The result, or `None` after a timeout. A write that timed out may still be stored.
        outcome: Option<Outcome>,
    },
}

/// A client of the store. See the [module documentation](self) for the request flow.
///
/// ```
/// # use ringlab_core as ringlab;
/// use std::time::Duration;
/// use ringlab::ring::NodeId;
/// use ringlab::store::client::{Client, ClientAction, ClientInput};
/// use ringlab::store::model::pair::{Key, Value};
/// use ringlab::store::{Condition, Request};
///
/// let mut client = Client::default();
/// let mut rng = || 7;
/// client.set_coordinators([NodeId(4)]);
/// let request = Request::put(Key::new(b"lock")?, Value::new(b"ada")?)
///     .with_condition(Condition::Absent)
///     .with_ttl(Duration::from_secs(30));
/// let action = client.step(&mut rng, ClientInput::Submit { number: 1, request });
/// let Some(ClientAction::Send { to, id, .. }) = action else { panic!() };
/// assert_eq!(to, NodeId(4));
///
/// // The driver sends the request and reports the result, here a timeout.
/// let action = client.step(&mut rng, ClientInput::Reply { id, outcome: None });
/// assert_eq!(action, Some(ClientAction::Finish { number: 1, outcome: None }));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug)]
pub struct Client {
    coordinators: Vec<NodeId>,
    contexts: ContextCache,
    in_flight: BTreeMap<u64, InFlight>,
    retries: Retries,
    budget: RetryBudget,
    timeout: Duration,
    /// The overrides for [`Client::submit`], whose requests have none of their own.
    options: Options,
}

#[derive(Clone, Debug)]
struct InFlight {
    request: Request,
    /// Whether this is a write that carries the cached context.
    needs_context: bool,
    /// The current leg: even for a read, odd for a write. Every attempt uses a new one.
    leg: u8,
    attempts: u32,
    retries: u32,
    in_backoff: bool,
}

impl Default for Client {
    fn default() -> Self {
        Self {
            coordinators: Vec::new(),
            contexts: ContextCache::default(),
            in_flight: BTreeMap::new(),
            retries: Retries::NONE,
            budget: RetryBudget::default(),
            timeout: DEFAULT_TIMEOUT,
            options: Options::default(),
        }
    }
}

impl Client {
    /// Sets the nodes that requests may be sent to. Without any, every request is rejected.
    pub fn set_coordinators(&mut self, coordinators: impl IntoIterator<Item = NodeId>) {
        self.coordinators.clear();
        self.coordinators.extend(coordinators);
    }

    /// Sets the retry policy. The default is [`Retries::NONE`].
    pub const fn set_retries(&mut self, retries: Retries) {
        self.retries = retries;
    }

    /// Sets the response timeout. It should exceed the coordinators' request deadline, or the
    /// client gives up before it learns the outcome.
    pub const fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    /// Processes one input, and returns the driver's next action for that request. Returns `None` if
    /// the input is outdated.
    #[must_use]
    pub fn step(&mut self, rng: &mut dyn Random, input: ClientInput) -> Option<ClientAction> {
        match input {
            ClientInput::Submit { number, request } => self.start(rng, number, request, false),
            ClientInput::SubmitWithCachedContext { number, request } => {
                let needs_context = is_write(&request) && !request.is_replacing();
                self.start(rng, number, request, needs_context)
            }
            ClientInput::Reply { id, outcome } => self.receive(rng, id, outcome),
            ClientInput::BackoffElapsed { number } => {
                let in_backoff = &mut self.in_flight.get_mut(&number)?.in_backoff;
                std::mem::take(in_backoff).then(|| self.send(rng, number))?
            }
        }
    }

    /// Returns whether request `number` is still in flight.
    #[must_use]
    pub fn is_pending(&self, number: u64) -> bool {
        self.in_flight.contains_key(&number)
    }

    /// Returns the number of requests in flight.
    #[must_use]
    pub fn in_flight(&self) -> usize {
        self.in_flight.len()
    }

    fn start(
        &mut self,
        rng: &mut dyn Random,
        number: u64,
        request: Request,
        needs_context: bool,
    ) -> Option<ClientAction> {
        if self.in_flight.contains_key(&number) {
            return Some(refuse(number, Refusal::RepeatedId));
        }
        if self.in_flight.len() >= REQUESTS_MAX {
            return Some(refuse(number, Refusal::Overloaded));
        }
        // A write that has its context skips the read (leg 0) and starts at leg 1.
        let lacks_context = needs_context && self.contexts.get(request.command.key()).is_none();
        let in_flight = InFlight {
            leg: u8::from(is_write(&request) && !lacks_context),
            request,
            needs_context,
            attempts: 0,
            retries: 0,
            in_backoff: false,
        };
        self.budget.deposit();
        self.in_flight.insert(number, in_flight);
        self.send(rng, number)
    }

    fn receive(
        &mut self,
        rng: &mut dyn Random,
        id: RequestId,
        outcome: Option<Outcome>,
    ) -> Option<ClientAction> {
        let number = id.number;
        let in_flight = self.in_flight.get_mut(&number)?;
        if in_flight.leg != id.leg {
            return None;
        }
        let coordinator_left = outcome == Some(Outcome::Refused(Refusal::NotInCluster));
        if coordinator_left && in_flight.attempts < ATTEMPTS_MAX {
            in_flight.leg += 2;
            return self.send(rng, number);
        }
        if let Some(delay) = self.schedule_retry(rng, id, outcome.as_ref()) {
            return Some(ClientAction::Wait { number, delay });
        }
        let in_flight = self.in_flight.get_mut(&number)?;
        let key = in_flight.request.command.key().clone();
        match &outcome {
            Some(Outcome::Values(answer)) if is_write(&in_flight.request) && is_read(id.leg) => {
                let has_conflict = answer.siblings.values().count() > 1;
                if has_conflict && in_flight.request.command.kind() == RequestKind::Put {
                    self.contexts.record_read(key, &Siblings::default());
                } else {
                    self.contexts.record_read(key, &answer.siblings);
                }
                in_flight.leg = id.leg + 1;
                in_flight.attempts = 0;
                return self.send(rng, number);
            }
            Some(Outcome::Values(answer)) => self.contexts.record_read(key, &answer.siblings),
            Some(Outcome::Stored(answer)) => self.contexts.record_write(key, &answer.siblings),
            Some(Outcome::QuorumUnreachable { .. } | Outcome::Refused(_)) | None => {}
        }
        self.in_flight.remove(&number);
        Some(ClientAction::Finish { number, outcome })
    }

    /// Schedules a retry if the outcome, the policy and the budget allow one, and returns its delay.
    fn schedule_retry(
        &mut self,
        rng: &mut dyn Random,
        id: RequestId,
        outcome: Option<&Outcome>,
    ) -> Option<Duration> {
        let in_flight = self.in_flight.get(&id.number)?;
        let is_retryable = match outcome {
            Some(Outcome::Values(answer)) => {
                self.is_ahead_of(in_flight.request.command.key(), answer)
            }
            Some(Outcome::QuorumUnreachable { may_be_stored, .. }) => {
                is_read(id.leg) || !may_be_stored
            }
            Some(Outcome::Refused(refusal)) => matches!(
                refusal,
                Refusal::NotInCluster | Refusal::Overloaded | Refusal::TooFewReplicasUp
            ),
            Some(Outcome::Stored(_)) => false,
            None => is_read(id.leg),
        };
        let has_retries_left = in_flight.retries < self.retries.per_wish_max && id.leg < LEGS_MAX;
        if !is_retryable || !has_retries_left || !self.budget.try_spend() {
            return None;
        }
        let in_flight = self.in_flight.get_mut(&id.number)?;
        let delay = self.retries.backoff(in_flight.retries, rng);
        in_flight.retries += 1;
        in_flight.leg += 2;
        in_flight.in_backoff = true;
        Some(delay)
    }

    /// Sends the request's current leg to a random coordinator.
    fn send(&mut self, rng: &mut dyn Random, number: u64) -> Option<ClientAction> {
        let in_flight = self.in_flight.get_mut(&number)?;
        in_flight.attempts += 1;
        let original = &in_flight.request;
        let needs_context = in_flight.needs_context;
        let key = original.command.key();
        let context = needs_context.then(|| self.contexts.get(key)).flatten();
        // Read the key again if its context was evicted in the meantime.
        if needs_context && context.is_none() && !is_read(in_flight.leg) {
            in_flight.leg += 1;
        }
        let count = self.coordinators.len() as u64;
        if count == 0 {
            self.in_flight.remove(&number);
            return Some(refuse(number, Refusal::NotInCluster));
        }
        let leg = in_flight.leg;
        let request = match context {
            _ if is_read(leg) => Request::get(key.clone()).with_options(original.options),
            Some(context) => original.clone().with_context(context),
            None => original.clone(),
        };
        Some(ClientAction::Send {
            to: self.coordinators[(rng.next_u64() % count) as usize],
            id: RequestId { number, leg },
            request,
            timeout: self.timeout,
        })
    }
}

const fn is_read(leg: u8) -> bool {
    leg.is_multiple_of(2)
}

fn is_write(request: &Request) -> bool {
    request.command.kind() != RequestKind::Get
}

const fn refuse(number: u64, refusal: Refusal) -> ClientAction {
    let outcome = Some(Outcome::Refused(refusal));
    ClientAction::Finish { number, outcome }
}

#[cfg(test)]
mod tests;
