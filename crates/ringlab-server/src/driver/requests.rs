//! Matches a node's replies to the clients and operators that wait for them.

use std::sync::mpsc;

use foldhash::HashMap;
use ringlab::store::{AdminError, Outcome, RequestId};
use tokio::sync::oneshot;

pub(crate) type AdminReply = mpsc::SyncSender<Result<(), AdminError>>;

/// The requests in flight, whose number the node limits.
pub(super) struct Requests {
    last_number: u64,
    clients: HashMap<u64, oneshot::Sender<Outcome>>,
    operators: HashMap<u64, AdminReply>,
    outcomes: Vec<(RequestId, Outcome)>,
    results: Vec<(u64, Result<(), AdminError>)>,
}

impl Requests {
    /// Counts from a random number, because peers remember the ids of this node's previous run.
    pub(super) fn new(random: u64) -> Self {
        Self {
            last_number: random / 2,
            clients: HashMap::default(),
            operators: HashMap::default(),
            outcomes: Vec::new(),
            results: Vec::new(),
        }
    }

    pub(super) fn add_client(&mut self, reply: oneshot::Sender<Outcome>) -> RequestId {
        self.last_number += 1;
        self.clients.insert(self.last_number, reply);
        RequestId {
            number: self.last_number,
            leg: 0,
        }
    }

    pub(super) fn add_operator(&mut self, reply: AdminReply) -> u64 {
        self.last_number += 1;
        self.operators.insert(self.last_number, reply);
        self.last_number
    }

    pub(super) fn queue_outcome(&mut self, id: RequestId, outcome: Outcome) {
        self.outcomes.push((id, outcome));
    }

    pub(super) fn queue_result(&mut self, id: u64, result: Result<(), AdminError>) {
        self.results.push((id, result));
    }

    pub(super) fn reply_to_clients(&mut self) {
        for (id, outcome) in self.outcomes.drain(..) {
            if let Some(client) = self.clients.remove(&id.number) {
                // The client may have gone.
                let _ = client.send(outcome);
            }
        }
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
