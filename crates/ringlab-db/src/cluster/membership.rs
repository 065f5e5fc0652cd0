//! Starts and cancels membership changes.

use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::protocol::{ChangeError, Placement};
use ringlab_core::internal::supervision::Submission;
use ringlab_core::ring::NodeId;
use ringlab_core::store::protocol::layout::{Change, Step};
use ringlab_core::store::{AdminCommand, Input};
use ringlab_wire::{AdminRequest, ChangeRequest, Response};

use super::plan::describe;
use super::view::share;
use super::{Cluster, DataDir, Edit, Plan, Progress};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::config::NODES_MAX;
use crate::driver::Job;
use crate::peer::unexpected_response;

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

impl Cluster {
    pub async fn change(self: &Arc<Self>, edit: Edit, options: ChangeOptions) -> ApiResult<Plan> {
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

    /// Waits up to `wait` for a change, and fails if it ends without reaching `target`.
    pub(super) async fn await_placement(
        &self,
        version: u64,
        target: &Placement,
        wait: Duration,
    ) -> ApiResult<Progress> {
        let progress = self.await_change(version, wait).await;
        let view = self.view();
        let (settled, placement) = view.layout.last_settled();
        if settled == version && placement != target {
            return Err(Code::Conflict.error("the change was cancelled"));
        }
        Ok(progress)
    }

    pub async fn cancel(self: &Arc<Self>, wait: Duration) -> ApiResult<Progress> {
        let Response::Cancelling(change) = self.administer(AdminRequest::Cancel).await? else {
            return Err(unexpected_response());
        };
        let version = change.version;
        let progress = self.await_change(version, wait).await;
        if *self.view().layout.placement() == change.after {
            return Err(ChangeError::Committed { version }.into());
        }
        Ok(progress)
    }

    /// Returns whether `id` was once issued, and its node has left or is leaving.
    pub async fn has_departed(self: &Arc<Self>, id: NodeId) -> ApiResult<bool> {
        self.refresh().await;
        self.exclusively(move |cluster, data_dir| {
            let view = cluster.view();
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

    /// Plans an edit and, unless it is a dry run, blocks until the change is announced.
    pub(super) fn begin(
        &self,
        options: &ChangeRequest,
        data_dir: &mut DataDir,
    ) -> ApiResult<(Plan, Placement)> {
        let edit: Edit = serde_json::from_str(&options.edit).map_err(ApiError::bad_request)?;
        let mut view = self.view();
        let lost = view.lost_nodes(edit.departing(), options.force);
        if !options.dry_run
            && let Some(Submission { node, command }) = view.takeover(&lost, options.force)?
        {
            let version = view.layout.stage().version;
            self.submit(node, command)?;
            self.await_view("the current change to end", |view| view.has_ended(version))?;
            view = self.view();
        }
        view.check_settled()?;

        let (current, before) = view.layout.last_settled();
        let new_id = view.unused_id(data_dir.next_id());
        let request = edit.to_request(&before.ring, new_id, &lost)?;
        let leader = view.decider(&lost)?;
        let change = match Change::plan(current + 1, leader, before.clone(), &request) {
            Err(ChangeError::Nothing) => {
                let plan = Plan {
                    layout: current,
                    ..Plan::default()
                };
                return Ok((plan, before.clone()));
            }
            planned => planned?,
        };
        if change.after.ring.len() > NODES_MAX as usize {
            return Err(Code::Conflict.error(format!("a cluster has at most {NODES_MAX} nodes")));
        }
        let mut plan = describe(&change, view.estimated_keys());
        plan.share_at_risk = plan.share_at_risk.max(share(&view.at_risk(before, &lost)));
        if !options.dry_run {
            // A preview shows the risk instead, and also works while nodes are down.
            view.check_removable(&lost, options.force)?;
        }
        view.check_unblocked(&view.down())?;
        #[cfg(unix)]
        self.check_room(&view, &change)?;
        if options.dry_run {
            return Ok((plan, change.after));
        }
        for node in &request.add {
            match &self.peers {
                Some(peers) => self.recruit(peers, node.id, options.process.as_deref())?,
                None => self.start_new_node(node.id, data_dir)?,
            }
        }
        // Otherwise a snapshot could have the new member in its layout, yet pass for a lone node's.
        self.save_contacts(data_dir);
        self.submit(leader, AdminCommand::Change(request.into()))?;
        Ok((plan, change.after))
    }

    fn start_new_node(&self, id: NodeId, data_dir: &mut DataDir) -> ApiResult<()> {
        data_dir
            .check_vacant(id)
            .map_err(|error| Code::Conflict.error(error))?;
        self.start_node(id, data_dir)?;
        let failure = self.current_report(id).and_then(|report| report.failure);
        failure.map_or(Ok(()), |failure| Err(Code::Internal.error(failure)))
    }

    /// Asks for the current change to be rolled back, and blocks until its fate is decided.
    pub(super) fn withdraw(&self) -> ApiResult<Arc<Change>> {
        let view = self.view();
        let change = view.change().ok_or(ChangeError::NothingUnderWay)?;
        let Submission { node, command } = view.cancellation()?;
        if view.layout.stage().step == Step::Released {
            // The change is already rolled back, so no reply would show the command's effect.
            let node = self.local_node().unwrap_or(node);
            self.send(node, Job::Input(Input::Admin { id: None, command }))?;
        } else {
            self.submit(node, command)?;
        }
        Ok(change.clone())
    }
}
