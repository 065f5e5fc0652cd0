//! The client: the entry point for reading and writing keys.
//!
//! [`Client`] is a state machine that performs no I/O. A driver calls its methods and executes the
//! [`ClientEffect`]s that they produce.
//!
//! # Request flow
//!
//! 1. The application passes a get, put or delete to [`Client::submit`].
//! 2. The client sends it to a random [coordinator](crate::store::coordinator), which contacts the
//!    replicas. The client itself does not need the ring.
//! 3. The driver passes the response, or a timeout, to [`Client::handle_reply`].
//! 4. The client caches the key's causal context and emits exactly one [`ClientEffect::Answer`].
//!
//! A write carries the cached context, which identifies the versions it supersedes. If none is
//! cached, the client reads the key first. Each round trip to a coordinator is called a *leg*.
//! Concurrent writers still create siblings.
//!
//! # Retries
//!
//! If [`Retries`] allows it, the client retries reads that failed or timed out, and writes that
//! were rejected before anything was stored. It never retries a write whose outcome is unknown,
//! such as one that timed out. The cluster would treat the retry as a new write, which could become
//! a sibling of the original or overwrite a later update. The application should check
//! [`Outcome::certainty`], read the key and decide.
//!
//! # Reading your own writes
//!
//! The client also retries a read that misses a version it has already written or read. This is
//! best effort: truncated contexts and purged tombstones look just like stale data, so the last
//! answer is accepted when retries run out. The client also stops tracking a key when its write
//! ends up with siblings or hits the sibling limit.

mod contexts;
mod retries;

use std::collections::BTreeMap;
use std::time::Duration;

use crate::ring::NodeId;
use crate::store::model::pair::{Key, Value};
use crate::store::model::version::VersionVector;
use crate::store::protocol::message::{Command, Options, Outcome, Random, Refusal, RequestId};

pub use self::contexts::CONTEXTS_MAX;
use self::contexts::ContextCache;
use self::retries::RetryBudget;
pub use self::retries::{REQUESTS_PER_RETRY, RETRY_BUDGET_MAX, Retries};

/// Maximum number of in-flight requests per client. Further requests are rejected.
pub const REQUESTS_MAX: usize = 4_096;
/// The leg number at which retries stop, which keeps it within a `u8`.
const LEGS_MAX: u8 = 200;
/// The default response timeout. It exceeds the coordinator's default request deadline.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of attempts when coordinators respond with [`Refusal::NotInCluster`].
pub const ATTEMPTS_MAX: u32 = 3;

/// An operation requested by the application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientRequest {
    /// Read a key.
    Get(Key),
    /// Store a value.
    Put(Key, Value),
    /// Delete a key by storing a tombstone.
    Delete(Key),
}

/// An action for the client's driver.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientEffect {
    /// Send a request to a coordinator and pass the response to [`Client::handle_reply`]. On timeout, pass
    /// [`Outcome::NoAnswer`] instead.
    Request {
        /// The coordinator.
        to: NodeId,
        /// The ID of this leg.
        id: RequestId,
        /// The operation to perform.
        command: Command,
        /// Per-request overrides of cluster settings.
        options: Options,
        /// The response timeout.
        patience: Duration,
    },
    /// Call [`Client::handle_backoff_elapsed`] after a backoff delay.
    Wait {
        /// The request to retry.
        number: u64,
        /// The backoff delay.
        span: Duration,
    },
    /// Deliver a request's final result to the application.
    Answer {
        /// The number that the request was submitted with.
        number: u64,
        /// The result.
        outcome: Outcome,
    },
}

/// A client of the store. See the [module documentation](self) for the request flow.
///
/// ```
/// use ringlab::ring::NodeId;
/// use ringlab::store::client::{Client, ClientEffect, ClientRequest};
/// use ringlab::store::model::pair::Key;
/// use ringlab::store::protocol::message::Outcome;
///
/// let (mut client, mut effects, mut rng) = (Client::default(), Vec::new(), || 7);
/// client.set_coordinators([NodeId(4)]);
/// client.submit(&mut rng, 1, ClientRequest::Get(Key::new(b"cart")?), &mut effects);
/// let Some(ClientEffect::Request { to, id, .. }) = effects.pop() else { panic!() };
/// assert_eq!(to, NodeId(4));
///
/// // The driver sends the request and reports the result, here a timeout.
/// client.handle_reply(&mut rng, id, Outcome::NoAnswer, &mut effects);
/// assert_eq!(effects, [ClientEffect::Answer { number: 1, outcome: Outcome::NoAnswer }]);
/// # Ok::<(), ringlab::keyspace::KeyError>(())
/// ```
#[derive(Clone, Debug)]
pub struct Client {
    coordinators: Vec<NodeId>,
    contexts: ContextCache,
    in_flight: BTreeMap<u64, InFlight>,
    retries: Retries,
    budget: RetryBudget,
    timeout: Duration,
    options: Options,
}

#[derive(Clone, Debug)]
struct InFlight {
    request: ClientRequest,
    options: Options,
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
        self.coordinators = coordinators.into_iter().collect();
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

    /// Sets the overrides for requests submitted from now on. They also apply to the read that
    /// precedes a write. By default there are none.
    pub const fn set_options(&mut self, options: Options) {
        self.options = options;
    }

    /// Starts a request and appends the resulting effects to `out`.
    ///
    /// The caller must execute the effects, and must choose a `number` that is unique across all
    /// clients and their restarts, because nodes use it to detect duplicates.
    pub fn submit(
        &mut self,
        rng: &mut dyn Random,
        number: u64,
        request: ClientRequest,
        out: &mut Vec<ClientEffect>,
    ) {
        let rejection = if self.in_flight.contains_key(&number) {
            Some(Refusal::RepeatedId)
        } else if self.in_flight.len() >= REQUESTS_MAX {
            Some(Refusal::Overloaded)
        } else {
            None
        };
        if let Some(refusal) = rejection {
            let outcome = Outcome::Refused(refusal);
            return out.push(ClientEffect::Answer { number, outcome });
        }
        // A write with a cached context skips the read (leg 0) and starts at leg 1.
        let starts_with_read =
            matches!(request, ClientRequest::Get(_)) || self.contexts.get(request.key()).is_none();
        let in_flight = InFlight {
            request,
            options: self.options,
            leg: u8::from(!starts_with_read),
            attempts: 0,
            retries: 0,
            in_backoff: false,
        };
        self.budget.deposit();
        self.in_flight.insert(number, in_flight);
        self.send(rng, number, out);
    }

    /// Handles the response to a [`ClientEffect::Request`].
    ///
    /// The driver must call this for every leg, with [`Outcome::NoAnswer`] if it timed out.
    /// Responses to earlier legs and finished requests are ignored.
    pub fn handle_reply(
        &mut self,
        rng: &mut dyn Random,
        id: RequestId,
        outcome: Outcome,
        out: &mut Vec<ClientEffect>,
    ) {
        let number = id.number;
        let Some(in_flight) = self.in_flight.get_mut(&number) else {
            return;
        };
        if in_flight.leg != id.leg {
            return;
        }
        let coordinator_left = outcome == Outcome::Refused(Refusal::NotInCluster);
        if coordinator_left && in_flight.attempts < ATTEMPTS_MAX {
            in_flight.leg += 2;
            return self.send(rng, number, out);
        }
        if self.schedule_retry(rng, id, &outcome, out) {
            return;
        }
        let Some(in_flight) = self.in_flight.get(&number) else {
            return;
        };
        let key = in_flight.request.key().clone();
        let write_follows = !matches!(in_flight.request, ClientRequest::Get(_)) && is_read(id.leg);
        match &outcome {
            Outcome::Values(answer) => {
                self.contexts.record_read(key, &answer.siblings);
                if write_follows && let Some(in_flight) = self.in_flight.get_mut(&number) {
                    (in_flight.leg, in_flight.attempts) = (id.leg + 1, 0);
                    return self.send(rng, number, out);
                }
            }
            Outcome::Stored(answer) => self.contexts.record_write(key, &answer.siblings),
            // The context is stale. Drop it so that the next write reads and supersedes the
            // siblings.
            Outcome::Refused(Refusal::TooManySiblings { .. }) => self.contexts.remove(&key),
            Outcome::QuorumUnreachable { .. } | Outcome::Refused(_) | Outcome::NoAnswer => {}
        }
        self.in_flight.remove(&number);
        out.push(ClientEffect::Answer { number, outcome });
    }

    /// Returns whether request `number` is still in flight.
    #[must_use]
    pub fn is_pending(&self, number: u64) -> bool {
        self.in_flight.contains_key(&number)
    }

    /// Retries request `number` after the delay of a [`ClientEffect::Wait`] has elapsed.
    pub fn handle_backoff_elapsed(
        &mut self,
        rng: &mut dyn Random,
        number: u64,
        out: &mut Vec<ClientEffect>,
    ) {
        if let Some(in_flight) = self.in_flight.get_mut(&number)
            && std::mem::take(&mut in_flight.in_backoff)
        {
            self.send(rng, number, out);
        }
    }

    /// Returns the number of requests in flight.
    #[must_use]
    pub fn in_flight(&self) -> usize {
        self.in_flight.len()
    }

    /// Schedules a retry if the outcome, the policy and the budget allow one. Returns whether it
    /// did.
    fn schedule_retry(
        &mut self,
        rng: &mut dyn Random,
        id: RequestId,
        outcome: &Outcome,
        out: &mut Vec<ClientEffect>,
    ) -> bool {
        let number = id.number;
        let retries = self.retries;
        let Some(in_flight) = self.in_flight.get(&number) else {
            return false;
        };
        let is_retryable = match outcome {
            Outcome::Values(answer) => self.is_ahead_of(in_flight.request.key(), answer),
            Outcome::QuorumUnreachable { .. } | Outcome::NoAnswer => is_read(id.leg),
            Outcome::Refused(refusal) => refusal.is_retryable(),
            Outcome::Stored(_) => false,
        };
        let has_retries_left = in_flight.retries < retries.per_wish_max && id.leg < LEGS_MAX;
        if !is_retryable || !has_retries_left || !self.budget.try_spend() {
            return false;
        }
        let Some(in_flight) = self.in_flight.get_mut(&number) else {
            return false;
        };
        let delay = retries.backoff(in_flight.retries, rng);
        in_flight.retries += 1;
        in_flight.leg += 2;
        in_flight.in_backoff = true;
        out.push(ClientEffect::Wait {
            number,
            span: delay,
        });
        true
    }

    /// Sends the request's current leg to a random coordinator.
    fn send(&mut self, rng: &mut dyn Random, number: u64, out: &mut Vec<ClientEffect>) {
        let Some(in_flight) = self.in_flight.get_mut(&number) else {
            return;
        };
        in_flight.attempts += 1;
        // Read the key again if its context was evicted in the meantime.
        let needs_context =
            !is_read(in_flight.leg) && self.contexts.get(in_flight.request.key()).is_none();
        in_flight.leg += u8::from(needs_context);
        let count = self.coordinators.len() as u64;
        if count == 0 {
            self.in_flight.remove(&number);
            let outcome = Outcome::Refused(Refusal::NotInCluster);
            return out.push(ClientEffect::Answer { number, outcome });
        }
        let to = self.coordinators[(rng.next_u64() % count) as usize];
        let leg = in_flight.leg;
        let command = match (&in_flight.request, leg) {
            (request, leg) if is_read(leg) => Command::Get {
                key: request.key().clone(),
            },
            (request, _) => request.as_write(self.contexts.get(request.key())),
        };
        let id = RequestId { number, leg };
        out.push(ClientEffect::Request {
            to,
            id,
            command,
            options: in_flight.options,
            patience: self.timeout,
        });
    }
}

const fn is_read(leg: u8) -> bool {
    leg.is_multiple_of(2)
}

impl ClientRequest {
    /// Returns the key that the request operates on.
    #[must_use]
    pub const fn key(&self) -> &Key {
        match self {
            Self::Get(key) | Self::Put(key, _) | Self::Delete(key) => key,
        }
    }

    fn as_write(&self, context: Option<&VersionVector>) -> Command {
        let context = context.cloned().unwrap_or_default();
        match self {
            Self::Put(key, value) => Command::Put {
                key: key.clone(),
                context,
                value: value.clone(),
            },
            Self::Get(key) | Self::Delete(key) => Command::Delete {
                key: key.clone(),
                context,
            },
        }
    }
}

#[cfg(test)]
mod tests;
