//! A store inside the calling program, with no listener.

mod lifecycle;
mod pacing;
mod directories;
mod keys;
mod kv_store;
mod batch;
mod watch;
mod backup;
mod backup_error;

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use ringlab_client::StoreStatus;
use ringlab_core::kv;

pub use self::backup_error::BackupError;
pub use self::directories::Users;
use self::lifecycle::State;
pub use self::watch::Watcher;
use crate::api_error::{ApiError, Code};
use crate::config::valkey;
use crate::{Config, Error};

/// A durable key-value store inside the calling program. It does not listen on any socket.
///
/// It runs the server's nodes on a data directory, or uses Valkey as the server's gateway does, with
/// the rules and limits of the HTTP API. The methods for keys are those of [`ringlab_core::Cluster`], with
/// the types in [`kv`]. The trait [`kv::Store`] adds updates, batches, live lists and typed values.
/// Clones are cheap, and share the store. Each is a client of its own, whose writes hold back no other's watch.
///
/// ```
/// use std::time::Duration;
/// use ringlab_db::Database;
/// use ringlab_db::kv::WriteOptions;
///
/// # #[tokio::main] async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let scratch = tempfile::tempdir()?;
/// # let path = scratch.path().join("data");
/// let db = Database::open(&path).await?;
/// db.put("user:42", "ada").await?;
/// let half_an_hour = WriteOptions::new().ttl(Duration::from_secs(1800));
/// db.put_with("session:7", "user:42", half_an_hour).await?;
/// assert_eq!(db.increment("visits", 1).await?, 1);
/// db.close().await;
///
/// let db = Database::open(&path).await?;
/// assert_eq!(db.get("user:42").await?, Some("ada".into()));
/// # db.close().await;
/// # Ok(())
/// # }
/// ```
///
/// # Runtimes and cancellation
///
/// The store works on threads of its own, so any executor can await these methods, with or without
/// Tokio. A future that is dropped, or no longer polled, holds up no other call and no `close`. A get whose
/// replicas are idle, and have the same record in memory, is answered on the caller's thread instead. It
/// takes only read locks there, and never waits for a node or reads the disk. During a write, it
/// now and then lets other threads have its core.
///
/// A write to a data directory returns once W nodes have synced it. Dropping a future or every handle
/// loses no such write. A write whose future is dropped earlier may or may not be stored.
///
/// Dropping the last handle closes the store in the background, and this program's next `open` of the
/// directory waits for that. Before another process uses it, or you delete it, call [`close`](Self::close).
#[derive(Clone)]
pub struct Database {
    state: Arc<State>,
    session: kv::Session,
}

impl Database {
    /// Opens a data directory. If it is missing or empty, creates a store of three nodes in it.
    ///
    /// # Errors
    ///
    /// Fails if the directory is [in use](Error::is_in_use), holds something else, or has a newer format.
    pub async fn open(directory: impl Into<PathBuf>) -> Result<Self, Error> {
        let data = directory.into();
        let config = Config {
            data,
            ..Config::default()
        };
        Self::with_config(config).await
    }

    /// Keeps the keys in Valkey or Redis, single or clustered, at a URL such as
    /// `redis://127.0.0.1:6379`. A write returns once its primary and every replica in sync have it;
    /// [`valkey::Options`](crate::valkey::Options) can change that.
    ///
    /// # Errors
    ///
    /// Fails without the feature `valkey`, if the URL is invalid, or if the server is unreachable or
    /// unsuitable, such as one that can [forget writes](crate::valkey::Options::volatile).
    pub async fn connect(url: impl Into<String>) -> Result<Self, Error> {
        let config = Config {
            backend: Some(valkey::Options::new(url)),
            ..Config::default()
        };
        Self::with_config(config).await
    }

    /// Opens a data directory, or connects to Valkey, with the given options.
    ///
    /// ```no_run
    /// # async fn example() -> Result<(), ringlab_db::Error> {
    /// let mut config = ringlab_db::Config::default();
    /// config.data = "/var/lib/app".into();
    /// config.nodes = Some(1); // One copy of each key, and one sync for each write.
    /// let db = ringlab_db::Database::with_config(config).await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Fails like [`open`](Self::open) and [`connect`](Self::connect), or if an option is invalid.
    pub async fn with_config(mut config: Config) -> Result<Self, Error> {
        config.check_all_apply()?;
        config.check(None)?;
        config.resolve_paths()?;
        let state = Arc::new(State::open(config).await?);
        let session = kv::Session::with_client_per_clone();
        Ok(Self { state, session })
    }

    /// Returns the nodes and their health, as `ringlab status` shows them.
    ///
    /// # Errors
    ///
    /// Fails if the database is closed.
    pub fn status(&self) -> kv::Result<StoreStatus> {
        Ok(self.state.enter()?.store.status())
    }

    /// Finishes the calls in progress, stops the nodes and frees the data directory. Later calls on
    /// any clone, and watchers, fail with [`Code::Closed`].
    ///
    /// Calls get up to `Config::shutdown_timeout` to finish. Once this future has been polled, the
    /// database closes even if it is dropped.
    pub async fn close(&self) {
        self.state.close().await;
    }
}

fn closed() -> ApiError {
    Code::Closed.error("the database is closed; open it again")
}

impl fmt::Debug for Database {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Database").finish_non_exhaustive()
    }
}
