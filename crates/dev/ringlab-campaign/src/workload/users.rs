//! Connects the simulated users to the cluster and the oracle, and records their operations.

use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::ring::NodeId;
use ringlab_core::store::{Outcome, Request, RequestId};
use ringlab_core::time::Instant;
use ringlab_sim::internal::world::cluster::Node;

use super::managed_client::{Action, ManagedClient};
use super::user::{Method, Next, User, random_options};
use super::{Operation, OperationRecord, OperationStatus};
use crate::oracle::Oracle;
use ringlab_sim::internal::world::cluster::Cluster;
use ringlab_sim::internal::world::random::SimRng;

/// Maximum number of queued operations per user. Further operations are dropped.
const WAITING_MAX: usize = 1_000;

/// A group of concurrent users, each running one operation at a time.
#[derive(Clone, Debug)]
pub struct Users {
    users: Vec<User>,
    requests: u64,
    operations: Vec<OperationRecord>,
    /// The request number and the index in `operations` of each replacing write.
    replacing_operations: Vec<(u64, usize)>,
    rng: SimRng,
    /// Number of retries per operation.
    retries: u32,
    /// If present, runs the last user's supported operations through a session.
    client: Option<ManagedClient>,
}

impl Users {
    /// Creates `count` users that retry each operation up to `retries` times.
    #[must_use]
    pub fn new(count: usize, retries: u32, seed: u64) -> Self {
        Self {
            users: (0..count).map(User::new).collect(),
            requests: 0,
            operations: Vec::new(),
            replacing_operations: Vec::new(),
            rng: SimRng::new(seed),
            retries,
            client: None,
        }
    }

    /// Routes the last user's supported operations through a session.
    #[must_use]
    pub fn with_managed_client(self, seed: u64) -> Self {
        let client = Some(ManagedClient::new(self.count(), seed));
        Self { client, ..self }
    }

    /// Returns the number of users.
    #[must_use]
    pub fn count(&self) -> usize {
        self.users.len()
    }

    /// Sets the retry limit for future operations. 0 also disables the managed client's retries.
    pub const fn set_retries(&mut self, retries: u32) {
        self.retries = retries;
        if let (0, Some(client)) = (retries, &mut self.client) {
            client.disable_retries();
        }
    }

    /// Queues an operation for `user`, starting it immediately if the user is idle.
    pub fn submit(
        &mut self,
        user: usize,
        operation: Operation,
        cluster: &mut Cluster,
        oracle: &mut Oracle,
    ) {
        let is_last = user + 1 == self.users.len();
        if let Some(client) = self.client.as_mut().filter(|_| is_last)
            && ManagedClient::supports(operation)
        {
            if client.queued() < WAITING_MAX {
                client.enqueue(operation);
                self.start_client_operation(cluster, oracle);
            }
            return;
        }
        self.enqueue(user, (operation, Method::Explicit), cluster, oracle);
    }

    /// Queues a put or delete that supersedes whatever its coordinator reads first.
    pub(crate) fn submit_replacing(
        &mut self,
        user: usize,
        operation: Operation,
        cluster: &mut Cluster,
        oracle: &mut Oracle,
    ) {
        self.enqueue(user, (operation, Method::Replacing), cluster, oracle);
    }

    pub(crate) fn replacing_operations(&self) -> &[(u64, usize)] {
        &self.replacing_operations
    }

    fn enqueue(
        &mut self,
        user: usize,
        operation: (Operation, Method),
        cluster: &mut Cluster,
        oracle: &mut Oracle,
    ) {
        if self.users[user].waiting.len() < WAITING_MAX {
            self.users[user].waiting.push_back(operation);
            self.start_next(user, cluster, oracle);
        }
    }

    /// Delivers a coordinator's reply, or `None` for a timeout.
    pub(crate) fn receive(
        &mut self,
        id: RequestId,
        outcome: Option<&Outcome>,
        cluster: &mut Cluster,
        oracle: &mut Oracle,
    ) {
        let read = match (outcome, oracle.request(id)) {
            (Some(Outcome::Values(answer) | Outcome::Stored(answer)), Some(request)) => {
                oracle.read(&request.key, &answer.siblings)
            }
            _ => Default::default(),
        };
        let is_recipient = |client: &&mut ManagedClient| client.awaits(id);
        if let Some(client) = self.client.as_mut().filter(is_recipient) {
            let next = client.handle_response(id, outcome, read, &node_ids(cluster), cluster.now());
            return self.apply_client_actions(next, cluster, oracle);
        }
        let is_waiting = |user: &User| user.active.as_ref().is_some_and(|active| active.id == id);
        let Some(user) = self.users.iter().position(is_waiting) else {
            return;
        };
        let now = cluster.now();
        let next = match outcome {
            Some(outcome) => self.users[user].handle_response(outcome, read, now),
            None => Some(self.users[user].handle_failure(OperationStatus::Unknown, now)),
        };
        self.next(user, next, cluster, oracle);
    }

    /// Returns the earliest timeout or retry deadline. The caller must call
    /// [`handle_timeout`](Self::handle_timeout) at that time.
    #[must_use]
    pub fn next_at(&self) -> Option<Instant> {
        let active = self.users.iter().filter_map(|user| user.active.as_ref());
        let client = self.client.as_ref().and_then(ManagedClient::next_at);
        active.map(|active| active.deadline).chain(client).min()
    }

    /// Handles all timeouts and retries that are due.
    pub fn handle_timeout(&mut self, cluster: &mut Cluster, oracle: &mut Oracle) {
        let now = cluster.now();
        if let Some(client) = &mut self.client
            && client.next_at().is_some_and(|at| at <= now)
        {
            let next = client.handle_timeout(&node_ids(cluster), now);
            self.apply_client_actions(next, cluster, oracle);
        }
        for user in 0..self.users.len() {
            if let Some(active) = &self.users[user].active
                && active.deadline <= now
            {
                cluster.abandon_request(active.id);
                let next = self.users[user].handle_failure(OperationStatus::Unknown, now);
                self.next(user, Some(next), cluster, oracle);
            }
        }
    }

    /// Returns whether no operation is in progress.
    #[must_use]
    pub fn are_idle(&self) -> bool {
        let is_idle = self.client.as_ref().is_none_or(ManagedClient::is_idle);
        is_idle && self.users.iter().all(|user| user.active.is_none())
    }

    /// Returns the completed operations.
    #[must_use]
    pub fn operations(&self) -> &[OperationRecord] {
        &self.operations
    }

    fn next(
        &mut self,
        user: usize,
        next: Option<Next>,
        cluster: &mut Cluster,
        oracle: &mut Oracle,
    ) {
        match next {
            Some(Next::Send) => self.send_request(user, cluster, oracle),
            Some(Next::Complete(operation)) => {
                if let Some(number) = self.users[user].replacing_request.take() {
                    self.replacing_operations
                        .push((number, self.operations.len()));
                }
                self.operations.push(operation);
                self.start_next(user, cluster, oracle);
            }
            None => {}
        }
    }

    fn start_client_operation(&mut self, cluster: &mut Cluster, oracle: &mut Oracle) {
        if let Some(client) = &mut self.client {
            let next = client.start_next(&node_ids(cluster), cluster.now());
            self.apply_client_actions(next, cluster, oracle);
        }
    }

    fn apply_client_actions(
        &mut self,
        actions: Vec<Action>,
        cluster: &mut Cluster,
        oracle: &mut Oracle,
    ) {
        for action in actions {
            match action {
                Action::Send {
                    to,
                    id,
                    request,
                    read,
                } => {
                    let command = request.command();
                    let target = (command.key(), command.kind());
                    oracle.record_request(id, (self.count(), cluster.now()), target, &read);
                    cluster.send_direct(to, id, request);
                }
                Action::GiveUp(id) => cluster.abandon_request(id),
                Action::Complete(operation) => {
                    self.operations.push(operation);
                    self.start_client_operation(cluster, oracle);
                }
            }
        }
    }

    fn start_next(&mut self, user: usize, cluster: &mut Cluster, oracle: &mut Oracle) {
        if self.users[user].begin(cluster.now(), self.retries) {
            self.send_request(user, cluster, oracle);
        }
    }

    /// Sends a user's next request to a random coordinator.
    fn send_request(&mut self, user: usize, cluster: &mut Cluster, oracle: &mut Oracle) {
        let nodes = node_ids(cluster);
        let last = nodes.len().saturating_sub(1) as u32;
        let coordinator = nodes[self.rng.up_to(last) as usize];
        let options = random_options(&mut self.rng);
        let number = self.requests;
        self.requests += 1;
        let now = cluster.now();
        let user = &mut self.users[user];
        let Some(active) = &mut user.active else {
            return;
        };
        active.start_request(RequestId { number, leg: 0 }, now);
        let (command, read) = active.command();
        if active.method == Method::Replacing {
            user.replacing_request = Some(number);
            let target = (command.key(), RequestKind::Get);
            oracle.record_request(active.id, (user.number, now), target, read);
            let request = Request::from(command).with_options(options).replacing();
            return cluster.send_direct(coordinator, active.id, request);
        }
        let target = (command.key(), command.kind());
        oracle.record_request(active.id, (user.number, now), target, read);
        let request = Request::from(command).with_options(options);
        cluster.send_direct(coordinator, active.id, request);
    }
}

fn node_ids(cluster: &Cluster) -> Vec<NodeId> {
    cluster.nodes().map(Node::id).collect()
}
