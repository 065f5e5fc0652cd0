//! A handle through which several tasks, threads or components use one cluster.

use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::{Duration, SystemTime};

use super::Cluster;
use crate::kv::{
    Bytes, Count, Error, IncrementOptions, ListOptions, Page, ReadOptions, Result, Store,
    TouchOptions, Versions, WriteOptions, Written, update,
};

/// A [`Cluster`] as a [`Store`]. Its clones share the cluster, and are equal to each other, so it can
/// be a property of a Yew component.
///
/// ```
/// # use ringlab_core as ringlab;
/// use ringlab::kv::Store;
///
/// # async fn example() -> ringlab::kv::Result<()> {
/// let store = ringlab::Cluster::builder().nodes(["a", "b", "c"]).build()?.into_shared();
/// store.put("user:42", "ada").await?;
/// store.lock().crash("a")?;
/// assert_eq!(store.get("user:42").await?, Some("ada".into()));
/// # Ok(())
/// # }
/// ```
///
/// Each call finishes when it is first polled, so tasks on one thread never interleave inside it. To
/// find races, use `simulate` in the crate `ringlab-sim`.
#[derive(Clone, Debug)]
pub struct SharedCluster(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    cluster: Mutex<Cluster>,
    /// Held throughout an update. With no real clock to back off on, threads that collided could
    /// otherwise go on colliding.
    turn: Mutex<()>,
}

impl Cluster {
    /// Turns the cluster into a handle that implements [`Store`].
    #[must_use]
    pub fn into_shared(self) -> SharedCluster {
        SharedCluster(Arc::new(Shared {
            cluster: Mutex::new(self),
            turn: Mutex::new(()),
        }))
    }
}

impl SharedCluster {
    /// Borrows the cluster, for example to change its nodes or to let time pass.
    ///
    /// Every other use of the handle waits for the guard, so drop it before this thread's next one.
    pub fn lock(&self) -> MutexGuard<'_, Cluster> {
        lock(&self.0.cluster)
    }
}

impl PartialEq for SharedCluster {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for SharedCluster {}

impl Store for SharedCluster {
    async fn read_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        options: ReadOptions,
    ) -> Result<Versions> {
        self.lock().read_with(key, options)
    }

    async fn put_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        value: impl AsRef<[u8]> + Send,
        options: WriteOptions,
    ) -> Result<Written> {
        self.lock().put_with(key, value, options)
    }

    async fn delete_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        options: WriteOptions,
    ) -> Result<Written> {
        self.lock().delete_with(key, options)
    }

    async fn try_update<V: AsRef<[u8]>, E: From<Error>>(
        &self,
        key: impl AsRef<[u8]> + Send,
        change: impl FnMut(Option<Bytes>) -> Result<Option<V>, E> + Send,
    ) -> Result<Option<Bytes>, E> {
        let _turn = lock(&self.0.turn);
        finish(update::run(self, key, change))
    }

    async fn list(&self, prefix: impl AsRef<[u8]> + Send) -> Result<Vec<Bytes>> {
        self.lock().list(prefix)
    }

    async fn list_page(&self, options: ListOptions) -> Result<Page> {
        self.lock().list_page(options)
    }

    async fn increment_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        by: i64,
        options: IncrementOptions,
    ) -> Result<Count> {
        self.lock().increment_with(key, by, options)
    }

    async fn touch_with(
        &self,
        key: impl AsRef<[u8]> + Send,
        ttl: Duration,
        options: TouchOptions,
    ) -> Result<Option<SystemTime>> {
        self.lock().touch_with(key, ttl, options)
    }

    /// Returns at once, because only the caller moves a cluster's clock.
    async fn back_off(&self, _limit: Duration) {}
}

/// Ignores poisoning, because a panic in the caller's code happens between the cluster's calls.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs a future that awaits only a shared cluster.
pub(super) fn finish<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(output) => output,
        Poll::Pending => unreachable!("no call of a shared cluster is ever pending"),
    }
}
