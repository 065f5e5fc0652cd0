//! Checks an operator's request against the nodes' reports, and submits it to the node that decides it.

use std::sync::{Arc, mpsc};
use std::thread;
use std::time::Instant;

use ringlab_core::internal::protocol::{ChangeError, Placement};
use ringlab_core::internal::supervision::Submission;
use ringlab_core::ring::{NodeId, RingError};
use ringlab_core::store::model::settings::{Settings, SettingsChange};
use ringlab_core::store::protocol::layout::{Change, MembershipChange, Step};
use ringlab_core::store::{AdminCommand, Input};
use ringlab_wire::{AdminRequest, ChangeRequest, Response};

use super::joining::recruit;
use super::plan::describe;
use super::view::share;
use super::waits::{STEP_TIME_MAX, poll_interval, timed_out};
use super::{DataDir, Edit, Nodes, Plan, Supervisor, View};
use crate::api_error::{ApiError, ApiResult, Code};
use crate::config::NODES_MAX;
use crate::driver::Job;

/// Submits one request. It has the locked data directory, so no other request or restart comes between
/// its checks and its command. All its methods may block.
pub(super) struct Submitter<'a> {
    nodes: &'a Nodes,
    supervisor: &'a Supervisor,
    data_dir: &'a mut DataDir,
}

impl<'a> Submitter<'a> {
    pub(super) const fn new(
        nodes: &'a Nodes,
        supervisor: &'a Supervisor,
        data_dir: &'a mut DataDir,
    ) -> Self {
        Self {
            nodes,
            supervisor,
            data_dir,
        }
    }

    pub(super) fn run(mut self, request: AdminRequest) -> ApiResult<Response> {
        self.nodes.refresh_blocking();
        match request {
            AdminRequest::Change(request) => {
                let (plan, target) = self.begin(&request)?;
                Ok(Response::Planned(
                    serde_json::json!(plan).to_string(),
                    target,
                ))
            }
            AdminRequest::Cancel => self.withdraw().map(Response::Cancelling),
            AdminRequest::Settings(values) => Ok(match self.submit_settings(values)? {
                Some((version, target)) => Response::Moving(version, target),
                None => Response::Done,
            }),
            AdminRequest::AcceptLoss(id) => self.submit_loss(id).map(|()| Response::Done),
            AdminRequest::Repair(id) => self
                .submit_to_local(id, AdminCommand::Repair)
                .map(|()| Response::Done),
            AdminRequest::Compact(id) => self
                .submit_to_local(id, AdminCommand::Compact)
                .map(|()| Response::Done),
        }
    }

    /// Plans an edit and, unless it is a dry run, blocks until the change is announced.
    fn begin(&mut self, options: &ChangeRequest) -> ApiResult<(Plan, Placement)> {
        let edit: Edit = serde_json::from_str(&options.edit).map_err(ApiError::bad_request)?;
        let mut view = self.nodes.view();
        let lost = view.lost_nodes(edit.departing(), options.force);
        if !options.dry_run
            && let Some(Submission { node, command }) = view.takeover(&lost, options.force)?
        {
            let version = view.layout.stage().version;
            self.submit(node, command)?;
            self.await_view("the current change to end", |view| view.has_ended(version))?;
            view = self.nodes.view();
        }
        view.check_settled()?;

        let (current, before) = view.layout.last_settled();
        let new_id = view.unused_id(self.data_dir.next_id());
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
        super::disk_space::check_room(self.nodes, &view, &change)?;
        if options.dry_run {
            return Ok((plan, change.after));
        }
        for node in &request.add {
            match self.nodes.peers() {
                Some(peers) => recruit(self.nodes, peers, node.id, options.process.as_deref())?,
                None => self.start_new_node(node.id)?,
            }
        }
        // Otherwise a snapshot could have the new member in its layout, yet pass for a lone node's.
        self.nodes.save_contacts(self.data_dir);
        self.submit(leader, AdminCommand::Change(request.into()))?;
        Ok((plan, change.after))
    }

    fn start_new_node(&mut self, id: NodeId) -> ApiResult<()> {
        self.data_dir
            .check_vacant(id)
            .map_err(|error| Code::Conflict.error(error))?;
        self.supervisor.start_node(id, self.data_dir)?;
        let failure = self
            .nodes
            .current_report(id)
            .and_then(|report| report.failure);
        failure.map_or(Ok(()), |failure| Err(Code::Internal.error(failure)))
    }

    /// Asks for the current change to be rolled back, and blocks until its fate is decided.
    fn withdraw(&self) -> ApiResult<Arc<Change>> {
        let view = self.nodes.view();
        let change = view.change().ok_or(ChangeError::NothingUnderWay)?;
        let Submission { node, command } = view.cancellation()?;
        if view.layout.stage().step == Step::Released {
            // The change is already rolled back, so no reply would show the command's effect.
            let node = self.nodes.local_node().unwrap_or(node);
            self.nodes
                .send(node, Job::Input(Input::Admin { id: None, command }))?;
        } else {
            self.submit(node, command)?;
        }
        Ok(change.clone())
    }

    /// Blocks until the running nodes have stored the settings. Returns the next layout's version
    /// and placement if they start a membership change.
    fn submit_settings(&self, values: SettingsChange) -> ApiResult<Option<(u64, Placement)>> {
        let view = self.nodes.view();
        let current = view.settings();
        let wanted = current.with(&values).map_err(ApiError::bad_request)?;
        if wanted == current {
            return Ok(None);
        }
        let sizes = wanted.quorum_config();
        let changes_layout = sizes != current.quorum_config();
        let ring = view.layout.reads().clone();
        let target = Placement { ring, sizes };
        let decider = view.decider(&[])?;
        let version = view.layout.stage().version + u64::from(changes_layout);
        if changes_layout {
            view.check_settled()?;
            view.check_unblocked(&[])?;
            let request = MembershipChange {
                sizes: Some(sizes),
                ..MembershipChange::default()
            };
            let change = Change::plan(version, decider, view.layout.placement().clone(), &request)?;
            #[cfg(unix)]
            super::disk_space::check_room(self.nodes, &view, &change)?;
        }
        if view.down().contains(&decider) {
            let mut error = ApiError::from(ChangeError::Unheard(decider));
            let cause = "settings are decided by the node with the lowest id";
            error.message = format!("{cause}; {}", error.message);
            return Err(error);
        }
        view.check_unblocked(&view.down())?;
        self.submit(decider, AdminCommand::Configure(values))?;
        self.await_view("every running node to store the settings", |view| {
            let is_wanted = |settings: Settings| settings.with_quorum_config(sizes) == wanted;
            view.layout.stage().version >= version
                && is_wanted(view.settings())
                && view
                    .serving()
                    .all(|(_, report)| is_wanted(report.settings.settings))
        })?;
        Ok(changes_layout.then_some((version, target)))
    }

    fn submit_loss(&mut self, id: NodeId) -> ApiResult<()> {
        let view = self.nodes.view();
        let report = view.reports.get(&id).ok_or(RingError::UnknownNode(id))?;
        let is_intact = report.unrecoverable.is_empty() && report.possibly_lost.is_empty();
        if let Some(peers) = self.nodes.peers().filter(|peers| peers.local.id == id)
            && peers.network.forget_other_founding()
        {
            self.data_dir
                .record_network(&peers.network, &self.nodes.view().layout)?;
            if is_intact {
                return Ok(());
            }
        }
        if is_intact {
            return Err(Code::Conflict.error(format!("node {} has no unrecoverable data", id.0)));
        }
        self.submit_to_local(id, AdminCommand::AcceptDataLoss)
    }

    /// Passes `command` to `node`, and blocks until it has taken effect there or is refused.
    fn submit(&self, node: NodeId, command: AdminCommand) -> ApiResult<()> {
        // The local node passes the command on if another decides.
        let node = self.nodes.local_node().unwrap_or(node);
        let (reply, result) = mpsc::sync_channel(1);
        self.nodes.send(node, Job::Admin(command, reply))?;
        let result = result.recv_timeout(STEP_TIME_MAX);
        Ok(result.map_err(|_| timed_out(&format!("node {}", node.0)))??)
    }

    /// Submits a command that only node `id` can carry out. Fails if it runs in another process.
    fn submit_to_local(&self, id: NodeId, command: AdminCommand) -> ApiResult<()> {
        if self.nodes.local_node().is_some_and(|local| local != id) {
            return Err(Code::Unavailable.error(format!("node {} is unreachable", id.0)));
        }
        self.submit(id, command)
    }

    /// Blocks until the nodes' reports satisfy `condition`. `what` names it after a timeout.
    fn await_view(&self, what: &str, condition: impl Fn(&View) -> bool) -> ApiResult<()> {
        let started = Instant::now();
        loop {
            self.nodes.refresh_blocking();
            if condition(&self.nodes.view()) {
                return Ok(());
            }
            if started.elapsed() >= STEP_TIME_MAX {
                return Err(timed_out(what));
            }
            thread::sleep(poll_interval(self.nodes));
        }
    }
}
