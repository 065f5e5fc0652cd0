//! Knows who waits for the reply to each request: a user's session, or the sender of a direct request.

use ringlab_core::internal::sorted::SortedSet;
use ringlab_core::ring::NodeId;
use ringlab_core::store::RequestId;

use super::CompletedRequest;
use crate::world::session::Session;

#[derive(Clone, Debug)]
pub(super) struct Callers {
    /// One session per user.
    sessions: Vec<Session>,
    /// Pending requests that bypass the sessions.
    direct: SortedSet<RequestId>,
    /// What the sessions have completed, until it is taken.
    completed: Vec<CompletedRequest>,
}

impl Callers {
    /// Gives each of `users` a session that sends to `coordinators`.
    pub(super) fn new(users: usize, coordinators: &[NodeId]) -> Self {
        let mut session = Session::default();
        session.set_coordinators(coordinators.iter().copied());
        Self {
            sessions: vec![session; users],
            direct: SortedSet::new(),
            completed: Vec::new(),
        }
    }

    /// Returns the sessions, indexed by user.
    pub(super) const fn sessions_mut(&mut self) -> &mut Vec<Session> {
        &mut self.sessions
    }

    pub(super) fn into_sessions(self) -> Vec<Session> {
        self.sessions
    }

    pub(super) fn has_busy_session(&self) -> bool {
        self.sessions.iter().any(|session| session.in_flight() > 0)
    }

    /// Returns whether a session waits for the request with this number.
    pub(super) fn is_awaited(&self, number: u64) -> bool {
        self.sessions.iter().any(|it| it.is_pending(number))
    }

    /// Returns the session that waits for the request with this number.
    pub(super) fn session_awaiting(&mut self, number: u64) -> Option<&mut Session> {
        self.sessions.iter_mut().find(|it| it.is_pending(number))
    }

    pub(super) fn begin_direct(&mut self, id: RequestId) {
        self.direct.insert(id);
    }

    /// Stops waiting for a direct request, and returns whether `id` was a pending one.
    pub(super) fn end_direct(&mut self, id: RequestId) -> bool {
        self.direct.remove(&id)
    }

    pub(super) fn complete(&mut self, request: CompletedRequest) {
        self.completed.push(request);
    }

    pub(super) fn take_completed(&mut self) -> Vec<CompletedRequest> {
        std::mem::take(&mut self.completed)
    }
}
