//! Passes an operator's requests to a node, one at a time, and waits for changes to end.
//!
//! Separate processes forward the requests to the lowest running member.

use std::sync::atomic::Ordering;
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use ringlab_core::ring::{NodeId, RingError};
use ringlab_core::store::AdminCommand;
use ringlab_wire::{AdminRequest, Request, Response};

use super::{Cluster, DataDir, Progress, View};
use crate::Error;
use crate::api_error::{ApiError, ApiResult, Code, Remedy};
use crate::driver::Job;

/// The deadline of each step. It outlasts a node's own deadline for a command.
const STEP_TIME_MAX: Duration = Duration::from_secs(16);
const LOSS_ACCEPTANCE_WAIT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Each poll of other processes is a call to all of them.
const REMOTE_POLL_INTERVAL: Duration = Duration::from_millis(50);

impl Cluster {
    /// Carries out an operator's request in the process that is responsible for it.
    pub(super) async fn administer(self: &Arc<Self>, request: AdminRequest) -> ApiResult<Response> {
        self.refresh().await;
        let responsible = match request {
            AdminRequest::AcceptLoss(id) | AdminRequest::Compact(id) | AdminRequest::Repair(id) => {
                Some(id)
            }
            _ => self.view().serving().next().map(|(id, _)| id),
        };
        let Some(link) = responsible.and_then(|id| self.link(id)) else {
            return self.administer_here(request).await;
        };
        let response = link.call(Request::Admin(request)).await?;
        // The operator's next request to this process must see the effect.
        link.poll().await;
        Ok(response)
    }

    pub(super) async fn administer_here(
        self: &Arc<Self>,
        request: AdminRequest,
    ) -> ApiResult<Response> {
        self.exclusively(|cluster, data_dir| {
            cluster.refresh_blocking();
            match request {
                AdminRequest::Change(request) => {
                    let (plan, target) = cluster.begin(&request, data_dir)?;
                    Ok(Response::Planned(
                        serde_json::json!(plan).to_string(),
                        target,
                    ))
                }
                AdminRequest::Cancel => cluster.withdraw().map(Response::Cancelling),
                AdminRequest::Settings(values) => Ok(match cluster.submit_settings(values)? {
                    Some((version, target)) => Response::Moving(version, target),
                    None => Response::Done,
                }),
                AdminRequest::AcceptLoss(id) => {
                    cluster.submit_loss(id, data_dir).map(|()| Response::Done)
                }
                AdminRequest::Repair(id) => cluster
                    .submit_to_local(id, AdminCommand::Repair)
                    .map(|()| Response::Done),
                AdminRequest::Compact(id) => cluster
                    .submit_to_local(id, AdminCommand::Compact)
                    .map(|()| Response::Done),
            }
        })
        .await
    }

    /// Runs a blocking `action` while no other runs. It finishes even if the client disconnects.
    pub(super) async fn exclusively<T: Send + 'static>(
        self: &Arc<Self>,
        action: impl FnOnce(&Self, &mut DataDir) -> ApiResult<T> + Send + 'static,
    ) -> ApiResult<T> {
        let lock = tokio::time::timeout(STEP_TIME_MAX, self.data_dir.clone().lock_owned());
        let Ok(mut data_dir) = lock.await else {
            let message = "a node is starting or another request is being submitted; try again";
            return Err(Code::Unavailable.error(message));
        };
        let cluster = self.clone();
        let task = tokio::task::spawn_blocking(move || action(&cluster, &mut data_dir));
        match tokio::time::timeout(2 * STEP_TIME_MAX, task).await {
            Ok(Ok(result)) => result,
            Ok(Err(panic)) => Err(Code::Internal.error(panic).uncertain_if(true)),
            Err(_) => Err(timed_out("the data directory")),
        }
    }

    /// Passes `command` to `node`, and blocks until it has taken effect there or is refused.
    pub(super) fn submit(&self, node: NodeId, command: AdminCommand) -> ApiResult<()> {
        // The local node passes the command on if another decides.
        let node = self.local_node().unwrap_or(node);
        let (reply, result) = mpsc::sync_channel(1);
        self.send(node, Job::Admin(command, reply))?;
        let result = result.recv_timeout(STEP_TIME_MAX);
        Ok(result.map_err(|_| timed_out(&format!("node {}", node.0)))??)
    }

    /// Submits a command that only node `id` can carry out. Fails if it runs in another process.
    fn submit_to_local(&self, id: NodeId, command: AdminCommand) -> ApiResult<()> {
        if self.local_node().is_some_and(|local| local != id) {
            return Err(Code::Unavailable.error(format!("node {} is unreachable", id.0)));
        }
        self.submit(id, command)
    }

    /// Blocks until the nodes' reports satisfy `condition`. `what` names it after a timeout.
    pub(super) fn await_view(
        &self,
        what: &str,
        condition: impl Fn(&View) -> bool,
    ) -> ApiResult<()> {
        let started = Instant::now();
        loop {
            self.refresh_blocking();
            if condition(&self.view()) {
                return Ok(());
            }
            if started.elapsed() >= STEP_TIME_MAX {
                return Err(timed_out(what));
            }
            thread::sleep(self.poll_interval());
        }
    }

    /// Waits up to `wait` for the change to layout `version` to end, and for the nodes that it
    /// removed to be done.
    pub(super) async fn await_change(&self, version: u64, wait: Duration) -> Progress {
        let started = Instant::now();
        loop {
            let view = self.view();
            let is_late = started.elapsed() >= wait || self.is_stopping.load(Ordering::Relaxed);
            if view.has_ended(version) && (is_late || self.departing(&view).is_empty()) {
                return Progress::Done;
            }
            if is_late {
                return Progress::Running;
            }
            tokio::time::sleep(self.poll_interval()).await;
            self.refresh().await;
        }
    }

    /// Waits up to `wait` for the nodes' reports to satisfy `is_done`.
    pub(super) async fn await_done(
        &self,
        wait: Duration,
        is_done: impl Fn(&View) -> bool,
    ) -> Progress {
        let started = Instant::now();
        while !is_done(&self.view()) {
            if started.elapsed() >= wait || self.is_stopping.load(Ordering::Relaxed) {
                return Progress::Running;
            }
            tokio::time::sleep(self.poll_interval()).await;
            self.refresh().await;
        }
        Progress::Done
    }

    fn poll_interval(&self) -> Duration {
        match self.peers {
            Some(_) => REMOTE_POLL_INTERVAL,
            None => POLL_INTERVAL,
        }
    }

    /// Answers the requests that are waiting for a change, so that they do not delay a shutdown.
    pub fn end_waits(&self) {
        self.is_stopping.store(true, Ordering::Relaxed);
    }

    /// Makes a node serve the damaged ranges that it cannot restore, and all stop warning of a loss.
    /// Also clears that node's warning that it has met a separately created cluster with the same secret.
    pub async fn accept_loss(self: &Arc<Self>, id: NodeId) -> ApiResult<()> {
        self.administer(AdminRequest::AcceptLoss(id)).await?;
        // The node tells the other members, which would otherwise still warn in the next status.
        self.await_done(LOSS_ACCEPTANCE_WAIT, |view| view.possible_loss().is_none())
            .await;
        Ok(())
    }

    fn submit_loss(&self, id: NodeId, data_dir: &mut DataDir) -> ApiResult<()> {
        let view = self.view();
        let report = view.reports.get(&id).ok_or(RingError::UnknownNode(id))?;
        let is_intact = report.unrecoverable.is_empty() && report.possibly_lost.is_empty();
        if let Some(peers) = self.peers.as_ref().filter(|peers| peers.local.id == id)
            && peers.network.forget_other_founding()
        {
            data_dir.record_network(&peers.network, &self.view().layout)?;
            if is_intact {
                return Ok(());
            }
        }
        if is_intact {
            return Err(Code::Conflict.error(format!("node {} has no unrecoverable data", id.0)));
        }
        self.submit_to_local(id, AdminCommand::AcceptDataLoss)
    }
}

/// Blocks until `condition` holds. `what` names it in the error after a timeout.
pub(super) fn wait_until(what: &str, condition: impl Fn() -> bool) -> ApiResult<()> {
    let started = Instant::now();
    while !condition() {
        if started.elapsed() >= STEP_TIME_MAX {
            return Err(timed_out(what));
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

fn timed_out(what: &str) -> ApiError {
    let message = format!("timed out waiting for {what}");
    Code::Timeout
        .error(message)
        .advise(Remedy::SeeStatus)
        .uncertain_if(true)
}

impl From<Error> for ApiError {
    fn from(error: Error) -> Self {
        Code::Internal.error(error)
    }
}
