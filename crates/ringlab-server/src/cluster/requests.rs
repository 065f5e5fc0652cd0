//! Drives the core's [`Client`]: waits for turns and slots, sends rounds to the nodes' threads, and times
//! them out.

use std::sync::atomic::Ordering;
use std::time::Duration;
use std::{iter, slice};

use ringlab_core::ring::NodeId;
use ringlab_core::store::Request;
use ringlab_core::store::api::Client;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::RequestKind;
use ringlab_core::store::supervision::{Fitness, NodeReport};
use tokio::time::Instant;

use super::Cluster;
use super::ordering::{Rounds, Turns};
use crate::api_error::ApiResult;
use crate::driver::{Job, NodeHandle, ReplyTo};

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
        match self.read_directly(&request) {
            Some(record) => Ok(record),
            None => self.finish(&mut self.client(request)).await,
        }
    }

    /// Leaves every get to the nodes' threads.
    pub(crate) fn stop_reading_directly(&self) {
        self.reads_directly.store(false, Ordering::Relaxed);
    }

    /// Answers a get on the calling thread, by the core's direct path. Returns `None` instead of waiting for
    /// anything, and the get must then be sent as usual.
    pub(super) fn read_directly(&self, request: &Request) -> Option<Siblings> {
        let is_get = request.command().kind() == RequestKind::Get;
        let is_allowed = self.peers.is_none() && self.reads_directly.load(Ordering::Relaxed);
        // The get ends before another request could miss its slot, so a free one is enough.
        if !is_get || !is_allowed || !self.limits.operations.has_room() {
            return None;
        }
        let state = self.state.try_read().ok()?;
        let placement = state.layout.placement();
        let idle = |id| state.nodes.get(&id).map(NodeHandle::idle);
        let mut client = Client::new(request.clone(), self.deployment(), placement.sizes.r);
        // No report is needed, because the direct path checks each replica itself.
        let coordinator = client.pick_coordinator(placement, iter::empty(), |_| Fitness::Fit)?;
        let round = client.start(&mut *self.write_order.try_sequencer()?);
        let peer = |id, stage| idle(id)?.record_at_once(client.key(), stage);
        let outcome = idle(coordinator)?.read_directly(&round, peer)?;
        // The first round of a get leaves no trace in the sequencer, so it can be abandoned at any point.
        client.conclude(&mut *self.write_order.try_sequencer()?, Some(outcome));
        client.result()?.ok()
    }

    pub(super) fn client(&self, request: Request) -> Client {
        let default_r = self.state().layout.placement().sizes.r;
        Client::new(request, self.deployment(), default_r)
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

    pub(super) fn pick_coordinator(&self, client: &mut Client) -> Option<Coordinator> {
        let state = self.state();
        let report = |id| Some(state.nodes.get(&id)?.report());
        let fitness = |id| report(id).map_or_else(Default::default, |it| it.summary().fitness());
        let nodes = state.nodes.keys().copied();
        let id = client.pick_coordinator(state.layout.placement(), nodes, fitness)?;
        let deadline = report(id)?.settings.config.settings().request_deadline;
        Some(Coordinator { id, deadline })
    }

    /// Sends a round of each client as one job, and passes them the answers. Fails if nothing was sent.
    pub(super) async fn send_rounds(
        &self,
        coordinator: Coordinator,
        clients: &mut [Client],
        turns: Turns,
    ) -> ApiResult<()> {
        let (rounds, requests) = Rounds::start(&self.write_order, clients, turns);
        self.save_epoch(rounds.epoch).await?;
        let (sender, reply) = ReplyTo::channel();
        self.send(coordinator.id, Job::Requests(requests, sender))?;
        // The node enforces its deadline for the read and for the write of a request, unless its disk hangs.
        let deadline = Instant::now() + 2 * coordinator.deadline + QUEUE_TIME_MAX;
        rounds.await_answers(reply, deadline).await;
        Ok(())
    }
}
