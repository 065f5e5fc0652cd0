//! The client: takes one request to a coordinator, and turns the answer into a result.

use crate::ring::NodeId;
use crate::store::api::{ApiError, Code, record_of};
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::protocol::RequestKind;
use crate::store::protocol::layout::Placement;
use crate::store::storage::disk::Disk;
use crate::store::supervision::NodeReport;
use crate::store::{Attempt, Node, Outcome, Refusal, Request, Sequencer};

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

impl Fitness {
    /// Returns the fitness of a node that is running.
    #[must_use]
    pub fn of<D: Disk>(node: &Node<D>) -> Self {
        NodeReport::fitness_of(node, true)
    }
}

/// What the driver of a [`Client`] must do before it calls [`Client::next`] again.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub enum Next {
    /// Wait until [`Sequencer::pop_ready`] returns the client's ticket. Every round begins like this. The
    /// ticket is ready at once, unless other writes of the key must end first.
    Wait,
    /// Store this epoch durably, and pass it to [`next_epoch`](super::next_epoch) at the next start. After
    /// a crash, new writes could otherwise be dropped as older than this one. A driver whose records do not
    /// outlive its process can ignore this.
    SaveEpoch(u32),
    /// Send a request under a new ID, and pass the answer to [`Client::handle_reply`].
    Send {
        /// The coordinator.
        to: NodeId,
        /// The request of this round, which can differ from the client's.
        request: Request,
    },
    /// Return the result: the record that the request found or stored. The request has ended.
    Done(Result<Siblings, ApiError>),
}

/// Takes one request to a coordinator, and turns the answer into a result.
///
/// The client makes every decision about its request, and does no I/O. Its *driver* calls
/// [`next`](Self::next), and does what that returns. A *round* is one message to a coordinator and its
/// answer, and most requests take one.
///
/// The clients of one process share a [`Sequencer`], which orders the writes of each key. So of two
/// conditional writes that require the same ETag only one succeeds, and a write that has failed cannot
/// disturb a later one. A driver must run each client until it is [done](Next::Done), because later writes
/// of its key may be waiting for it.
///
/// The example `own_driver` of the crate `ringlab` is a complete driver.
#[derive(Clone, Debug)]
pub struct Client {
    attempt: Attempt,
    round: RoundState,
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
    end: Option<Result<Outcome, ApiError>>,
}

/// Where [`Client::next`] has left the current round.
#[derive(Clone, Copy, Debug)]
enum RoundState {
    New,
    /// The sequencer has the ticket, or has handed it back.
    Queued,
    /// The driver was told to save this epoch.
    SavingEpoch(u32),
    Sent,
}

impl Client {
    /// Begins a request to a cluster whose R is `default_r`.
    #[must_use]
    pub fn new(request: Request, default_r: u32) -> Self {
        Self {
            sent: request.command().kind(),
            attempt: Attempt::new(request, default_r),
            round: RoundState::New,
            is_fenced: true,
            has_turn: false,
            coordinator: NodeId::default(),
            departed: Vec::new(),
            end: None,
        }
    }

    /// Sets whether writes get fencing tokens, as they do by default. Turn them off unless all nodes are in
    /// this process and all writes pass through one sequencer. Without that, conditional writes are not
    /// atomic, and a write that has failed can later become a sibling.
    #[must_use]
    pub const fn with_fencing(mut self, is_fenced: bool) -> Self {
        self.is_fenced = is_fenced;
        self
    }

    /// Returns what the driver must do now. Call it first on a new client, and then each time that the
    /// driver has done so.
    ///
    /// `ticket` is the driver's name for this client. `pick` chooses a round's coordinator, usually with
    /// [`pick_coordinator`](Self::pick_coordinator). If it finds none, the request fails as unavailable.
    ///
    /// # Panics
    ///
    /// Panics if a round has been sent, and [`handle_reply`](Self::handle_reply) has not been called for it.
    pub fn next<T>(
        &mut self,
        sequencer: &mut Sequencer<T>,
        ticket: T,
        pick: impl FnOnce(&Self) -> Option<NodeId>,
    ) -> Next {
        if let Some(result) = self.result() {
            return Next::Done(result);
        }
        match self.round {
            RoundState::New => {
                let admitted = self.await_turn(sequencer, ticket);
                sequencer.ready.extend(admitted);
                self.round = RoundState::Queued;
                return Next::Wait;
            }
            RoundState::Queued => {}
            RoundState::SavingEpoch(epoch) => {
                sequencer.saved_epoch = sequencer.saved_epoch.max(epoch)
            }
            RoundState::Sent => panic!("call `Client::handle_reply` after `Next::Send`"),
        }
        // The epoch may have risen again while the driver was saving it.
        if let Some(epoch) = self.epoch_to_save(sequencer)
            && epoch > sequencer.saved_epoch
        {
            self.round = RoundState::SavingEpoch(epoch);
            return Next::SaveEpoch(epoch);
        }
        let Some(to) = pick(self) else {
            let error = Code::Unavailable.error("no node is serving");
            self.give_up(error);
            self.end_round(sequencer);
            return Next::Done(self.result().expect("the client has given up"));
        };
        self.round = RoundState::Sent;
        let request = self.start(sequencer, to);
        Next::Send { to, request }
    }

    /// Takes the answer to a [`Next::Send`], or `None` if the driver has stopped waiting for it. Other
    /// clients may then be [ready](Sequencer::pop_ready).
    pub fn handle_reply<T>(&mut self, sequencer: &mut Sequencer<T>, outcome: Option<Outcome>) {
        self.conclude(sequencer, outcome);
        self.end_round(sequencer);
    }

    /// Picks the key's first replica that is fit to coordinate, or else a fit one of the driver's
    /// `nodes`. If none is fit, it takes the first that serves at all.
    #[must_use]
    pub fn pick_coordinator(
        &self,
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
        (primary.filter(|&id| is(Fitness::Fit, id)))
            .or_else(|| first(Fitness::Fit))
            .or_else(|| first(Fitness::Impaired))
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

    fn end_round<T>(&mut self, sequencer: &mut Sequencer<T>) {
        self.round = RoundState::New;
        if std::mem::take(&mut self.has_turn) {
            let admitted = sequencer.finish(self.key());
            sequencer.ready.extend(admitted);
        }
    }
}

/// The steps of [`next`](Self::next), which are not part of the stable API.
///
/// `ringlab-db` takes them itself, because it starts the rounds of many clients under one lock, and because
/// its turns outlive the clients of callers that have gone. It ends a turn with [`Sequencer::finish`].
#[doc(hidden)]
impl Client {
    /// Returns `ticket` if the next round may start now. Otherwise the round joins the key's queue, and
    /// [`Sequencer::finish`] returns the ticket later.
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

    /// Returns the request to send to `coordinator`, which the driver must give a new ID.
    pub fn start<T>(&mut self, sequencer: &mut Sequencer<T>, coordinator: NodeId) -> Request {
        debug_assert!(self.has_turn || !self.needs_turn(), "no turn was awaited");
        let request = match self.is_fenced {
            true => sequencer.start(&mut self.attempt),
            false => self.request().clone(),
        };
        self.sent = request.command().kind();
        self.coordinator = coordinator;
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
    /// If not, the driver must repeat the get with a new client.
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
    /// This must precede the end of the turn, so that the writes that start next get a higher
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

    /// Returns the record that the request found or stored, or `None` while it needs another round.
    #[must_use]
    pub fn result(&self) -> Option<Result<Siblings, ApiError>> {
        Some(match self.end.as_ref()? {
            Ok(Outcome::Stored(answer) | Outcome::Values(answer)) => Ok(answer.siblings.clone()),
            failed => failed.clone().and_then(record_of),
        })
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
