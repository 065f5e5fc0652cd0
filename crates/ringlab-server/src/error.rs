//! The reasons that a server cannot start, or a database cannot open.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use ringlab::store::storage::disk::DiskError;

type Source = Box<dyn std::error::Error + Send + Sync>;

/// An error from starting a server or opening a database. Its message includes that of its source.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// An option is invalid.
    #[error("{0}")]
    Config(String),
    /// The address cannot be bound.
    #[error("cannot listen on {address}: {source}; choose another address or port")]
    Listen {
        /// The configured address.
        address: SocketAddr,
        /// The cause.
        source: io::Error,
    },
    /// The process cannot join a cluster.
    #[error("cannot join the cluster: {0}")]
    Join(String),
    /// The certificate or private key is unusable.
    #[error("cannot use {path} for TLS: {source}; supply a PEM certificate and its key")]
    Tls {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: Source,
    },
    /// The data directory, or something in it, is unusable.
    #[error("cannot use {path}: {source}")]
    Data {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        source: Source,
    },
    /// Valkey or Redis is unreachable or unsuitable.
    #[error("cannot use Valkey at {address}: {problem}")]
    Backend {
        /// The host and port, without credentials.
        address: String,
        /// The cause and its remedy.
        problem: String,
    },
}

impl Error {
    pub(crate) fn data(path: &Path, source: impl Into<Source>) -> Self {
        Self::Data {
            path: path.to_owned(),
            source: source.into(),
        }
    }

    pub(crate) fn listen(address: SocketAddr, source: io::Error) -> Self {
        Self::Listen { address, source }
    }

    /// Reports a failure to open a directory, without blaming its lock file.
    pub(crate) fn directory(path: &Path, error: DiskError) -> Self {
        match error {
            _ if path.is_file() => Self::data(path, "it is not a directory; move it away"),
            DiskError::Failed { reason, .. } => Self::data(path, reason),
            other => Self::data(path, other),
        }
    }

    pub(crate) fn tls(path: &Path, source: impl Into<Source>) -> Self {
        Self::Tls {
            path: path.to_owned(),
            source: source.into(),
        }
    }
}
