//! Passes an operator's requests to a node, one at a time, and waits for changes to end.
//!
//! Separate processes forward the requests to the lowest running member.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use ringlab_client::{Plan, Progress};
use ringlab_core::internal::protocol::{ChangeError, Placement};
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::settings::SettingsChange;
use ringlab_core::store::protocol::layout::Step;
use ringlab_wire::{AdminRequest, ChangeRequest, Request, Response};

use super::submitter::Submitter;
use super::waits::poll_interval;
use super::{Edit, Nodes, Supervisor, View, targets};
use crate::Error;
use crate::api_error::{ApiError, ApiResult, Code};
use crate::peer::unexpected_response;

const LOSS_ACCEPTANCE_WAIT: Duration = Duration::from_secs(2);

#[derive(Clone, Copy)]
pub struct ChangeOptions {
    /// Whether to return the plan without starting it.
    pub dry_run: bool,
    /// Whether to stop all unreachable nodes first.
    pub force: bool,
    /// How long to wait for the change to finish.
    pub wait: Duration,
}

impl Default for ChangeOptions {
    fn default() -> Self {
        Self {
            dry_run: false,
            force: false,
            wait: Duration::from_secs(10),
        }
    }
}

impl ChangeOptions {
    pub(super) fn request(self, edit: &Edit) -> ChangeRequest {
        ChangeRequest {
            edit: serde_json::json!(edit).to_string(),
            dry_run: self.dry_run,
            force: self.force,
            process: None,
        }
    }
}

/// Carries out the requests of an operator.
pub struct Admin {
    nodes: Arc<Nodes>,
    supervisor: Arc<Supervisor>,
    is_stopping: AtomicBool,
}

impl Admin {
    pub(super) const fn new(nodes: Arc<Nodes>, supervisor: Arc<Supervisor>) -> Self {
        Self {
            nodes,
            supervisor,
            is_stopping: AtomicBool::new(false),
        }
    }

    pub async fn change(&self, edit: Edit, options: ChangeOptions) -> ApiResult<Plan> {
        let request = AdminRequest::Change(options.request(&edit));
        let Response::Planned(plan, target) = self.administer(request).await? else {
            return Err(unexpected_response());
        };
        let mut plan: Plan = serde_json::from_str(&plan).map_err(|_| unexpected_response())?;
        if !options.dry_run {
            plan.state = self
                .await_placement(plan.layout, &target, options.wait)
                .await?;
        }
        Ok(plan)
    }

    pub async fn cancel(&self, wait: Duration) -> ApiResult<Progress> {
        let Response::Cancelling(change) = self.administer(AdminRequest::Cancel).await? else {
            return Err(unexpected_response());
        };
        let version = change.version;
        let progress = self.await_change(version, wait).await;
        if *self.nodes.view().layout.placement() == change.after {
            return Err(ChangeError::Committed { version }.into());
        }
        Ok(progress)
    }

    /// Returns whether `id` was once issued, and its node has left or is leaving.
    pub async fn has_departed(&self, id: NodeId) -> ApiResult<bool> {
        self.nodes.refresh().await;
        let nodes = self.nodes.clone();
        self.supervisor
            .exclusively(move |_, data_dir| {
                let view = nodes.view();
                let layout = &view.layout;
                let change = layout
                    .change()
                    .filter(|_| layout.stage().step != Step::Withdrawn);
                let ring = change.map_or(layout.reads(), |change| &change.after.ring);
                let was_issued = id.0 > 0 && (id < data_dir.next_id() || view.was_on_ring(id));
                Ok(was_issued && ring.node(id).is_none())
            })
            .await
    }

    pub async fn change_settings(
        &self,
        values: SettingsChange,
        wait: Duration,
    ) -> ApiResult<Progress> {
        match self.administer(AdminRequest::Settings(values)).await? {
            Response::Moving(version, target) => self.await_placement(version, &target, wait).await,
            Response::Done => Ok(Progress::Done),
            _ => Err(unexpected_response()),
        }
    }

    /// Repairs `node`, or else every running node, and waits up to `wait` for them to finish.
    pub async fn repair(&self, node: Option<NodeId>, wait: Duration) -> ApiResult<Progress> {
        self.nodes.refresh().await;
        let nodes = targets::for_repair(&self.nodes.view(), node)?;
        for &id in &nodes {
            self.administer(AdminRequest::Repair(id)).await?;
        }
        let progress = |view: &View, id| view.reports.get(id)?.repair.clone();
        let view = self.nodes.view();
        let requested = |id| Some((id, progress(&view, id)?.requested_at));
        let requested: Vec<_> = nodes.iter().filter_map(requested).collect();
        let is_done = |view: &View| {
            requested.iter().all(|&(id, at)| {
                progress(view, id).is_some_and(|repair| repair.completed_through >= at)
            })
        };
        Ok(self.await_done(wait, is_done).await)
    }

    /// Compacts `node`, or else every node that can, and waits up to `wait` for them to finish.
    pub async fn compact(&self, node: Option<NodeId>, wait: Duration) -> ApiResult<Progress> {
        self.nodes.refresh().await;
        let nodes = targets::for_compaction(&self.nodes.view(), node)?;
        for &id in &nodes {
            self.administer(AdminRequest::Compact(id)).await?;
        }
        let is_done = |view: &View| {
            let mut reports = nodes.iter().filter_map(|id| view.reports.get(id));
            !reports.any(|report| report.is_running() && report.is_compacting)
        };
        Ok(self.await_done(wait, is_done).await)
    }

    /// Makes a node serve the damaged ranges that it cannot restore, and all stop warning of a loss.
    /// Also clears that node's warning that it has met a separately created cluster with the same secret.
    pub async fn accept_loss(&self, id: NodeId) -> ApiResult<()> {
        self.administer(AdminRequest::AcceptLoss(id)).await?;
        // The node tells the other members, which would otherwise still warn in the next status.
        self.await_done(LOSS_ACCEPTANCE_WAIT, |view| view.possible_loss().is_none())
            .await;
        Ok(())
    }

    /// Answers the requests that are waiting for a change, so that they do not delay a shutdown.
    pub fn end_waits(&self) {
        self.is_stopping.store(true, Ordering::Relaxed);
    }

    /// Carries out an operator's request in the process that is responsible for it.
    pub(super) async fn administer(&self, request: AdminRequest) -> ApiResult<Response> {
        self.nodes.refresh().await;
        let responsible = match request {
            AdminRequest::AcceptLoss(id) | AdminRequest::Compact(id) | AdminRequest::Repair(id) => {
                Some(id)
            }
            _ => self.nodes.view().serving().next().map(|(id, _)| id),
        };
        let Some(link) = responsible.and_then(|id| self.nodes.link(id)) else {
            return self.administer_here(request).await;
        };
        let response = link.call(Request::Admin(request)).await?;
        // The operator's next request to this process must see the effect.
        link.poll().await;
        Ok(response)
    }

    pub(super) async fn administer_here(&self, request: AdminRequest) -> ApiResult<Response> {
        let nodes = self.nodes.clone();
        self.supervisor
            .exclusively(move |supervisor, data_dir| {
                Submitter::new(&nodes, supervisor, data_dir).run(request)
            })
            .await
    }

    /// Waits up to `wait` for a change, and fails if it ends without reaching `target`.
    async fn await_placement(
        &self,
        version: u64,
        target: &Placement,
        wait: Duration,
    ) -> ApiResult<Progress> {
        let progress = self.await_change(version, wait).await;
        let view = self.nodes.view();
        let (settled, placement) = view.layout.last_settled();
        if settled == version && placement != target {
            return Err(Code::Conflict.error("the change was cancelled"));
        }
        Ok(progress)
    }

    /// Waits up to `wait` for the change to layout `version` to end, and for the nodes that it
    /// removed to be done.
    async fn await_change(&self, version: u64, wait: Duration) -> Progress {
        let started = Instant::now();
        loop {
            let view = self.nodes.view();
            let is_late = started.elapsed() >= wait || self.is_stopping.load(Ordering::Relaxed);
            if view.has_ended(version) && (is_late || self.nodes.departing(&view).is_empty()) {
                return Progress::Done;
            }
            if is_late {
                return Progress::Running;
            }
            tokio::time::sleep(poll_interval(&self.nodes)).await;
            self.nodes.refresh().await;
        }
    }

    /// Waits up to `wait` for the nodes' reports to satisfy `is_done`.
    async fn await_done(&self, wait: Duration, is_done: impl Fn(&View) -> bool) -> Progress {
        let started = Instant::now();
        while !is_done(&self.nodes.view()) {
            if started.elapsed() >= wait || self.is_stopping.load(Ordering::Relaxed) {
                return Progress::Running;
            }
            tokio::time::sleep(poll_interval(&self.nodes)).await;
            self.nodes.refresh().await;
        }
        Progress::Done
    }
}

impl From<Error> for ApiError {
    fn from(error: Error) -> Self {
        Code::Internal.error(error)
    }
}
