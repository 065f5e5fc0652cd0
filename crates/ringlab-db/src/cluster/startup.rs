//! Starts the nodes of an embedded cluster, or this process's node of a larger one.

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use ringlab_core::internal::api::Surface;
use ringlab_core::internal::supervision::{JoinProgress, NodeReport, Problem, REJOIN_DELAY};
use ringlab_core::ring::NodeId;
use tokio::time::sleep;

use super::enrolment::Enrolment;
use super::{DataDir, NodeHost, Peers, RequestGate, StoppedNode, calls, permit, settings};
use crate::peer::{Network, Secret};
use crate::terms::Terms;
use crate::{Config, Error, Peering, socket};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long requests wait for a new node to be added before they are refused.
const HOLD_TIME_MAX: Duration = Duration::from_secs(5);
/// How long a starting node waits for its peers to notice it before it takes requests.
const WARM_UP_MAX: Duration = Duration::from_secs(10);
const VERIFICATION_POLL_INTERVAL: Duration = Duration::from_millis(5);
const SEED_INTERVAL: Duration = Duration::from_secs(2);
const REPLACED: &str = "the data directory now holds another store, perhaps on a volume that was \
                        mounted late; opening that one, which lacks any writes made here so far";

/// The socket that peers dial. It stays bound between attempts to join.
pub struct PeerPort {
    options: Peering,
    socket: TcpListener,
    bound: SocketAddr,
}

impl PeerPort {
    pub fn bind(options: &Peering) -> Result<Self, Error> {
        let (bound, socket) = socket::listen(options.listen)
            .and_then(|socket| Ok((socket.local_addr()?, socket.into_std()?)))
            .map_err(|error| Error::listen(options.listen, error))?;
        let advertised = options
            .advertise
            .as_ref()
            .unwrap_or(&bound.to_string())
            .clone();
        tracing::info!(advertised, "listening for peers on {bound}");
        Ok(Self {
            options: options.clone(),
            socket,
            bound,
        })
    }

    fn share(&self) -> Result<tokio::net::TcpListener, Error> {
        self.socket
            .try_clone()
            .and_then(tokio::net::TcpListener::from_std)
            .map_err(|error| Error::listen(self.bound, error))
    }
}

impl NodeHost {
    pub async fn start(
        config: &Config,
        port: Option<&PeerPort>,
        gate: &dyn RequestGate,
    ) -> Result<Arc<Self>, Error> {
        let cluster = match port {
            Some(port) => start_peer(config, port, gate).await?,
            None => {
                let open =
                    |config: &Config| Self::open(config, DataDir::open(config, None, None)?, None);
                Arc::new(blocking(config, open).await?)
            }
        };
        while cluster.is_verifying() {
            sleep(VERIFICATION_POLL_INTERVAL).await;
        }
        let view = cluster.nodes.view();
        let nodes = view.members().len();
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

    /// Returns whether a local node is still asking its peers if its data is current.
    fn is_verifying(&self) -> bool {
        let is_verifying = |report: &NodeReport| report.is_running() && report.is_verifying;
        self.nodes
            .state()
            .nodes
            .values()
            .any(|node| is_verifying(&node.report()))
    }

    /// Stops a node that the cluster did not add, and gives its id up so that the process can join
    /// afresh. If the data directory was replaced, only stops. Returns once the directory is free.
    pub async fn start_over(self: Arc<Self>, gate: &dyn RequestGate) -> Result<(), Error> {
        let is_replaced = self.supervisor.data_dir().lock().await.is_replaced();
        gate.refuse(match is_replaced {
            true => REPLACED.to_owned(),
            false => "this node was not added to the cluster; trying again".to_owned(),
        });
        self.stop().await;
        if let Some(id) = self.nodes.local_node().filter(|_| !is_replaced) {
            self.supervisor.data_dir().lock().await.retire(id)?;
        }
        // Requests in flight keep the directory locked.
        let data_dir = Arc::downgrade(self.supervisor.data_dir());
        drop(self);
        sleep(REJOIN_DELAY).await;
        while data_dir.strong_count() > 0 {
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Waits until a node with an empty directory has learned the layout. Returns `false` if the
    /// cluster does not list it.
    async fn await_admission(&self, id: NodeId, gate: &dyn RequestGate) -> bool {
        let started = Instant::now();
        let has_layout = |report: &NodeReport| report.layout.is_some();
        loop {
            let view = self.nodes.view();
            match view.join_progress(id, started.elapsed()) {
                JoinProgress::Unannounced => {}
                JoinProgress::Announced | JoinProgress::Admitted => return true,
                // A former member keeps running, to say that it has left.
                JoinProgress::Failed => return view.reports.get(&id).is_some_and(has_layout),
            }
            if view.problem(id) == Some(Problem::AllEmpty) && view.reports.len() > 1 {
                gate.refuse(Problem::AllEmpty.describe(id));
            } else if started.elapsed() > HOLD_TIME_MAX {
                gate.refuse(format!(
                    "node {} is waiting for the members; check that they run, and that it and \
                     they can reach each other",
                    id.0
                ));
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until a new cluster has had `expected` members, so that no write is acknowledged with
    /// fewer copies than intended. Returns `false` if this node's join is rolled back.
    async fn await_formation(&self, expected: u32, gate: &dyn RequestGate) -> bool {
        let is_formed =
            || self.nodes.view().layout.last_settled().1.ring.len() >= expected as usize;
        let formation = async {
            while !is_formed() {
                gate.refuse(format!("waiting until {expected} nodes have joined"));
                sleep(POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            () = formation => true,
            () = self.supervise() => false,
        }
    }

    /// Waits until the reachable members count this node as up. In a rolling restart, the next one
    /// can then stop without leaving them short of a quorum.
    async fn warm_up(&self, id: NodeId) {
        let started = Instant::now();
        while started.elapsed() < WARM_UP_MAX {
            self.nodes.refresh().await;
            let view = self.nodes.view();
            let counts_on_us =
                |report: &NodeReport| report.is_running() && !report.suspects.contains(&id);
            let is_unreachable = |peer| {
                self.nodes
                    .link(peer)
                    .is_none_or(|link| link.error().is_some())
            };
            let mut members = view
                .reports
                .iter()
                .filter(|(peer, _)| view.layout.has(**peer));
            if members.all(|(&peer, report)| counts_on_us(report) || is_unreachable(peer)) {
                return;
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

async fn start_peer(
    config: &Config,
    port: &PeerPort,
    gate: &dyn RequestGate,
) -> Result<Arc<NodeHost>, Error> {
    let options = &port.options;
    loop {
        await_secret(config, options, gate).await;
        let owned = options.clone();
        let (mut data_dir, secret) =
            blocking(config, move |config| open_files(config, &owned)).await?;
        let (network, mut requests, tasks) = Network::start(port.share()?, &secret);
        let is_new = data_dir.nodes().is_empty();
        let enrolment = Enrolment {
            network: &network,
            config,
            cluster: secret.cluster,
            options,
            gate,
        };
        let enrolled = enrolment.run(port.bound, &mut requests, &mut data_dir);
        let Some(local) = enrolled.await? else {
            tracing::info!("the data directory is no longer empty; opening it again");
            continue;
        };
        gate.hold();
        let (id, contacts) = (local.id, data_dir.restore_network(&network));
        // Ids are never reused, so a higher one joins a cluster that has already formed.
        let is_founding = |size: &u32| is_new && id.0 <= *size && !data_dir.is_stale(id);
        let expected = options.expect.filter(is_founding).unwrap_or(0);

        let peers = Peers::new(local.clone(), network.clone(), tasks);
        let owned = options.clone();
        let open = move |config: &Config| {
            permit::record_membership(config, &owned, data_dir.cluster(), &peers.local.address);
            NodeHost::open(config, data_dir, Some(peers))
        };
        let cluster = Arc::new(blocking(config, open).await?);
        network.spawn(calls::serve(Arc::downgrade(&cluster), requests));
        network.connect(local, &contacts);
        network.spawn(greet_seeds(network.clone(), options.join.clone()));
        if cluster.await_admission(id, gate).await
            && (expected == 0 || cluster.await_formation(expected, gate).await)
        {
            gate.hold();
            cluster.warm_up(id).await;
            return Ok(cluster);
        }
        cluster.start_over(gate).await?;
    }
}

/// Waits for a joining process's secret, which another process may be about to create or copy.
async fn await_secret(config: &Config, options: &Peering, gate: &dyn RequestGate) {
    let is_missing = || match options.secret.metadata() {
        Ok(file) => file.is_file() && file.len() == 0,
        Err(error) => error.kind() == std::io::ErrorKind::NotFound,
    };
    while !options.join.is_empty() && is_missing() {
        let remedy = if StoppedNode::find(&config.data).is_ok_and(|nodes| !nodes.is_empty()) {
            &restore_secret(Surface::Http)
        } else {
            "copy it from another node or, for a new cluster, run `ringlab init` once and give every \
             node that file"
        };
        gate.refuse(format!(
            "waiting for the cluster secret {}; {remedy}",
            options.secret.display()
        ));
        sleep(POLL_INTERVAL).await;
    }
}

/// Opens the data directory and the cluster secret, and creates both for a new cluster.
fn open_files(config: &Config, options: &Peering) -> Result<(DataDir, Secret), Error> {
    let (path, restore) = (&options.secret, restore_secret(config.option_surface));
    let missing = || Error::data(path, format!("the cluster secret is missing; {restore}"));
    let Some(secret) = Secret::read(path)? else {
        if !options.join.is_empty() {
            return Err(missing());
        }
        let data_dir = DataDir::open(config, Some(options), None)?;
        if data_dir.contacts().len() > 1 || data_dir.has_lost_contacts() {
            return Err(missing());
        }
        let secret = Secret::generate(data_dir.cluster());
        secret.create(path)?;
        tracing::info!(
            ?path,
            "created the cluster secret; copy it to each node that joins"
        );
        return Ok((data_dir, secret));
    };
    let data_dir = DataDir::open(config, Some(options), Some(secret.cluster))?;
    let problem = if data_dir.cluster() != secret.cluster {
        format!(
            "it holds cluster {:016x}, but {} is the secret of cluster {:016x}; check both paths; \
             {restore}",
            data_dir.cluster().0,
            path.display(),
            secret.cluster.0
        )
    } else if data_dir.nodes().is_empty() && options.join.is_empty() {
        let Terms {
            set,
            join,
            expect_count,
            ..
        } = Terms::of(config.option_surface);
        // A founder that lost its disk must not come back as a second, empty cluster.
        format!(
            "it holds no node, but the secret {} exists; {set} {join} with a member's address, or \
             with every address and {expect_count} to form a new cluster, or move the secret away \
             to create one alone",
            path.display()
        )
    } else {
        return Ok((data_dir, secret));
    };
    Err(Error::data(&config.data, problem))
}

/// Returns the remedy for a data directory whose secret is missing or wrong.
fn restore_secret(surface: Surface) -> String {
    format!(
        "the data needs the secret that it was created with, so copy that from another node or a \
         backup; if it is lost, move the data to a new cluster with {}",
        Terms::of(surface).offline_export
    )
}

/// Finds the cluster again if the stored addresses are out of date.
async fn greet_seeds(network: Arc<Network>, seeds: Vec<String>) {
    loop {
        if network.links().iter().any(|link| !link.is_connected()) {
            join_all(seeds.iter().map(|seed| network.greet(seed))).await;
        }
        sleep(SEED_INTERVAL).await;
    }
}

async fn blocking<T: Send + 'static>(
    config: &Config,
    action: impl FnOnce(&Config) -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    let owned = config.clone();
    let result = tokio::task::spawn_blocking(move || action(&owned)).await;
    result.map_err(|error| Error::data(&config.data, error))?
}
