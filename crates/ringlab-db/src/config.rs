//! The options of a database.

mod paths;
mod peering;
pub(crate) mod valkey;

use std::path::PathBuf;
use std::time::Duration;

use ringlab_core::internal::api::Surface;
use ringlab_core::internal::storage::CACHE_BYTES;

pub use self::peering::Peering;
use crate::Error;
use crate::terms::Terms;

/// Maximum number of nodes in a cluster.
pub(crate) const NODES_MAX: u32 = 64;

/// Options for [`Database::with_config`](crate::Database::with_config).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Config {
    /// The data directory. If it is missing or empty, a new cluster is created in it. Like every
    /// path here, a relative one is resolved once, when the store opens.
    pub data: PathBuf,
    /// Whether a new cluster is created only after [`allow_founding`](Self::allow_founding), so that
    /// a volume that is not mounted cannot pass for a new store.
    pub require_init: bool,
    /// Keeps the keys in Valkey or Redis, instead of running nodes in `data`. The options of those
    /// nodes must then keep their defaults: `data`, `require_init`, `nodes`, `settings` and `cache_bytes`.
    pub backend: Option<valkey::Options>,
    /// The number of nodes in a new cluster: 1 to 64, or 3 if unset. An existing cluster keeps its
    /// members.
    pub nodes: Option<u32>,
    /// The names and values of settings for a new cluster. An existing cluster keeps its own.
    pub settings: Vec<(String, String)>,
    /// The memory in which each node caches blocks of its tables.
    pub cache_bytes: u64,
    /// Maximum number of keys that are watched at once.
    pub watches_max: usize,
    /// How long [`Database::close`](crate::Database::close) waits for the calls in progress.
    pub shutdown_timeout: Duration,
    /// The interface that these options came from, whose terms the errors of a start use.
    pub(crate) option_surface: Surface,
    /// The interface that requests come from, whose terms their errors use.
    pub(crate) request_surface: Surface,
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
            nodes: None,
            settings: Vec::new(),
            cache_bytes: 32 << 20,
            watches_max: 20_000,
            shutdown_timeout: Duration::from_secs(10),
            option_surface: Surface::Rust,
            request_surface: Surface::Rust,
        }
    }
}

impl Config {
    /// Makes these the options of a server's store. The server's own came from `option_surface`.
    #[doc(hidden)]
    #[must_use]
    pub fn for_server(self, option_surface: Surface) -> Self {
        Self {
            option_surface,
            request_surface: Surface::Http,
            ..self
        }
    }

    /// Checks the options of the store, and their agreement with a server's `peering`.
    #[doc(hidden)]
    pub fn check(&self, peering: Option<&Peering>) -> Result<(), Error> {
        let terms = Terms::of(self.option_surface);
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
        } else if peering.is_some() && self.backend.is_some() {
            let Terms {
                backend,
                peering,
                join,
                ..
            } = terms;
            format!("a gateway has no peers; use either {backend}, or {peering} and {join}")
        } else if peering.is_some() && self.nodes.is_some_and(|nodes| nodes != 1) {
            let Terms {
                unset,
                nodes,
                join,
                expect,
                ..
            } = terms;
            format!(
                "a process with peers runs one node; {unset} {nodes}, and use {join} and {expect}"
            )
        } else if let Some(problem) = peering.and_then(|peering| peering.problem(&terms)) {
            problem
        } else if !CACHE_BYTES.contains(&self.cache_bytes) {
            format!("the cache can have at most {} bytes", CACHE_BYTES.end())
        } else {
            return Ok(());
        };
        Err(Error::Config(problem))
    }

    /// Fails if an option of the nodes is set together with a backend, which runs none.
    pub(crate) fn check_all_apply(&self) -> Result<(), Error> {
        let default = Self::default();
        let of_nodes = [
            ("data", self.data != default.data),
            ("require_init", self.require_init),
            ("nodes", self.nodes.is_some()),
            ("settings", !self.settings.is_empty()),
            ("cache_bytes", self.cache_bytes != default.cache_bytes),
        ];
        match of_nodes.iter().find(|(_, is_set)| *is_set) {
            Some((name, _)) if self.backend.is_some() => Err(Error::Config(format!(
                "`Config::{name}` has no effect with `Config::backend`, which runs no nodes; set \
                 only one of them"
            ))),
            _ => Ok(()),
        }
    }
}
