//! The embedded cluster: all nodes in this process, under one data directory.
//!
//! The nodes run the core's protocols among themselves. This module does the work of a client and
//! an operator: it picks coordinators, starts and retires nodes, and submits changes.

mod data_dir;
mod node_dir;
mod supervisor;
mod view;
mod keys;
mod scan;
mod overview;
mod admin;
mod membership;
mod plan;
mod settings;
mod status;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use ringlab::ring::NodeId;
use ringlab::store::model::version::ClusterId;
use ringlab::store::protocol::layout::Layout;
use tokio::sync::{Mutex, Semaphore};

use self::data_dir::DataDir;
pub(crate) use self::membership::ChangeOptions;
pub(crate) use self::overview::RingOverview;
pub(crate) use self::plan::{Edit, NewNode, NodeUpdate, Plan, Progress};
pub(crate) use self::settings::{SettingList, explain_setting, parse_setting};
pub(crate) use self::status::{NodeCondition, NodeStatus, Status};
use self::view::View;
use crate::api_error::{ApiResult, Code};
use crate::driver::{Job, NodeHandle};
use crate::transport::{InProcess, Transport};
use crate::{Config, Error};

pub(crate) struct Cluster {
    id: ClusterId,
    path: PathBuf,
    state: RwLock<State>,
    /// Held while nodes are started or retired, and while an operator's request is submitted.
    data_dir: Arc<Mutex<DataDir>>,
    transport: Arc<dyn Transport>,
    request_slots: Semaphore,
    scan_slots: Semaphore,
    is_stopping: AtomicBool,
}

struct State {
    nodes: BTreeMap<NodeId, NodeHandle>,
    /// The latest layout that any node had reported at the last call to [`Cluster::view`].
    layout: Layout,
}

impl Cluster {
    /// Opens or creates the data directory and starts its nodes. Blocks.
    pub(crate) fn open(config: &Config) -> Result<Self, Error> {
        let transport: Arc<dyn Transport> = Arc::new(InProcess::default());
        let mut data_dir = DataDir::open(config)?;
        let nodes = supervisor::start_all(&mut data_dir, &transport)?;
        let Some(layout) = nodes.values().find_map(|node| node.report().layout.clone()) else {
            let failure = nodes
                .values()
                .find_map(|node| node.report().failure.clone());
            let cause = failure.as_deref().unwrap_or("their directories are empty");
            let problem = format!(
                "no node can start ({cause}); restore them, or import a backup into a new directory"
            );
            return Err(Error::data(&config.data, problem));
        };
        let cluster = Self {
            id: data_dir.cluster(),
            path: config.data.clone(),
            state: RwLock::new(State { nodes, layout }),
            data_dir: Arc::new(Mutex::new(data_dir)),
            transport,
            request_slots: Semaphore::new(keys::REQUESTS_MAX),
            scan_slots: Semaphore::new(scan::SCANS_MAX),
            is_stopping: AtomicBool::new(false),
        };
        let view = cluster.view();
        let nodes = view.layout.reads().len();
        if config.nodes.is_some_and(|wanted| wanted as usize != nodes) {
            tracing::warn!(
                "the cluster keeps its {nodes} nodes; use `ringlab node` to change them"
            );
        }
        if settings::apply(view.settings(), &config.settings).ok() != Some(view.settings()) {
            tracing::warn!("the cluster keeps its settings; use `ringlab settings` to change them");
        }
        tracing::info!(data = ?config.data, nodes, "opened the cluster");
        Ok(cluster)
    }

    /// Collects the nodes' latest reports.
    fn view(&self) -> View {
        let mut state = self.state_mut();
        let reports = state
            .nodes
            .iter()
            .map(|(&id, node)| (id, node.report().clone()));
        let view = View::new(&state.layout, reports.collect());
        state.layout = view.layout.clone();
        view
    }

    fn send(&self, id: NodeId, job: Job) -> ApiResult<()> {
        match self.state().nodes.get(&id) {
            Some(node) => node.mailbox().send(job),
            None => Err(Code::Unavailable.error(format!("node {} is not running", id.0))),
        }
    }

    fn state(&self) -> RwLockReadGuard<'_, State> {
        self.state.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn state_mut(&self) -> RwLockWriteGuard<'_, State> {
        self.state.write().unwrap_or_else(PoisonError::into_inner)
    }
}
