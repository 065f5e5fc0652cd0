//! Matches a node's replies to the clients and operators that wait for them.

use std::collections::BTreeMap;
use std::sync::mpsc;

use foldhash::HashMap;
use ringlab_core::store::{AdminError, Outcome, Request, RequestId};
use smallvec::SmallVec;

use super::relay::{Replies, ReplyTo};

pub(crate) type AdminReply = mpsc::SyncSender<Result<(), AdminError>>;

/// The outcome of each request in a batch, in request order. An entry is `None` if the node stopped
/// before it answered that request.
pub(crate) type Outcomes = SmallVec<Option<Outcome>, 1>;
/// The requests of one job.
pub(crate) type Batch = SmallVec<Request, 1>;

/// The requests in flight, whose number the node limits.
pub(super) struct Requests {
    last_number: u64,
    /// Waiting clients, keyed by the first request number of their batch. A batch has consecutive numbers.
    clients: BTreeMap<u64, Client>,
    operators: HashMap<u64, AdminReply>,
    answered: Replies,
    results: Vec<(u64, Result<(), AdminError>)>,
}

/// A client that is waiting for a batch of requests.
struct Client {
    outcomes: Outcomes,
    unanswered: usize,
    reply: ReplyTo,
}

/// Sends the outcomes collected so far.
impl Drop for Requests {
    fn drop(&mut self) {
        while let Some((_, client)) = self.clients.pop_first() {
            self.answered.push(client.reply, client.outcomes);
        }
    }
}

impl Requests {
    /// Counts from a random number, because peers remember the ids of this node's previous run.
    pub(super) fn new(random: u64) -> Self {
        Self {
            last_number: random / 2,
            clients: BTreeMap::new(),
            operators: HashMap::default(),
            answered: Replies::default(),
            results: Vec::new(),
        }
    }

    /// Registers a non-empty batch of requests, and returns them with their new IDs.
    pub(super) fn add_client(
        &mut self,
        requests: Batch,
        reply: ReplyTo,
    ) -> impl Iterator<Item = (RequestId, Request)> + use<> {
        let client = Client {
            outcomes: SmallVec::from_elem(None, requests.len()),
            unanswered: requests.len(),
            reply,
        };
        let first = self.last_number + 1;
        self.last_number += requests.len() as u64;
        self.clients.insert(first, client);
        let ids = (first..).map(|number| RequestId { number, leg: 0 });
        ids.zip(requests)
    }

    pub(super) fn add_operator(&mut self, reply: AdminReply) -> u64 {
        self.last_number += 1;
        self.operators.insert(self.last_number, reply);
        self.last_number
    }

    pub(super) fn queue_outcome(&mut self, id: RequestId, outcome: Outcome) {
        let Some((&first, client)) = self.clients.range_mut(..=id.number).next_back() else {
            return;
        };
        if let Some(slot @ None) = client.outcomes.get_mut((id.number - first) as usize) {
            *slot = Some(outcome);
            client.unanswered -= 1;
        }
        if client.unanswered == 0
            && let Some(client) = self.clients.remove(&first)
        {
            self.answered.push(client.reply, client.outcomes);
        }
    }

    pub(super) fn queue_result(&mut self, id: u64, result: Result<(), AdminError>) {
        self.results.push((id, result));
    }

    pub(super) fn reply_to_clients(&mut self) {
        self.answered.send();
    }

    pub(super) fn reply_to_operators(&mut self) {
        for (id, result) in self.results.drain(..) {
            if let Some(operator) = self.operators.remove(&id) {
                // The operator may have given up.
                let _ = operator.try_send(result);
            }
        }
    }
}
