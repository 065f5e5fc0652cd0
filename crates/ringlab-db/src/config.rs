//! The options of a database or a server.

mod paths;
mod peering;
pub(crate) mod valkey;

use std::collections::BTreeMap;
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use ringlab_core::store::storage::CACHE_BYTES;

pub use self::peering::Peering;
use crate::Error;

/// Maximum number of nodes in a cluster.
pub(crate) const NODES_MAX: u32 = 64;

/// Options for [`Database::with_config`](crate::Database::with_config), which lists those that apply to it,
/// and for `ringlab_server::Server::start`.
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
    /// The address to listen on. Any address but loopback requires a `token`, and `tls` or `plain_http`.
    pub listen: SocketAddr,
    /// The number of nodes in a new cluster: 1 to 64, or 3 if unset. An existing cluster keeps its
    /// members.
    pub nodes: Option<u32>,
    /// The names and values of settings for a new cluster. An existing cluster keeps its own.
    pub settings: Vec<(String, String)>,
    /// The memory in which each node caches blocks of its tables.
    pub cache_bytes: u64,
    /// Runs one node of a cluster of processes, instead of all nodes of an embedded cluster.
    pub peering: Option<Peering>,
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
}

/// The PEM files that identify a TLS server or client.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Tls {
    /// The certificate chain, starting with the holder's own certificate.
    pub certificate: PathBuf,
    /// The private key.
    pub key: PathBuf,
}

impl Tls {
    /// Uses the given files, which are read when the server starts.
    pub fn new(certificate: impl Into<PathBuf>, key: impl Into<PathBuf>) -> Self {
        Self {
            certificate: certificate.into(),
            key: key.into(),
        }
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            data: "./ringlab-data".into(),
            require_init: false,
            backend: None,
            listen: (Ipv4Addr::LOCALHOST, 3000).into(),
            nodes: None,
            settings: Vec::new(),
            cache_bytes: 32 << 20,
            peering: None,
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
            watches_max: 20_000,
            buffer_bytes_max: 128 << 20,
            client_timeout: Duration::from_secs(10),
            idle_timeout: Duration::from_secs(75),
            shutdown_delay: Duration::ZERO,
            shutdown_timeout: Duration::from_secs(10),
        }
    }
}

impl Config {
    /// Checks the options of the store. A server checks those of its listener.
    #[doc(hidden)]
    pub fn check(&self) -> Result<(), Error> {
        let problem = if !cfg!(unix) {
            "the server needs Unix to make writes durable; on Windows, use WSL".to_owned()
        } else if self
            .nodes
            .is_some_and(|nodes| !(1..=NODES_MAX).contains(&nodes))
        {
            format!("the number of nodes must be from 1 to {NODES_MAX}")
        } else if self.backend.is_some() && !cfg!(feature = "valkey") {
            return Err(Error::missing_feature("valkey", "Valkey"));
        } else if self.backend.as_ref().is_some_and(|backend| backend.w == 0) {
            "the backend's w counts the primary, so it must be at least 1".to_owned()
        } else if self.peering.is_some() && self.backend.is_some() {
            "a gateway has no peers; use either --backend, or --peer-listen and --join".to_owned()
        } else if self.peering.is_some() && self.nodes.is_some_and(|nodes| nodes != 1) {
            "a process with peers runs one node; omit --nodes, and use --join and --expect"
                .to_owned()
        } else if let Some(problem) = self.peering.as_ref().and_then(Peering::problem) {
            problem
        } else if !CACHE_BYTES.contains(&self.cache_bytes) {
            format!("the cache can have at most {} bytes", CACHE_BYTES.end())
        } else {
            return Ok(());
        };
        Err(Error::Config(problem))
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
