//! Starts the nodes and the listener, and stops them in order.

use std::fmt;
use std::net::SocketAddr;

use crate::listener::{Certificate, Listener};
use crate::store::Store;
use crate::{Config, Error, http};

/// A server with a bound socket and running nodes.
pub struct Server {
    config: Config,
    listener: Listener,
    store: Store,
}

impl Server {
    /// Binds the address and opens or creates the cluster. Connections queue until
    /// [`run`](Self::run) is called. Also raises the process's soft limit on open files.
    ///
    /// A process that joins a cluster waits here, without a deadline, until it is added.
    ///
    /// # Errors
    ///
    /// Fails if an option is invalid, the address is unavailable or no node can start. Also fails
    /// if a directory is in use, has a newer format or belongs to another node or cluster.
    pub async fn start(config: Config) -> Result<Self, Error> {
        config.check()?;
        let listener = Listener::bind(&config)?;
        let store = Store::open(&config).await?;
        Ok(Self {
            config,
            listener,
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
    pub async fn run(self, shutdown: impl Future<Output = ()>) {
        let router = http::router(&self.config, self.store.clone());
        let shutdown = async {
            tokio::select! {
                () = shutdown => {}
                () = self.store.supervise() => {}
            }
            tracing::info!("shutting down");
            if let Store::Ringlab(cluster) = &self.store {
                cluster.end_waits();
            }
        };
        self.listener.serve(router, shutdown).await;
        if let Store::Ringlab(cluster) = &self.store {
            cluster.stop().await;
        }
    }
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Server").field(&self.url()).finish()
    }
}
