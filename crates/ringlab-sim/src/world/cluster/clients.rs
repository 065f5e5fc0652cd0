//! Client traffic, sent either through a [`Session`] or directly to a coordinator.

use std::time::Duration;

use ringlab_core::internal::protocol::{Command, RequestKind, Stage};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::pair::Key;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Event, Input, Outcome, Request, RequestId};

use super::{Cluster, CompletedRequest, Detail, Node, Observed, ScheduledEvent};
use crate::world::network::Endpoint;
use crate::world::session::{Action, DEFAULT_TIMEOUT, Session};

/// The client timeout as a multiple of the coordinator's deadline, to allow for the round trip.
const TIMEOUT_FACTOR: u32 = 2;

/// The number of simulated users, each with its own client.
pub(crate) const USERS: usize = 2;

impl Cluster {
    /// Submits a request through a user's client. `user` must be below [`USERS`] and `number` must
    /// be unique. The outcome appears in [`take_replies`](Self::take_replies).
    pub fn submit(&mut self, user: usize, number: u64, request: Request) {
        let timeout = self.client_timeout();
        let client = &mut self.callers.sessions_mut()[user];
        client.set_timeout(timeout);
        let action = client.submit(&mut self.rng, number, request);
        self.apply_client_action(action);
    }

    /// Returns a user's client, which holds that user's causal contexts.
    pub const fn client(&mut self, user: usize) -> &mut Session {
        &mut self.callers.sessions_mut().as_mut_slice()[user]
    }

    /// Sends a request directly to a coordinator, without retries or a timeout. The reply, if any,
    /// is observed as [`Observed::Received`]. `id` must not reuse a number passed to
    /// [`submit`](Self::submit).
    pub fn request(&mut self, coordinator: NodeId, id: RequestId, command: Command) {
        self.send_direct(coordinator, id, command.into());
    }

    /// Sends a direct [`request`](Self::request) with any options.
    pub fn send_direct(&mut self, coordinator: NodeId, id: RequestId, request: Request) {
        self.callers.begin_direct(id);
        self.transmit_request(coordinator, id, request);
    }

    /// Like [`send_direct`](Self::send_direct), but never joins a batch, which may be for another
    /// coordinator.
    pub fn send_alone(&mut self, coordinator: NodeId, id: RequestId, request: Request) {
        self.callers.begin_direct(id);
        self.transmit_alone(coordinator, id, request);
    }

    /// Lets `coordinator` answer a get by the direct path, as the server does between two turns of its nodes.
    /// Returns whether it did. `look` returns the record of another replica.
    pub fn read_directly(
        &mut self,
        coordinator: NodeId,
        id: RequestId,
        request: &Request,
        look: fn(&Node, &Key, Stage) -> Option<Siblings>,
    ) -> bool {
        let key = request.command().key();
        let idle = |id| {
            self.node(id)
                .filter(|_| self.is_up(id) && !self.is_paused(id))
        };
        let peer = |id, stage| look(idle(id)?, key, stage);
        let now = self.local_time(coordinator);
        let begin = |node: &Node| {
            let read = node.read_directly(now, node.wall_time(now), request)?;
            // Like a `Database`, this compares all replicas for only some gets.
            Some(if id.number.is_multiple_of(2) {
                read
            } else {
                read.of_quorum()
            })
        };
        let Some(answer) = idle(coordinator).and_then(|node| begin(node)?.finish(peer)) else {
            return false;
        };
        let began = Event::RequestBegan {
            request: id,
            kind: RequestKind::Get,
            token: key.token(),
        };
        self.callers.begin_direct(id);
        self.record(Detail::Protocol, || {
            Observed::Requested(coordinator, id, request.clone())
        });
        self.record(Detail::Protocol, || Observed::Event(coordinator, began));
        self.record(Detail::Protocol, || {
            Observed::ReadDirectly(key.clone(), answer.clone())
        });
        // The reply takes time, because other requests can end before the client has concluded this one.
        self.send_reply(coordinator, id, Outcome::Values(answer));
        true
    }

    pub(super) fn send_reply(&mut self, node: NodeId, id: RequestId, outcome: Outcome) {
        let outcome = match &self.interceptor {
            Some(interceptor) => interceptor.on_reply(id, outcome),
            None => outcome,
        };
        self.record(Detail::Protocol, || {
            Observed::Replied(node, id, outcome.clone())
        });
        let link = (Endpoint::Node(node), Endpoint::Clients);
        let bytes = reply_bytes(&outcome);
        self.transmit(link, bytes, ScheduledEvent::Reply { id, outcome });
    }

    /// Stops waiting for the reply to a direct request.
    pub fn abandon_request(&mut self, id: RequestId) {
        self.callers.end_direct(id);
    }

    pub(super) fn handle_reply(&mut self, id: RequestId, outcome: Outcome) {
        self.record(Detail::Protocol, || Observed::Received(id, outcome.clone()));
        if self.callers.end_direct(id) {
            self.record(Detail::Packets, || Observed::Completed(id, outcome));
        } else {
            self.notify_client(id, Some(outcome));
        }
    }

    /// Returns a timeout longer than the request deadline of any node.
    fn client_timeout(&self) -> Duration {
        let deadlines = self.nodes().map(|node| node.settings().request_deadline);
        DEFAULT_TIMEOUT.max(deadlines.max().unwrap_or_default() * TIMEOUT_FACTOR)
    }

    /// Returns whether a client still waits for this request.
    pub(super) fn is_awaited(&self, id: RequestId) -> bool {
        self.callers.is_awaited(id.number)
    }

    /// Passes a reply or a timeout to the client that waits for it.
    pub(super) fn notify_client(&mut self, id: RequestId, outcome: Option<Outcome>) {
        let client = self.callers.session_awaiting(id.number);
        let action = client.and_then(|it| it.handle_reply(&mut self.rng, id, outcome));
        self.apply_client_action(action);
    }

    pub(super) fn retry_request(&mut self, number: u64) {
        let client = self.callers.session_awaiting(number);
        let action = client.and_then(|it| it.retry(&mut self.rng, number));
        self.apply_client_action(action);
    }

    fn apply_client_action(&mut self, action: Option<Action>) {
        match action {
            Some(Action::Send {
                to,
                id,
                request,
                timeout,
            }) => {
                self.send_request(to, id, request);
                let expiry = ScheduledEvent::ClientTimeout(id);
                self.schedule.push(self.now + timeout, expiry);
            }
            Some(Action::Wait { number, delay }) => {
                let retry = ScheduledEvent::ClientRetry(number);
                self.schedule.push(self.now + delay, retry);
            }
            Some(Action::Finish { number, outcome }) => {
                self.record(Detail::Packets, || {
                    Observed::Answered(number, outcome.clone())
                });
                let at = self.now;
                self.callers.complete(CompletedRequest {
                    at,
                    number,
                    outcome,
                });
            }
            None => {}
        }
    }

    fn send_request(&mut self, coordinator: NodeId, id: RequestId, mut request: Request) {
        if let Some(interceptor) = &self.interceptor {
            let options = interceptor.on_request(request.command(), request.options());
            request = request.with_options(options);
        }
        self.transmit_request(coordinator, id, request);
    }

    fn transmit_request(&mut self, coordinator: NodeId, id: RequestId, request: Request) {
        if let Some(request) = self.add_to_batch(coordinator, id, request) {
            self.transmit_alone(coordinator, id, request);
        }
    }

    fn transmit_alone(&mut self, coordinator: NodeId, id: RequestId, request: Request) {
        self.record(Detail::Protocol, || {
            Observed::Requested(coordinator, id, request.clone())
        });
        let bytes = request_bytes(request.command());
        let input = Input::Request { id, request };
        let link = (Endpoint::Clients, Endpoint::Node(coordinator));
        self.transmit(link, bytes, ScheduledEvent::Input(coordinator, input));
    }
}

/// Estimates the wire size of a request in bytes.
pub(super) fn request_bytes(command: &Command) -> u64 {
    let value = match command {
        Command::Put { value, .. } => value.bytes().len(),
        Command::Get { .. } | Command::Delete { .. } => 0,
    };
    (command.key().bytes().len() + value) as u64
}

/// Estimates the wire size of a reply in bytes.
fn reply_bytes(outcome: &Outcome) -> u64 {
    match outcome {
        Outcome::Values(answer) | Outcome::Stored(answer) => answer.siblings.bytes(),
        _ => 0,
    }
}

#[cfg(test)]
mod tests;
