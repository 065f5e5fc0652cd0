//! Starts the nodes of an embedded cluster, or this process's node of a larger one.

use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use ringlab::ring::NodeId;
use tokio::time::sleep;

use super::{Cluster, DataDir, Peers, calls, joining, settings};
use crate::driver::Report;
use crate::peer::{Network, Secret};
use crate::{Config, Error, Peering, listener};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long a new node waits for the change that adds it. It outlasts that request's deadline.
const ADMISSION_TIME_MAX: Duration = Duration::from_secs(45);
/// How long a starting node waits for its peers to notice it before it takes requests.
const WARM_UP_MAX: Duration = Duration::from_secs(10);
const SEED_INTERVAL: Duration = Duration::from_secs(2);

impl Cluster {
    pub(crate) async fn start(config: &Config) -> Result<Arc<Self>, Error> {
        let cluster = match &config.peering {
            Some(options) => start_peer(config, options).await?,
            None => {
                let open = |config: &Config| Self::open(config, DataDir::open(config, None)?, None);
                Arc::new(blocking(config, open).await?)
            }
        };
        let view = cluster.view();
        let nodes = view.members().len();
        if config.nodes.is_some_and(|wanted| wanted as usize != nodes) {
            tracing::warn!(
                "the cluster keeps its {nodes} nodes; use `ringlab node` to change them"
            );
        }
        if settings::apply(view.config(), &config.settings).ok() != Some(view.config()) {
            tracing::warn!("the cluster keeps its settings; use `ringlab settings` to change them");
        }
        tracing::info!(data = ?config.data, nodes, "opened the cluster");
        Ok(cluster)
    }

    /// Waits until a node with an empty directory has learned the layout. If the cluster does not
    /// list it, it gives up its id so that the next start can join afresh.
    async fn await_admission(self: &Arc<Self>, id: NodeId) -> Result<(), Error> {
        let started = Instant::now();
        loop {
            let view = self.view();
            if view
                .reports
                .get(&id)
                .is_some_and(|report| report.layout.is_some())
            {
                return Ok(());
            }
            if started.elapsed() > ADMISSION_TIME_MAX && view.serving().next().is_some() {
                if view.members().contains_key(&id) {
                    return Ok(());
                }
                self.stop().await;
                self.data_dir.lock().await.retire(id)?;
                let problem = "this node was not added; check that it and every member can reach \
                               each other, then start it again";
                return Err(Error::Join(problem.to_owned()));
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until the reachable members count this node as up. In a rolling restart, the next one
    /// can then stop without leaving them short of a quorum.
    async fn warm_up(&self, id: NodeId) {
        let started = Instant::now();
        while started.elapsed() < WARM_UP_MAX {
            self.refresh().await;
            let view = self.view();
            let counts_on_us =
                |report: &Report| report.is_running() && !report.suspects.contains(&id);
            let is_unreachable = |peer| self.link(peer).is_none_or(|link| link.error().is_some());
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

async fn start_peer(config: &Config, options: &Peering) -> Result<Arc<Cluster>, Error> {
    let error = |source| Error::Listen {
        address: options.listen,
        source,
    };
    let socket = listener::listen(options.listen).map_err(error)?;
    let bound = socket.local_addr().map_err(error)?;
    let address = options
        .advertise
        .clone()
        .unwrap_or_else(|| bound.to_string());
    let owned = options.clone();
    let (mut data_dir, secret) = blocking(config, move |config| open_files(config, &owned)).await?;
    let (network, mut requests, tasks) = Network::start(socket, &secret);
    tracing::info!(advertised = address, "listening for peers on {bound}");

    let local = match data_dir.nodes().first() {
        Some(&id) => data_dir.begin_run(id, &address, data_dir.contacts())?,
        None => joining::enrol(&network, &mut requests, options, &address, &mut data_dir).await?,
    };
    let (id, contacts) = (local.id, data_dir.contacts());
    let peers = Peers::new(local.clone(), network.clone(), tasks);
    let open = |config: &Config| Cluster::open(config, data_dir, Some(peers));
    let cluster = Arc::new(blocking(config, open).await?);
    network.spawn(calls::serve(Arc::downgrade(&cluster), requests));
    network.connect(local, &contacts);
    network.spawn(greet_seeds(network.clone(), options.join.clone()));
    cluster.await_admission(id).await?;
    cluster.warm_up(id).await;
    Ok(cluster)
}

/// Opens the data directory and the cluster secret, and creates both for a new cluster.
fn open_files(config: &Config, options: &Peering) -> Result<(DataDir, Secret), Error> {
    let path = &options.secret;
    let missing = || {
        Error::data(
            path,
            "the cluster secret is missing; copy it from another node",
        )
    };
    let Some(secret) = Secret::read(path)? else {
        if !options.join.is_empty() {
            return Err(missing());
        }
        let data_dir = DataDir::open(config, None)?;
        if data_dir.contacts().len() > 1 {
            return Err(missing());
        }
        let secret = Secret::generate(data_dir.cluster());
        secret
            .create(path)
            .map_err(|error| Error::data(path, error))?;
        tracing::info!(
            ?path,
            "created the cluster secret; copy it to each node that joins"
        );
        return Ok((data_dir, secret));
    };
    let data_dir = DataDir::open(config, Some(secret.cluster))?;
    let problem = if data_dir.cluster() != secret.cluster {
        format!(
            "it holds cluster {:016x}, but {} is the secret of cluster {:016x}; check both paths",
            data_dir.cluster().0,
            path.display(),
            secret.cluster.0
        )
    } else if data_dir.nodes().is_empty() && options.join.is_empty() {
        // A founder that lost its disk must not come back as a second, empty cluster.
        format!(
            "it holds no node, but {} belongs to an existing cluster; add --join, or move the \
             secret away to found a new cluster",
            path.display()
        )
    } else {
        return Ok((data_dir, secret));
    };
    Err(Error::data(&config.data, problem))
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
