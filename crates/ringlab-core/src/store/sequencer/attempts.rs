//! Gives writes their fencing tokens, and adds the rounds that keep failed writes harmless. The store's
//! README defines the terms, under *Fencing*.
//!
//! | Request | Finds | Next round |
//! |---|---|---|
//! | get | an expired value that a failed touch may have renewed, and not all replicas agree | stores a confirmation |
//! | get | an expired value or a key in doubt, while a conditional write runs | reads again, alone |
//! | touch | that the key is in doubt | seals its renewal |
//! | watch | a version that the seal of a failed touch could still drop | finishes that seal, keeping the version |
//! | put or delete | a tokenless version that is on few replicas | copies it to a quorum |
//! | put or delete | that its coordinator cannot assign its dot | writes again, alone |

use super::{Access, Sequencer};
use crate::store::model::condition::Condition;
use crate::store::model::version::{Dot, Fencing, FencingToken, Seal, Siblings};
use crate::store::protocol::{Answer, Command, Outcome, Refusal, Request, RequestKind, Round};

/// The number of rounds after which a request fails as overloaded.
const ROUNDS_MAX: u8 = 16;

/// A client's request on its way through a [`Sequencer`], which remembers what its next round must
/// do.
///
/// Each [`Client`](crate::store::Client) has one, and makes the calls on the sequencer for it.
///
/// All nodes must be in the driver's process.
#[derive(Clone, Debug)]
pub struct Attempt {
    request: Request,
    step: Step,
    rounds: u8,
    /// The sequencer's fencing token when this round started.
    fencing_token: FencingToken,
    /// [`RecentWrites::conditional_count`](super::RecentWrites::conditional_count) at that time.
    conditional_count: u64,
}

/// What the next round of an attempt does.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Step {
    /// Sends the client's write.
    Write,
    /// Sends the client's write again, while no other write of the key runs.
    WriteAlone,
    /// Copies the key's record to a quorum, for the sake of the tokenless version with this dot.
    Copy(Dot),
    /// Sends the client's write alone, now that the copy has been made.
    WriteAfterCopy,
    /// Seals the renewal that this touch has just stored. It holds the renewal's fencing token and answer.
    SealOwn(FencingToken, Box<Answer>),
    /// Sends the client's get.
    Read,
    /// Sends the client's get again, while no write of the key runs.
    ReadAlone,
    /// Reads all replicas, and stores a confirmation unless they agree.
    Confirm,
    /// Finishes the seal of a failed touch that had this fencing token.
    SealOther(FencingToken),
    /// Sends the client's get with quorums that promise nothing about later reads.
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
            fencing_token: FencingToken::default(),
            conditional_count: 0,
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

    /// Returns the request of the current round, without its fencing token.
    fn round(&self, failed_below: FencingToken) -> Request {
        let key = || self.request.command.key().clone();
        let seal = |token, keeps_older| Round::Seal(Seal { token, keeps_older });
        let (request, round) = match self.step {
            // A conditional write needs neither check: it runs alone, and its read already copies what it
            // finds to a quorum.
            Step::Write | Step::WriteAlone if self.request.condition.is_none() => {
                let round = Round::CheckedWrite {
                    unreplicated: None,
                    is_racing: self.step == Step::Write && self.request.is_replacing,
                };
                (self.request.clone(), round)
            }
            Step::Write | Step::WriteAlone | Step::WriteAfterCopy | Step::ReadUnconfirmed => {
                (self.request.clone(), Round::Plain)
            }
            Step::Read | Step::ReadAlone => {
                (self.request.clone(), Round::CheckedRead { failed_below })
            }
            Step::Copy(_) => (Request::get(key()), Round::Copy),
            Step::SealOwn(token, _) => (Request::get(key()), seal(token, false)),
            Step::SealOther(token) => (Request::get(key()), seal(token, true)),
            Step::Confirm => {
                // A condition that always holds gives the delete the quorums of a conditional write.
                let always = Condition::NoneMatch(Vec::new());
                let mut delete = Request::delete(key()).with_condition(always);
                delete.options.r = self.request.options.r;
                delete.options.merge = self.request.options.merge;
                delete.is_monotonic = self.request.is_monotonic;
                delete.has_write_quorum = self.request.has_write_quorum;
                (delete, Round::Confirm { failed_below })
            }
        };
        Request { round, ..request }
    }
}

#[doc(hidden)]
impl<T> Sequencer<T> {
    /// Like [`admit`](Self::admit), for the next round of `attempt`. Pass the admitted round to
    /// [`start`](Self::start).
    ///
    /// A round that [needs no turn](Attempt::needs_turn) never waits, and must not be
    /// [finished](Self::finish).
    pub fn admit_attempt(&mut self, attempt: &Attempt, ticket: T) -> Option<T> {
        let access = match attempt.step {
            Step::Read | Step::ReadUnconfirmed => return Some(ticket),
            // `conclude` has kept the turn of the touch's first round.
            Step::SealOwn(..) => return Some(ticket),
            Step::Write | Step::Copy(_) => Access::of(&attempt.request),
            Step::WriteAlone
            | Step::WriteAfterCopy
            | Step::ReadAlone
            | Step::Confirm
            | Step::SealOther(_) => Access::Exclusive,
        };
        self.enqueue(attempt.request.command.key().clone(), access, ticket)
    }

    /// Returns the request to send, with a new ID, for a round that has been admitted. Pass its
    /// outcome to [`conclude`](Self::conclude).
    pub fn start(&mut self, attempt: &mut Attempt) -> Request {
        let mut request = self.next_round(attempt);
        let key = attempt.request.command.key();
        // From here on, a get of the key may overlap with a touch. See `has_raced_with_touch`.
        if (request.condition.is_some() || matches!(request.round, Round::Seal(_)))
            && let Some(queue) = self.queues.get_mut(key)
        {
            queue.is_conditional_sent = true;
        }
        let expires = match &request.command {
            Command::Get { .. } => return request,
            Command::Put { value, .. } => request.ttl.is_some() || value.expires_at().is_some(),
            Command::Delete { .. } => request.round.confirms_expiry(),
        };
        // Only the coordinator knows the quorums, so it may clear `raises_fence` and `keeps_token`.
        request.fencing = Some(Fencing {
            token: self.fencing_token,
            raises_fence: request.is_replacing,
            replaced_all: false,
            keeps_token: true,
            expires,
        });
        request
    }

    /// Does the part of [`start`](Self::start) that changes only `attempt`. A round that needs no turn has no
    /// other part.
    pub(crate) fn next_round(&self, attempt: &mut Attempt) -> Request {
        attempt.rounds = attempt.rounds.saturating_add(1);
        attempt.fencing_token = self.fencing_token;
        attempt.conditional_count = self.recent.conditional_count();
        attempt.round(self.recent.failed_below(attempt.request.command.key()))
    }

    /// Returns whether a get that has read the record `found` must read again while no write of its key runs,
    /// because a concurrent touch may change the result.
    pub(crate) fn must_read_again(&self, attempt: &Attempt, found: &Siblings) -> bool {
        attempt.step == Step::Read && self.has_raced_with_touch(attempt, found)
    }

    /// Takes the outcome of a round, or `None` if the driver has stopped waiting for it. Returns whether
    /// the attempt needs another round. If not, `outcome` has become that of the client's request.
    ///
    /// Call this before [`finish`](Self::finish). If another round is needed, the driver must have
    /// it admitted, because the attempt may have kept its turn.
    pub fn conclude(&mut self, attempt: &mut Attempt, outcome: Option<&mut Outcome>) -> bool {
        let Some(outcome) = outcome else {
            self.record_failure(attempt);
            return false;
        };
        let Some(next) = self.next_step(attempt, outcome) else {
            return false;
        };
        if let Step::SealOwn(..) = next {
            // The touch keeps its turn. A watch that ran between the two rounds would finish the seal in
            // its own way, and keep the failed writes that the touch must drop.
            if let Some(queue) = self.queues.get_mut(attempt.request.command.key()) {
                queue.running += 1;
            }
        } else if attempt.rounds >= ROUNDS_MAX {
            debug_assert!(
                !attempt.has_stored(),
                "a refusal promises that nothing was stored"
            );
            *outcome = Outcome::Refused(Refusal::Overloaded);
            return false;
        }
        attempt.step = next;
        true
    }

    fn next_step(&mut self, attempt: &Attempt, outcome: &mut Outcome) -> Option<Step> {
        match (&attempt.step, outcome) {
            (Step::SealOwn(_, stored), outcome) => {
                // The seal may be on some replicas only, so the touch has become a failed write.
                if !matches!(outcome, Outcome::Values(_)) {
                    self.record_failure(attempt);
                }
                report_seal_as_touch(outcome, stored);
                None
            }
            (step, Outcome::QuorumUnreachable { may_be_stored, .. }) => {
                // A seal travels as a get, so its outcome does not say that it may be stored.
                if *may_be_stored || matches!(step, Step::SealOther(_)) {
                    self.record_failure(attempt);
                }
                // A confirmation changes no value, and the client's get is safe to repeat.
                *may_be_stored &= *step != Step::Confirm;
                None
            }
            (step, &mut Outcome::Refused(refusal)) => self.step_after_refusal(step, refusal),
            // An acknowledged touch must drop the writes that failed before it, or one of them could
            // surface later and replace the value. Its renewal cannot raise the fence itself: if the
            // touch then failed, it would drop a value that a watch has reported, and bring no newer one.
            // So the fence follows in a second round, once a majority has the renewal.
            (Step::Write, Outcome::Stored(answer)) if attempt.request.is_renewal => {
                let key = attempt.request.command.key();
                let needs_seal = self.recent.is_in_doubt(key, &answer.siblings);
                needs_seal.then(|| Step::SealOwn(attempt.fencing_token, Box::new(answer.clone())))
            }
            (&Step::Copy(dot), Outcome::Values(answer)) if answer.siblings.knows(dot) => {
                Some(Step::WriteAfterCopy)
            }
            // The copy's read has missed the version, so the write must make its check again.
            (Step::Copy(_), _) => Some(Step::Write),
            (_, Outcome::Values(answer)) if self.must_read_again(attempt, &answer.siblings) => {
                Some(Step::ReadAlone)
            }
            // These rounds have removed the doubt, and the client still needs its answer.
            (Step::Confirm, Outcome::Stored(_)) | (Step::SealOther(_), _) => Some(Step::Read),
            _ => None,
        }
    }

    fn step_after_refusal(&mut self, step: &Step, refusal: Refusal) -> Option<Step> {
        match (step, refusal) {
            // Another write has failed since this round started, so the next round has a higher fencing
            // token. Nothing was stored, and this write has not failed, so it may take that token.
            (_, Refusal::Overtaken(fencing_token)) => {
                if fencing_token > self.fencing_token {
                    // The epoch has gone back, as it can after a restore. Unless it catches up, the
                    // earlier run's fences would drop every new write.
                    self.begin_epoch(fencing_token.epoch.saturating_add(1));
                }
                Some(step.clone())
            }
            // A write that runs alone has no other to become a sibling of.
            (Step::Write, Refusal::Unordered) => Some(Step::WriteAlone),
            (Step::Write | Step::WriteAlone, Refusal::Unreplicated(dot)) => Some(Step::Copy(dot)),
            (Step::Read | Step::ReadAlone, Refusal::InDoubt) => Some(Step::Confirm),
            (Step::Confirm, Refusal::UnfinishedTouch(touch)) => Some(Step::SealOther(touch)),
            // The quorums have stopped overlapping since the first round, so there is no promise to keep.
            (Step::Confirm, Refusal::ConditionUnsupported) => Some(Step::ReadUnconfirmed),
            _ => None,
        }
    }

    /// Returns whether a touch that overlapped with a get may undo what the get has `found`. The touch
    /// could renew a value that the get reports as expired, or its seal could drop a failed write that
    /// the get returns. Every touch is a conditional write.
    fn has_raced_with_touch(&self, read: &Attempt, found: &Siblings) -> bool {
        let key = read.request.command.key();
        let is_exposed = found.may_have_expired() || self.recent.is_in_doubt(key, found);
        if !is_exposed {
            return false;
        }
        let is_running = self
            .queues
            .get(key)
            .is_some_and(|it| it.is_conditional_sent);
        is_running
            || self
                .recent
                .has_conditional_since(key, read.conditional_count)
    }

    /// Gives later writes a higher fencing token than that of a round which may have stored something new.
    fn record_failure(&mut self, attempt: &Attempt) {
        // These two steps hold a turn, but only copy versions that exist already.
        if attempt.needs_turn() && !matches!(attempt.step, Step::ReadAlone | Step::Copy(_)) {
            let failed = attempt.fencing_token;
            self.fencing_token = self.fencing_token.max(failed.next());
            let key = attempt.request.command.key();
            self.recent.record_failure(key, failed, self.fencing_token);
        }
    }
}

/// Turns the outcome of a seal into that of the touch whose first round was answered with `stored`.
fn report_seal_as_touch(outcome: &mut Outcome, stored: &Answer) {
    match outcome {
        // The first answer had a failed write beside the renewal. The seal has dropped that write.
        Outcome::Values(sealed) if stored.siblings.unsealed_renewal().is_some() => {
            *outcome = Outcome::Stored(sealed.clone());
        }
        Outcome::Values(_) | Outcome::Stored(_) => *outcome = Outcome::Stored(stored.clone()),
        // The renewal is stored, so no error may say that the touch had no effect.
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
