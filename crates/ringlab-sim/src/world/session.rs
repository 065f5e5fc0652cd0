//! A simulated user's session, which remembers causal contexts, retries and times out.
//!
//! [`Session`] is a state machine that performs no I/O:
//!
//! 1. The driver passes a get, put or delete to [`Session::submit`].
//! 2. The session sends it to a random coordinator, so it does not need the ring.
//! 3. The driver passes the response, or a timeout, to [`Session::handle_reply`].
//! 4. The session caches the key's causal context and returns exactly one [`Action::Finish`].
//!
//! A write carries the cached context, which identifies
//! the versions it supersedes. Only a get brings siblings into that context. If none is cached, the
//! session reads the key first, and a put then replaces a single value but no siblings. Each round trip
//! to a coordinator is called a *leg*.
//!
//! # Retries
//!
//! If [`Retries`] allows it, the session retries reads that failed or timed out, and writes that
//! were rejected before anything was stored. It never retries a write whose outcome is unknown,
//! such as one that timed out. The cluster would treat the retry as a new write, which could become
//! a sibling of the original or overwrite a later update. The application should read the key and
//! decide.
//!
//! # Reading your own writes
//!
//! The session also retries a read that misses a version it has already written or read. This is
//! best effort: truncated contexts and purged tombstones look just like stale data, so the last
//! answer is accepted when retries run out.

mod contexts;
mod retries;

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_core::internal::protocol::{Options, RequestKind};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Outcome, Random, Refusal, Request, RequestId};

use self::contexts::ContextCache;
pub use self::retries::Retries;
use self::retries::RetryBudget;

/// Maximum number of in-flight requests per session. Further requests are rejected.
const REQUESTS_MAX: usize = 4_096;
/// The leg number at which retries stop, which keeps it within a `u8`.
const LEGS_MAX: u8 = 200;
/// The default response timeout. It exceeds the coordinator's default request deadline.
pub(crate) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of attempts when coordinators respond with [`Refusal::NotInCluster`].
const ATTEMPTS_MAX: u32 = 3;

/// What the driver of a [`Session`] must do next for a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Send a request to a coordinator, and call [`Session::handle_reply`] when it responds or
    /// the time is up.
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
    /// Call [`Session::retry`] after a delay.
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

/// A simulated user. It sends that user's requests, and remembers which versions of each key the user has
/// seen (the key's causal context). The comment at the top of this file follows a request step by step.
#[derive(Clone, Debug)]
pub struct Session {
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
    request: Request,
    /// Whether this is a write that carries the cached context.
    needs_context: bool,
    /// The current leg: even for a read, odd for a write. Every attempt uses a new one.
    leg: u8,
    attempts: u32,
    retries: u32,
    in_backoff: bool,
}

impl Default for Session {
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

impl Session {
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
    /// session gives up before it learns the outcome.
    pub const fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    /// Sets the overrides of the cluster's settings for later requests. They also apply to the read that
    /// precedes a write.
    pub const fn set_options(&mut self, options: Options) {
        self.options = options;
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

    /// Starts a request. A write supersedes the versions that this session last read or wrote, unless it
    /// is [replacing](Request::replacing) or conditional.
    ///
    /// `number` must be unique across all sessions, because nodes use it to detect duplicates.
    #[must_use]
    pub fn submit(
        &mut self,
        rng: &mut dyn Random,
        number: u64,
        request: Request,
    ) -> Option<Action> {
        let needs_context = is_write(&request) && !request.is_replacing();
        if self.in_flight.contains_key(&number) {
            return Some(refuse(number, Refusal::RepeatedId));
        }
        if self.in_flight.len() >= REQUESTS_MAX {
            return Some(refuse(number, Refusal::Overloaded));
        }
        // A write that has its context skips the read (leg 0) and starts at leg 1.
        let lacks_context = needs_context && self.contexts.get(request.command().key()).is_none();
        let in_flight = InFlight {
            leg: u8::from(is_write(&request) && !lacks_context),
            request: request.with_options(self.options),
            needs_context,
            attempts: 0,
            retries: 0,
            in_backoff: false,
        };
        self.budget.deposit();
        self.in_flight.insert(number, in_flight);
        self.send(rng, number)
    }

    /// Ends an [`Action::Wait`]. Returns `None` if the request is not waiting.
    #[must_use]
    pub fn retry(&mut self, rng: &mut dyn Random, number: u64) -> Option<Action> {
        let in_backoff = &mut self.in_flight.get_mut(&number)?.in_backoff;
        std::mem::take(in_backoff).then(|| self.send(rng, number))?
    }

    /// Ends an [`Action::Send`] with the coordinator's response, or with `None` after a timeout. Returns
    /// `None` for a reply to an earlier leg or a finished request.
    #[must_use]
    pub fn handle_reply(
        &mut self,
        rng: &mut dyn Random,
        id: RequestId,
        outcome: Option<Outcome>,
    ) -> Option<Action> {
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
            return Some(Action::Wait { number, delay });
        }
        let in_flight = self.in_flight.get_mut(&number)?;
        let key = in_flight.request.command().key().clone();
        match &outcome {
            Some(Outcome::Values(answer)) if is_write(&in_flight.request) && is_read(id.leg) => {
                let has_conflict = answer.siblings.values().count() > 1;
                if has_conflict && in_flight.request.command().kind() == RequestKind::Put {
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
            _ => {}
        }
        self.in_flight.remove(&number);
        Some(Action::Finish { number, outcome })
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
                self.is_ahead_of(in_flight.request.command().key(), answer)
            }
            Some(Outcome::QuorumUnreachable { may_be_stored, .. }) => {
                is_read(id.leg) || !may_be_stored
            }
            Some(Outcome::Refused(refusal)) => matches!(
                refusal,
                Refusal::NotInCluster | Refusal::Overloaded | Refusal::TooFewReplicasUp
            ),
            Some(_) => false,
            None => is_read(id.leg),
        };
        let has_retries_left =
            in_flight.retries < self.retries.per_request_max && id.leg < LEGS_MAX;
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
    fn send(&mut self, rng: &mut dyn Random, number: u64) -> Option<Action> {
        let in_flight = self.in_flight.get_mut(&number)?;
        in_flight.attempts += 1;
        let original = &in_flight.request;
        let needs_context = in_flight.needs_context;
        let key = original.command().key();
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
            _ if is_read(leg) => Request::get(key.clone()).with_options(original.options()),
            Some(context) => original.clone().with_context(context),
            None => original.clone(),
        };
        Some(Action::Send {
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
    request.command().kind() != RequestKind::Get
}

const fn refuse(number: u64, refusal: Refusal) -> Action {
    let outcome = Some(Outcome::Refused(refusal));
    Action::Finish { number, outcome }
}

#[cfg(test)]
mod tests;
