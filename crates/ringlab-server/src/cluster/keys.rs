//! Reads and writes keys through a coordinator.

use std::time::Duration;

use futures_util::future::BoxFuture;
use ringlab_core::ring::NodeId;
use ringlab_core::ring::hash::Token;
use ringlab_core::store::api::{
    self, Deployment, Operation, Page, Quorum, Scan, Versions, Write, Written, record_of,
};
use ringlab_core::store::model::settings::{Merge, Strictness};
use ringlab_core::store::model::version::Siblings;
use ringlab_core::store::protocol::RequestKind;
use ringlab_core::store::supervision::{NodeReport, Problem};
use ringlab_core::store::{Attempt, Outcome, Refusal, Request};
use tokio::time::Instant;

use super::Cluster;
use super::ordering::{Round, Rounds, Turns, await_replies};
use super::status::problem;
use super::view::no_node;
use super::warnings::slow_disk_warning;
use crate::api_error::{ApiError, ApiResult, Code, Remedy};
use crate::backend::{Backend, KeySizes, Usage, WriteReport};
use crate::driver::{Job, ReplyTo, Report};

/// How long a request may wait for its key's turn, and again in a node's queue.
pub(super) const QUEUE_TIME_MAX: Duration = Duration::from_secs(5);

impl Backend for Cluster {
    fn read<'a>(&'a self, key: &'a [u8], quorum: Quorum) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move {
            let request = self.deployment().read_request(key, quorum)?;
            let record = self.execute(request).await?;
            self.deployment().versions(key, &record)
        })
    }

    fn read_monotonic<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move {
            let sizes = self.state().layout.placement().sizes;
            let request = self.deployment().watch_request(key, sizes)?;
            let record = self.execute(request).await?;
            self.deployment().versions(key, &record)
        })
    }

    fn follow_writes<'a>(&'a self, report: WriteReport<'a>) -> BoxFuture<'a, ()> {
        Box::pin(self.follow_members(report))
    }

    fn write<'a>(&'a self, write: &'a Write) -> BoxFuture<'a, ApiResult<Written>> {
        Box::pin(async move {
            let request = self.deployment().write_request(write)?;
            let record = self.execute(request).await?;
            Ok(self.deployment().written(write, &record))
        })
    }

    fn write_all<'a>(&'a self, writes: Vec<&'a Write>) -> BoxFuture<'a, Vec<ApiResult<Written>>> {
        Box::pin(async move { self.write_grouped(&writes).await })
    }

    fn writes_per_slot(&self, value_bytes: usize) -> usize {
        let state = self.state();
        let stored = state
            .nodes
            .values()
            .map(|node| node.report().largest_record_bytes);
        api::writes_per_slot(stored.fold(value_bytes as u64, u64::max))
    }

    fn scan<'a>(&'a self, scan: &'a Scan) -> BoxFuture<'a, ApiResult<Page>> {
        Box::pin(self.scan_page(scan))
    }

    fn sample(&self, limit: u64) -> BoxFuture<'_, ApiResult<KeySizes>> {
        Box::pin(self.sample_keys(limit))
    }

    fn unix_millis(&self, _: &[u8]) -> u64 {
        self.expiry_clock()
    }

    fn keeps_siblings(&self) -> bool {
        self.view().settings().merge == Merge::Siblings
    }

    fn estimated_keys(&self) -> u64 {
        self.view().estimated_keys()
    }

    fn check_ready(&self) -> ApiResult<()> {
        self.check_cluster_ready()
    }

    fn usage(&self) -> Vec<Usage> {
        self.limit_usage()
    }
}

impl Cluster {
    /// Fails unless a node of this process can coordinate requests.
    pub(crate) fn check_node_ready(&self) -> ApiResult<()> {
        let coordinator = self.pick_coordinator(Token::default(), &[]);
        coordinator.map(drop).ok_or_else(|| self.no_coordinator())
    }

    /// Adds the options with which a Rust program's failed `operation` would find its quorum.
    pub(crate) fn suggest_quorum(&self, error: ApiError, operation: &Operation) -> ApiError {
        if error.code != Code::QuorumUnreachable {
            return error;
        }
        let error = error.advise(Remedy::SeeStatus);
        let view = self.view();
        let is_ready = |id| {
            view.reports.get(&id).is_some_and(Report::is_serving) && problem(&view, id).is_none()
        };
        api::suggest_quorum(error, operation, view.layout.placement(), is_ready)
    }

    /// Returns whether an acknowledged write without a context keeps the failed writes before it from
    /// taking effect, if they all have this `w`.
    pub(crate) fn fences_failed_writes(&self, w: Option<u32>) -> bool {
        let view = self.view();
        let placement = view.layout.placement();
        let sizes = placement.sizes.limited_to(placement.ring.storage_nodes());
        self.write_order.is_some()
            && view.settings().strictness == Strictness::Strict
            && sizes.intersect()
            && w.is_none_or(|w| w >= sizes.w)
    }

    pub(super) fn deployment(&self) -> Deployment {
        Deployment::new(self.id, self.write_order.is_some())
    }

    pub(super) async fn execute(&self, request: Request) -> ApiResult<Siblings> {
        let mut attempt = self.attempt(request);
        match self.run_rounds(&mut attempt).await {
            Err(error) if attempt.has_stored() => Err(error.uncertain_if(true)),
            result => result,
        }
    }

    async fn run_rounds(&self, attempt: &mut Attempt) -> ApiResult<Siblings> {
        let token = attempt.request().command().key().token();
        let order = self.write_order.as_ref();
        let mut departed = Vec::new();
        loop {
            // The turn comes first, so that the writes waiting for one busy key hold no slots.
            let mut turns = match order {
                Some(order) if attempt.needs_turn() => {
                    let turn = order.wait_for_turn(attempt).await;
                    [turn.map_err(|error| self.name_slow_disks(error, token))?].into()
                }
                _ => Turns::new(),
            };
            let _slot = self.limits.operations.borrow(1).await?;
            let (coordinator, deadline) = self
                .pick_coordinator(token, &departed)
                .ok_or_else(|| self.name_slow_disks(self.no_coordinator(), token))?;
            let (round, request) = Round::start(order, attempt);
            self.save_epoch(round.epoch).await?;
            let kind = request.command().kind();
            let mut rounds = Rounds::from([round]);
            let (sender, reply) = ReplyTo::channel();
            self.send(coordinator, Job::Requests([request].into(), sender))?;
            let replies = await_replies(reply, reply_deadline(deadline), &mut turns, &mut rounds);
            let mut outcome = replies.await.pop().flatten();
            if rounds
                .into_iter()
                .any(|round| round.conclude(outcome.as_mut()))
            {
                continue;
            }
            match outcome {
                Some(Outcome::Refused(Refusal::NotInCluster)) => departed.push(coordinator),
                outcome => return self.result_of(attempt.request(), kind, coordinator, outcome),
            }
        }
    }

    pub(super) fn attempt(&self, request: Request) -> Attempt {
        Attempt::new(request, self.state().layout.placement().sizes.r)
    }

    /// Converts a coordinator's reply into the key's record or an API error. `outcome` is `None` if
    /// the coordinator did not reply. `sent` is the kind of the last round, which for a get can be a delete.
    pub(super) fn result_of(
        &self,
        request: &Request,
        sent: RequestKind,
        coordinator: NodeId,
        outcome: Option<Outcome>,
    ) -> ApiResult<Siblings> {
        let token = request.command().key().token();
        if let Some(Outcome::QuorumUnreachable {
            may_be_stored: false,
            ..
        }) = outcome
            && request.command().kind() == RequestKind::Delete
            && (sent == RequestKind::Get || request.condition().is_some())
            && self.view().lacks_only_space(token, &self.config())
        {
            return Err(api::no_space_to_copy(request.condition().is_some()));
        }
        // The reads of a write fail for lack of space if they cannot store their result.
        let sent = if is_write(request) {
            request.command().kind()
        } else {
            sent
        };
        match outcome {
            None => Err(self
                .name_slow_disks(no_answer(coordinator), token)
                .uncertain_if(is_write(request))),
            Some(outcome @ Outcome::QuorumUnreachable { .. }) => {
                record_of(outcome).map_err(|error| self.explain(error, token, sent))
            }
            Some(Outcome::Refused(refusal @ Refusal::TooFewReplicasUp)) => {
                Err(self.name_slow_disks(refusal.into(), token))
            }
            Some(outcome @ Outcome::Refused(Refusal::Overloaded)) => {
                self.limits.node_requests.count();
                record_of(outcome)
            }
            Some(outcome) => record_of(outcome),
        }
    }

    /// Picks one of the nodes of this process, and returns it with its request deadline.
    pub(super) fn pick_coordinator(
        &self,
        token: Token,
        excluded: &[NodeId],
    ) -> Option<(NodeId, Duration)> {
        let state = self.state();
        let report = |id| Some(state.nodes.get(&id)?.report());
        let is_serving =
            |id| !excluded.contains(&id) && report(id).is_some_and(|report| report.is_serving());
        let is_healthy =
            |id| report(id).is_some_and(|report| report.summary().is_fit_to_coordinate());
        let (placement, nodes) = (state.layout.placement(), state.nodes.keys().copied());
        let id = api::pick_coordinator(placement, token, nodes, is_serving, is_healthy)?;
        Some((id, report(id)?.settings.config.settings().request_deadline))
    }

    fn no_coordinator(&self) -> ApiError {
        match self.local_node() {
            Some(id) if self.view().layout.reads().node(id).is_none() => {
                Code::Unavailable.error(format!(
                    "node {} has left the cluster; use another node, or start this process with \
                     --join and an empty directory",
                    id.0
                ))
            }
            _ => no_node(),
        }
    }

    /// Adds what is known to be wrong with the replicas of `token`.
    fn explain(&self, mut error: ApiError, token: Token, kind: RequestKind) -> ApiError {
        let view = self.view();
        let summary = ..error.message.len();
        for &id in view.layout.placement().replicas(token).iter() {
            let Some(report) = view.reports.get(&id).filter(|report| report.is_running()) else {
                error.message += &format!("; node {} is down", id.0);
                continue;
            };
            if view.problem(id) == Some(Problem::Unrecoverable) {
                error.message += &format!(
                    "; node {}: damaged data has no intact replica, so first stop the nodes and \
                     save what is left with `ringlab export --data DIR --salvage`",
                    id.0
                );
                error = error.advise(Remedy::AcceptLoss(id));
            } else if let Some(problem) = problem(&view, id) {
                error.message += &format!("; node {}: {problem}", id.0);
            }
            let lacks_space = match kind {
                RequestKind::Get => false,
                RequestKind::Put => report.refuses_puts(),
                RequestKind::Delete => report.is_disk_full,
            };
            if lacks_space {
                error.code = Code::DiskFull;
            }
        }
        if error.code == Code::DiskFull {
            let cause = "a disk is full, so too few replicas could store the write";
            error.message.replace_range(summary, cause);
        }
        self.name_slow_disks(error, token)
    }

    /// Starts the message with the replicas of `token` whose disks are slow, if there are any.
    fn name_slow_disks(&self, mut error: ApiError, token: Token) -> ApiError {
        let view = self.view();
        let replicas = view.layout.placement().replicas(token);
        if let Some(warning) = slow_disk_warning(&view, replicas.iter().copied()) {
            error.message = format!("{warning}; {}", error.message);
        }
        error
    }
}

pub(super) fn is_write(request: &Request) -> bool {
    request.command().kind() != RequestKind::Get
}

/// Returns when to give up on a coordinator. It enforces `deadline` for the read and for the write
/// of a request, unless its disk hangs.
pub(super) fn reply_deadline(deadline: Duration) -> Instant {
    Instant::now() + 2 * deadline + QUEUE_TIME_MAX
}

fn no_answer(node: NodeId) -> ApiError {
    Code::Timeout
        .error(format!("node {} did not answer", node.0))
        .advise(Remedy::SeeStatus)
}
