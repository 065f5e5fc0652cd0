//! A cluster of Ringlab nodes. An *embedded* one has all its nodes in this process, under one data
//! directory. Otherwise this process runs one node, and has `Peers`.
//!
//! The nodes run the core's protocols among themselves. This module does the work of a client and
//! an operator. A [`NodeHost`] has a part for each job: [`Requests`] and [`Scans`] serve keys, the
//! [`Supervisor`] starts and retires nodes, and [`Admin`] submits changes. They all reach the nodes through
//! [`Nodes`].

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
mod nodes;
mod peers;
mod keys;
mod requests;
mod direct;
mod ordering;
mod epoch;
mod diagnosis;
mod scan;
mod sample;
mod write_logs;
mod admin;
mod submitter;
mod waits;
mod targets;
#[cfg(unix)]
mod disk_space;
mod plan;
mod settings;
mod status;
mod calls;
mod enrolment;
mod health;
mod joining;
mod warnings;

use std::sync::Arc;

use ringlab_client::{NewNode, Plan};
use ringlab_core::internal::api::{Deployment, Surface};
use ringlab_core::ring::Ring;
use ringlab_core::store::model::settings::Settings;
use ringlab_core::store::protocol::layout::Layout;
use tokio::sync::Mutex;

pub use self::admin::{Admin, ChangeOptions};
use self::data_dir::DataDir;
pub(crate) use self::data_dir::StoppedNode;
use self::diagnosis::Diagnosis;
use self::epoch::SavedEpoch;
pub(crate) use self::gate::NoGate;
pub use self::gate::RequestGate;
pub use self::health::HealthCheck;
pub(crate) use self::health::{bounds, part};
use self::nodes::{Nodes, State};
use self::ordering::WriteOrder;
use self::peers::Peers;
pub use self::plan::Edit;
use self::requests::Requests;
use self::scan::Scans;
pub use self::settings::{explain_setting, parse_setting};
pub(crate) use self::stamp::mark_restored;
pub use self::startup::PeerPort;
pub use self::status::Monitor;
use self::supervisor::Supervisor;
use self::view::View;
use crate::driver::transport::{InProcess, Transport};
use crate::terms::Terms;
use crate::{Config, Error};

/// Runs the nodes of this process, and is its way into their cluster.
pub struct NodeHost {
    nodes: Arc<Nodes>,
    requests: Requests,
    scans: Scans,
    admin: Admin,
    /// This is dropped last, so that the data directory stays locked until the nodes are gone.
    supervisor: Arc<Supervisor>,
}

impl NodeHost {
    /// Returns the number of nodes in this process.
    pub fn local_nodes(&self) -> usize {
        self.nodes.state().nodes.len()
    }

    /// Tells the host that all its requests come from `count` threads.
    pub fn set_caller_threads(&self, count: usize) {
        self.requests.set_caller_threads(count);
    }

    /// Updates the reports of other processes, which otherwise lag by up to half a second.
    pub async fn refresh(&self) {
        self.nodes.refresh().await;
    }

    /// Supervises the nodes. Returns only if this process's join is rolled back, or its data directory
    /// is replaced.
    pub async fn supervise(&self) {
        self.supervisor.supervise().await;
    }

    /// Stops all nodes and waits for them to close their directories.
    pub async fn stop(&self) {
        self.supervisor.stop().await;
    }

    pub const fn admin(&self) -> &Admin {
        &self.admin
    }

    pub fn monitor(&self) -> Monitor<'_> {
        Monitor::new(&self.nodes)
    }

    pub fn health(&self) -> HealthCheck<'_> {
        HealthCheck::new(&self.nodes)
    }

    pub(crate) const fn requests(&self) -> &Requests {
        &self.requests
    }

    pub(crate) const fn scans(&self) -> &Scans {
        &self.scans
    }

    pub(crate) fn diagnosis(&self) -> Diagnosis<'_> {
        Diagnosis::new(&self.nodes)
    }

    pub(crate) fn deployment(&self) -> Deployment {
        self.nodes.deployment()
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
                let problem =
                    explain_failed_start(failure.as_deref(), has_peers, config.option_surface);
                return Err(Error::data(&config.data, problem));
            }
        };
        let epoch = peers.is_none().then(|| epoch::begin(&mut data_dir, &nodes));
        let state = State {
            nodes,
            layout,
            retired_with_set_aside_files: data_dir.retired_with_set_aside_files(),
        };
        let nodes = Arc::new(Nodes::new(
            data_dir.cluster(),
            config.data.clone(),
            state,
            peers,
        ));
        let saved_epoch = data_dir.epoch().unwrap_or_default();
        let data_dir = Arc::new(Mutex::new(data_dir));
        let saved_epoch = SavedEpoch::new(saved_epoch, data_dir.clone());
        let write_order = epoch.map(WriteOrder::in_epoch).unwrap_or_default();
        let supervisor = Arc::new(Supervisor::new(nodes.clone(), data_dir, transport));
        Ok(Self {
            requests: Requests::new(
                nodes.clone(),
                write_order,
                saved_epoch,
                config.request_surface,
            ),
            scans: Scans::new(nodes.clone()),
            admin: Admin::new(nodes.clone(), supervisor.clone()),
            nodes,
            supervisor,
        })
    }
}

/// Describes the `failure` of a process none of whose nodes has a layout, with the remedy.
fn explain_failed_start(failure: Option<&str>, has_peers: bool, surface: Surface) -> String {
    let last_resort = if has_peers {
        "move the node's directory away, and it refills from its peers"
    } else {
        &format!(
            "restore them, or import a backup into a new directory; {} makes one from what is left; an \
             import brings back keys that were deleted since the backup",
            Terms::of(surface).salvaging_export
        )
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
