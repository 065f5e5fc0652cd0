//! Explains the requests that fail, from the nodes' reports.

use ringlab_core::internal::api;
use ringlab_core::internal::api::{Operation, Surface};
use ringlab_core::internal::protocol::RequestKind;
use ringlab_core::internal::supervision::{NodeReport, Problem};
use ringlab_core::ring::hash::Token;
use ringlab_core::store::{Client, Fitness, Outcome, Refusal};

use super::Nodes;
use super::status::problem;
use super::view::no_node;
use super::warnings::slow_disk_warning;
use crate::api_error::{ApiError, ApiResult, Code, Remedy};
use crate::terms::Terms;

pub(crate) struct Diagnosis<'a> {
    nodes: &'a Nodes,
}

impl<'a> Diagnosis<'a> {
    pub(super) const fn new(nodes: &'a Nodes) -> Self {
        Self { nodes }
    }

    /// Fails unless a node of this process can coordinate requests.
    pub(super) fn check_node_ready(&self) -> ApiResult<()> {
        let is_serving = (self.nodes.state().nodes.values())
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
        let view = self.nodes.view();
        let is_ready = |id| {
            view.reports.get(&id).is_some_and(NodeReport::is_serving)
                && problem(&view, id, Surface::Rust).is_none()
        };
        api::suggest_quorum(error, operation, view.layout.placement(), is_ready)
    }

    /// Adds what the nodes' reports say about the `error` with which a request has ended, in the terms
    /// of `surface`.
    pub(super) fn explain(&self, error: ApiError, client: &Client, surface: Surface) -> ApiError {
        let (request, token) = (client.request(), client.key().token());
        let is_conditional = request.condition().is_some();
        match client.outcome() {
            Some(Outcome::QuorumUnreachable { may_be_stored, .. })
                if !may_be_stored
                    && request.command().kind() == RequestKind::Delete
                    && (client.last_round() == RequestKind::Get || is_conditional)
                    && self
                        .nodes
                        .view()
                        .lacks_only_space(token, &self.nodes.view().settings()) =>
            {
                api::no_space_to_copy(is_conditional)
            }
            // The reads of a write fail for lack of space if they cannot store their result.
            Some(Outcome::QuorumUnreachable { .. }) if client.is_write() => {
                self.name_problems(error, token, request.command().kind(), surface)
            }
            Some(Outcome::QuorumUnreachable { .. }) => {
                self.name_problems(error, token, client.last_round(), surface)
            }
            Some(Outcome::Refused(Refusal::TooFewReplicasUp)) => self.name_slow_disks(error, token),

            None if error.code == Code::Timeout => {
                self.name_slow_disks(error.advise(Remedy::SeeStatus), token)
            }
            _ => error,
        }
    }

    pub(super) fn no_coordinator(&self) -> ApiError {
        match self.nodes.local_node() {
            Some(id) if self.nodes.view().layout.reads().node(id).is_none() => Code::Unavailable
                .error(format!(
                    "node {} has left the cluster; use another node, or start this process with \
                     --join and an empty directory",
                    id.0
                )),
            _ => no_node(),
        }
    }

    /// Adds what is known to be wrong with the replicas of `token`.
    fn name_problems(
        &self,
        mut error: ApiError,
        token: Token,
        kind: RequestKind,
        surface: Surface,
    ) -> ApiError {
        let view = self.nodes.view();
        let summary = ..error.message.len();
        for &id in view.layout.placement().replicas(token).iter() {
            let Some(report) = view.reports.get(&id).filter(|report| report.is_running()) else {
                error.message += &format!("; node {} is down", id.0);
                continue;
            };
            if view.problem(id) == Some(Problem::Unrecoverable) {
                error.message += &format!(
                    "; node {}: damaged data has no intact replica, so first stop the nodes and \
                     save what is left with {}",
                    id.0,
                    Terms::of(surface).salvaging_export
                );
                error = error.advise(Remedy::AcceptLoss(id));
            } else if let Some(problem) = problem(&view, id, surface) {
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
        let view = self.nodes.view();
        let replicas = view.layout.placement().replicas(token);
        if let Some(warning) = slow_disk_warning(&view, replicas.iter().copied()) {
            error.message = format!("{warning}; {}", error.message);
        }
        error
    }
}
