//! Drives the [`Client`] of one request, and records which nodes served it.

use std::time::Duration;

use super::Cluster;
use crate::kv::Code;
use crate::ring::NodeId;
use crate::store::api::{ApiError, ApiResult};
use crate::store::model::health::Health;
use crate::store::model::version::Siblings;
use crate::store::protocol::RequestKind;
use crate::store::{Client, Fitness, Input, Next, Outcome, Request, RequestId};
use crate::time::Instant;

impl Cluster {
    /// Carries out a request, and returns the key's record.
    pub(super) fn request(&mut self, request: Request) -> ApiResult<Siblings> {
        self.catch_up();
        let mut client = Client::new(request, self.placement.sizes.r);
        loop {
            let nodes = self.driver.nodes();
            let fitness = |id| nodes.get(&id).map(Fitness::of).unwrap_or_default();
            let pick = |client: &Client| {
                client.pick_coordinator(&self.placement, nodes.keys().copied(), fitness)
            };
            match client.next(&mut self.sequencer, (), pick) {
                Next::Wait => self
                    .sequencer
                    .pop_ready()
                    .expect("requests run one at a time"),
                // No record outlives the process.
                Next::SaveEpoch(_) => {}
                Next::Send { to, request } => self.run_round(&mut client, to, request),
                Next::Done(result) => {
                    return result.map_err(|error| self.explain_failure(error, &client));
                }
            }
        }
    }

    fn explain_failure(&self, mut error: ApiError, client: &Client) -> ApiError {
        if error.code == Code::Unavailable && client.outcome().is_none() {
            error.message = "every node has crashed; restart them".into();
        }
        self.explain(error, &self.placement.replicas(client.key().token()))
    }

    fn run_round(&mut self, client: &mut Client, coordinator: NodeId, mut request: Request) {
        if client.last_round() != RequestKind::Get {
            self.apply_lineage();
            self.changes.note(client.key());
        }
        let outcome = self.driver.call_directly(coordinator, &mut request);
        let outcome = outcome.or_else(|| self.send(coordinator, request));
        client.handle_reply(&mut self.sequencer, outcome);
        self.route.record(coordinator, client.outcome());
    }

    pub(super) fn send(&mut self, coordinator: NodeId, request: Request) -> Option<Outcome> {
        let number = self.driver.next_number();
        let id = RequestId { number, leg: 0 };
        self.driver
            .step(coordinator, Input::Request { id, request });
        self.driver.run_for(Duration::ZERO);
        // Even an answered request may wait for a timer, as a sloppy write does before it leaves a hint.
        // Its read and its write each have the coordinator's deadline.
        let end = self.driver.now() + 3 * self.settings.request_deadline;
        while self.driver.nodes()[&coordinator].requests_in_flight() > 0
            && self.fire_next_timer(coordinator, end)
        {
            self.driver.run_for(Duration::ZERO);
        }
        self.driver.await_outcome(id, end - self.driver.now())
    }

    /// Lets time pass only until the coordinator has detected every crash. After that, each wait would
    /// just cost the nodes' periodic work, and age their hints.
    fn fire_next_timer(&mut self, coordinator: NodeId, end: Instant) -> bool {
        let node = &self.driver.nodes()[&coordinator];
        let is_down = |&id: &NodeId| node.health(id) == Health::Down;
        let has_detected = !self.crashed.is_empty() && self.crashed.keys().all(is_down);
        self.driver.fire_for_request(has_detected, end)
    }
}
