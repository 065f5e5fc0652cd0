//! The options of a store that keeps its keys in Valkey.

use std::fmt;
use std::path::PathBuf;

use super::Tls;

/// How to reach Valkey or Redis, and when to acknowledge a write.
#[derive(Clone)]
#[non_exhaustive]
pub struct Options {
    /// `redis://[[user]:password@]host[:port][/database]`, or `rediss://` for TLS. In a cluster,
    /// any node will do.
    pub url: String,
    /// A PEM file of certificates to trust instead of the system's.
    pub ca_certificate: Option<PathBuf>,
    /// The client certificate, for nodes that require one.
    pub identity: Option<Tls>,
    /// The copies, counting the primary's, that a write needs unless the request gives its own `w`. The
    /// default is [`Self::ALL_COPIES`].
    pub w: u32,
    /// Vouches for the settings that the gateway cannot check: those that only `CONFIG GET` tells, and
    /// those of replicas that it cannot reach.
    pub trust_settings: bool,
    /// Accepts a server whatever its settings, even if it can lose acknowledged writes or evicts keys.
    pub volatile: bool,
}

impl Options {
    /// The [`w`](Self::w) with which a write waits for every replica that is in sync or just was.
    pub const ALL_COPIES: u32 = u32::MAX;

    /// Connects to `url`, and acknowledges a write once its primary and every replica have it.
    pub fn new(url: impl Into<String>) -> Self {
        Self {
            url: url.into(),
            ca_certificate: None,
            identity: None,
            w: Self::ALL_COPIES,
            trust_settings: false,
            volatile: false,
        }
    }
}

impl fmt::Debug for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options")
            .field("w", &self.w)
            .field("trust_settings", &self.trust_settings)
            .field("volatile", &self.volatile)
            .finish_non_exhaustive()
    }
}
