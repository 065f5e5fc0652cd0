//! The reasons that a server cannot start, or a database cannot open.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use ringlab_core::internal::api::Surface;
use ringlab_core::store::storage::disk::DiskError;
use ringlab_disk::directory::Directory;

type Source = Box<dyn std::error::Error + Send + Sync>;

/// The source of an [`Error::Data`] whose directory is locked.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct InUse(String);

/// Why a data directory cannot be opened with the given options.
pub(crate) enum Unprepared {
    /// This directory is empty, and may not become a new store.
    NoPermit(PathBuf),
    /// The directory's node has peers, but the process cannot reach any.
    NoPeering,
}

impl Unprepared {
    pub(crate) fn describe(&self, surface: Surface) -> String {
        let cause = match self {
            Self::NoPermit(_) => {
                "the data directory is empty; if its volume is not mounted, mount it, or else allow \
                 a new, empty store with"
            }
            Self::NoPeering => "it holds one node of a cluster of processes;",
        };
        match (self, surface) {
            (Self::NoPermit(_), Surface::Rust) => format!("{cause} `Config::allow_founding`"),
            (Self::NoPermit(path), _) => {
                format!("{cause} `ringlab init --data {}`", path.display())
            }
            (Self::NoPeering, Surface::Rust) => {
                format!("{cause} start a `Server` with `Config::peering`")
            }
            (Self::NoPeering, _) => format!("{cause} add --peer-listen"),
        }
    }
}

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
    /// The data directory, or something in it, is unusable or [in use](Self::is_in_use).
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
    /// A database's thread or its runtime cannot start.
    #[error("cannot start the database's thread: {0}; check the limits on threads and open files")]
    Thread(#[source] io::Error),
}

impl Error {
    /// Returns whether the data directory is locked by another process, or by another database or
    /// server in this one. Opening it can succeed once that has let go of it.
    #[must_use]
    pub fn is_in_use(&self) -> bool {
        matches!(self, Self::Data { source, .. } if source.is::<InUse>())
    }

    /// Reports that `subject` needs a Cargo feature that this build lacks.
    pub(crate) fn missing_feature(feature: &str, subject: &str) -> Self {
        Self::Config(format!(
            "this build does not support {subject}; turn the feature on with \
             `cargo add ringlab-db --features {feature}`"
        ))
    }

    pub(crate) fn in_use(path: &Path, problem: &str) -> Self {
        Self::data(path, InUse(problem.to_owned()))
    }

    pub(crate) fn data(path: &Path, source: impl Into<Source>) -> Self {
        Self::Data {
            path: path.to_owned(),
            source: source.into(),
        }
    }

    #[doc(hidden)]
    pub fn listen(address: SocketAddr, source: io::Error) -> Self {
        Self::Listen { address, source }
    }

    /// Reports a failure to open a directory, without blaming its lock file.
    pub(crate) fn directory(path: &Path, error: DiskError) -> Self {
        match error {
            _ if path.is_file() => Self::data(path, "it is not a directory; move it away"),
            DiskError::Failed { ref reason, .. } if Directory::is_locked_error(&error) => {
                Self::in_use(path, reason)
            }
            DiskError::Failed { reason, .. } => Self::data(path, reason),
            other => Self::data(path, other),
        }
    }

    #[doc(hidden)]
    pub fn tls(path: &Path, source: impl Into<Source>) -> Self {
        Self::Tls {
            path: path.to_owned(),
            source: source.into(),
        }
    }
}
