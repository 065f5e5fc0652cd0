//! Serves keys from the nodes, and explains the requests that fail.

use futures_util::future::BoxFuture;
use ringlab_core::internal::api;
use ringlab_core::internal::api::{
    Deployment, Operation, Page, Quorum, Scan, Versions, Write, Written,
};
use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::internal::supervision::{NodeReport, Problem};
use ringlab_core::ring::hash::Token;
use ringlab_core::store::model::settings::{Merge, Strictness};
use ringlab_core::store::{Client, Fitness, Outcome, Refusal};

use super::Cluster;
use super::status::problem;
use super::view::no_node;
use super::warnings::slow_disk_warning;
use crate::api_error::{ApiError, ApiResult, Code, Remedy};
use crate::backend::{Backend, KeySizes, Usage, WriteReport};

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

    fn read_confirmed<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, ApiResult<Versions>> {
        Box::pin(async move {
            let sizes = self.state().layout.placement().sizes;
            let request = self.deployment().confirm_request(key, sizes)?;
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
            .map(|node| node.last_turn().largest_record_bytes);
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
        let is_serving = (self.state().nodes.values())
            .any(|node| node.last_turn().fitness() != Fitness::NotServing);
        is_serving
            .then_some(())
            .ok_or_else(|| self.no_coordinator())
    }

    /// Adds the options with which a Rust program's failed `operation` would find its quorum.
    pub(crate) fn suggest_quorum(&self, error: ApiError, operation: &Operation) -> ApiError {
        if error.code != Code::QuorumUnreachable {
            return error;
        }
        let error = error.advise(Remedy::SeeStatus);
        let view = self.view();
        let is_ready = |id| {
            view.reports.get(&id).is_some_and(NodeReport::is_serving)
                && problem(&view, id).is_none()
        };
        api::suggest_quorum(error, operation, view.layout.placement(), is_ready)
    }

    /// Returns whether an acknowledged write without a context keeps the failed writes before it from
    /// taking effect, if they all have this `w`.
    pub(crate) fn fences_failed_writes(&self, w: Option<u32>) -> bool {
        let view = self.view();
        let placement = view.layout.placement();
        let sizes = placement.sizes.limited_to(placement.ring.storage_nodes());
        self.peers.is_none()
            && view.settings().strictness == Strictness::Strict
            && sizes.intersect()
            && w.is_none_or(|w| w >= sizes.w)
    }

    pub(crate) fn deployment(&self) -> Deployment {
        Deployment::new(self.id, self.peers.is_none())
    }

    /// Adds what the nodes' reports say about the `error` with which a request has ended.
    pub(super) fn explain(&self, error: ApiError, client: &Client) -> ApiError {
        let (request, token) = (client.request(), client.key().token());
        let is_conditional = request.condition().is_some();
        match client.outcome() {
            Some(Outcome::QuorumUnreachable { may_be_stored, .. })
                if !may_be_stored
                    && request.command().kind() == RequestKind::Delete
                    && (client.last_round() == RequestKind::Get || is_conditional)
                    && self
                        .view()
                        .lacks_only_space(token, &self.current_settings()) =>
            {
                api::no_space_to_copy(is_conditional)
            }
            // The reads of a write fail for lack of space if they cannot store their result.
            Some(Outcome::QuorumUnreachable { .. }) if client.is_write() => {
                self.name_problems(error, token, request.command().kind())
            }
            Some(Outcome::QuorumUnreachable { .. }) => {
                self.name_problems(error, token, client.last_round())
            }
            Some(Outcome::Refused(Refusal::TooFewReplicasUp)) => self.name_slow_disks(error, token),
            Some(Outcome::Refused(Refusal::Overloaded)) => {
                self.limits.node_requests.count();
                error
            }
            None if error.code == Code::Timeout => {
                self.name_slow_disks(error.advise(Remedy::SeeStatus), token)
            }
            _ => error,
        }
    }

    pub(super) fn no_coordinator(&self) -> ApiError {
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
    fn name_problems(&self, mut error: ApiError, token: Token, kind: RequestKind) -> ApiError {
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
    pub(super) fn name_slow_disks(&self, mut error: ApiError, token: Token) -> ApiError {
        let view = self.view();
        let replicas = view.layout.placement().replicas(token);
        if let Some(warning) = slow_disk_warning(&view, replicas.iter().copied()) {
            error.message = format!("{warning}; {}", error.message);
        }
        error
    }
}
