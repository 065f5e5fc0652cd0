//! Starts the nodes and the listener, and stops them in order.

use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use ringlab_core::internal::api::Surface;
use ringlab_db::internal::cluster::{PeerPort, RequestGate};
use ringlab_db::internal::database::DirectoryUsers;
use ringlab_db::internal::store::Store;
use ringlab_db::internal::watches::Watches;
use tokio::time::sleep;

use crate::gate::Gate;
use crate::listener::{Certificate, Listener};
use crate::workers::Workers;
use crate::{Config, Error, http, validation};

/// The pause before a running server tries again to open its store.
const REOPEN_INTERVAL: Duration = Duration::from_secs(3);

/// A server with a bound socket and running nodes.
pub struct Server {
    config: Config,
    listener: Listener,
    gate: Gate,
    port: Option<PeerPort>,
    store: Store,
}

impl Server {
    /// Binds the address and opens or creates the cluster. Requests other than `/healthz` queue until
    /// [`run`](Self::run) is called. Also raises the process's soft limit on open files.
    ///
    /// A process that joins a cluster waits here, without a deadline, until it is added. It answers
    /// those requests with 503 meanwhile.
    ///
    /// # Errors
    ///
    /// Fails if an option is invalid, the address is unavailable or no node can start. Also fails
    /// if a directory is in use, has a newer format or belongs to another node or cluster.
    pub async fn start(mut config: Config) -> Result<Self, Error> {
        config.resolve_paths()?;
        Self::open(config).await
    }

    /// Like [`start`](Self::start), for the `ringlab` command, whose errors advise flags. It keeps
    /// its working directory, so its messages can name paths as they were given.
    #[doc(hidden)]
    pub async fn start_for_command(mut config: Config) -> Result<Self, Error> {
        config.surface = Surface::Http;
        Self::open(config).await
    }

    async fn open(config: Config) -> Result<Self, Error> {
        validation::check(&config)?;
        let database = config.store();
        DirectoryUsers::of(&database).await_closing().await;
        let gate = Gate::new(&config);
        let mut listener = Listener::bind(&config, gate.clone())?;
        let port = config.peering.as_ref().map(PeerPort::bind).transpose()?;
        if port.is_some() {
            tracing::info!("listening for clients on {}", listener.address());
        }
        let workers = listener.workers();
        let opening = workers.host(Store::open(&database, port.as_ref(), &gate));
        let store = listener.serve_while(opening).await?;
        // Replication takes more of a request's time than its connection does.
        let has_replicas = port.is_some()
            || store
                .cluster()
                .is_ok_and(|cluster| cluster.local_nodes() > 1);
        if has_replicas && config.http_threads.is_none() {
            listener.workers_mut().use_half();
        }
        if let Ok(cluster) = store.cluster() {
            cluster.set_caller_threads(listener.workers().active());
        }
        Ok(Self {
            config,
            listener,
            gate,
            port,
            store,
        })
    }

    /// Returns the bound address, with the actual port if port 0 was requested.
    #[must_use]
    pub fn local_addr(&self) -> SocketAddr {
        self.listener.address()
    }

    /// Returns the base URL, without a trailing slash.
    #[must_use]
    pub fn url(&self) -> String {
        let scheme = if self.config.tls.is_some() {
            "https"
        } else {
            "http"
        };
        format!("{scheme}://{}", self.local_addr())
    }

    /// Returns the handle that reloads the certificate, if the server uses TLS.
    #[must_use]
    pub fn certificate(&self) -> Option<Certificate> {
        self.listener.certificate()
    }

    /// Serves until `shutdown` completes, then finishes the requests in flight and stops the nodes.
    ///
    /// Dropping the future stops the server without waiting, and loses no acknowledged write.
    pub async fn run(mut self, shutdown: impl Future<Output = ()>) {
        let (config, gate) = (&self.config, &self.gate);
        // The peer network needs its worker until the nodes have stopped.
        let workers = self.listener.workers();
        let watches = Arc::new(Watches::new(config.watches_max));
        gate.open(http::api(config, self.store.clone(), watches.clone()));
        let mut store = Some(self.store);
        let running = async {
            let shutdown = async {
                shutdown.await;
                tracing::info!("shutting down");
                gate.drain();
                sleep(config.shutdown_delay).await;
            };
            tokio::select! {
                () = shutdown => {}
                () = supervise(&mut store, config, self.port.as_ref(), gate, &watches, &workers) => {}
            }
        };
        self.listener.serve_while(running).await;
        let Some(Store::Ringlab(cluster)) = store else {
            gate.drain();
            return self.listener.close().await;
        };
        cluster.admin().end_waits();
        self.listener.close().await;
        cluster.stop().await;
    }
}

/// Runs the store's background work forever, and joins again whenever a join is rolled back. There
/// is no store meanwhile.
async fn supervise(
    store: &mut Option<Store>,
    config: &Config,
    port: Option<&PeerPort>,
    gate: &Gate,
    watches: &Arc<Watches>,
    workers: &Workers,
) {
    loop {
        if let Some(store) = &store {
            tokio::select! {
                () = workers.host(store.supervise()) => {}
                () = watches.run(store.backend()) => {}
            }
        }
        let reopened = async {
            if let Some(Store::Ringlab(cluster)) = store.take() {
                cluster.start_over(gate).await?;
            }
            workers.host(Store::open(&config.store(), port, gate)).await
        };
        match reopened.await {
            Ok(opened) => {
                let opened = store.insert(opened).clone();
                gate.open(http::api(config, opened, watches.clone()));
            }
            Err(error) => {
                gate.refuse(error.to_string());
                sleep(REOPEN_INTERVAL).await;
            }
        }
    }
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Server").field(&self.url()).finish()
    }
}
