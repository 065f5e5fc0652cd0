//! A cluster of Ringlab nodes. An *embedded* one has all its nodes in this process, under one data
//! directory. Otherwise this process runs one node, and has `Peers`.
//!
//! The nodes run the core's protocols among themselves. This module does the work of a client and
//! an operator: it picks coordinators, starts and retires nodes, and submits changes.

mod startup;
mod gate;
mod data_dir;
mod node_dir;
mod stamp;
mod checksum;
mod permit;
mod supervisor;
mod rescue;
mod view;
mod keys;
mod requests;
mod direct;
mod grouped_writes;
mod ordering;
mod epoch;
mod limits;
mod scan;
mod write_logs;
mod overview;
mod admin;
mod compaction;
mod repair;
mod membership;
#[cfg(unix)]
mod disk_space;
mod plan;
mod settings;
mod status;
mod peers;
mod calls;
mod enrolment;
mod health;
mod joining;
mod warnings;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize};
use std::sync::{Arc, PoisonError};

use crossbeam_utils::sync::{ShardedLock, ShardedLockReadGuard, ShardedLockWriteGuard};
use ringlab_client::{NewNode, Plan, Progress};
use ringlab_core::ring::{NodeId, Ring};
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::model::version::ClusterId;
use ringlab_core::store::protocol::layout::Layout;
use tokio::sync::Mutex;

use self::data_dir::DataDir;
pub(crate) use self::data_dir::StoppedNode;
pub(crate) use self::gate::NoGate;
pub use self::gate::RequestGate;
pub(crate) use self::health::{bounds, part};
use self::limits::Limits;
pub use self::membership::ChangeOptions;
use self::ordering::WriteOrder;
use self::peers::Peers;
pub use self::plan::Edit;
pub use self::settings::{explain_setting, parse_setting};
pub(crate) use self::stamp::mark_restored;
pub use self::startup::PeerPort;
use self::view::View;
use crate::api_error::{ApiResult, Code};
use crate::driver::transport::{InProcess, Transport};
use crate::driver::{Job, NodeHandle};
use crate::{Config, Error};

pub struct Cluster {
    id: ClusterId,
    path: PathBuf,
    state: ShardedLock<State>,
    /// Held while nodes are started or retired, and while an operator's request is submitted.
    data_dir: Arc<Mutex<DataDir>>,
    transport: Arc<dyn Transport>,
    peers: Option<Peers>,
    /// In a cluster of processes, which has no conditional writes, no write ever waits in it.
    write_order: WriteOrder,
    /// The epoch in the manifest, so that a write need not lock `data_dir`.
    saved_epoch: AtomicU32,
    limits: Limits,
    is_stopping: AtomicBool,
    /// The number of a server's HTTP threads, or `usize::MAX` for a `Database`. Gets take the direct path only
    /// while this is at least the number of nodes.
    caller_threads: AtomicUsize,
    repair_sampling: direct::RepairSampling,
}

struct State {
    /// The nodes of this process.
    nodes: BTreeMap<NodeId, NodeHandle>,
    /// The latest layout that any node had reported at the last call to [`Cluster::view`].
    layout: Layout,
    /// The result of [`DataDir::retired_with_set_aside_files`], so that a status needs no disk.
    retired_with_set_aside_files: Vec<PathBuf>,
}

impl Cluster {
    /// Returns the number of nodes in this process.
    pub fn local_nodes(&self) -> usize {
        self.state().nodes.len()
    }

    /// Starts the nodes of the data directory. Blocks.
    fn open(config: &Config, mut data_dir: DataDir, peers: Option<Peers>) -> Result<Self, Error> {
        let transport: Arc<dyn Transport> = match &peers {
            Some(peers) => peers.network.clone(),
            None => Arc::new(InProcess::default()),
        };
        permit::use_up(config);
        let nodes = supervisor::start_all(&mut data_dir, &transport)?;
        let failure = nodes.values().find_map(|node| node.report().failure);
        let has_peers = data_dir.contacts().len() > 1;
        let layout = match nodes.values().find_map(|node| node.report().layout) {
            Some(layout) => layout,
            None if has_peers && failure.is_none() => unknown_layout(),
            None => {
                let problem = explain_failed_start(failure.as_deref(), has_peers);
                return Err(Error::data(&config.data, problem));
            }
        };
        let epoch = peers.is_none().then(|| epoch::begin(&mut data_dir, &nodes));
        Ok(Self {
            id: data_dir.cluster(),
            path: config.data.clone(),
            state: ShardedLock::new(State {
                nodes,
                layout,
                retired_with_set_aside_files: data_dir.retired_with_set_aside_files(),
            }),
            saved_epoch: data_dir.epoch().unwrap_or_default().into(),
            data_dir: Arc::new(Mutex::new(data_dir)),
            transport,
            write_order: epoch.map(WriteOrder::in_epoch).unwrap_or_default(),
            peers,
            limits: Limits::default(),
            is_stopping: AtomicBool::new(false),
            caller_threads: AtomicUsize::new(usize::MAX),
            repair_sampling: direct::RepairSampling::new(),
        })
    }

    /// Collects the nodes' latest reports.
    fn view(&self) -> View {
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

    fn send(&self, id: NodeId, job: Job) -> ApiResult<()> {
        match self.state().nodes.get(&id) {
            Some(node) => node.mailbox().send(job).inspect_err(|error| {
                if error.code == Code::Overloaded {
                    self.limits.node_queues.count();
                }
            }),
            None => Err(Code::Unavailable.error(format!("node {} is not running", id.0))),
        }
    }

    fn state(&self) -> ShardedLockReadGuard<'_, State> {
        self.state.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn state_mut(&self) -> ShardedLockWriteGuard<'_, State> {
        self.state.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Describes the `failure` of a process none of whose nodes has a layout, with the remedy.
fn explain_failed_start(failure: Option<&str>, has_peers: bool) -> String {
    let last_resort = if has_peers {
        "move the node's directory away, and it refills from its peers"
    } else {
        "restore them, or import a backup into a new directory; `ringlab export --data DIR --salvage` \
         makes one from what is left; an import brings back keys that were deleted since the backup"
    };
    match failure {
        None => format!("no node can start (their directories are empty); {last_resort}"),
        // These are ENFILE and EMFILE. A node's failure is only text, because peers report it too.
        Some(cause) if cause.contains("(os error 23)") || cause.contains("(os error 24)") => {
            format!(
                "no node can start ({cause}); raise the limit on file descriptors, with `ulimit -n` or \
             systemd's LimitNOFILE, and start again"
            )
        }
        Some(cause) => format!(
            "no node can start ({cause}); after an I/O or permission error, fix its cause, for example \
             with `chown -R`, and start again; only if the files are damaged, {last_resort}"
        ),
    }
}

/// Returns a layout without members, which any peer's layout supersedes.
fn unknown_layout() -> Layout {
    let ring = Ring::new(1).expect("one virtual node is within the limits");
    Layout::settled(0, ring.into(), Settings::DEFAULT.quorum_config())
}
