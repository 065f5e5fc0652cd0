//! A cluster that inherits the records and clients of an earlier one.
//!
//! Inherited records and causal contexts contain the earlier cluster's dots. If a node assigned one
//! of them again, an old context would supersede a write that its client never read. Random actors
//! rule that out.

use ringlab_core::time::Instant;

use super::{Cluster, InitialState};
use crate::world::session::Session;

impl Cluster {
    /// Starts a cluster at the current time. `seed` must differ from those of all its predecessors.
    pub(crate) fn successor(&self, origin: InitialState, seed: u64) -> Self {
        Self::running(origin, self.now, seed)
    }

    /// Returns the clients, indexed by user.
    pub(crate) const fn clients_mut(&mut self) -> &mut Vec<Session> {
        self.callers.sessions_mut()
    }

    /// Stops the cluster and returns its clients, once their requests have timed out.
    pub(crate) fn into_clients(mut self) -> Vec<Session> {
        self.remove_hosts(|_| true);
        while self.callers.has_busy_session() && self.step(Instant(u64::MAX)) {}
        self.callers.into_sessions()
    }
}
