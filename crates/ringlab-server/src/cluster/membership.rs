//! Starts and cancels membership changes.

use std::sync::Arc;
use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab::store::protocol::layout::{Change, ChangeError, Placement, Step};
use ringlab::store::{AdminCommand, Input};
use ringlab_wire::{AdminRequest, ChangeRequest, Response};
use utoipa::IntoParams;

use super::admin::{check_settled, check_unblocked};
use super::plan::{describe, unused_id};
use super::view::share;
use super::{Cluster, DataDir, Edit, Plan, Progress, View};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::config::NODES_MAX;
use crate::driver::{Job, Report};
use crate::peer::unexpected_response;

#[derive(Clone, Copy, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ChangeOptions {
    /// Return the plan without starting it.
    #[param(required = false)]
    pub(crate) dry_run: bool,
    /// Also remove every node that is down, even if that may lose data.
    #[param(required = false)]
    pub(crate) force: bool,
    /// Seconds to wait for the change to finish: 0 to 300, default 10.
    #[param(value_type = Option<u32>)]
    pub(crate) wait: Duration,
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
    pub(crate) async fn change(
        self: &Arc<Self>,
        edit: Edit,
        options: ChangeOptions,
    ) -> ApiResult<Plan> {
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

    pub(crate) async fn cancel(self: &Arc<Self>, wait: Duration) -> ApiResult<Progress> {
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
    pub(crate) async fn has_departed(self: &Arc<Self>, id: NodeId) -> ApiResult<bool> {
        self.refresh().await;
        self.exclusively(move |cluster, data_dir| {
            let layout = cluster.view().layout;
            let change = layout
                .change()
                .filter(|_| layout.stage().step != Step::Withdrawn);
            let ring = change.map_or(layout.reads(), |change| &change.after.ring);
            Ok(
                (NodeId(1)..unused_id(ring, data_dir.next_id())).contains(&id)
                    && ring.node(id).is_none(),
            )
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
        let mut lost = view.down();
        lost.retain(|&id| options.force || edit.departing() == Some(id));
        if let Some(version) = view.change().map(|change| change.version)
            && !lost.is_empty()
            && !options.dry_run
        {
            // The lost nodes block the current change, which has to end without them first.
            check_unblocked(&view, &lost)?;
            if !options.force {
                check_redundant(&view, view.layout.placement(), &lost)?;
            }
            self.submit(
                view.successor()?,
                AdminCommand::TakeOver(lost.as_slice().into()),
            )?;
            self.await_view("the current change to end", |view| view.has_ended(version))?;
            view = self.view();
        }
        check_settled(&view)?;

        let (current, before) = view.layout.last_settled();
        // Another process may have been given an id that never reached the ring.
        let taken = view.reports.keys().map(|id| NodeId(id.0.saturating_add(1)));
        let new_id = unused_id(&before.ring, taken.fold(data_dir.next_id(), NodeId::max));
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
        if options.dry_run {
            return Ok((plan, change.after));
        }
        check_unblocked(&view, &lost)?;
        if !options.force {
            check_redundant(&view, before, &lost)?;
        }
        for node in &request.add {
            match &self.peers {
                Some(peers) => self.recruit(peers, node.id, options.process.as_deref())?,
                None => self.start_new_node(node.id, data_dir)?,
            }
        }
        self.submit(leader, AdminCommand::Change(request.into()))?;
        Ok((plan, change.after))
    }

    fn start_new_node(&self, id: NodeId, data_dir: &mut DataDir) -> ApiResult<()> {
        self.start_node(id, data_dir)?;
        let failure = self.current_report(id).and_then(|report| report.failure);
        failure.map_or(Ok(()), |failure| Err(Code::Internal.error(failure)))
    }

    /// Asks for the current change to be rolled back, and blocks until its fate is decided.
    pub(super) fn withdraw(&self) -> ApiResult<Arc<Change>> {
        let view = self.view();
        let change = view.change().ok_or(ChangeError::NothingUnderWay)?;
        let (stage, version) = (view.layout.stage(), change.version);
        if stage.step == Step::Released && view.is_rolled_back(change) {
            // Only the last acknowledgements are missing, perhaps of a joiner that has been stopped.
            let is_down = |id: &NodeId| !view.reports.get(id).is_some_and(Report::is_running);
            let command =
                AdminCommand::Abort(change.nodes.iter().copied().filter(is_down).collect());
            let node = self.local_node().map_or_else(|| view.successor(), Ok)?;
            self.send(node, Job::Input(Input::Admin { id: None, command }))?;
            return Ok(change.clone());
        }
        if stage.step >= Step::Committed {
            return Err(ChangeError::Committed { version }.into());
        }
        let (leader, down) = (view.decider(&[])?, view.down());
        // A takeover rolls back any change that is not committed.
        let (node, command) = if down.contains(&leader) {
            (view.successor()?, AdminCommand::TakeOver(down.into()))
        } else {
            (leader, AdminCommand::Abort(down.into()))
        };
        self.submit(node, command)?;
        Ok(change.clone())
    }
}

/// Fails if an acknowledged write may exist only on the `lost` nodes.
fn check_redundant(view: &View, placement: &Placement, lost: &[NodeId]) -> ApiResult<()> {
    let at_risk = view.at_risk(placement, lost);
    if at_risk.is_empty() {
        return Ok(());
    }
    let is_refilling =
        |id: &&NodeId| !lost.contains(id) && !view.missing(**id).intersection(&at_risk).is_empty();
    let refilling: String = view
        .members()
        .keys()
        .filter(is_refilling)
        .map(|id| format!(", which node {} is still refilling", id.0))
        .take(1)
        .collect();
    Err(Code::ChangeBlocked.error(format!(
        "the node is down and may hold the only copy of writes to {:.1}% of the ring{refilling}; \
         start it or repair its directory, or use --force to accept the loss",
        share(&at_risk) * 100.0
    )))
}
