//! Drives the core's [`Client`]: waits for turns and slots, sends rounds to the nodes' threads, and times
//! them out.

mod grouped_writes;

use std::slice;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::api::{self, REQUESTS_MAX, Surface};
use ringlab_core::internal::node::REQUESTS_IN_FLIGHT_MAX;
use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::Strictness;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Client, Outcome, Refusal, Request};
use tokio::time::Instant;

use super::Nodes;
use super::diagnosis::Diagnosis;
use super::direct::DirectPath;
use super::epoch::SavedEpoch;
use super::ordering::{Rounds, Turns, WriteOrder};
use crate::api_error::ApiResult;
use crate::backend::{Limit, Refusals, Usage};
use crate::driver::{Job, ReplyTo};

/// How long a request may wait for its key's turn, and again in a node's queue.
pub(super) const QUEUE_TIME_MAX: Duration = Duration::from_secs(5);
/// The message of a request that finds no free slot.
pub(super) const BUSY: &str = "too many requests; try again later";

/// A node of this process, with its request deadline.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Coordinator {
    id: NodeId,
    deadline: Duration,
}

/// Runs the gets, puts and deletes that pass through this process.
pub(crate) struct Requests {
    nodes: Arc<Nodes>,
    /// In a cluster of processes, which has no conditional writes, no write ever waits in it.
    write_order: WriteOrder,
    epoch: SavedEpoch,
    direct: DirectPath,
    operations: Limit,
    /// The requests that an overloaded node has refused. They are counted here, to outlast its restart.
    node_refusals: Refusals,
    /// The interface whose terms the errors use.
    surface: Surface,
}

impl Requests {
    pub(super) fn new(
        nodes: Arc<Nodes>,
        write_order: WriteOrder,
        epoch: SavedEpoch,
        surface: Surface,
    ) -> Self {
        Self {
            nodes,
            write_order,
            epoch,
            direct: DirectPath::new(),
            operations: Limit::new("operations", REQUESTS_MAX, BUSY),
            node_refusals: Refusals::default(),
            surface,
        }
    }

    pub(super) fn set_caller_threads(&self, count: usize) {
        self.direct.set_caller_threads(count);
    }

    #[cfg(test)]
    pub(super) const fn write_order(&self) -> &WriteOrder {
        &self.write_order
    }

    /// Returns the usage of this process's slots, of the nodes' slots, and of the busiest key's turn.
    pub(super) fn usage(&self) -> [Usage; 3] {
        [
            self.operations.usage(),
            self.node_refusals
                .usage("node_requests", None, REQUESTS_IN_FLIGHT_MAX),
            self.write_order.usage(),
        ]
    }

    /// Returns how many writes of up to `value_bytes` may share a slot.
    pub(super) fn writes_per_slot(&self, value_bytes: usize) -> usize {
        let state = self.nodes.state();
        let stored = state
            .nodes
            .values()
            .map(|node| node.last_turn().largest_record_bytes);
        api::writes_per_slot(stored.fold(value_bytes as u64, u64::max))
    }

    /// Returns whether an acknowledged write without a context keeps the failed writes before it from
    /// taking effect, if they all have this `w`.
    pub(crate) fn fences_failed_writes(&self, w: Option<u32>) -> bool {
        let view = self.nodes.view();
        let placement = view.layout.placement();
        let sizes = placement.sizes.limited_to(placement.ring.storage_nodes());
        self.nodes.peers().is_none()
            && view.settings().strictness == Strictness::Strict
            && sizes.intersect()
            && w.is_none_or(|w| w >= sizes.w)
    }

    /// Answers a get on the caller's thread, or returns `None` if it must be sent as usual.
    pub(crate) fn read_directly(&self, request: Request) -> Option<Siblings> {
        // The get ends before another request could miss its slot, so a free one is enough.
        if self.nodes.peers().is_some() || !self.operations.has_room() {
            return None;
        }
        self.direct.read(&self.nodes, &self.write_order, request)
    }

    pub(super) async fn execute(&self, request: Request) -> ApiResult<Siblings> {
        if request.command().kind() == RequestKind::Get
            && let Some(record) = self.read_directly(request.clone())
        {
            return Ok(record);
        }
        self.finish(&mut self.client(request)).await
    }

    fn client(&self, request: Request) -> Client {
        let default_r = self.nodes.state().layout.placement().sizes.r;
        Client::new(request, default_r).with_fencing(self.nodes.deployment().is_one_process())
    }

    /// Runs the rounds that a request still needs, and returns its result.
    async fn finish(&self, client: &mut Client) -> ApiResult<Siblings> {
        loop {
            if let Some(result) = self.result_of(client) {
                return result;
            }
            if let Err(error) = self.run_round(client).await {
                client.give_up(error);
            }
        }
    }

    fn result_of(&self, client: &Client) -> Option<ApiResult<Siblings>> {
        let result = client.result()?;
        Some(result.map_err(|error| {
            if matches!(
                client.outcome(),
                Some(Outcome::Refused(Refusal::Overloaded))
            ) {
                self.node_refusals.count();
            }
            Diagnosis::new(&self.nodes).explain(error, client, self.surface)
        }))
    }

    async fn run_round(&self, client: &mut Client) -> ApiResult<()> {
        let (token, diagnosis) = (client.key().token(), Diagnosis::new(&self.nodes));
        // The turn comes first, so that the writes waiting for one busy key hold no slots.
        let turns = self.write_order.wait_for_turn(client).await;
        let turns = turns.map_err(|error| diagnosis.name_slow_disks(error, token))?;
        let _slot = self.operations.borrow(1).await?;
        let coordinator = self.pick_coordinator(client);
        let coordinator = coordinator
            .ok_or_else(|| diagnosis.name_slow_disks(diagnosis.no_coordinator(), token))?;
        self.send_rounds(coordinator, slice::from_mut(client), turns)
            .await
    }

    fn pick_coordinator(&self, client: &Client) -> Option<Coordinator> {
        let state = self.nodes.state();
        let last_turn = |id| Some(state.nodes.get(&id)?.last_turn());
        let fitness = |id| last_turn(id).map_or_else(Default::default, |turn| turn.fitness());
        let nodes = state.nodes.keys().copied();
        let id = client.pick_coordinator(state.layout.placement(), nodes, fitness)?;
        let deadline = last_turn(id)?.report.settings.settings.request_deadline;
        Some(Coordinator { id, deadline })
    }

    /// Sends a round of each client as one job, and passes them the answers. Fails if nothing was sent.
    async fn send_rounds(
        &self,
        coordinator: Coordinator,
        clients: &mut [Client],
        turns: Turns,
    ) -> ApiResult<()> {
        let (rounds, requests) = Rounds::start(&self.write_order, coordinator.id, clients, turns);
        self.epoch.save(rounds.epoch).await?;
        let (sender, reply) = ReplyTo::channel();
        self.nodes
            .send(coordinator.id, Job::Requests(requests, sender))?;
        // The node enforces its deadline for the read and for the write of a request, unless its disk hangs.
        let deadline = Instant::now() + 2 * coordinator.deadline + QUEUE_TIME_MAX;
        rounds.await_answers(reply, deadline).await;
        Ok(())
    }
}
