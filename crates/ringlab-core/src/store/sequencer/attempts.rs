//! Gives writes their fencing tokens, and adds the rounds that keep failed writes harmless.
//!
//! | Request | Finds | Next round |
//! |---|---|---|
//! | get | an expired value that a failed touch may have renewed, and not all replicas agree | confirms the expiry |
//! | get | an expired value or a possibly failed write, while a conditional write runs | reads again, alone |
//! | touch | that a write may have failed since the key's fence was raised | seals its renewal |
//! | watch | a failed write beside a renewal that is not sealed, or beside a write that may have replaced one | seals both |
//! | put or delete | a version without a token that is on few replicas | copies it to a quorum |
//! | put or delete | that its coordinator cannot store it first | writes again, alone |
//!
//! A touch must drop the writes that failed before it, but only if it succeeds: it brings no new value,
//! so dropping one that a watch has reported would take the key backwards. It therefore works like the
//! two phases of Paxos. Its renewal is on a majority before its fence exists anywhere, so a watch knows
//! when there may be a fence that it cannot see, and first moves what it reports above that fence.

use super::{Access, Sequencer};
use crate::store::model::condition::Condition;
use crate::store::model::version::{Dot, Fencing, FencingToken, Seal, Siblings};
use crate::store::protocol::{Answer, Command, Outcome, Refusal, Request, RequestKind, Round};

/// The number of rounds after which a request fails as overloaded.
const ROUNDS_MAX: u8 = 16;

/// A client's request on its way through a [`Sequencer`]. It usually takes one round, in which the driver:
///
/// 1. waits for [`Sequencer::admit_attempt`], if the attempt [needs a turn](Self::needs_turn);
/// 2. sends the result of [`Sequencer::start`] to a coordinator, with a new ID;
/// 3. passes the outcome to [`Sequencer::conclude`], which may ask for another round;
/// 4. calls [`Sequencer::finish`], if it waited in step 1.
///
/// If another round is asked for, the driver must go on to its step 1, because the attempt may have kept
/// its turn. All nodes must be in the driver's process, and at [level 4](crate::store::Level::V4) or above.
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
    /// Writes while no other write of the key runs.
    WriteAlone,
    /// Copies the key's record to a quorum, for the sake of this version.
    Repair(Dot),
    WriteAfterRepair,
    /// Seals the renewal that a touch has stored with this answer, in the same turn.
    SealOwn(FencingToken, Box<Answer>),
    Read,
    /// Reads while no write of the key runs.
    ReadAlone,
    /// Reads all replicas, and deletes the expired versions unless they agree.
    Confirm,
    /// Seals the renewal of a touch that has failed.
    SealOther(FencingToken),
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

    /// Returns whether the request has been sent at least once. If so, it may need the key to itself, so
    /// admit it with [`Sequencer::admit_attempt`] rather than [`Sequencer::try_admit`].
    #[must_use]
    pub const fn has_started(&self) -> bool {
        self.rounds > 0
    }

    /// Returns whether an earlier round has stored the client's write. If the driver gives up now, its
    /// error must say that the write may take effect.
    #[must_use]
    pub const fn has_stored(&self) -> bool {
        matches!(self.step, Step::SealOwn(..))
    }

    /// Returns the request of the current round, without its token.
    fn round(&self, failed_below: FencingToken) -> Request {
        let key = || self.request.command.key().clone();
        let seal = |token, keeps_older| Round::Seal(Seal { token, keeps_older });
        let (request, round) = match self.step {
            // The read of a conditional write repairs the replicas anyway.
            Step::Write | Step::WriteAlone if self.request.condition.is_none() => {
                let round = Round::CheckedWrite {
                    rare_version: None,
                    is_racing: self.step == Step::Write && self.request.is_replacing,
                };
                (self.request.clone(), round)
            }
            Step::Write | Step::WriteAlone | Step::WriteAfterRepair | Step::ReadUnconfirmed => {
                (self.request.clone(), Round::Plain)
            }
            Step::Read | Step::ReadAlone => {
                (self.request.clone(), Round::CheckedRead { failed_below })
            }
            Step::Repair(_) => (Request::get(key()), Round::Repair),
            Step::SealOwn(token, _) => (Request::get(key()), seal(token, false)),
            Step::SealOther(token) => (Request::get(key()), seal(token, true)),
            Step::Confirm => {
                let always = Condition::NoneMatch(Vec::new());
                let mut delete = Request::delete(key()).with_condition(always);
                delete.options.r = self.request.options.r;
                delete.options.merge = self.request.options.merge;
                delete.is_monotonic = self.request.is_monotonic;
                (delete, Round::Confirm { failed_below })
            }
        };
        Request { round, ..request }
    }
}

impl<T> Sequencer<T> {
    /// Like [`admit`](Self::admit), for the next round of `attempt`. One that needs no turn never waits.
    pub fn admit_attempt(&mut self, attempt: &Attempt, ticket: T) -> Option<T> {
        let access = match attempt.step {
            Step::Read | Step::ReadUnconfirmed | Step::SealOwn(..) => return Some(ticket),
            Step::Write | Step::Repair(_) => Access::of(&attempt.request),
            Step::WriteAlone
            | Step::WriteAfterRepair
            | Step::ReadAlone
            | Step::Confirm
            | Step::SealOther(_) => Access::Exclusive,
        };
        self.enqueue(attempt.request.command.key().clone(), access, ticket)
    }

    /// Returns the request to send for a round that has been admitted.
    pub fn start(&mut self, attempt: &mut Attempt) -> Request {
        attempt.rounds = attempt.rounds.saturating_add(1);
        attempt.token = self.token;
        attempt.update_count = self.recent.update_count();
        let key = attempt.request.command.key();
        let mut request = attempt.round(self.recent.failed_below(key));
        if (request.condition.is_some() || matches!(request.round, Round::Seal(_)))
            && let Some(queue) = self.queues.get_mut(key)
        {
            queue.is_updating = true;
        }
        let expires = match &request.command {
            Command::Get { .. } => return request,
            Command::Put { value, .. } => request.ttl.is_some() || value.expires_at().is_some(),
            Command::Delete { .. } => request.round.confirms_expiry(),
        };
        // The coordinator, which knows the quorums, has the last word on the fence and the token.
        request.fencing = Some(Fencing {
            token: self.token,
            raises_fence: request.is_replacing,
            replaced_all: false,
            keeps_token: true,
            expires,
        });
        request
    }

    /// Takes the outcome of a round, or `None` if the driver has stopped waiting for it. Returns whether
    /// the attempt needs another round. If not, `outcome` has become that of the client's request.
    pub fn conclude(&mut self, attempt: &mut Attempt, outcome: Option<&mut Outcome>) -> bool {
        let Some(outcome) = outcome else {
            self.record_failure(attempt);
            return false;
        };
        let Some(next) = self.next_step(attempt, outcome) else {
            return false;
        };
        if let Step::SealOwn(..) = next {
            // A watch that ran between the two rounds would keep what the seal must drop.
            if let Some(queue) = self.queues.get_mut(attempt.request.command.key()) {
                queue.running += 1;
            }
        } else if attempt.rounds >= ROUNDS_MAX {
            *outcome = Outcome::Refused(Refusal::Overloaded);
            return false;
        }
        attempt.step = next;
        true
    }

    fn next_step(&mut self, attempt: &Attempt, outcome: &mut Outcome) -> Option<Step> {
        match (&attempt.step, outcome) {
            (Step::SealOwn(_, stored), outcome) => {
                if !matches!(outcome, Outcome::Values(_)) {
                    self.record_failure(attempt);
                }
                report_seal_as_touch(outcome, stored);
                None
            }
            (step, Outcome::QuorumUnreachable { may_be_stored, .. }) => {
                if *may_be_stored || matches!(step, Step::SealOther(_)) {
                    self.record_failure(attempt);
                }
                *may_be_stored &= *step != Step::Confirm;
                None
            }
            (step, &mut Outcome::Refused(refusal)) => self.step_after_refusal(step, refusal),
            (Step::Write, Outcome::Stored(answer)) if attempt.request.is_renewal => {
                let key = attempt.request.command.key();
                let needs_seal = self.recent.has_unfenced_failure(key, &answer.siblings);
                needs_seal.then(|| Step::SealOwn(attempt.token, Box::new(answer.clone())))
            }
            (&Step::Repair(dot), Outcome::Values(answer)) if answer.siblings.knows(dot) => {
                Some(Step::WriteAfterRepair)
            }
            (Step::Repair(_), _) => Some(Step::Write),
            (Step::Read, Outcome::Values(answer)) => self
                .has_raced_with_touch(attempt, &answer.siblings)
                .then_some(Step::ReadAlone),
            (Step::Confirm, Outcome::Stored(_)) | (Step::SealOther(_), _) => Some(Step::Read),
            _ => None,
        }
    }

    fn step_after_refusal(&mut self, step: &Step, refusal: Refusal) -> Option<Step> {
        match (step, refusal) {
            (_, Refusal::Overtaken(token)) => {
                if token > self.token {
                    // The epoch has gone back, as it can after a restore.
                    self.begin_epoch(token.epoch.saturating_add(1));
                }
                Some(step.clone())
            }
            (Step::Write, Refusal::Unordered) => Some(Step::WriteAlone),
            (Step::Write | Step::WriteAlone, Refusal::Unreplicated(dot)) => Some(Step::Repair(dot)),
            (Step::Read | Step::ReadAlone, Refusal::InDoubt) => Some(Step::Confirm),
            (Step::Confirm, Refusal::UnfinishedTouch(token)) => Some(Step::SealOther(token)),
            (Step::Confirm, Refusal::ConditionUnsupported) => Some(Step::ReadUnconfirmed),
            _ => None,
        }
    }

    /// Returns whether a touch that overlapped with a read may renew an expired value in `found`, or
    /// drop a failed write that is in it.
    fn has_raced_with_touch(&self, read: &Attempt, found: &Siblings) -> bool {
        let key = read.request.command.key();
        let is_exposed = found.may_have_expired() || self.recent.has_unfenced_failure(key, found);
        is_exposed
            && (self.queues.get(key).is_some_and(|queue| queue.is_updating)
                || self.recent.has_update_since(key, read.update_count))
    }

    fn record_failure(&mut self, attempt: &Attempt) {
        if attempt.needs_turn() && !matches!(attempt.step, Step::ReadAlone | Step::Repair(_)) {
            self.token = self.token.max(attempt.token.next());
            let key = attempt.request.command.key();
            self.recent.record_failure(key, attempt.token, self.token);
        }
    }
}

/// Turns the outcome of a seal into that of the touch whose first round was answered with `stored`.
fn report_seal_as_touch(outcome: &mut Outcome, stored: &Answer) {
    match outcome {
        // A failed write hid the renewal, and is gone now.
        Outcome::Values(sealed) if stored.siblings.unsealed_renewal().is_some() => {
            *outcome = Outcome::Stored(sealed.clone());
        }
        Outcome::Values(_) | Outcome::Stored(_) => *outcome = Outcome::Stored(stored.clone()),
        Outcome::QuorumUnreachable { may_be_stored, .. } => *may_be_stored = true,
        Outcome::Refused(_) => {
            *outcome = Outcome::QuorumUnreachable {
                needed: stored.replicas.len() as u32,
                answered: 0,
                replicas: Vec::new(),
                fallbacks: Vec::new(),
                may_be_stored: true,
            };
        }
    }
}
