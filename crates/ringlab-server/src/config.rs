//! The options of a server.

use std::collections::BTreeMap;
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;

use ringlab_core::internal::api::Surface;

use crate::{DatabaseConfig, Error, Peering, Tls, valkey};

/// Options for [`Server::start`](crate::Server::start).
#[derive(Clone)]
#[non_exhaustive]
pub struct Config {
    /// The data directory. If it is missing or empty, a new cluster is created in it. Like every
    /// path here, a relative one is resolved once, when the store opens.
    pub data: PathBuf,
    /// Whether a new cluster is created only after [`allow_founding`](Self::allow_founding), so that
    /// a volume that is not mounted cannot pass for a new store.
    pub require_init: bool,
    /// Keeps the keys in Valkey or Redis, instead of running nodes in `data`.
    pub backend: Option<valkey::Options>,
    /// The number of nodes in a new cluster: 1 to 64, or 3 if unset. An existing cluster keeps its
    /// members.
    pub nodes: Option<u32>,
    /// The names and values of settings for a new cluster. An existing cluster keeps its own.
    pub settings: Vec<(String, String)>,
    /// The memory in which each node caches blocks of its tables.
    pub cache_bytes: u64,
    /// Runs one node of a cluster of processes, instead of all nodes of an embedded cluster.
    pub peering: Option<Peering>,
    /// The address to listen on. Any address but loopback requires a `token`, and `tls` or `plain_http`.
    pub listen: SocketAddr,
    /// The bearer token that every route but the health checks requires.
    pub token: Option<String>,
    /// The bearer token for administration, also valid on all other routes. Defaults to `token`.
    pub admin_token: Option<String>,
    /// A bearer token that can only get, list and watch keys. It requires a `token`.
    pub read_token: Option<String>,
    /// A token that is accepted like `token`, while clients change over to that.
    pub old_token: Option<String>,
    /// The same for `admin_token`.
    pub old_admin_token: Option<String>,
    /// The same for `read_token`.
    pub old_read_token: Option<String>,
    /// The origins, such as `https://app.example`, whose pages may use the routes for keys.
    /// `*` allows every origin, and requires a `token`.
    pub cors_origins: Vec<String>,
    /// Serves HTTPS instead of HTTP.
    pub tls: Option<Tls>,
    /// Allows an address other than loopback without `tls`. Tokens and values then cross the network
    /// unencrypted.
    pub plain_http: bool,
    /// Names besides loopback that the `Host` header may hold when there is no `token`.
    pub allowed_hosts: Vec<String>,
    /// The files of a built dashboard, by relative path, to serve under `/ui`.
    pub dashboard: BTreeMap<String, &'static [u8]>,
    /// The number of threads that serve connections, up to 256. If unset, there is one for each core, or
    /// for every two if the server starts with `peering` or several nodes. Longer work, such as batches,
    /// exports and TLS handshakes, runs on the caller's runtime instead.
    pub http_threads: Option<NonZeroUsize>,
    /// Maximum number of open connections, capped at half of the open files that the HTTP threads leave.
    pub connections_max: usize,
    /// Maximum number of keys that requests watch at once. Their connections do not count towards
    /// `connections_max`, but all connections together may use three quarters of the open files.
    pub watches_max: usize,
    /// Maximum total size of the request and response bodies held in memory. A single record that
    /// is larger than this is still served, one at a time.
    pub buffer_bytes_max: usize,
    /// How long a client may take to send its headers or a value, or leave a response unread.
    /// Also how long a batch keeps starting operations.
    pub client_timeout: Duration,
    /// How long a connection stays open between requests, and at least `client_timeout`. It should
    /// exceed a load balancer's, so that no request is sent on a closing connection.
    pub idle_timeout: Duration,
    /// How long a shutdown keeps serving while the readiness routes answer 503, so that load
    /// balancers can notice.
    pub shutdown_delay: Duration,
    /// How long a shutdown waits for requests in flight, after `shutdown_delay` has passed.
    pub shutdown_timeout: Duration,
    /// The interface that these options came from, whose terms the errors of a start use.
    pub(crate) surface: Surface,
}

impl Default for Config {
    fn default() -> Self {
        let database = DatabaseConfig::default();
        Self {
            data: database.data,
            require_init: database.require_init,
            backend: database.backend,
            nodes: database.nodes,
            settings: database.settings,
            cache_bytes: database.cache_bytes,
            peering: None,
            listen: (Ipv4Addr::LOCALHOST, 3000).into(),
            token: None,
            admin_token: None,
            read_token: None,
            old_token: None,
            old_admin_token: None,
            old_read_token: None,
            cors_origins: Vec::new(),
            tls: None,
            plain_http: false,
            allowed_hosts: Vec::new(),
            dashboard: BTreeMap::new(),
            http_threads: None,
            connections_max: 1024,
            watches_max: database.watches_max,
            buffer_bytes_max: 128 << 20,
            client_timeout: Duration::from_secs(10),
            idle_timeout: Duration::from_secs(75),
            shutdown_delay: Duration::ZERO,
            shutdown_timeout: database.shutdown_timeout,
            surface: Surface::Rust,
        }
    }
}

impl Config {
    /// Allows one new cluster in the data directory `data`, which is created if it is missing. That is
    /// needed with [`require_init`](Self::require_init), and to found a cluster of processes again
    /// with the same secret.
    ///
    /// # Errors
    ///
    /// Fails if the directory holds a cluster, or cannot be written.
    pub fn allow_founding(data: &Path) -> Result<(), Error> {
        DatabaseConfig::allow_founding(data)
    }

    /// Returns the options with which a [`Database`](crate::Database) opens the same store, without
    /// a listener or peers.
    #[must_use]
    pub fn database(&self) -> DatabaseConfig {
        let mut database = DatabaseConfig::default();
        database.data.clone_from(&self.data);
        database.require_init = self.require_init;
        database.backend.clone_from(&self.backend);
        database.nodes = self.nodes;
        database.settings.clone_from(&self.settings);
        database.cache_bytes = self.cache_bytes;
        database.watches_max = self.watches_max;
        database.shutdown_timeout = self.shutdown_timeout;
        database
    }

    /// Returns the options of the server's own store.
    pub(crate) fn store(&self) -> DatabaseConfig {
        self.database().for_server(self.surface)
    }

    /// Names an option in an error: by its `flag` for the command, or else by its `field`.
    pub(crate) fn option_name(&self, flag: &str, field: &str) -> String {
        match self.surface {
            Surface::Rust => format!("`Config::{field}`"),
            _ => flag.to_owned(),
        }
    }

    /// Makes every path absolute, because the host program may change its working directory.
    pub(crate) fn resolve_paths(&mut self) -> Result<(), Error> {
        self.tls.iter_mut().try_for_each(Tls::resolve_paths)?;
        self.peering
            .iter_mut()
            .try_for_each(Peering::resolve_paths)?;
        let mut database = self.database();
        database.resolve_paths()?;
        (self.data, self.backend) = (database.data, database.backend);
        Ok(())
    }
}

/// Omits the tokens.
impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config")
            .field("data", &self.data)
            .field("listen", &self.listen)
            .field("nodes", &self.nodes)
            .field("peering", &self.peering)
            .field("tls", &self.tls)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::env;

    use super::*;

    #[test]
    fn the_files_that_are_read_again_later_get_absolute_paths() {
        let mut backend = valkey::Options::new("rediss://localhost");
        backend.ca_certificate = Some("./ca".into());
        backend.identity = Some(Tls::new("../client", "link/../key"));
        let mut config = Config {
            backend: Some(backend),
            tls: Some(Tls::new("/certificate", "key")),
            ..Config::default()
        };
        config.peering = Some(Peering::new(config.listen));
        config.resolve_paths().unwrap();

        let here = env::current_dir().unwrap();
        let (backend, tls) = (config.backend.unwrap(), config.tls.unwrap());
        let identity = backend.identity.unwrap();
        assert_eq!(backend.ca_certificate, Some(here.join("ca")));
        assert_eq!(identity.certificate, here.with_file_name("client"));
        assert_eq!(identity.key, here.join("link/../key"));
        assert_eq!(
            [tls.certificate, tls.key],
            ["/certificate".into(), here.join("key")]
        );
        assert!(config.peering.unwrap().secret.starts_with(here));
    }
}
