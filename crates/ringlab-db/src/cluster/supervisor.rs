//! Keeps the running nodes in line with the layout: starts members, restarts those that fail and
//! retires those that have left. It acts on current state only, so it also cleans up after a crash.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;
use std::{panic, thread};

use ringlab_core::internal::supervision::{JoinProgress, Submission};
use ringlab_core::ring::NodeId;
use ringlab_core::store::Input;
use tokio::sync::Mutex;

use super::node_dir::{NodeDir, random};
use super::rescue::{rescue_all_files, rescue_files};
use super::waits::{STEP_TIME_MAX, timed_out, wait_until};
use super::{DataDir, Nodes, Peers, View, stamp};
use crate::Error;
use crate::api_error::{ApiResult, Code};
use crate::driver::transport::Transport;
use crate::driver::{AttachedNode, Job, NodeHandle};

const INTERVAL: Duration = Duration::from_millis(250);
/// The minimum time between two starts of a node.
const RESTART_PAUSE: Duration = Duration::from_secs(3);
/// How often a running node's stamp is advanced. If the directory is later replaced by a copy that was made
/// less than this long ago, the stamp may not reveal that.
const STAMP_INTERVAL: Duration = Duration::from_secs(5);
/// The shortest time between two attempts to replace a running node's stamp that was lost.
const LOST_STAMP_INTERVAL: Duration = Duration::from_secs(1);

/// Starts the nodes in the manifest, after checking all their directories.
pub(super) fn start_all(
    data_dir: &mut DataDir,
    transport: &Arc<dyn Transport>,
) -> Result<BTreeMap<NodeId, NodeHandle>, Error> {
    let ids = data_dir.nodes();
    ids.iter().try_for_each(|&id| data_dir.node(id).check())?;
    if data_dir.is_rolled_back() {
        tracing::warn!("every node was restored from an older copy; continuing from there");
        data_dir.accept_rollback()?;
    }
    let nodes = start(&ids, data_dir, transport);
    for (id, node) in &nodes {
        if let Some(reason) = &node.report().failure {
            tracing::error!(node = id.0, reason, "cannot start a node");
        }
    }
    Ok(nodes)
}

/// Recovers nodes in parallel. None runs until all can receive its first messages.
fn start(
    ids: &[NodeId],
    data_dir: &mut DataDir,
    transport: &Arc<dyn Transport>,
) -> BTreeMap<NodeId, NodeHandle> {
    let recovered: Vec<_> = thread::scope(|scope| {
        let spawn = |&id| {
            let (directory, peers) = (data_dir.node(id), data_dir.known_nodes());
            let (stamp, cache_bytes) = (data_dir.stamp(id), data_dir.cache_bytes);
            scope.spawn(move || {
                directory.report_damage();
                let node = directory.recover(peers, stamp, cache_bytes);
                let node = node.map(|node| AttachedNode::new(node, random(), transport.clone()));
                (id, node.map(|node| unmark_when_verified(node, directory)))
            })
        };
        let threads: Vec<_> = ids.iter().map(spawn).collect();
        threads
            .into_iter()
            .map(|thread| {
                thread
                    .join()
                    .unwrap_or_else(|cause| panic::resume_unwind(cause))
            })
            .collect()
    });
    let opened = recovered
        .iter()
        .filter_map(|(id, node)| node.is_ok().then_some(*id));
    data_dir.begin_runs(&opened.collect::<Vec<_>>());
    let handles = recovered.into_iter().map(|(id, node)| {
        let handle = match node.map(AttachedNode::spawn) {
            Ok(Ok(handle)) => handle,
            Ok(Err(error)) => NodeHandle::failed(format!("cannot start a thread: {error}")),
            Err(error) => NodeHandle::failed(error.to_string()),
        };
        (id, handle)
    });
    handles.collect()
}

/// Deletes the directory's `restored` file, if it has one, once the node has synced its need to refill. If
/// the file went any sooner, a crash could leave an old copy that the next start would trust.
fn unmark_when_verified(mut node: AttachedNode, directory: NodeDir) -> AttachedNode {
    if stamp::is_marked_restored(directory.path()) {
        node.after_verification(move || {
            if let Err(error) = stamp::unmark_restored(directory.path()) {
                tracing::warn!(%error, "delete this file, or the node refills at every start");
            }
        });
    }
    node
}

/// Starts and stops the nodes of this process, and guards their data directory.
pub(super) struct Supervisor {
    nodes: Arc<Nodes>,
    /// Held while nodes are started or retired, and while an operator's request is submitted.
    data_dir: Arc<Mutex<DataDir>>,
    transport: Arc<dyn Transport>,
}

impl Supervisor {
    pub(super) fn new(
        nodes: Arc<Nodes>,
        data_dir: Arc<Mutex<DataDir>>,
        transport: Arc<dyn Transport>,
    ) -> Self {
        Self {
            nodes,
            data_dir,
            transport,
        }
    }

    pub(super) const fn data_dir(&self) -> &Arc<Mutex<DataDir>> {
        &self.data_dir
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
        let supervisor = self.clone();
        let task = tokio::task::spawn_blocking(move || action(&supervisor, &mut data_dir));
        match tokio::time::timeout(2 * STEP_TIME_MAX, task).await {
            Ok(Ok(result)) => result,
            Ok(Err(panic)) => Err(Code::Internal.error(panic).uncertain_if(true)),
            Err(_) => Err(timed_out("the data directory")),
        }
    }

    /// Supervises the nodes. Returns only if this process's join is rolled back, or its data directory
    /// is replaced.
    pub(super) async fn supervise(self: &Arc<Self>) {
        loop {
            let round = self.exclusively(|supervisor, data_dir| {
                if data_dir.is_replaced() {
                    return Ok(ControlFlow::Break(()));
                }
                if data_dir.has_successor() {
                    data_dir.follow_copy()?;
                }
                if !data_dir.is_locked() {
                    // The nodes have stopped, and their reports say why.
                    return Ok(ControlFlow::Continue(()));
                }
                supervisor.reconcile(data_dir)?;
                Ok(supervisor.follow_join(data_dir)?)
            });
            match round.await {
                Ok(ControlFlow::Break(())) => return,
                Ok(ControlFlow::Continue(())) => {}
                Err(error) => {
                    tracing::warn!(%error, "cannot start or retire nodes");
                    tokio::time::sleep(RESTART_PAUSE).await;
                }
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Records the end of this process's join. Breaks if it was rolled back.
    fn follow_join(&self, data_dir: &mut DataDir) -> Result<ControlFlow<()>, Error> {
        let Some(id) = self.nodes.local_node().filter(|_| data_dir.is_joining()) else {
            return Ok(ControlFlow::Continue(()));
        };
        let progress = self.nodes.view().join_progress(id, Duration::ZERO);
        // A node that was added and removed between two rounds looks as if it was never added.
        let was_member = |node: &NodeHandle| node.last_turn().was_member;
        let was_member = self.nodes.state().nodes.get(&id).is_some_and(was_member);
        match progress {
            _ if was_member => data_dir.record_admission()?,
            JoinProgress::Admitted => data_dir.record_admission()?,
            JoinProgress::Failed => return Ok(ControlFlow::Break(())),
            JoinProgress::Unannounced | JoinProgress::Announced => {}
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Stops all nodes and waits for them to close their directories.
    pub(super) async fn stop(self: &Arc<Self>) {
        self.nodes.announce_stop().await;
        let stopped = self.exclusively(|supervisor, data_dir| {
            let mut running = supervisor.current_nodes(data_dir);
            supervisor
                .nodes
                .state()
                .nodes
                .values()
                .for_each(NodeHandle::stop);
            wait_until("the nodes to stop", || {
                supervisor
                    .nodes
                    .state()
                    .nodes
                    .values()
                    .all(NodeHandle::has_exited)
            })?;
            rescue_all_files(&supervisor.nodes, data_dir);
            running.retain(|&id| data_dir.is_in_place(id));
            data_dir.renew_stamps(&running);
            // A restored node refuses the members that its snapshot does not list.
            supervisor.nodes.save_contacts(data_dir);
            Ok(supervisor.follow_join(data_dir).map(drop)?)
        });
        if let Err(error) = stopped.await {
            tracing::warn!(%error, "the shutdown is incomplete");
        }
        // A peer answers only after it has read the node's last replies.
        self.nodes.refresh().await;
    }

    /// Returns the local nodes that are serving from the directory at their path.
    fn current_nodes(&self, data_dir: &DataDir) -> Vec<NodeId> {
        let mut nodes: Vec<_> = self.nodes.view().serving().map(|(id, _)| id).collect();
        nodes.retain(|&id| data_dir.nodes().contains(&id) && data_dir.is_in_place(id));
        nodes
    }

    pub(super) fn start_node(&self, id: NodeId, data_dir: &mut DataDir) -> Result<(), Error> {
        data_dir.register(id)?;
        let started = start(&[id], data_dir, &self.transport);
        self.nodes.insert(started);
        Ok(())
    }

    fn reconcile(&self, data_dir: &mut DataDir) -> Result<(), Error> {
        let view = self.nodes.view();
        let (version, members) = (view.layout.stage().version, view.members());
        // If only stale nodes are running, their layout says nothing about the others.
        let is_current = version >= data_dir.layout_version();
        let mut wanted = data_dir.nodes();
        if is_current && self.nodes.peers().is_none() {
            wanted = members
                .keys()
                .copied()
                .filter(|&id| view.layout.has(id))
                .collect();
        }
        // One node's trouble must not keep the others down.
        let mut rescued = Ok(());
        for id in wanted {
            let is_due = |node: &NodeHandle| node.has_exited() && node.age() >= RESTART_PAUSE;
            let is_due = self.nodes.state().nodes.get(&id).is_none_or(is_due);
            match is_due.then(|| rescue_files(&self.nodes, id, data_dir)) {
                Some(Ok(true)) => self.start_node(id, data_dir)?,
                Some(Err(error)) => rescued = Err(error),
                Some(Ok(false)) | None => {}
            }
        }
        let (current, age) = (self.current_nodes(data_dir), data_dir.stamp_age());
        let has_lost_stamp = || current.iter().any(|&id| data_dir.has_lost_stamp(id));
        if age >= STAMP_INTERVAL || (age >= LOST_STAMP_INTERVAL && has_lost_stamp()) {
            data_dir.renew_stamps(&current);
        }
        self.rescue_change(&view);
        data_dir.record_layout_version(version)?;
        if let Some(Peers { network, .. }) = self.nodes.peers() {
            network.forget_unless(|id| !is_current || members.contains_key(&id));
            data_dir.record_network(network, &view.layout)?;
        } else if is_current && view.is_settled() {
            for (&id, report) in &view.reports {
                let is_delivering = report.failure.is_none() && report.hints > 0;
                if !members.contains_key(&id) && !is_delivering {
                    self.retire(id, data_dir)?;
                }
            }
        }
        let retired = data_dir.retired_with_set_aside_files();
        self.nodes.set_retired_with_set_aside_files(retired);
        rescued
    }

    /// Asks another node to take over the current change, if its leader cannot finish it.
    fn rescue_change(&self, view: &View) {
        if view.rescue().is_none() {
            return;
        }
        // The view may hold reports from just before the leader announced the change.
        let running = view
            .reports
            .iter()
            .filter(|(_, report)| report.is_running());
        let current = running.filter_map(|(&id, _)| Some((id, self.nodes.current_report(id)?)));
        let view = View::new(&view.layout, current.collect());
        // If the successor runs in another process, this fails here and succeeds there.
        if let Some(Submission { node, command }) = view.rescue()
            && let Err(error) = self
                .nodes
                .send(node, Job::Input(Input::Admin { id: None, command }))
        {
            tracing::debug!(%error, "cannot take over the change");
        }
    }

    /// Stops a former member, or moves its directory aside once it has stopped.
    fn retire(&self, id: NodeId, data_dir: &mut DataDir) -> Result<(), Error> {
        if let Some(node) = self
            .nodes
            .state()
            .nodes
            .get(&id)
            .filter(|node| !node.has_exited())
        {
            node.stop();
            return Ok(());
        }
        data_dir.retire(id)?;
        self.transport.detach(id);
        self.nodes.remove(id);
        tracing::info!(node = id.0, "retired a former node");
        Ok(())
    }
}
