//! Follows one key of a database.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ringlab_core::internal::api::{Reply, Watch};
use ringlab_core::kv;
use ringlab_core::kv::Versions;
use tokio::time::sleep;

use super::lifecycle::{Open, State};
use super::{Database, closed};
use crate::api_error::ApiResult;
use crate::watches::Subscription;

/// The pause after a failed read, so that a caller's loop does not spin.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// Follows the states of one key. Like a handle, it keeps its database open until that is
/// [closed](Database::close).
pub struct Watcher {
    state: Arc<State>,
    /// The key, and the state that was last returned.
    watch: Watch,
    subscription: Subscription,
    /// When to read without waiting for a change: at first, and after an unfinished read.
    read_at: Option<Instant>,
}

/// # Watches
impl Database {
    /// Starts to follow a key. For a stream that outlasts failures, call
    /// [`Store::watch(&db, key)`](kv::Store::watch).
    ///
    /// ```
    /// # #[tokio::main] async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// # let scratch = tempfile::tempdir()?;
    /// # let db = ringlab_db::Database::open(scratch.path()).await?;
    /// let mut theme = db.watch("theme")?;
    /// assert_eq!(theme.next().await?.value()?, None);
    /// db.put("theme", "dark").await?;
    /// assert_eq!(theme.next().await?.value()?, Some("dark".into()));
    /// # db.close().await;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if the key is invalid, the database is closed, or it has
    /// [too many](crate::Config::watches_max) watchers.
    pub fn watch(&self, key: impl AsRef<[u8]>) -> kv::Result<Watcher> {
        self.watch_after(key.as_ref(), None)
    }

    /// Starts to follow a key whose state `after` the caller already has.
    pub(super) fn watch_after(&self, key: &[u8], after: Option<&str>) -> kv::Result<Watcher> {
        let watch = Watch::new(key.to_vec(), after)?;
        let subscription = self.state.enter()?.watches.subscribe(watch.key());
        Ok(Watcher {
            state: self.state.clone(),
            watch,
            subscription: subscription?,
            read_at: after.is_none().then(Instant::now),
        })
    }
}

impl Watcher {
    /// Returns the key's current state on the first call. Later calls wait until it has been written,
    /// deleted or has expired. States in between may be skipped, but none is older than the last.
    ///
    /// Dropping the future misses no change, so it can be used in `select!` and with a timeout.
    ///
    /// # Errors
    ///
    /// Fails if the key cannot be read, in which case the next call tries again. Always fails once the
    /// database is closed.
    pub async fn next(&mut self) -> kv::Result<Versions> {
        let state = self.state.clone();
        tokio::select! {
            biased;
            () = state.closing() => Err(closed().into()),
            reply = self.next_change() => Ok(reply?.into()),
        }
    }

    async fn next_change(&mut self) -> ApiResult<Reply> {
        loop {
            if self.read_at.is_none() {
                self.subscription.changed(&self.watch).await;
            }
            let at = *self.read_at.get_or_insert_with(Instant::now);
            let key = self.watch.key().to_vec();
            let read = |open: Arc<Open>| async move {
                if let Some(pause) = at.checked_duration_since(Instant::now()) {
                    sleep(pause).await;
                }
                open.watches.read(&*open.backend, &key).await
            };
            let versions = self.state.call(false, read).await;
            self.read_at = versions.is_err().then(|| Instant::now() + RETRY_INTERVAL);
            let versions = versions?;
            if !self.watch.has_seen(versions.state()) {
                self.watch = Watch::new(self.watch.key().to_vec(), Some(versions.state()))?;
                return Ok(versions.into());
            }
            self.subscription.refresh();
        }
    }
}

impl fmt::Debug for Watcher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = String::from_utf8_lossy(self.watch.key());
        f.debug_tuple("Watcher").field(&key).finish()
    }
}
