//! Drives the core's [`Client`]: waits for turns and slots, sends rounds to the nodes' threads, and times
//! them out.

use std::slice;
use std::time::Duration;

use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Client, Request};
use tokio::time::Instant;

use super::Cluster;
use super::ordering::{Rounds, Turns};
use crate::api_error::ApiResult;
use crate::driver::{Job, ReplyTo};

/// How long a request may wait for its key's turn, and again in a node's queue.
pub(super) const QUEUE_TIME_MAX: Duration = Duration::from_secs(5);

/// A node of this process, with its request deadline.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Coordinator {
    id: NodeId,
    deadline: Duration,
}

impl Cluster {
    pub(super) async fn execute(&self, request: Request) -> ApiResult<Siblings> {
        if request.command().kind() == RequestKind::Get
            && let Some(record) = self.read_directly(request.clone())
        {
            return Ok(record);
        }
        self.finish(&mut self.client(request)).await
    }

    pub(super) fn client(&self, request: Request) -> Client {
        let default_r = self.state().layout.placement().sizes.r;
        Client::new(request, default_r).with_fencing(self.deployment().is_one_process())
    }

    /// Runs the rounds that a request still needs, and returns its result.
    pub(super) async fn finish(&self, client: &mut Client) -> ApiResult<Siblings> {
        loop {
            if let Some(result) = self.result_of(client) {
                return result;
            }
            if let Err(error) = self.run_round(client).await {
                client.give_up(error);
            }
        }
    }

    pub(super) fn result_of(&self, client: &Client) -> Option<ApiResult<Siblings>> {
        let result = client.result()?;
        Some(result.map_err(|error| self.explain(error, client)))
    }

    async fn run_round(&self, client: &mut Client) -> ApiResult<()> {
        let token = client.key().token();
        // The turn comes first, so that the writes waiting for one busy key hold no slots.
        let turns = self.write_order.wait_for_turn(client).await;
        let turns = turns.map_err(|error| self.name_slow_disks(error, token))?;
        let _slot = self.limits.operations.borrow(1).await?;
        let coordinator = self.pick_coordinator(client);
        let coordinator =
            coordinator.ok_or_else(|| self.name_slow_disks(self.no_coordinator(), token))?;
        self.send_rounds(coordinator, slice::from_mut(client), turns)
            .await
    }

    pub(super) fn pick_coordinator(&self, client: &Client) -> Option<Coordinator> {
        let state = self.state();
        let last_turn = |id| Some(state.nodes.get(&id)?.last_turn());
        let fitness = |id| last_turn(id).map_or_else(Default::default, |turn| turn.fitness());
        let nodes = state.nodes.keys().copied();
        let id = client.pick_coordinator(state.layout.placement(), nodes, fitness)?;
        let deadline = last_turn(id)?.report.settings.settings.request_deadline;
        Some(Coordinator { id, deadline })
    }

    /// Sends a round of each client as one job, and passes them the answers. Fails if nothing was sent.
    pub(super) async fn send_rounds(
        &self,
        coordinator: Coordinator,
        clients: &mut [Client],
        turns: Turns,
    ) -> ApiResult<()> {
        let (rounds, requests) = Rounds::start(&self.write_order, coordinator.id, clients, turns);
        self.save_epoch(rounds.epoch).await?;
        let (sender, reply) = ReplyTo::channel();
        self.send(coordinator.id, Job::Requests(requests, sender))?;
        // The node enforces its deadline for the read and for the write of a request, unless its disk hangs.
        let deadline = Instant::now() + 2 * coordinator.deadline + QUEUE_TIME_MAX;
        rounds.await_answers(reply, deadline).await;
        Ok(())
    }
}
