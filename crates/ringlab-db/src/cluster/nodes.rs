//! Reaches the cluster's nodes, in this process or in its peers, and collects their reports.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use crossbeam_utils::sync::{ShardedLock, ShardedLockReadGuard, ShardedLockWriteGuard};
use futures_util::future::join_all;
use ringlab_core::internal::api::Deployment;
use ringlab_core::internal::supervision::NodeReport;
use ringlab_core::ring::NodeId;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::protocol::layout::Layout;
use ringlab_wire::Request;
use tokio::time::timeout;

use super::node_dir::NodeDir;
use super::{DataDir, Peers, View};
use crate::api_error::{ApiResult, Code};
use crate::backend::{Refusals, Usage};
use crate::clock;
use crate::driver::{Job, NodeHandle, REQUEST_BACKLOG_MAX};
use crate::peer::Link;

/// How long to wait for current reports before making do with older ones.
const REFRESH_TIME_MAX: Duration = Duration::from_secs(1);
/// How long a stopping node waits for its peers to stop sending to it.
const ANNOUNCEMENT_TIME_MAX: Duration = Duration::from_secs(3);

/// The nodes of the cluster, as this process knows them. All other parts of a host share it.
pub(super) struct Nodes {
    cluster: ClusterId,
    /// The data directory.
    path: PathBuf,
    state: ShardedLock<State>,
    peers: Option<Peers>,
    /// The jobs that a node's full queue has refused. They are counted here, to outlast its restart.
    queue_refusals: Refusals,
}

/// What [`Nodes::state`] lets the other parts read. Only this module can lock it for writing.
pub(super) struct State {
    /// The nodes of this process.
    pub(super) nodes: BTreeMap<NodeId, NodeHandle>,
    /// The latest layout that any node had reported at the last call to [`Nodes::view`].
    pub(super) layout: Layout,
    /// The result of [`DataDir::retired_with_set_aside_files`], so that a status needs no disk.
    pub(super) retired_with_set_aside_files: Vec<PathBuf>,
}

impl Nodes {
    pub(super) fn new(
        cluster: ClusterId,
        path: PathBuf,
        state: State,
        peers: Option<Peers>,
    ) -> Self {
        Self {
            cluster,
            path,
            state: ShardedLock::new(state),
            peers,
            queue_refusals: Refusals::default(),
        }
    }

    pub(super) const fn cluster(&self) -> ClusterId {
        self.cluster
    }

    /// Returns the path of the data directory.
    #[cfg(unix)]
    pub(super) fn path(&self) -> &std::path::Path {
        &self.path
    }

    /// Returns the other processes, unless the cluster is embedded.
    pub(super) const fn peers(&self) -> Option<&Peers> {
        self.peers.as_ref()
    }

    pub(super) fn deployment(&self) -> Deployment {
        Deployment::new(self.cluster, self.peers.is_none())
    }

    /// Collects the nodes' latest reports.
    pub(super) fn view(&self) -> View {
        let collect = |state: &State| {
            let reports = state.nodes.iter().map(|(&id, node)| (id, node.report()));
            let remote = self.peers.iter().flat_map(Peers::reports);
            View::new(&state.layout, reports.chain(remote).collect())
        };
        // The write lock has to wait for every direct get in progress. An embedded cluster has one history,
        // so its settled layout is known by its stage.
        let state = self.state();
        let view = collect(&state);
        let is_known =
            view.layout.change().is_none() && view.layout.stage() == state.layout.stage();
        if is_known && self.peers.is_none() {
            return view;
        }
        drop(state);
        let mut state = self.state_mut();
        let view = collect(&state);
        state.layout = view.layout.clone();
        view
    }

    pub(super) fn send(&self, id: NodeId, job: Job) -> ApiResult<()> {
        match self.state().nodes.get(&id) {
            Some(node) => node.mailbox().send(job).inspect_err(|error| {
                if error.code == Code::Overloaded {
                    self.queue_refusals.count();
                }
            }),
            None => Err(Code::Unavailable.error(format!("node {} is not running", id.0))),
        }
    }

    pub(super) fn state(&self) -> ShardedLockReadGuard<'_, State> {
        self.state.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn state_mut(&self) -> ShardedLockWriteGuard<'_, State> {
        self.state.write().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds nodes that have started, in place of their earlier runs.
    pub(super) fn insert(&self, started: BTreeMap<NodeId, NodeHandle>) {
        self.state_mut().nodes.extend(started);
    }

    pub(super) fn remove(&self, id: NodeId) {
        self.state_mut().nodes.remove(&id);
    }

    pub(super) fn set_retired_with_set_aside_files(&self, directories: Vec<PathBuf>) {
        self.state_mut().retired_with_set_aside_files = directories;
    }

    /// Returns the usage of the fullest queue of a node of this process.
    pub(super) fn queue_usage(&self) -> Usage {
        let state = self.state();
        let backlogs = state.nodes.values().map(|node| node.mailbox().backlog());
        let backlog = Some(backlogs.max().unwrap_or(0) as usize);
        self.queue_refusals
            .usage("node_queue_bytes", backlog, REQUEST_BACKLOG_MAX as usize)
    }

    /// Returns the time by which values expire, in milliseconds since the Unix epoch.
    pub(super) fn expiry_clock(&self) -> u64 {
        // A node with peers knows if the clock of this process is wrong. Otherwise there is no other.
        let of_node = |id| self.state().nodes.get(&id)?.last_turn().expiry_clock();
        self.local_node()
            .and_then(of_node)
            .unwrap_or_else(clock::local_millis)
    }

    /// Returns the former members that still have hints to deliver, or a directory to move aside.
    pub(super) fn departing(&self, view: &View) -> Vec<NodeId> {
        let members = view.members();
        let is_departing = |report: &NodeReport| match self.peers {
            Some(_) => report.is_running() && report.hints > 0,
            None => !report.is_running() || report.layout.is_some(),
        };
        let reports = view.reports.iter();
        reports
            .filter(|(id, report)| !members.contains_key(id) && is_departing(report))
            .map(|(&id, _)| id)
            .collect()
    }

    /// Returns the directory that node `id` has, or would have, in this process.
    pub(super) fn node_dir(&self, id: NodeId) -> NodeDir {
        NodeDir::new(&self.path, self.cluster, id)
    }

    /// Returns the path of a node's directory in the process that runs it, or nothing if that is unknown.
    pub(super) fn directory(&self, id: NodeId) -> String {
        if self.local_node().is_none_or(|local| local == id) {
            return self.node_dir(id).path().display().to_string();
        }
        let report = self.link(id).and_then(|link| link.report());
        report.map_or_else(String::new, |report| report.directory.clone())
    }

    /// Updates the reports of other processes, which otherwise lag by up to half a second.
    pub(super) async fn refresh(&self) {
        if let Some(peers) = &self.peers {
            let links = peers.network.links();
            join_all(
                links
                    .iter()
                    .map(|link| timeout(REFRESH_TIME_MAX, link.refresh(&peers.network))),
            )
            .await;
        }
    }

    /// Has the peers stop sending to this node, and waits for what they have sent. Their requests
    /// then turn to other replicas, instead of waiting for an answer that never comes.
    pub(super) async fn announce_stop(&self) {
        if let Some(peers) = &self.peers {
            let links = peers.network.links();
            let announcements = links.iter().map(|link| {
                let request = Request::Stopping(peers.local.clone());
                timeout(ANNOUNCEMENT_TIME_MAX, link.call(request))
            });
            join_all(announcements).await;
        }
    }

    /// Saves the peers' addresses now, instead of in the supervisor's next round. A failure is only
    /// logged, because a full disk must not block the change that would relieve it.
    pub(super) fn save_contacts(&self, data_dir: &mut DataDir) {
        if let Some(peers) = &self.peers
            && let Err(error) = data_dir.record_network(&peers.network, &self.view().layout)
        {
            tracing::warn!(%error, "cannot save the peers' addresses");
        }
    }

    pub(super) fn refresh_blocking(&self) {
        if let Some(peers) = &self.peers {
            peers.network.block_on(self.refresh());
        }
    }

    /// Returns a report that is no older than this call. Blocks.
    pub(super) fn current_report(&self, id: NodeId) -> Option<NodeReport> {
        let Some((peers, link)) = self.peers.as_ref().zip(self.link(id)) else {
            return Some(self.state().nodes.get(&id)?.report());
        };
        let poll = async { timeout(REFRESH_TIME_MAX, link.poll()).await.ok()? };
        Some(peers.network.block_on(poll)?.node.clone())
    }

    /// Returns the link to `id` if it runs in another process.
    pub(super) fn link(&self, id: NodeId) -> Option<Arc<Link>> {
        self.peers.as_ref()?.network.link(id)
    }

    /// Returns the only node of this process, unless the cluster is embedded.
    pub(super) fn local_node(&self) -> Option<NodeId> {
        self.peers.as_ref().map(|peers| peers.local.id)
    }
}
