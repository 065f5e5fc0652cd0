//! The client: takes one request to a coordinator, and turns the answer into a result.
//!
//! [`Client`] makes every decision about a request, and does no I/O. Its *driver* only waits, sends and
//! keeps time. `Cluster`, the server, `ringlab/testing` and the simulator's API trials are all drivers.
//!
//! A *round* is one message to a coordinator and its answer. Most requests take one. Until the client
//! has a [`result`](Client::result), its driver repeats these steps:
//!
//! | Step | Call | The client decides |
//! |---|---|---|
//! | 1 | [`await_turn`](Client::await_turn), or [`try_turn`](Client::try_turn) to avoid queueing | which other writes of the key must end first |
//! | 2 | [`pick_coordinator`](Client::pick_coordinator) | which node takes the round |
//! | 3 | [`start`](Client::start) | what to send to that node |
//! | 4 | [`epoch_to_save`](Client::epoch_to_save), before sending | which epoch must be on disk first |
//! | 5 | [`conclude`](Client::conclude) | what the answer or the timeout means, and whether another round follows |
//! | 6 | [`end_turn`](Client::end_turn) | which waiting writes may start |
//!
//! - Only a driver whose records outlive its process needs step 4.
//! - If the turn does not come or no node can take the round, the driver calls
//!   [`give_up`](Client::give_up), and still ends a turn that it has.
//! - A driver whose turns can outlive their clients, as the server's do, calls
//!   [`Sequencer::finish`] in place of step 6.
//! - The first round of a get needs no turn, and changes nothing in the sequencer. A driver whose threads
//!   read by the direct path can share the sequencer, by calling [`start_read`](Client::start_read) and
//!   [`may_answer`](Client::may_answer) in place of steps 3 to 6.
//! - After step 6, a request without a result must go on to step 1, because a touch keeps its turn
//!   from one round to the next.
//!
//! The clients of one process share a [`Sequencer`], which has the queue of each key and the
//! current fencing token.

use super::{ApiError, ApiResult, Code, Deployment, record_of};
use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::RequestKind;
use crate::store::protocol::layout::Placement;
use crate::store::{Attempt, Outcome, Refusal, Request, Sequencer};

/// How well a node can coordinate requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Fitness {
    /// The node has finished joining, and can itself read and store all that it is a replica of.
    Fit,
    /// The node can pass requests on, but may have to leave its own part to other replicas.
    Impaired,
    /// The node is down, or is not a member.
    #[default]
    NotServing,
}

/// The client's side of one request.
#[derive(Clone, Debug)]
pub struct Client {
    attempt: Attempt,
    /// Whether writes get fencing tokens, which requires that one sequencer sees all of them.
    is_fenced: bool,
    /// Whether the current round has the key's turn, or is waiting for it.
    has_turn: bool,
    /// The node that was picked for the latest round.
    coordinator: NodeId,
    /// The coordinators that have answered that they are no longer members.
    departed: Vec<NodeId>,
    /// The kind of the latest round.
    sent: RequestKind,
    /// How the request ended: with a coordinator's answer, or with an error for the lack of one.
    end: Option<ApiResult<Outcome>>,
}

impl Client {
    /// Begins a request to a cluster whose R is `default_r`.
    #[must_use]
    pub fn new(request: Request, deployment: Deployment, default_r: u32) -> Self {
        Self {
            sent: request.command().kind(),
            attempt: Attempt::new(request, default_r),
            is_fenced: deployment.is_one_process(),
            has_turn: false,
            coordinator: NodeId::default(),
            departed: Vec::new(),
            end: None,
        }
    }

    /// Returns `ticket` if the next round may start now. Otherwise the round joins the key's queue, and
    /// another client's [`end_turn`](Self::end_turn) returns the ticket later.
    pub fn await_turn<T>(&mut self, sequencer: &mut Sequencer<T>, ticket: T) -> Option<T> {
        debug_assert!(self.end.is_none(), "the request has ended");
        self.has_turn = self.needs_turn();
        sequencer.admit_attempt(&self.attempt, ticket)
    }

    /// Like [`await_turn`](Self::await_turn), but never joins the queue. Returns whether the round may
    /// start now.
    pub fn try_turn<T>(&mut self, sequencer: &mut Sequencer<T>) -> bool {
        // A later round may need the key to itself, which the request alone does not show.
        let is_first_write = self.needs_turn() && !self.attempt.has_started();
        self.has_turn = is_first_write && sequencer.try_admit(self.request());
        self.has_turn || !self.needs_turn()
    }

    /// Picks the key's first replica that is fit to coordinate, or else a fit one of the driver's
    /// `nodes`. If none is fit, it takes the first that serves at all. If this returns `None`, the driver
    /// must [give up](Self::give_up).
    pub fn pick_coordinator(
        &mut self,
        placement: &Placement,
        nodes: impl Iterator<Item = NodeId> + Clone,
        fitness: impl Fn(NodeId) -> Fitness,
    ) -> Option<NodeId> {
        // A replica saves a hop. It also gives all writes of a key one coordinator that stores each at
        // once, so racing puts replace each other instead of becoming siblings.
        let token = self.key().token();
        let is = |wanted, id| !self.departed.contains(&id) && fitness(id) == wanted;
        let first = |wanted| {
            let replicas = placement.replicas(token);
            let mut candidates = replicas.iter().copied().chain(nodes.clone());
            candidates.find(|&id| is(wanted, id))
        };
        // The primary is the first replica, and much quicker to look up than the others.
        let primary = placement.ring.primary(token);
        self.coordinator = (primary.filter(|&id| is(Fitness::Fit, id)))
            .or_else(|| first(Fitness::Fit))
            .or_else(|| first(Fitness::Impaired))?;
        Some(self.coordinator)
    }

    /// Returns the request to send to the coordinator, which the driver must give a new ID.
    pub fn start<T>(&mut self, sequencer: &mut Sequencer<T>) -> Request {
        debug_assert!(self.has_turn || !self.needs_turn(), "no turn was awaited");
        let request = match self.is_fenced {
            true => sequencer.start(&mut self.attempt),
            false => self.request().clone(),
        };
        self.sent = request.command().kind();
        request
    }

    /// Returns the request to send for the first round of a get, or `None` for any other round. Unlike
    /// [`start`](Self::start), it only reads the sequencer, so several threads can call it at once.
    pub fn start_read<T>(&mut self, sequencer: &Sequencer<T>) -> Option<Request> {
        if self.needs_turn() {
            return None;
        }
        Some(match self.is_fenced {
            true => sequencer.next_round(&mut self.attempt),
            false => self.request().clone(),
        })
    }

    /// Returns whether the record that a round from [`start_read`](Self::start_read) has `found` is the result.
    /// If not, the driver must repeat the get with a new client, following steps 1 to 6 in the module's documentation.
    #[must_use]
    pub fn may_answer<T>(&self, sequencer: &Sequencer<T>, found: &Siblings) -> bool {
        !(self.is_fenced && sequencer.must_read_again(&self.attempt, found))
    }

    /// Returns the epoch that must be on disk before the round is sent, if it could raise a fence. After
    /// a crash, the next run could otherwise start below that fence, which would drop its writes.
    #[must_use]
    pub fn epoch_to_save<T>(&self, sequencer: &Sequencer<T>) -> Option<u32> {
        (self.is_fenced && self.is_write()).then(|| sequencer.epoch())
    }

    /// Takes the coordinator's answer, or `None` if the driver has stopped waiting for it.
    ///
    /// This must precede [`end_turn`](Self::end_turn), so that the writes that start next get a higher
    /// fencing token than one that has failed.
    pub fn conclude<T>(&mut self, sequencer: &mut Sequencer<T>, mut outcome: Option<Outcome>) {
        if self.is_fenced && sequencer.conclude(&mut self.attempt, outcome.as_mut()) {
            return;
        }
        match outcome {
            // The node has left since it was picked, and did nothing. Another can take the round.
            Some(Outcome::Refused(Refusal::NotInCluster)) => self.departed.push(self.coordinator),
            Some(outcome) => self.end = Some(Ok(outcome)),
            // The coordinator may only be slow, so a write may still be stored.
            None => {
                let message = format!("node {} did not answer", self.coordinator.0);
                self.give_up(Code::Timeout.error(message).uncertain_if(self.is_write()));
            }
        }
    }

    /// Ends the request with `error`, as when its turn has not come or no node can take it.
    pub fn give_up(&mut self, error: ApiError) {
        // A touch has stored its renewal by the time that its second round fails to start.
        self.end = Some(Err(error.uncertain_if(self.attempt.has_stored())));
    }

    /// Ends the round's turn, if it had one. Returns the tickets of the rounds that may start now.
    pub fn end_turn<T>(&mut self, sequencer: &mut Sequencer<T>) -> Vec<T> {
        match std::mem::take(&mut self.has_turn) {
            true => sequencer.finish(self.key()),
            false => Vec::new(),
        }
    }

    /// Returns the record that the request found or stored, or `None` while it needs another round.
    #[must_use]
    pub fn result(&self) -> Option<ApiResult<Siblings>> {
        Some(match self.end.as_ref()? {
            Ok(Outcome::Stored(answer) | Outcome::Values(answer)) => Ok(answer.siblings.clone()),
            failed => failed.clone().and_then(record_of),
        })
    }

    /// Returns the answer that ended the request, if one did.
    #[must_use]
    pub fn outcome(&self) -> Option<&Outcome> {
        self.end.as_ref()?.as_ref().ok()
    }

    /// Returns the request that the client began with.
    #[must_use]
    pub const fn request(&self) -> &Request {
        self.attempt.request()
    }

    /// Returns the request's key.
    #[must_use]
    pub const fn key(&self) -> &Key {
        self.request().command().key()
    }

    /// Returns whether the request is a put or a delete.
    #[must_use]
    pub fn is_write(&self) -> bool {
        self.request().command().kind() != RequestKind::Get
    }

    /// Returns whether the next round must have the key's turn. The first round of a get need not.
    #[must_use]
    pub const fn needs_turn(&self) -> bool {
        self.attempt.needs_turn()
    }

    /// Returns the kind of the latest round. A get can send a delete, and a write can send a get.
    #[must_use]
    pub const fn last_round(&self) -> RequestKind {
        self.sent
    }
}

#[cfg(test)]
mod tests;
