//! Gives writes their fencing tokens, and makes an expiry final before a get reports it.
//!
//! A get that finds an expired value may have missed a touch that renews it:
//!
//! | Since the value was written | The get |
//! |---|---|
//! | a write of the key has failed, or the sequencer has restarted | replaces the value with a tombstone, and reads again |
//! | a conditional write has overlapped with the get | waits for the key's turn, and reads again |
//! | neither | answers at once |

use super::{Access, Sequencer};
use crate::store::model::condition::Condition;
use crate::store::model::version::{Fencing, FencingToken, Siblings};
use crate::store::protocol::{Command, Outcome, Refusal, Request, RequestKind};

/// The number of rounds after which a request fails as overloaded.
const ROUNDS_MAX: u8 = 16;

/// A client's request on its way through a [`Sequencer`]. It usually takes one round, in which the driver:
///
/// 1. waits for [`Sequencer::admit_attempt`], if the attempt [needs a turn](Self::needs_turn);
/// 2. sends the result of [`Sequencer::start`] to a coordinator, with a new ID;
/// 3. passes the outcome to [`Sequencer::conclude`], which may ask for another round;
/// 4. calls [`Sequencer::finish`], if it waited in step 1.
///
/// All nodes must be in the driver's process, and at [level 4](crate::store::Level::V4) or above.
#[derive(Clone, Debug)]
pub struct Attempt {
    request: Request,
    step: Step,
    rounds: u8,
    /// The sequencer's token, and its count of conditional writes, when this round started.
    token: FencingToken,
    update_count: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Step {
    Write,
    Read,
    /// Reads while no write of the key runs.
    ReadAlone,
    /// Deletes the expired versions, if the other values are still those that were read.
    ConfirmExpiry(Condition),
    /// Reads with quorums that promise nothing about later reads.
    ReadUnconfirmed,
}

impl Attempt {
    /// Begins a request. A read that asks for fewer replicas than `default_r` confirms no expiry, so
    /// that it still works without a quorum.
    #[must_use]
    pub fn new(request: Request, default_r: u32) -> Self {
        let step = match (request.command.kind(), request.options.r) {
            (RequestKind::Get, Some(r)) if r < default_r => Step::ReadUnconfirmed,
            (RequestKind::Get, _) => Step::Read,
            _ => Step::Write,
        };
        Self {
            request,
            step,
            rounds: 0,
            token: FencingToken::default(),
            update_count: 0,
        }
    }

    /// Returns the client's request.
    #[must_use]
    pub const fn request(&self) -> &Request {
        &self.request
    }

    /// Returns whether this round must wait for the key's turn.
    #[must_use]
    pub const fn needs_turn(&self) -> bool {
        !matches!(self.step, Step::Read | Step::ReadUnconfirmed)
    }
}

impl<T> Sequencer<T> {
    /// Like [`admit`](Self::admit), for the next round of `attempt`. One that needs no turn never waits.
    pub fn admit_attempt(&mut self, attempt: &Attempt, ticket: T) -> Option<T> {
        let access = match attempt.step {
            Step::Read | Step::ReadUnconfirmed => return Some(ticket),
            Step::Write => Access::of(&attempt.request),
            Step::ReadAlone | Step::ConfirmExpiry(_) => Access::Exclusive,
        };
        self.enqueue(attempt.request.command.key().clone(), access, ticket)
    }

    /// Returns the request to send for a round that has been admitted.
    pub fn start(&mut self, attempt: &mut Attempt) -> Request {
        attempt.rounds = attempt.rounds.saturating_add(1);
        attempt.token = self.token;
        attempt.update_count = self.recent.update_count();
        let key = attempt.request.command.key();
        let (mut write, raises_fence) = match &attempt.step {
            Step::Read | Step::ReadAlone | Step::ReadUnconfirmed => return attempt.request.clone(),
            Step::Write => (attempt.request.clone(), attempt.request.is_replacing),
            Step::ConfirmExpiry(condition) => {
                let mut delete = Request::delete(key.clone()).with_condition(condition.clone());
                delete.confirms_expiry = true;
                // A fence would drop the other values. Without one, the tombstone still ends a renewal,
                // because it replaces its origin.
                (delete, *condition == Condition::Absent)
            }
        };
        let expires = match &write.command {
            Command::Put { value, .. } => write.ttl.is_some() || value.expires_at().is_some(),
            // This tombstone can fail too, and the next get must then write another.
            _ => write.confirms_expiry,
        };
        write.fencing = Some(Fencing {
            token: self.token,
            raises_fence,
            expires,
        });
        if write.condition.is_some()
            && let Some(queue) = self.queues.get_mut(key)
        {
            queue.is_updating = true;
        }
        write
    }

    /// Takes the outcome of a round, or `None` if the driver has stopped waiting for it. Returns whether
    /// the attempt needs another round. If not, `outcome` has become that of the client's request.
    pub fn conclude(&mut self, attempt: &mut Attempt, outcome: Option<&mut Outcome>) -> bool {
        let Some(outcome) = outcome else {
            self.record_failure(attempt);
            return false;
        };
        let next = match (&attempt.step, &mut *outcome) {
            (step, Outcome::QuorumUnreachable { may_be_stored, .. }) if *may_be_stored => {
                *may_be_stored = *step == Step::Write;
                self.record_failure(attempt);
                None
            }
            (step, &mut Outcome::Refused(Refusal::Overtaken(token))) => {
                if token > self.token {
                    // The epoch has gone back, as it can after a restore.
                    self.begin_epoch(token.epoch.saturating_add(1));
                }
                Some(step.clone())
            }
            (Step::Read | Step::ReadAlone, Outcome::Values(answer)) => {
                self.step_after_read(attempt, &answer.siblings)
            }
            (
                Step::ConfirmExpiry(_),
                Outcome::Stored(_) | Outcome::Refused(Refusal::ConditionFailed),
            ) => Some(Step::Read),
            (Step::ConfirmExpiry(_), Outcome::Refused(Refusal::ConditionUnsupported)) => {
                Some(Step::ReadUnconfirmed)
            }
            _ => None,
        };
        let Some(next) = next else {
            return false;
        };
        if attempt.rounds >= ROUNDS_MAX {
            *outcome = Outcome::Refused(Refusal::Overloaded);
            return false;
        }
        attempt.step = next;
        true
    }

    fn step_after_read(&self, attempt: &Attempt, found: &Siblings) -> Option<Step> {
        let key = attempt.request.command.key();
        if self.recent.has_failure_since(key, found.oldest_expired()?) {
            let unchanged = found.etag().map(|etag| Condition::Matches(vec![etag]));
            return Some(Step::ConfirmExpiry(unchanged.unwrap_or(Condition::Absent)));
        }
        let has_overlapped = self.queues.get(key).is_some_and(|queue| queue.is_updating)
            || self.recent.has_update_since(key, attempt.update_count);
        (has_overlapped && attempt.step == Step::Read).then_some(Step::ReadAlone)
    }

    fn record_failure(&mut self, attempt: &Attempt) {
        if matches!(attempt.step, Step::Write | Step::ConfirmExpiry(_)) {
            self.token = self.token.max(attempt.token.next());
            let key = attempt.request.command.key();
            self.recent.record_failure(key, attempt.token, self.token);
        }
    }
}
