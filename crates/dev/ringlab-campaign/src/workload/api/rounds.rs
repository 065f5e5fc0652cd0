//! Sends the simulated server's rounds to the cluster, tells the oracle of them, and times them out.

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab_core::internal::protocol::{Placement, RequestKind};
use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_core::store::{Client, Outcome, RequestId};
use ringlab_core::time::Instant;
use ringlab_sim::internal::server::{Round, Server};
use ringlab_sim::internal::world::cluster::{Cluster, Node};

use super::{Call, CallRecord, Hooks, Quorums};
use crate::oracle::{Intent, Oracle};

/// Keeps request numbers distinct from those of the other workloads.
const REQUEST_NUMBER_OFFSET: u64 = 1 << 42;
/// How long a round waits for its coordinator. The server waits longer than most runs last.
const TIMEOUT: Duration = Duration::from_secs(2);

/// A round that has been sent.
struct Running {
    call: u32,
    coordinator: NodeId,
    deadline: Instant,
}

#[derive(Default)]
pub(super) struct Rounds {
    running: BTreeMap<RequestId, Running>,
    sent: u64,
    /// The number of gets that were answered without messages.
    pub(super) direct_reads: u64,
    /// The rounds that have timed out, until the oracle has been told.
    timed_out: Vec<RequestId>,
}

impl Rounds {
    /// Sends a round of `call`. `read` is the record that a write's context or condition comes from.
    pub(super) fn send(
        &mut self,
        round: Round<'_>,
        (call, read): (&CallRecord, &Siblings),
        hooks: &Hooks,
        cluster: &mut Cluster,
        oracle: &mut Oracle,
    ) {
        let id = RequestId {
            number: REQUEST_NUMBER_OFFSET + self.sent,
            leg: 0,
        };
        self.sent += 1;
        let (client, request) = (round.client, round.request);
        let coordinator = (hooks.route)(round.coordinator, id);
        let is_renewal = matches!(call.call, Call::Touch { .. }) && client.is_write();
        let known = oracle.read(client.key(), read);
        oracle.record_server_request(id, cluster.now(), &request, &known);
        oracle.record_intent(id, intent(client, call, is_renewal));
        if is_renewal {
            oracle.record_renewal(id, read);
        }
        // The server's nodes are sometimes too busy for the direct path, so both must be tested.
        let tries_direct = !client.needs_turn() && self.sent.is_multiple_of(2);
        if tries_direct && cluster.read_directly(coordinator, id, &request, hooks.look) {
            self.direct_reads += 1;
        } else {
            cluster.send_alone(coordinator, id, request);
        }
        let running = Running {
            call: round.call,
            coordinator,
            deadline: cluster.now() + TIMEOUT,
        };
        self.running.insert(id, running);
    }

    pub(super) fn handle_reply(&mut self, id: RequestId, outcome: &Outcome, server: &mut Server) {
        if let Some(running) = self.running.remove(&id) {
            server.handle_reply(running.call, Some(outcome.clone()));
        }
    }

    /// Stops waiting for a coordinator that has crashed.
    pub(super) fn handle_crash(&mut self, node: NodeId, now: Instant) {
        for running in self.running.values_mut() {
            if running.coordinator == node {
                running.deadline = now;
            }
        }
    }

    pub(super) fn next_timeout(&self) -> Option<Instant> {
        self.running.values().map(|running| running.deadline).min()
    }

    /// Gives up on the rounds whose deadline is `time` or earlier.
    pub(super) fn expire(&mut self, time: Instant, server: &mut Server) {
        for (id, running) in (self.running).extract_if(.., |_, running| running.deadline <= time) {
            self.timed_out.push(id);
            server.handle_reply(running.call, None);
        }
    }

    pub(super) fn report_timeouts(&mut self, oracle: &mut Oracle) {
        for id in self.timed_out.drain(..) {
            oracle.record_timeout(id);
        }
    }
}

/// Describes the round that `client` has just started.
fn intent(client: &Client, call: &CallRecord, is_renewal: bool) -> Intent {
    let writes = client.last_round() != RequestKind::Get;
    let Quorums {
        asked,
        has_low_r,
        has_low_w,
    } = match call.call {
        Call::Confirm => Quorums::default(),
        _ => call.quorums,
    };
    let is_repair = client.is_write() && !writes && !is_renewal;
    Intent {
        replaces_all: client.request().is_replacing() && !is_renewal,
        is_read: call.call == Call::Get || !client.is_write(),
        may_seal: client.needs_turn() && !writes && !is_repair,
        has_low_r: has_low_r || is_repair,
        low_w: asked.w.filter(|_| has_low_w),
    }
}

/// Returns the most advanced layout that any node has.
pub(super) fn layout(cluster: &Cluster) -> Option<&Layout> {
    let layouts = cluster.nodes().filter_map(Node::layout);
    layouts.max_by_key(|layout| layout.stage())
}

/// Returns the placement of the most advanced layout that any node has.
pub(crate) fn placement(cluster: &Cluster) -> Option<&Placement> {
    Some(layout(cluster)?.placement())
}

pub(super) fn pick_coordinator(client: &Client, cluster: &Cluster) -> Option<NodeId> {
    let fitness = |id| Some(NodeReport::fitness_of(cluster.node(id)?, cluster.is_up(id)));
    let nodes = Vec::from_iter(cluster.nodes().map(Node::id));
    client.pick_coordinator(placement(cluster)?, nodes.into_iter(), |id| {
        fitness(id).unwrap_or_default()
    })
}
