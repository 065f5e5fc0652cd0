//! Drives the core's [`Client`] for each of the simulated server's requests, and collects their results.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use ringlab_core::internal::api::ApiResult;
use ringlab_core::internal::protocol::{Placement, RequestKind};
use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::{Client, Next, Outcome, Request, RequestId, Sequencer, next_epoch};
use ringlab_core::time::Instant;

use super::{Hooks, Quorums};
use crate::oracle::{Intent, Oracle};
use ringlab_sim::internal::world::cluster::{Cluster, Node};

/// Keeps request numbers distinct from those of the other workloads.
const REQUEST_NUMBER_OFFSET: u64 = 1 << 42;
/// How long a request waits for its coordinator. The server waits longer than most runs last.
const TIMEOUT: Duration = Duration::from_secs(2);

/// The circumstances of a start of the server's process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Restart {
    /// How far the clock is ahead while the process chooses its epoch.
    pub(crate) clock_error: Duration,
    pub(crate) has_lost_epoch: bool,
}

/// A request, with what the oracle must know of it. A call has one at a time.
pub(super) struct Job {
    pub(super) client: Client,
    /// The record that a write's context or condition comes from.
    pub(super) read: Siblings,
    pub(super) is_renewal: bool,
    /// Whether the operation only reads.
    pub(super) is_read: bool,
    pub(super) quorums: Quorums,
}

/// A round that has been sent.
struct Running {
    call: usize,
    coordinator: NodeId,
    deadline: Instant,
}

/// Jobs are identified by the index of their call.
#[derive(Default)]
pub(super) struct Requests {
    jobs: BTreeMap<usize, Job>,
    sequencer: Sequencer<usize>,
    running: BTreeMap<RequestId, Running>,
    results: VecDeque<(usize, ApiResult<Siblings>)>,
    sent: u64,
    /// The number of gets that were answered without messages.
    pub(super) direct_reads: u64,
    /// The requests that have timed out, until the oracle has been told.
    timed_out: Vec<RequestId>,
}

impl Requests {
    /// Queues the first round of a job.
    pub(super) fn submit(&mut self, call: usize, job: Job) {
        self.jobs.insert(call, job);
        self.advance(call, None);
    }

    /// Takes a job's next step, and returns a round to send if its turn has come. Without a `cluster`, such
    /// a job fails instead.
    fn advance(&mut self, call: usize, cluster: Option<&Cluster>) -> Option<(NodeId, Request)> {
        let job = self.jobs.get_mut(&call).expect("the call has a job");
        let pick = |client: &Client| pick_coordinator(client, cluster?);
        match job.client.next(&mut self.sequencer, call, pick) {
            Next::Wait => None,
            // A restart takes the saved epoch from the old sequencer.
            Next::SaveEpoch(_) => self.advance(call, cluster),
            Next::Send { to, request } => Some((to, request)),
            Next::Done(result) => {
                self.jobs.remove(&call);
                self.results.push_back((call, result));
                None
            }
        }
    }

    /// Fails every request, and starts a new sequencer.
    pub(super) fn restart(&mut self, restart: Restart, hooks: &Hooks, cluster: &Cluster) {
        for (id, running) in std::mem::take(&mut self.running) {
            self.conclude(id, running.call, None);
        }
        while let Some(call) = self.sequencer.pop_ready() {
            self.advance(call, None);
        }
        let saved = (!restart.has_lost_epoch).then(|| self.sequencer.epoch());
        let clock = cluster.unix_time() + restart.clock_error;
        let nodes = cluster.nodes().filter(|_| hooks.recovers_epoch);
        let held = nodes.map(|node| cluster.is_up(node.id()).then(|| node.highest_epoch())?);
        self.sequencer = Sequencer::default();
        self.sequencer
            .begin_epoch(next_epoch(saved, clock.as_secs(), held));
    }

    /// Sends the rounds whose turn has come.
    pub(super) fn send(&mut self, hooks: &Hooks, cluster: &mut Cluster, oracle: &mut Oracle) {
        for id in self.timed_out.drain(..) {
            oracle.record_timeout(id);
        }
        while let Some(call) = self.sequencer.pop_ready() {
            let Some((coordinator, request)) = self.advance(call, Some(cluster)) else {
                continue;
            };
            let job = &self.jobs[&call];
            let id = RequestId {
                number: REQUEST_NUMBER_OFFSET + self.sent,
                leg: 0,
            };
            self.sent += 1;
            let coordinator = (hooks.route)(coordinator, id);
            let read = oracle.read(job.client.key(), &job.read);
            oracle.record_server_request(id, cluster.now(), &request, &read);
            oracle.record_intent(id, job.intent());
            if job.is_renewal {
                oracle.record_renewal(id, &job.read);
            }
            // The server's nodes are sometimes too busy for the direct path, so both must be tested.
            let tries_direct = !job.client.needs_turn() && self.sent.is_multiple_of(2);
            if tries_direct && cluster.read_directly(coordinator, id, &request, hooks.look) {
                self.direct_reads += 1;
            } else {
                cluster.send_alone(coordinator, id, request);
            }
            let running = Running {
                call,
                coordinator,
                deadline: cluster.now() + TIMEOUT,
            };
            self.running.insert(id, running);
        }
    }

    /// Takes the next result, with the index of its call.
    pub(super) fn take_result(&mut self) -> Option<(usize, ApiResult<Siblings>)> {
        self.results.pop_front()
    }

    pub(super) fn handle_reply(&mut self, id: RequestId, outcome: &Outcome) {
        if let Some(running) = self.running.remove(&id) {
            self.conclude(id, running.call, Some(outcome.clone()));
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

    pub(super) fn handle_timeouts(&mut self, now: Instant) {
        let expired = self
            .running
            .extract_if(.., |_, running| running.deadline <= now);
        for (id, running) in expired.collect::<Vec<_>>() {
            self.conclude(id, running.call, None);
        }
    }

    fn conclude(&mut self, id: RequestId, call: usize, outcome: Option<Outcome>) {
        self.timed_out.extend(outcome.is_none().then_some(id));
        let job = self.jobs.get_mut(&call).expect("the call has a job");
        job.client.handle_reply(&mut self.sequencer, outcome);
        self.advance(call, None);
    }
}

impl Job {
    /// Describes the round that has just started.
    fn intent(&self) -> Intent {
        let writes = self.client.last_round() != RequestKind::Get;
        let Quorums {
            asked,
            has_low_r,
            has_low_w,
        } = self.quorums;
        let is_repair = self.client.is_write() && !writes && !self.is_renewal;
        Intent {
            replaces_all: self.client.request().is_replacing() && !self.is_renewal,
            is_read: self.is_read,
            may_seal: self.client.needs_turn() && !writes && !is_repair,
            has_low_r: has_low_r || is_repair,
            low_w: asked.w.filter(|_| has_low_w),
        }
    }
}

/// Returns the placement of the most advanced layout that any node has.
pub(crate) fn placement(cluster: &Cluster) -> Option<&Placement> {
    let layouts = cluster.nodes().filter_map(Node::layout);
    Some(layouts.max_by_key(|layout| layout.stage())?.placement())
}

fn pick_coordinator(client: &Client, cluster: &Cluster) -> Option<NodeId> {
    let fitness = |id| Some(NodeReport::fitness_of(cluster.node(id)?, cluster.is_up(id)));
    let nodes = Vec::from_iter(cluster.nodes().map(Node::id));
    client.pick_coordinator(placement(cluster)?, nodes.into_iter(), |id| {
        fitness(id).unwrap_or_default()
    })
}
