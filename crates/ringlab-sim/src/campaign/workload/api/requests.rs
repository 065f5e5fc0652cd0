//! Orders the server's requests, sends each to the coordinator that the server would choose, and
//! collects their results.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::api::{ApiResult, Code, pick_coordinator, record_of};
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::RequestKind;
use ringlab_core::store::protocol::layout::Placement;
use ringlab_core::store::supervision::{LocalReport, NodeReport};
use ringlab_core::store::{Attempt, Outcome, RequestId, Sequencer, next_epoch};
use ringlab_core::time::Instant;

use super::{Hooks, Quorums};
use crate::campaign::oracle::{Intent, Oracle};
use crate::world::cluster::{Cluster, Node};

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

/// A request of the call with this index.
pub(super) struct Job {
    pub(super) call: usize,
    pub(super) attempt: Attempt,
    /// The record that a write's context or condition comes from.
    pub(super) read: Siblings,
    pub(super) is_renewal: bool,
    /// Whether the operation only reads.
    pub(super) is_read: bool,
    pub(super) quorums: Quorums,
}

struct Running {
    id: RequestId,
    job: Job,
    coordinator: NodeId,
    deadline: Instant,
    has_fencing: bool,
}

#[derive(Default)]
pub(super) struct Requests {
    sequencer: Sequencer<Job>,
    admitted: VecDeque<Job>,
    running: BTreeMap<RequestId, Running>,
    results: VecDeque<(usize, ApiResult<Siblings>)>,
    sent: u64,
    /// The requests that have timed out, until the oracle has been told.
    timed_out: Vec<RequestId>,
}

impl Requests {
    /// Queues a request, behind the earlier writes of its key if it is a write.
    pub(super) fn submit(&mut self, job: Job) {
        let admitted = self.sequencer.admit_attempt(&job.attempt.clone(), job);
        self.admitted.extend(admitted);
    }

    /// Fails every request, and starts a new sequencer.
    pub(super) fn restart(&mut self, restart: Restart, hooks: &Hooks, cluster: &Cluster) {
        for running in std::mem::take(&mut self.running).into_values() {
            self.conclude(running, None);
        }
        while let Some(job) = self.admitted.pop_front() {
            self.fail_unsent(&job);
        }
        let saved = (!restart.has_lost_epoch).then(|| self.sequencer.epoch());
        let clock = cluster.unix_time() + restart.clock_error;
        let nodes = cluster.nodes().filter(|_| hooks.recovers_epoch);
        let held = nodes.map(|node| cluster.is_up(node.id()).then(|| node.highest_epoch())?);
        self.sequencer = Sequencer::default();
        self.sequencer
            .begin_epoch(next_epoch(saved, clock.as_secs(), held));
    }

    fn fail_unsent(&mut self, job: &Job) {
        self.end_turn(&job.attempt);
        let error = Code::Unavailable.error("no node is serving");
        let error = error.uncertain_if(job.attempt.has_stored());
        self.results.push_back((job.call, Err(error)));
    }

    /// Sends the requests whose turn has come.
    pub(super) fn send(&mut self, hooks: &Hooks, cluster: &mut Cluster, oracle: &mut Oracle) {
        for id in self.timed_out.drain(..) {
            oracle.record_timeout(id);
        }
        while let Some(mut job) = self.admitted.pop_front() {
            let Some(coordinator) = coordinator((hooks.route)(job.attempt.request()), cluster)
            else {
                self.fail_unsent(&job);
                continue;
            };
            let id = RequestId {
                number: REQUEST_NUMBER_OFFSET + self.sent,
                leg: 0,
            };
            self.sent += 1;
            let request = match hooks.has_fencing {
                true => self.sequencer.start(&mut job.attempt),
                false => job.attempt.request().clone(),
            };
            let is_write = request.command().kind() != RequestKind::Get;
            let read = oracle.read(request.command().key(), &job.read);
            oracle.record_server_request(id, cluster.now(), &request, &read);
            oracle.record_intent(id, job.intent(is_write));
            if job.is_renewal {
                oracle.record_renewal(id, &job.read);
            }
            cluster.send_alone(coordinator, id, request);
            let deadline = cluster.now() + TIMEOUT;
            self.running.insert(
                id,
                Running {
                    id,
                    job,
                    coordinator,
                    deadline,
                    has_fencing: hooks.has_fencing,
                },
            );
        }
    }

    /// Takes the next result, with the index of its call.
    pub(super) fn take_result(&mut self) -> Option<(usize, ApiResult<Siblings>)> {
        self.results.pop_front()
    }

    pub(super) fn handle_reply(&mut self, id: RequestId, outcome: &Outcome) {
        if let Some(running) = self.running.remove(&id) {
            self.conclude(running, Some(outcome.clone()));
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
        for (_, running) in expired.collect::<Vec<_>>() {
            self.conclude(running, None);
        }
    }

    fn conclude(&mut self, running: Running, mut outcome: Option<Outcome>) {
        self.timed_out
            .extend(outcome.is_none().then_some(running.id));
        let mut job = running.job;
        let round = job.attempt.clone();
        let continues =
            running.has_fencing && self.sequencer.conclude(&mut job.attempt, outcome.as_mut());
        self.end_turn(&round);
        if continues {
            return self.submit(job);
        }
        let timeout = Code::Timeout.error("the coordinator did not answer");
        let outcome = outcome.ok_or(timeout.uncertain_if(job.is_write()));
        self.results
            .push_back((job.call, outcome.and_then(record_of)));
    }

    fn end_turn(&mut self, round: &Attempt) {
        if round.needs_turn() {
            self.admitted
                .extend(self.sequencer.finish(round.request().command().key()));
        }
    }
}

impl Job {
    /// Describes the current round, which `writes` or else reads.
    fn intent(&self, writes: bool) -> Intent {
        let Quorums {
            asked,
            has_low_r,
            has_low_w,
        } = self.quorums;
        let is_repair = self.is_write() && !writes && !self.is_renewal;
        Intent {
            replaces_all: self.attempt.request().is_replacing() && !self.is_renewal,
            is_read: self.is_read,
            may_seal: self.attempt.needs_turn() && !writes && !is_repair,
            has_low_r: has_low_r || is_repair,
            low_w: asked.w.filter(|_| has_low_w),
        }
    }

    fn is_write(&self) -> bool {
        self.attempt.request().command().kind() != RequestKind::Get
    }
}

/// Returns the placement of the most advanced layout that any node has.
pub(crate) fn placement(cluster: &Cluster) -> Option<&Placement> {
    let layouts = cluster.nodes().filter_map(Node::layout);
    Some(layouts.max_by_key(|layout| layout.stage())?.placement())
}

fn coordinator(token: Token, cluster: &Cluster) -> Option<NodeId> {
    let report = |id| Some(LocalReport::new(cluster.node(id)?, cluster.is_up(id)));
    let is_serving = |id| report(id).is_some_and(|report| report.summary().is_serving());
    let is_healthy = |id| report(id).is_some_and(|report| report.summary().is_fit_to_coordinate());
    let nodes: Vec<NodeId> = cluster.nodes().map(Node::id).collect();
    pick_coordinator(
        placement(cluster)?,
        token,
        nodes.iter().copied(),
        is_serving,
        is_healthy,
    )
}
