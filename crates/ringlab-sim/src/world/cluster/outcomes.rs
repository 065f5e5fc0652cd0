//! Direct requests whose outcome is kept as the coordinator gave it.
//!
//! Observations and the tap carry the released form of an outcome, which lacks the newer refusals
//! and does not say whether a failed write may have been stored.

use ringlab::ring::NodeId;
use ringlab::store::{Outcome, Request, RequestId};

use super::Cluster;

impl Cluster {
    /// Sends a request like [`send_direct`](Self::send_direct), and keeps its outcome for
    /// [`take_outcome`](Self::take_outcome).
    pub(crate) fn send_exact(&mut self, coordinator: NodeId, id: RequestId, request: Request) {
        self.outcomes.insert(id, None);
        self.send_direct(coordinator, id, request);
    }

    /// Takes the outcome of a request made with [`send_exact`](Self::send_exact). Call it once the
    /// reply has reached the client.
    pub(crate) fn take_outcome(&mut self, id: RequestId) -> Option<Outcome> {
        self.outcomes.remove(&id)?
    }

    pub(super) fn keep_outcome(&mut self, id: RequestId, outcome: &Outcome) {
        if let Some(kept) = self.outcomes.get_mut(&id) {
            *kept = Some(outcome.clone());
        }
    }
}
